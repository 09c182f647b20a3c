"""What a trial creates at GitHub, and its removal: two runner groups with a scale set each, and canary runs.

It writes only to the groups and scale sets that it creates, and cancels only runs that ask for those scale sets.
"""

from collections.abc import Awaitable, Callable
from dataclasses import dataclass
from functools import partial

import msgspec

from monitor.act.canary import INPUTS
from monitor.model.errors import MonitorError, Permanent, Transient
from monitor.model.fleet import CanaryWorkflow
from monitor.model.ports import Clock
from monitor.model.runs import RunJobs
from monitor.model.settings import GitHubAccess
from monitor.model.text import full_stop
from monitor.observe.github.api.actions_service import Registration
from monitor.observe.github.api.client import GitHubClient
from monitor.observe.github.api.runs_api import (
    RunPage,
    runs_path,
)
from monitor.observe.github.api.schemas import GroupShape, RepositoryShape
from monitor.observe.github.runs.control import GitHubJobs
from monitor.onboard.trial.scale_set import ScratchScaleSet
from monitor.system.concurrency import gather_all

TIMEOUT = 180.0
"""Seconds to wait for anything that GitHub should do."""

READ_BACK_WITHIN = 30.0
_POLL_EVERY = 2.0
_RETRY_AFTER = 10.0


class _Repository(msgspec.Struct, frozen=True):
    id: int
    private: bool = True


class ListRejected(Permanent):
    """GitHub rejected an access list, or returned a different list. The message is a whole sentence."""


@dataclass(slots=True)
class ScratchGroup:
    """A scratch runner group.

    Attributes:
        requested: its creation was requested, so it may exist even if ``id`` is still 0.
    """

    name: str
    id: int = 0
    requested: bool = False
    scale_set: ScratchScaleSet | None = None

    def assigned_at(self, run_id: int) -> float | None:
        """Return when its scale set got a job of the run; None if it did not."""
        return self.scale_set.assigned.get(run_id) if self.scale_set else None


class Scratch:
    """The temporary objects of one trial. Its methods raise MonitorError.

    Args:
        name: of both scale sets, and the prefix of the groups' names; must be unique.
        access: the connection, of an organisation.
        workflow: the canary workflow.
        client: of the connection.
        registration: login to its Actions service.
        clock: current time.
    """

    def __init__(
        self,
        name: str,
        access: GitHubAccess,
        workflow: CanaryWorkflow,
        client: GitHubClient,
        registration: Registration,
        clock: Clock,
    ) -> None:
        self.client = client
        self.clock = clock
        self.groups = (ScratchGroup(f"{name}-a"), ScratchGroup(f"{name}-b"))
        self._name = name
        self._connection = access.name
        self._path = f"{access.url.path}/actions/runner-groups"
        self._workflow = workflow
        self._jobs = GitHubJobs({access.name: client})
        self._registration = registration
        self._canary = 0
        self._others: set[int] | None = None
        self._own: list[int] = []

    async def until(self, condition: Callable[[], Awaitable[object]], within: float) -> float | None:
        """Return the seconds until the condition held; None if it did not in time. The scale sets listen meanwhile."""
        began = self.clock.now()
        while not await condition():
            if self.clock.now() - began >= within:
                return None
            await self.clock.sleep(_POLL_EVERY)
            await self._poll()
        return self.clock.now() - began

    async def listen(self, seconds: float) -> None:
        """Wait, while the scale sets keep their sessions."""

        async def never() -> bool:
            return False

        await self.until(never, seconds)

    async def _poll(self) -> None:
        await gather_all(group.scale_set.poll() for group in self.groups if group.scale_set is not None)

    # Groups and scale sets.

    def path(self, group: ScratchGroup) -> str:
        """Return a group's path in the REST API."""
        return f"{self._path}/{group.id}"

    async def create_groups(self) -> None:
        """Create the first group open to the canary repository, and the second one closed."""
        canary = (await self.client.get(f"/repos/{self._workflow.repository}", shape=_Repository)).data
        self._canary = canary.id
        for group, ids in zip(self.groups, ([self._canary], []), strict=True):
            group.requested = True
            body = {"name": group.name, "visibility": "selected", "selected_repository_ids": ids}
            # Without this, the jobs of a public repository stay queued, and GitHub shows no error.
            await self.client.write("POST", self._path, body | {"allows_public_repositories": not canary.private})
            if await self.until(partial(self._find, group), READ_BACK_WITHIN) is None:
                raise Transient("a new runner group did not appear on GitHub")

    async def create_scale_sets(self) -> None:
        """Create a scale set of the same name in each group."""
        for group in self.groups:
            group.scale_set = ScratchScaleSet(self._name, group.id, self._registration, self.clock)
            await group.scale_set.create()
        await self._poll()  # GitHub learns their capacity from a poll

    async def _find(self, group: ScratchGroup) -> int:
        listed = await self.client.pages(self._path, "runner_groups", fresh=True, shape=GroupShape)
        group.id = next((each.id for each in listed if each.name == group.name), 0)
        return group.id

    async def has_list(self, group: ScratchGroup, *, canary: bool) -> bool:
        """Return whether a group's access list is the canary repository, or else empty."""
        path = f"{self.path(group)}/repositories"
        listed = await self.client.pages(path, "repositories", fresh=True, shape=RepositoryShape)
        return [entry.id for entry in listed] == [self._canary] * canary

    async def set_list(self, group: ScratchGroup, *, canary: bool) -> None:
        """Open a group to the canary repository, or close it.

        Raises:
            ListRejected: GitHub did not accept the list.
        """
        which = "a list with only the canary repository" if canary else "an empty list"
        body = {"selected_repository_ids": [self._canary] * canary}
        try:
            await self.client.write("PUT", f"{self.path(group)}/repositories", body)
        except Permanent as error:
            raise ListRejected(f"GitHub rejected {which}: {full_stop(error)}") from error
        if await self.until(partial(self.has_list, group, canary=canary), READ_BACK_WITHIN) is None:
            raise ListRejected(f"GitHub accepted {which}, but then returned a different one.")

    # Runs.

    async def start_job(self) -> int | None:
        """Start a job that asks for the scale sets by label alone; return its run's id, or None if none is queued."""
        await self._find_runs()
        before = len(self._own)
        await self._jobs.dispatch(self._connection, self._workflow, dict(zip(INPUTS, ("", self._name), strict=True)))

        async def listed() -> bool:
            await self._find_runs()
            return len(self._own) > before

        return None if await self.until(listed, TIMEOUT) is None else self._own[-1]

    async def read(self, run_id: int) -> RunJobs:
        """Return a run as GitHub has it now."""
        return await self._jobs.run(self._connection, self._workflow.repository, run_id)

    async def force_cancel(self, run_id: int) -> float | None:
        """Force-cancel a run; return the seconds until it ended, or None if it did not in time."""

        async def ended() -> str:
            return (await self.read(run_id)).conclusion

        await self._cancel(run_id)
        return await self.until(ended, TIMEOUT)

    async def rerun(self, run_id: int) -> None:
        """Re-run a run that has ended, and forget where its earlier attempt was assigned."""
        await self._poll()
        for group in self.groups:
            if group.scale_set is not None:
                group.scale_set.assigned.pop(run_id, None)
        await self._jobs.rerun(self._connection, self._workflow.repository, run_id, failed=True)

    async def _cancel(self, run_id: int) -> None:
        if not (await self.read(run_id)).conclusion:
            await self._jobs.cancel(self._connection, self._workflow.repository, run_id, force=True)

    async def _find_runs(self) -> None:
        """Add the canary's new runs that ask for the scratch scale sets to ``_own``."""
        path = runs_path(self._workflow.repository)
        listed = await self.client.get(path, {"per_page": 50}, fresh=True, shape=RunPage)
        ids = {run.id for run in listed.data.workflow_runs}
        if self._others is None:
            self._others = ids
        for run_id in sorted(ids - self._others - set(self._own)):
            jobs = (await self.read(run_id)).jobs
            if any(self._name in job.labels for job in jobs):
                self._own.append(run_id)
            elif jobs:
                self._others.add(run_id)

    # Removal.

    async def remove(self) -> tuple[str, ...]:
        """Remove everything, in the order that GitHub requires; return what is left. Doesn't raise."""
        repository, left = self._workflow.repository, list[str]()
        if self._others is not None:
            await self.clock.sleep(_POLL_EVERY)  # a run that was just dispatched is not listed at once
            left += await self._attempt(f"Queued runs in {repository}", self._find_runs)
        for run_id in self._own:
            left += await self._attempt(f"Run {run_id} in {repository}", partial(self._cancel, run_id))
        for group in self.groups:
            if group.scale_set is not None:
                left += await self._attempt(f"The scale set {self._name} in {group.name}", group.scale_set.delete)
            if group.requested:
                left += await self._attempt(f"The runner group {group.name}", partial(self._delete, group))
        return tuple(left)

    async def _attempt(self, what: str, removal: Callable[[], Awaitable[None]], attempts: int = 3) -> list[str]:
        try:
            await removal()
        except MonitorError as error:
            if attempts == 1:
                return [f"{what}: {error}"]
            await self.clock.sleep(_RETRY_AFTER)
            return await self._attempt(what, removal, attempts - 1)
        return []

    async def _delete(self, group: ScratchGroup) -> None:
        # The response to its creation may have been lost.
        if group.id or await self._find(group):
            await self.client.write("DELETE", self.path(group), None)
