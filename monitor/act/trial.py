"""Test what a failover assumes about GitHub, with a scratch runner group and the canary repository.

It writes only to the group and the scale set that it creates, and cancels only runs that ask for that scale set.
"""

import asyncio
from collections.abc import Awaitable, Callable
from functools import partial

import msgspec

from monitor.act.canary import INPUTS
from monitor.model.errors import Conflict, MonitorError, Permanent, Transient, Unauthorised
from monitor.model.fleet import CanaryWorkflow
from monitor.model.ports import Clock
from monitor.model.settings import GitHubAccess
from monitor.model.text import duration, full_stop
from monitor.model.trial import Assumption, Observed, Result, TrialResults
from monitor.observe.github.access_lists import sees_whole
from monitor.observe.github.actions_service import Registration
from monitor.observe.github.client import GitHubClient
from monitor.observe.github.schemas import GroupShape, RepositoryShape
from monitor.observe.github.scratch_scale_set import ScratchScaleSet
from monitor.observe.github.workflows import GitHubJobs

FOLLOW_WITHIN = 60.0
"""Seconds in which jobs must follow a changed access list; with more, a healthy target looks stalled."""

TIMEOUT = 180.0
"""Seconds to wait for anything that GitHub should do."""

_NOT_OFFERED_AFTER = 30.0
"""Seconds without an offer after which a job counts as kept out."""

_READ_BACK_WITHIN = 30.0
_POLL_EVERY = 2.0


class _Id(msgspec.Struct, frozen=True):
    id: int


class _Runs(msgspec.Struct, frozen=True):
    workflow_runs: list[_Id]


class Trial:
    """One trial.

    Args:
        name: of the scratch group and scale set; no other may have it.
        access: the connection, of an organisation.
        workflow: the canary workflow.
        client: of the connection.
        registration: login to its Actions service.
        clock: current time.
        progress: shows a line of progress.
    """

    def __init__(
        self,
        name: str,
        access: GitHubAccess,
        workflow: CanaryWorkflow,
        client: GitHubClient,
        registration: Registration,
        clock: Clock,
        progress: Callable[[str], None],
    ) -> None:
        self._name = name
        self._connection = access.name
        self._groups = f"{access.url.path}/actions/runner-groups"
        self._workflow = workflow
        self._client = client
        self._jobs = GitHubJobs({access.name: client})
        self._registration = registration
        self._clock = clock
        self._progress = progress
        self._observed: dict[Assumption, Observed] = {}
        self._canary = self._group_id = 0
        self._scale_set: ScratchScaleSet | None = None
        self._others: set[int] | None = None
        self._own: list[int] = []
        self._testing: asyncio.Task[None] | None = None

    async def run(self) -> TrialResults:
        """Run the trial and clean up."""
        reason = "Skipped because of an earlier result."
        self._testing = asyncio.create_task(self._test_all())
        try:
            await self._testing
        except asyncio.CancelledError:
            reason = "The trial was interrupted."
        except MonitorError as error:
            reason = f"The trial could not continue: {full_stop(error)}"
        finally:
            self._progress("Cleaning up.")
            leftovers = await self._clean_up()
        observed = (self._observed.get(each) or Observed(each, Result.NOT_TESTED, reason) for each in Assumption)
        return TrialResults(tuple(observed), leftovers)

    def interrupt(self) -> None:
        """Stop testing. ``run`` still cleans up, which can't be interrupted, and returns the results so far."""
        if self._testing is not None:
            self._testing.cancel()

    async def _test_all(self) -> None:
        await self._test_whole_lists()
        self._canary = (await self._client.get(f"/repos/{self._workflow.repository}", shape=_Id)).data.id
        self._progress(f"Creating the runner group {self._name}.")
        body = {"name": self._name, "visibility": "selected", "selected_repository_ids": [self._canary]}
        await self._client.write("POST", self._groups, body)
        if await self._until(self._find_group, _READ_BACK_WITHIN) is None:
            raise Transient("the new runner group did not appear on GitHub")
        # Routing comes first, while the group has never been closed.
        await self._test_with_jobs()
        await self._test_patch()

    def _note(self, assumption: Assumption, holds: bool | None, evidence: str) -> None:
        result = {True: Result.CONFIRMED, False: Result.CONTRADICTED, None: Result.NOT_TESTED}[holds]
        self._observed[assumption] = Observed(assumption, result, evidence)

    async def _until(self, condition: Callable[[], Awaitable[object]], within: float) -> float | None:
        """Return the seconds until the condition held; None if it did not in time. The scale set listens meanwhile."""
        began = self._clock.now()
        while not await condition():
            if self._clock.now() - began >= within:
                return None
            if self._scale_set is not None:
                await self._scale_set.poll()
            await self._clock.sleep(_POLL_EVERY)
        return self._clock.now() - began

    # The group.

    @property
    def _group(self) -> str:
        return f"{self._groups}/{self._group_id}"

    async def _find_group(self) -> int:
        groups = await self._client.pages(self._groups, "runner_groups", fresh=True, shape=GroupShape)
        self._group_id = next((group.id for group in groups if group.name == self._name), 0)
        return self._group_id

    async def _list_is(self, *ids: int) -> bool:
        path = f"{self._group}/repositories"
        listed = await self._client.pages(path, "repositories", fresh=True, shape=RepositoryShape)
        return tuple(entry.id for entry in listed) == ids

    async def _set_list(self, *ids: int) -> str:
        """Replace the access list; return how that failed, or an empty text."""
        which = "a list with only the canary repository" if ids else "an empty list"
        try:
            await self._client.write("PUT", f"{self._group}/repositories", {"selected_repository_ids": list(ids)})
        except Permanent as error:
            return f"GitHub rejected {which}: {full_stop(error)}"
        if await self._until(partial(self._list_is, *ids), _READ_BACK_WITHIN) is None:
            return f"GitHub accepted {which}, but then returned a different one."
        return ""

    async def _test_whole_lists(self) -> None:
        if await sees_whole(self._client, frozenset()):
            self._note(Assumption.WHOLE_LISTS, True, "The credentials are not limited to selected repositories.")
        elif await self._client.selection() == "selected":
            self._note(Assumption.WHOLE_LISTS, False, "The App is installed on selected repositories only.")
        else:
            self._note(Assumption.WHOLE_LISTS, None, "GitHub doesn't report which repositories this token can access.")

    async def _test_patch(self) -> None:
        """Open the group to all and close it again, as a switch does; then see what a shorter PATCH resets."""
        self._progress("Changing the group's visibility.")
        kept = {"allows_public_repositories": True, "restricted_to_workflows": False, "selected_workflows": []}

        async def patch(visibility: str, settings: dict[str, object]) -> GroupShape:
            await self._client.write("PATCH", self._group, {"name": self._name, "visibility": visibility, **settings})

            async def shown() -> bool:
                return (await read()).visibility == visibility

            await self._until(shown, _READ_BACK_WITHIN)
            return await read()

        async def read() -> GroupShape:
            return (await self._client.get(self._group, fresh=True, shape=GroupShape)).data

        for visibility in ("all", "selected"):
            try:
                group = await patch(visibility, kept)
            except Permanent as error:
                return self._note(
                    Assumption.PATCH, False, f"GitHub rejected visibility {visibility}: {full_stop(error)}"
                )
            if (group.visibility, group.allows_public_repositories) != (visibility, True):
                return self._note(
                    Assumption.PATCH, False, f"Settings were lost when visibility changed to {visibility}."
                )
        survived = await self._list_is(self._canary)
        if failure := await self._set_list(self._canary):
            return self._note(Assumption.PATCH, False, failure)
        reset = not (await patch("all", {})).allows_public_repositories
        effects = f"The access list was {'kept' if survived else 'emptied'}. Settings omitted from a PATCH are"
        return self._note(Assumption.PATCH, True, f"{effects} {'reset' if reset else 'kept'}.")

    # Jobs.

    async def _find_runs(self) -> None:
        """Add the canary's new runs that ask for the scratch scale set to ``_own``."""
        repository = self._workflow.repository
        listed = await self._client.get(f"/repos/{repository}/actions/runs", {"per_page": 50}, fresh=True, shape=_Runs)
        ids = {run.id for run in listed.data.workflow_runs}
        if self._others is None:
            self._others = ids
        for run_id in sorted(ids - self._others - set(self._own)):
            jobs = (await self._jobs.run(self._connection, repository, run_id)).jobs
            if any(self._name in job.labels for job in jobs):
                self._own.append(run_id)
            elif jobs:
                self._others.add(run_id)

    async def _start_job(self) -> int:
        """Dispatch the canary workflow for the scratch scale set, and return the run's id."""
        await self._find_runs()
        before = len(self._own)
        await self._jobs.dispatch(self._connection, self._workflow, dict.fromkeys(INPUTS, self._name))

        async def listed() -> bool:
            await self._find_runs()
            return len(self._own) > before

        if await self._until(listed, TIMEOUT) is None:
            raise Transient("the canary workflow didn't queue a job for the temporary scale set")
        return self._own[-1]

    async def _offered(self, run_id: int, within: float) -> float | None:
        async def offered() -> bool:
            return self._scale_set is not None and run_id in self._scale_set.offered

        return await self._until(offered, within)

    async def _test_with_jobs(self) -> None:
        self._progress("Sending a canary job to a scale set without runners.")
        self._scale_set = ScratchScaleSet(self._name, self._group_id, self._registration, self._clock)
        try:
            await self._scale_set.create()
            await self._scale_set.poll()  # GitHub learns its capacity from a poll
            first = await self._start_job()
            if await self._offered(first, TIMEOUT) is None:
                raise Transient("GitHub didn't route a job to the temporary scale set while its group was open")
        except MonitorError as error:
            for assumption in (Assumption.JOBS_FOLLOW, Assumption.QUEUED_JOBS_MOVE, Assumption.RERUN):
                self._note(assumption, None, f"Couldn't queue a test job: {full_stop(error)}")
            self._note_lists(await self._set_list() or await self._set_list(self._canary))
            return
        await self._test_routing()
        await self._test_rerun(first)

    def _note_lists(self, failure: str) -> None:
        self._note(Assumption.EMPTY_LIST, not failure, failure or "Both changes to the list were applied and verified.")

    async def _test_routing(self) -> None:
        self._progress("Closing the group and waiting for GitHub to stop routing jobs to it.")
        began = self._clock.now()
        if failure := await self._set_list():
            return self._note_lists(failure)
        kept_out, closed_after = 0, 0.0
        while not kept_out and closed_after < TIMEOUT:
            closed_after, run_id = self._clock.now() - began, await self._start_job()
            if await self._offered(run_id, _NOT_OFFERED_AFTER) is None:
                kept_out = run_id
            else:
                await self._clock.sleep(_NOT_OFFERED_AFTER / 2)
        self._progress("Reopening the group.")
        began = self._clock.now()
        self._note_lists(failure := await self._set_list(self._canary))
        if not kept_out:
            evidence = f"Jobs were still reaching the group {duration(closed_after)} after it was closed."
            return self._note(Assumption.JOBS_FOLLOW, False, evidence)
        if failure:
            return None
        if await self._offered(await self._start_job(), TIMEOUT) is None:
            evidence = f"No job reached the group within {duration(TIMEOUT)} of opening it."
            return self._note(Assumption.JOBS_FOLLOW, False, evidence)
        opened_after = self._clock.now() - began
        evidence = f"Closing took effect within {duration(closed_after)}, and opening within {duration(opened_after)}."
        self._note(Assumption.JOBS_FOLLOW, max(closed_after, opened_after) <= FOLLOW_WITHIN, evidence)
        if await self._offered(kept_out, TIMEOUT) is None:
            evidence = f"A newer job reached the group, but the queued one did not within {duration(TIMEOUT)}."
            return self._note(Assumption.QUEUED_JOBS_MOVE, False, evidence)
        evidence = "A job queued while the group was closed was routed to it once it reopened."
        return self._note(Assumption.QUEUED_JOBS_MOVE, True, evidence)

    async def _test_rerun(self, run_id: int) -> None:
        """Cancel and re-run a job that was offered to a scale set and has no runner, as a stranded one."""
        self._progress("Cancelling and re-running a job.")
        run = (self._connection, self._workflow.repository, run_id)

        async def ended() -> bool:
            return bool((await self._jobs.run(*run)).conclusion)

        async def repeated() -> bool:
            return (await self._jobs.run(*run)).attempt > 1

        try:
            await self._jobs.cancel(*run)
            took = await self._until(ended, TIMEOUT)
            if took is None:
                evidence = f"A cancelled run had not ended after {duration(TIMEOUT)}."
                return self._note(Assumption.RERUN, False, evidence)
            await self._jobs.rerun(*run, failed=True)
        except (Conflict, Permanent, Unauthorised) as error:
            return self._note(Assumption.RERUN, False, f"GitHub rejected the request: {full_stop(error)}")
        if await self._until(repeated, TIMEOUT) is None:
            return self._note(Assumption.RERUN, False, "GitHub accepted the re-run but didn't start a new attempt.")
        return self._note(Assumption.RERUN, True, f"The run was cancelled within {duration(took)} and then re-run.")

    # The end.

    async def _clean_up(self) -> tuple[str, ...]:
        """Remove everything, in the order that GitHub requires; return what is left."""
        leftovers = []
        steps: dict[str, Callable[[], Awaitable[None]]] = {
            f"Queued runs in {self._workflow.repository}": self._cancel_runs,
            f"The scale set {self._name}": self._delete_scale_set,
            f"The runner group {self._name}": self._delete_group,
        }
        for what, step in steps.items():
            for attempts_left in (2, 1, 0):
                try:
                    await step()
                    break
                except MonitorError as error:
                    if attempts_left:
                        await self._clock.sleep(5 * _POLL_EVERY)
                    else:
                        leftovers.append(f"{what}: {error}")
        return tuple(leftovers)

    async def _cancel_runs(self) -> None:
        if self._others is None:
            return
        await self._clock.sleep(_POLL_EVERY)  # a run that was just dispatched is not listed at once
        await self._find_runs()
        for run_id in self._own:
            run = (self._connection, self._workflow.repository, run_id)
            if not (await self._jobs.run(*run)).conclusion:
                await self._jobs.cancel(*run, force=True)

    async def _delete_scale_set(self) -> None:
        if self._scale_set is not None:
            await self._scale_set.delete()

    async def _delete_group(self) -> None:
        # The answer to its creation may have been lost.
        if self._canary and (self._group_id or await self._find_group()):
            await self._client.write("DELETE", self._group, None)
