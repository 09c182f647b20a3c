"""Test what a failover assumes about GitHub, with scratch runner groups and the canary repository."""

import asyncio
from collections.abc import Awaitable, Callable

from monitor.model.errors import MonitorError, Permanent, Unauthorised
from monitor.model.text import full_stop
from monitor.model.trial import Assumption, Observed, Result, TrialResults
from monitor.observe.github.api.schemas import GroupShape
from monitor.observe.github.groups.access_lists import sees_whole
from monitor.onboard.trial.routing import RoutingTrial
from monitor.onboard.trial.scratch import READ_BACK_WITHIN, ListRejected, Scratch

_RESULTS = {True: Result.CONFIRMED, False: Result.CONTRADICTED, None: Result.NOT_TESTED}


class Trial:
    """One trial.

    Args:
        scratch: its temporary objects, none of which exists yet.
        progress: shows a line of progress.
    """

    def __init__(self, scratch: Scratch, progress: Callable[[str], None]) -> None:
        self._scratch = scratch
        self._client = scratch.client
        self._progress = progress
        self._observed: dict[Assumption, Observed] = {}
        self._not_tested = "Skipped because of an earlier result."
        self._testing: asyncio.Task[None] | None = None

    async def run(self) -> TrialResults:
        """Run the trial and clean up."""
        self._testing = asyncio.create_task(self._test_all())
        try:
            await self._testing
        except asyncio.CancelledError:
            self._not_tested = "The trial was interrupted."
        finally:
            self._progress("Cleaning up.")
            leftovers = await self._scratch.remove()
        observed = (
            self._observed.get(each) or Observed(each, Result.NOT_TESTED, self._not_tested) for each in Assumption
        )
        return TrialResults(tuple(observed), leftovers)

    def interrupt(self) -> None:
        """Stop testing. ``run`` still cleans up, which can't be interrupted, and returns the results so far."""
        if self._testing is not None:
            self._testing.cancel()

    async def _test_all(self) -> None:
        if not await self._part(self._prepare):
            return
        # Routing comes first, while the first group has never been closed.
        await self._part(RoutingTrial(self._scratch, self._note, self._progress).run)
        await self._part(self._test_empty_list)
        await self._part(self._test_patch)

    async def _part(self, test: Callable[[], Awaitable[None]]) -> bool:
        """Run a part of the trial; return whether it ended without an error."""
        try:
            await test()
        except ListRejected as error:
            self._note(Assumption.EMPTY_LIST, False, str(error))
        except Unauthorised as error:
            self._note(Assumption.PERMISSIONS, False, full_stop(error))
        except MonitorError as error:
            self._not_tested = f"The trial could not continue: {full_stop(error)}"
        else:
            return True
        return False

    def _note(self, assumption: Assumption, holds: bool | None, evidence: str) -> None:
        """Record a result. The first contradiction is final, and confirmations add up."""
        result, earlier = _RESULTS[holds], self._observed.get(assumption)
        if earlier and earlier.result is Result.CONTRADICTED:
            return
        if earlier and earlier.result is result:
            evidence = f"{earlier.evidence} {evidence}"
        self._observed[assumption] = Observed(assumption, result, evidence)

    async def _prepare(self) -> None:
        if await sees_whole(self._client, frozenset()):
            self._note(Assumption.WHOLE_LISTS, True, "The credentials are not limited to selected repositories.")
        elif await self._client.selection() == "selected":
            self._note(Assumption.WHOLE_LISTS, False, "The App is installed on selected repositories only.")
        else:
            self._note(Assumption.WHOLE_LISTS, None, "GitHub doesn't report which repositories this token can access.")
        self._progress("Creating two runner groups.")
        await self._scratch.create_groups()

    async def _test_empty_list(self) -> None:
        for canary in (True, False, True):  # the group may be open or closed by now
            await self._scratch.set_list(self._scratch.groups[0], canary=canary)
        self._note(Assumption.EMPTY_LIST, True, "Both changes to the list were applied and verified.")

    async def _test_patch(self) -> None:
        """Open a group to all and close it again, as a switch does; then see what a shorter PATCH resets."""
        self._progress("Changing a group's visibility.")
        group = self._scratch.groups[0]
        kept = {"allows_public_repositories": True, "restricted_to_workflows": False, "selected_workflows": []}
        for visibility in ("all", "selected"):
            try:
                shown = await self._patch(visibility, kept)
            except Permanent as error:
                evidence = f"GitHub rejected visibility {visibility}: {full_stop(error)}"
                return self._note(Assumption.PATCH, False, evidence)
            if (shown.visibility, shown.allows_public_repositories) != (visibility, True):
                evidence = f"Settings were lost when visibility changed to {visibility}."
                return self._note(Assumption.PATCH, False, evidence)
        survived = await self._scratch.has_list(group, canary=True)
        try:
            await self._scratch.set_list(group, canary=True)
        except ListRejected as error:
            return self._note(Assumption.PATCH, False, str(error))
        reset = not (await self._patch("all", {})).allows_public_repositories
        evidence = (
            "arc-monitor sends every setting, and writes the access list afterwards. Without that, this GitHub "
            f"{'resets' if reset else 'keeps'} the settings and {'keeps' if survived else 'empties'} the list."
        )
        return self._note(Assumption.PATCH, True, evidence)

    async def _patch(self, visibility: str, settings: dict[str, object]) -> GroupShape:
        """Change the first group, and return it once GitHub shows the visibility, or has had enough time."""
        group = self._scratch.groups[0]
        path = self._scratch.path(group)

        async def read() -> GroupShape:
            return (await self._client.get(path, fresh=True, shape=GroupShape)).data

        async def shown() -> bool:
            return (await read()).visibility == visibility

        await self._client.write("PATCH", path, {"name": group.name, "visibility": visibility, **settings})
        await self._scratch.until(shown, READ_BACK_WITHIN)
        return await read()
