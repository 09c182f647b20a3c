"""The part of a trial that tests how GitHub routes jobs: an overflow, a failover and a re-run between two groups.

The scale sets have no runners, so a job stays assigned until it is cancelled. A job that fails to reach a scale set
counts only if that scale set has room, and the job is still queued afterwards.
"""

from collections.abc import Callable
from typing import TypeAlias

from monitor.decide.canaries import TRIES
from monitor.model.errors import Conflict, Permanent, Transient, Unauthorised
from monitor.model.text import count, duration, full_stop
from monitor.model.trial import Assumption
from monitor.onboard.trial.scratch import TIMEOUT, Scratch, ScratchGroup

FOLLOW_WITHIN = 60.0
"""Seconds in which jobs must follow a changed access list; with more, a healthy target looks stalled."""

_STAYS_FOR = 330.0
"""Seconds to watch an assigned job. GitHub was measured to offer a job again after 300 s without a runner."""

_KEPT_OUT_AFTER = 30.0
"""Minimum seconds without an assignment before a job counts as blocked."""

_BY_LABEL = (
    "With an empty runner_group, the canary workflow must use runs_on alone. "
    "arc-monitor setup writes such a workflow to github/arc-monitor-canary.yaml"
)

Note: TypeAlias = Callable[[Assumption, bool | None, str], None]
"""Records whether an assumption holds, None if that is unknown, with the evidence."""


class RoutingTrial:
    """Tests the assumptions about jobs, in an order in which each step prepares the next."""

    def __init__(self, scratch: Scratch, note: Note, progress: Callable[[str], None]) -> None:
        self._scratch = scratch
        self._clock = scratch.clock
        self._note = note
        self._progress = progress
        self._kept_out_after = _KEPT_OUT_AFTER

    async def run(self) -> None:
        """Run the steps, as far as the earlier results allow; raise a MonitorError if the trial can't continue."""
        first, second = self._scratch.groups
        await self._scratch.create_scale_sets()
        if not await self._first_job(first, second):
            return
        closing = await self._close(first)
        if closing is None:
            return
        held = await self._open(second, *closing)
        if held is None:
            return
        await self._capacity(second, first)
        await self._rerun(held, *await self._assigned_job_stays(held, second, first))

    async def _start(self) -> int:
        run_id = await self._scratch.start_job()
        if run_id is None:
            raise Transient(f"the canary workflow didn't queue a job for the temporary scale sets. {_BY_LABEL}")
        return run_id

    async def _arrives(self, run_id: int, within: float, *groups: ScratchGroup) -> float | None:
        """Return when the run's job was assigned in one of the groups; None if it wasn't in time."""

        async def times() -> list[float]:
            return [at for group in groups if (at := group.assigned_at(run_id)) is not None]

        await self._scratch.until(times, within)
        return min(await times(), default=None)

    async def _ended(self, run_id: int) -> str:
        return (await self._scratch.read(run_id)).conclusion

    async def _discard(self, run_id: int) -> None:
        """End a run, so that its scale set has room again."""
        if await self._scratch.force_cancel(run_id) is None:
            evidence = f"A force-cancelled run had not ended after {duration(TIMEOUT)}."
            self._note(Assumption.RERUN, False, evidence)
            raise Transient("a test job could not be cancelled")

    async def _first_job(self, opened: ScratchGroup, closed: ScratchGroup) -> bool:
        """Return whether a job reaches the open group, and measure how long that takes."""
        self._progress("Sending a canary job to a scale set without runners.")
        run_id, began = await self._start(), self._clock.now()
        arrived = await self._arrives(run_id, TIMEOUT, opened, closed)
        if arrived is None and (conclusion := await self._ended(run_id)):
            raise Permanent(f"the first test job ended with the result {conclusion}. {_BY_LABEL}")
        if arrived is None:
            raise Transient("GitHub didn't assign a job to the temporary scale set while its group was open")
        if closed.assigned_at(run_id) is not None:
            self._note(Assumption.JOBS_FOLLOW, False, "A job was assigned in a group that had never been open.")
            return False
        self._kept_out_after = max(_KEPT_OUT_AFTER, 3 * (arrived - began))
        await self._discard(run_id)
        return True

    async def _close(self, group: ScratchGroup) -> tuple[int, float] | None:
        """Close the only open group; return the first run that stays queued, and the seconds until it was started."""
        self._progress("Closing its group and waiting for GitHub to stop routing jobs to it.")
        began = self._clock.now()
        await self._scratch.set_list(group, canary=False)
        while (closed_after := self._clock.now() - began) < TIMEOUT:
            run_id = await self._start()
            if await self._arrives(run_id, self._kept_out_after, *self._scratch.groups) is None:
                if conclusion := await self._ended(run_id):
                    evidence = f"While no group was open, a job ended with the result {conclusion}."
                    self._note(Assumption.QUEUED_JOBS_MOVE, False, evidence)
                    return None
                return run_id, closed_after
            await self._discard(run_id)
            await self._scratch.listen(_KEPT_OUT_AFTER / 2)
        evidence = f"Jobs were still reaching the group about {duration(TIMEOUT)} after it was closed."
        self._note(Assumption.JOBS_FOLLOW, False, evidence)
        return None

    async def _moves(self, run_id: int, group: ScratchGroup) -> float | None:
        """Open a group; return the seconds until the queued job was assigned there, or None if it stayed queued."""
        began = self._clock.now()
        await self._scratch.set_list(group, canary=True)
        arrived = await self._arrives(run_id, TIMEOUT, group)
        if arrived is None and (conclusion := await self._ended(run_id)):
            raise Transient(f"a queued test job ended with the result {conclusion}")
        return None if arrived is None else arrived - began

    async def _open(self, group: ScratchGroup, queued: int, closed_after: float) -> int | None:
        """Open the other group; return the run that its scale set then holds, or None if it gets none."""
        self._progress("Opening the second group and waiting for the queued job.")
        took, held = await self._moves(queued, group), queued
        if took is not None:
            self._note(Assumption.NEW_JOB_WAKES, True, "The queued job arrived without a new one.")
        elif (woken := await self._wake(group, queued)) is None:
            evidence = f"No job reached a group within {duration(2 * TIMEOUT)} of opening it."
            self._note(Assumption.JOBS_FOLLOW, False, evidence)
            return None
        else:
            held = woken
        closing, quick = f"Closing took effect within {duration(closed_after)}", closed_after <= FOLLOW_WITHIN
        if took is not None and took <= FOLLOW_WITHIN:
            self._note(Assumption.JOBS_FOLLOW, quick, f"{closing}, and opening within {duration(took)}.")
        else:
            evidence = f"{closing}. Opening couldn't be timed, because the queued job didn't follow promptly."
            self._note(Assumption.JOBS_FOLLOW, None if quick else False, evidence)
        self._note_move("A job that was queued while no group was open", took)
        return held

    async def _wake(self, group: ScratchGroup, queued: int) -> int | None:
        """Send new jobs after one that stays queued, as the daemon does. Return the result of ``_open``."""
        self._progress("Sending new jobs, to see whether they wake the scale set for the queued one.")

        async def got_a_job() -> bool:
            return any(group.assigned_at(run_id) is not None for run_id in (queued, new))

        for sent in range(1, TRIES + 1):
            new = await self._start()
            await self._scratch.until(got_a_job, TIMEOUT)
            if not await got_a_job():
                return None
            await self._discard(new)  # the scale set has room for only one
            if await self._arrives(queued, self._kept_out_after, group) is not None:
                self._note(Assumption.NEW_JOB_WAKES, True, f"The queued job arrived after {count(sent, 'new job')}.")
                return queued
        self._note(Assumption.NEW_JOB_WAKES, False, f"{TRIES} new jobs arrived, and the older one stayed queued.")
        await self._discard(queued)
        new = await self._start()
        return None if await self._arrives(new, TIMEOUT, group) is None else new

    def _note_move(self, job: str, took: float | None) -> None:
        if took is None:
            self._note(Assumption.QUEUED_JOBS_MOVE, False, f"{job} didn't reach an open group in {duration(TIMEOUT)}.")
        else:
            evidence = f"{job} reached a group {duration(took)} after it opened."
            self._note(Assumption.QUEUED_JOBS_MOVE, took <= FOLLOW_WITHIN, evidence)

    async def _capacity(self, full: ScratchGroup, standby: ScratchGroup) -> None:
        """Queue a job behind a full scale set, and open the standby for it, as an overflow does."""
        self._progress("Sending another job to the full scale set, then opening the first group again.")
        run_id = await self._start()
        if await self._arrives(run_id, self._kept_out_after, full) is not None:
            self._note(Assumption.CAPACITY, False, "A scale set with a capacity of one was assigned a second job.")
            await self._scratch.set_list(standby, canary=True)
        elif standby.assigned_at(run_id) is not None:
            self._note(Assumption.JOBS_FOLLOW, False, "A job was assigned in a closed group while the other was full.")
            await self._scratch.set_list(standby, canary=True)
        else:
            took = await self._moves(run_id, standby)
            if full.assigned_at(run_id) is not None:
                self._note(Assumption.CAPACITY, False, "A scale set with a capacity of one got a second job later.")
            else:
                self._note_move("A job that was queued behind a full scale set", took)
                if took is not None:
                    evidence = "A second job stayed unassigned until another scale set was open."
                    self._note(Assumption.CAPACITY, True, evidence)
                else:  # GitHub may have bound it to the full scale set without offering it
                    self._note(Assumption.CAPACITY, None, "A second job reached neither scale set.")
        await self._discard(run_id)

    async def _assigned_job_stays(
        self, run_id: int, source: ScratchGroup, target: ScratchGroup
    ) -> tuple[ScratchGroup, ScratchGroup]:
        """Close the group that holds a job, as a failover does; return its closed group and the open one."""
        self._progress(f"Closing the group of an assigned job and watching it for {duration(_STAYS_FOR)}.")
        began = self._clock.now()
        await self._scratch.set_list(source, canary=False)
        moved = await self._arrives(run_id, _STAYS_FOR, target)
        if moved is not None:
            evidence = f"An assigned job moved to the other scale set {duration(moved - began)} after its group closed."
            self._note(Assumption.ASSIGNED_JOBS_STAY, False, evidence)
            await self._scratch.set_list(source, canary=True)
            await self._scratch.set_list(target, canary=False)
            await self._scratch.listen(FOLLOW_WITHIN)
            return target, source
        if conclusion := await self._ended(run_id):
            evidence = f"An assigned job ended with the result {conclusion} after its group closed."
            self._note(Assumption.ASSIGNED_JOBS_STAY, False, evidence)
            raise Transient("the job to re-run has ended by itself")
        evidence = f"The job was still queued after {duration(_STAYS_FOR)}, although the other scale set had room."
        self._note(Assumption.ASSIGNED_JOBS_STAY, True, evidence)
        return source, target

    async def _rerun(self, run_id: int, source: ScratchGroup, target: ScratchGroup) -> None:
        """Force-cancel and re-run a job that is stranded in the closed group."""
        self._progress("Force-cancelling and re-running the job.")
        try:
            await self._discard(run_id)
            began = self._clock.now()
            await self._scratch.rerun(run_id)
        except (Conflict, Permanent, Unauthorised) as error:
            self._note(Assumption.RERUN, False, f"GitHub rejected the request: {full_stop(error)}")
            raise
        self._note(Assumption.PERMISSIONS, True, "They changed runner groups, and started, cancelled and re-ran a run.")
        arrived = await self._arrives(run_id, TIMEOUT, target)
        if arrived is not None and (await self._scratch.read(run_id)).attempt > 1:
            self._note(Assumption.RERUN, True, f"The re-run was assigned there after {duration(arrived - began)}.")
        elif source.assigned_at(run_id) is not None:
            self._note(Assumption.RERUN, False, "The re-run was assigned in the closed group again.")
        else:
            self._note(Assumption.RERUN, False, f"The re-run reached no scale set within {duration(TIMEOUT)}.")
