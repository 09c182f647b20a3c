"""Advance running switches.

Rolling back a gate restores its old list of repositories. GitHub does not document how it treats a deleted repository
on that list: it may refuse the whole list, or ignore the entry.

A step reads the gate, compares it, sends only the differences, reads it back and records the result. If the process is
killed, the next one reads the same intent from the store and the gates from GitHub, and continues. The HTTP client does
not retry; a failed step is not recorded and is repeated in the next cycle. Each cycle advances each switch by one step,
so new evidence, pauses and commands take effect between steps.

A switch that was interrupted for longer (a stopped process, the kill switch, a pause, a restored store) continues only
if its reason still holds and its gates have not been changed externally. Otherwise it ends, and what is open at GitHub
becomes the desired state.
"""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import replace

import structlog

from monitor.act import plan
from monitor.act.canary import CanaryRunner
from monitor.act.gate_writer import (
    FIRST,
    PARTIAL_VIEW,
    ChangeNotVisible,
    GateReader,
    GateShutAgain,
    GateWriter,
    Guard,
    Place,
    TurnExpired,
)
from monitor.act.starter import let_in
from monitor.act.transitions import (
    INTERRUPTED_AFTER,
    LAPSES_AFTER,
    again,
    failed_target,
    failing,
    idle,
    last_phase,
    left_as_found,
    lost,
    modes_for,
    nothing_opened,
    outdated,
    replacement_pending,
    seen_shut,
    turned,
    unconfirmed,
    writes_next,
)
from monitor.decide.phases import Event, move
from monitor.decide.situation import observed
from monitor.decide.wording import paused_by, step_label
from monitor.model.errors import Conflict, MonitorError, Permanent, Refused, Transient, Unauthorised
from monitor.model.fleet import Fleet, GateStrategy
from monitor.model.ports import Clock, Gate, Jobs, Store
from monitor.model.switch import (
    Course,
    HistoryEntry,
    Intent,
    Outcome,
    Phase,
    PoolState,
    Step,
    StepAction,
)
from monitor.model.text import full_stop, kind_name, listed, span
from monitor.model.verdict import Assessment, GateState
from monitor.system.concurrency import gather_all
from monitor.system.tracing import scope

log = structlog.get_logger(__name__)

MISSING_FOR = 86400.0
"""Seconds after which a switch is abandoned if its pool has been missing from the configuration since startup."""

AGAIN_AFTER = 60.0
"""Seconds between two attempts of a step that GitHub refuses."""

CONFLICTS_FOR = 15.0
"""Seconds between two attempts after a 409, which means that GitHub is still processing a similar request."""


_ROLLBACK_FAILED = " The rollback failed: "

_INTERRUPTIONS = {
    Event.TARGET_LOST: "The target is no longer ready.",
    Event.SOURCE_LOST: "The active cluster failed during the drill.",
    Event.SOURCE_BACK: "The source recovered before the target was opened.",
    Event.TAKEN_BACK: "No other cluster is running jobs, so this one stays open.",
}
"""Why a switch rolls back before its next step."""


class Executor:
    """Advances running switches. Only the leader uses it.

    Args:
        fleet: all pools and clusters.
        store: contains the switches.
        gates: by strategy.
        guard: checks each write before it is sent.
        clock: the current time.
        jobs: starts canaries; None for none.
        removed: pools that were removed from the configuration while this process ran.
    """

    def __init__(
        self,
        fleet: Fleet,
        store: Store,
        gates: Mapping[GateStrategy, Gate],
        guard: Guard,
        clock: Clock,
        jobs: Jobs | None = None,
        removed: Collection[str] = (),
    ) -> None:
        self._fleet = fleet
        self._store = store
        self._gates = gates
        self._steps = GateReader(fleet, gates)
        self._clock = clock
        self._stopped = guard.stopped
        self._writes = GateWriter(gates, self._steps, guard, store, clock)
        self.canaries = CanaryRunner(fleet, store, jobs, guard, clock) if jobs else None
        self._not_before: dict[str, float] = {}
        self._queued_at: dict[str, float] = {}
        self._removed = frozenset(removed)
        self._reported: set[str] = set()
        self._stopping = False
        self._watching_since = clock.now()

    def stop_after_step(self) -> None:
        """Start no further step: the process is about to end, and the next one will continue."""
        self._stopping = True

    async def take_back(self, intent: Intent, by: str) -> Intent:
        """Turn a running switch into a rollback, which ``advance`` carries out.

        Does nothing if it is rolling back already. A switch whose pool is not configured can't continue, so it ends.

        Raises:
            Conflict: its last step is done, and only its end has to be recorded.
            Transient: the store can't be written.
        """
        if (gone := self._gone(intent)) in intent.pools:
            return await self._end(intent, Outcome.ABANDONED, f"Undone by {by}. Pool {gone} is not configured.")
        if intent.phase is Phase.ROLLING_BACK:
            return intent
        if intent.phase is Phase.STABLE:
            raise Conflict(f"{kind_name(intent.kind)} {intent.id} has already finished its last step.")
        return await self._change_phase(intent, Event.TAKEN_BACK, f"Undone by {by}.")

    async def cut_short(self, intent: Intent, by: str) -> Intent:
        """End a switch that only waits for its proof, because an operator or the daemon starts another one.

        Raises Transient if the store does.
        """
        phase = move(intent.phase, Event.VERIFY_EXPIRED, intent.course)
        return await self._end(
            replace(intent, phase=phase),
            Outcome.INCOMPLETE,
            f"{by} started another switch before a job had started on the target.",
        )

    async def advance_all(self, intents: Sequence[Intent], assessment: Assessment) -> bool:
        """Advance each intent by one step, all at once; the first one is the most urgent.

        Reads run in parallel. Writes of one connection run one after the other; those that can't start within a cycle's
        time are left to the next cycle. Errors of GitHub or the store do not raise.

        Returns:
            Whether any of them advanced.
        """
        since = self._clock.now()
        until = since + self._fleet.timing.cycle
        return any(
            await gather_all(
                self._advance_traced(intent, assessment, Place(rank, until, since))
                for rank, intent in enumerate(intents)
            )
        )

    async def _advance_traced(self, intent: Intent, assessment: Assessment, place: Place) -> bool:
        with scope("switch step", "switch", intent.id, {"arc_monitor.phase": str(intent.phase)}) as record:
            after = await self.advance(intent, assessment, place)
            record({"arc_monitor.phase_after": str(after.phase)})
        return after is not intent

    async def advance(self, intent: Intent, assessment: Assessment, place: Place = FIRST) -> Intent:
        """Advance an intent by one step. Errors of GitHub or the store do not raise.

        Args:
            intent: as stored.
            assessment: the newest one.
            place: its place in the write queue of its connection.

        Returns:
            The intent afterwards; the same object if it has to wait.
        """
        if self._stopping or self._clock.now() < self._not_before.get(intent.id, 0.0):
            return intent
        try:
            gone = self._gone(intent)
            if gone and self._may_return(gone, intent):
                return intent
            if gone:
                return await self._end(intent, Outcome.ABANDONED, f"{gone} is no longer in the configuration.")
            return await self._resumed(intent, assessment) or await self._next_step(
                intent, plan.current_step(intent), assessment, place
            )
        except TurnExpired as error:
            self._queued_at[intent.id] = self._clock.now()
            log.debug("switch is waiting", switch=intent.id, phase=str(intent.phase), reason=str(error))
        except Transient as error:
            self._not_before[intent.id] = self._clock.now() + (error.retry_after or 0.0)
            log.warning("switch is waiting", switch=intent.id, phase=str(intent.phase), reason=str(error))
        except Conflict as error:
            return await self._superseded(intent, error)
        except MonitorError as error:
            log.warning("switch is waiting", switch=intent.id, phase=str(intent.phase), reason=str(error))
        return intent

    def _gone(self, intent: Intent) -> str:
        """Return a pool or member of the intent that is not configured any more; empty if there is none."""
        known = {*self._fleet.pools, *(place.name for place in self._fleet.places)}
        named = (*intent.pools, *(member for step in intent.steps for member in step.members))
        return next((name for name in named if name not in known), "")

    def _may_return(self, gone: str, intent: Intent) -> bool:
        """Return whether the switch has to wait, because another replica may know the missing pool.

        A pool that was removed while this process ran is gone on purpose. A pool that has been missing since startup
        may also have been removed, or this replica's configuration may differ from that of the replica that started the
        switch.
        """
        if gone not in intent.pools or gone in self._removed or idle(intent, self._clock.now()) > MISSING_FOR:
            return False
        if intent.id not in self._reported:
            self._reported.add(intent.id)
            log.warning("switch is waiting for its pool to be configured", switch=intent.id, pool=gone)
        return True

    async def _resumed(self, intent: Intent, assessment: Assessment) -> Intent | None:
        """Check a switch that was interrupted before it changes another gate.

        Returns:
            The switch if it has ended, rolls back or has to wait; None if it may continue.
        """
        now = self._clock.now()
        queued = now - self._queued_at.get(intent.id, 0.0) <= INTERRUPTED_AFTER
        if queued or idle(intent, now) <= INTERRUPTED_AFTER or not writes_next(intent):
            return None
        if self._stopped() or now < assessment.quiet_until:
            return intent  # operators may still be changing gates; or the first readings are missing
        changed = await self._changed(intent)
        reason = outdated(intent, assessment, await self._store.pauses(), now)
        if changed:
            return await self._abandon(
                intent,
                f"Another user or process changed {changed} while the switch was interrupted.",
                even_shut=bool(reason),
            )
        if not reason:
            return intent if unconfirmed(intent, assessment, now) else None
        ended = await self._abandon(intent, reason)
        if ended is not None or intent.phase is Phase.ROLLING_BACK or intent.course is Course.SHUT_ONLY:
            return ended
        return await self._change_phase(intent, Event.TAKEN_BACK, reason)

    async def _changed(self, intent: Intent) -> str:
        """Return the gates that were opened or closed externally since the switch left them; empty if there are none.

        A gate whose last request got no response may have either state, and so may its rivals. If all gates are as the
        switch wants them, it was completed externally.
        """
        steps = {step.gate: step for step in intent.steps if step.action is not StepAction.VERIFY}
        images = await self._steps.readable(steps)
        if all(not self._steps.calls(intent, steps[gate], image) for gate, image in images.items()):
            return ""
        left = {image.gate: image for image in (*intent.before, *intent.after)}
        moving = {*intent.unanswered, *(image.gate for image in intent.after)}
        changed = []
        for gate, image in images.items():
            if gate in intent.unanswered or any(gate.rivals(other) for other in moving):
                continue
            states = {self._steps.state(one, intent.access) for one in (left[gate], image)}
            if states == {GateState.OPEN, GateState.SHUT}:
                changed.append(str(gate))
        return ", ".join(changed)

    async def _abandon(self, intent: Intent, why: str, *, even_shut: bool = False) -> Intent | None:
        """End a switch without changing a gate: what is open at GitHub becomes the desired state.

        Returns:
            The ended switch; None if a pool would be left without an open gate, unless ``even_shut``.
        """
        stored, states, where = await self._store.pools(), list[PoolState](), list[str]()
        for pool in (self._fleet.pools[name] for name in intent.pools):
            images = await self._steps.readable(member.gate for member in pool.places)
            access = let_in(self._fleet, images.values())
            read = [one for one in pool.places if one.gate in images]
            gates = {one.name: self._steps.state(images[one.gate], access) for one in read}
            found = observed(pool, gates).open
            if not found and not even_shut:
                return None
            states.append(left_as_found(intent, stored[pool.name], found, pool.policy.serve))
            where.append(
                f"{pool.name} stays open in {listed(found)}." if found else f"{pool.name} has no open cluster."
            )
        text = " ".join((why, "The gates were left as they are.", *where, "Start a new switch if you still need one."))
        return await self._end(intent, Outcome.ABANDONED, text, states)

    async def _next_step(self, intent: Intent, step: Step | None, assessment: Assessment, place: Place) -> Intent:
        """Return the intent after one step; the same object if it has to wait."""
        if intent.phase is Phase.ROLLING_BACK:
            return await self._roll_back(intent, place)
        event = turned(intent, assessment)
        if event:
            return await self._change_phase(intent, event, _INTERRUPTIONS[event])
        if step is None:
            return await self._end_as_proven(intent)
        if step.action is StepAction.VERIFY:
            return await self._verify(intent, step, assessment)
        waits = await self._waits(intent, assessment)
        if waits:
            log.debug("switch is waiting", switch=intent.id, phase=str(intent.phase), reason=waits)
            return intent
        event = lost(intent, assessment)
        if event:
            return await self._change_phase(intent, event, _INTERRUPTIONS[event])
        return await self._write(intent, step, place)

    async def _write(self, intent: Intent, step: Step, place: Place) -> Intent:
        """Carry out a step and record it; start a rollback if GitHub refuses it."""
        try:
            result = await self._writes.carry_out(intent, step, place)
            text = " ".join(["Applied and verified." if result.sent else "No change needed.", *result.edits])
            now = self._clock.now()
            return await self._record(plan.recorded(intent, step, text, result.sent, now, image=result.image))
        except ChangeNotVisible:
            # GitHub may need a moment. If a change was missing in an earlier attempt too, it will not appear.
            if step.gate in intent.unanswered and (pruned := await self._without_deleted(intent, step)) is not None:
                return pruned
            raise
        except Permanent as error:
            return await self._without_deleted(intent, step) or await self._refused(intent, step, error)
        except (Refused, Unauthorised) as error:
            return await self._refused(intent, step, error)

    async def _refused(self, intent: Intent, step: Step, error: MonitorError) -> Intent:
        """Change the intent's phase after a refusal, and store it.

        A refusal is an answer, so no request stays unanswered.
        """
        if isinstance(error, GateShutAgain) and (after := await self._shut_again(intent, error)) is not None:
            return after
        if intent.phase is Phase.NEEDS_HUMAN:
            await self._store.save_intent(replace(intent, tried_at=self._clock.now()))
            raise Transient(str(error), retry_after=AGAIN_AFTER) from error
        # A routine switch never waits for an operator, as it would block a failover.
        event = Event.TAKEN_BACK if intent.kind.routine else Event.REFUSED
        return await self._change_phase(intent, event, f"Couldn't {step_label(step.name)}: {full_stop(error)}")

    async def _shut_again(self, intent: Intent, error: GateShutAgain) -> Intent | None:
        """Reopen gates that were closed externally; return None once the few allowed attempts are used up.

        Shortly after the switch opened them, that may be an accident: Terraform, a delayed request. Later it is the
        decision of an operator, who has moved the pool by hand. Then the switch ends, unless nothing else is open.
        """
        now = self._clock.now()
        if idle(intent, now) > INTERRUPTED_AFTER or now - intent.created_at > LAPSES_AFTER:
            ended = await self._abandon(intent, str(error))
            if ended is not None:
                return ended
        opening = again(intent, error.steps)
        return opening and await self._change_phase(opening, Event.SHUT_AGAIN, str(error))

    async def _without_deleted(self, intent: Intent, step: Step) -> Intent | None:
        """Return the intent without repositories that were deleted since, and store it; None if there are none."""
        if plan.goal_of(intent, step.gate) is None:
            return None
        gates = {member.gate for pool in intent.pools for member in self._fleet.pools[pool].members}
        doubtful = plan.missing(intent, step.gate, (await self._steps.readable(gates)).values())
        gone = await self._gates[step.gate.strategy].gone(step.gate, doubtful) if doubtful else ()
        if not gone:
            return None
        pruned = plan.without(intent, step.gate, gone)
        await self._store.save_intent(pruned)
        log.warning("deleted repositories skipped", switch=intent.id, reason=pruned.note)
        return pruned

    async def _superseded(self, intent: Intent, conflict: Conflict) -> Intent:
        """End a switch whose desired state is outdated; wait if the conflict is temporary."""
        log.warning(
            "switch conflicts with another change", switch=intent.id, phase=str(intent.phase), reason=str(conflict)
        )
        try:
            stored, states = await self._store.intent(intent.id), await self._store.pools()
            late = any(pool in states and states[pool].epoch > epoch for pool, epoch in intent.epochs.items())
            if late and stored is not None and stored.running:
                return await self._end(stored, Outcome.ABANDONED, str(conflict))
            self._not_before[intent.id] = self._clock.now() + CONFLICTS_FOR
        except MonitorError as error:
            log.warning("switch is waiting", switch=intent.id, phase=str(intent.phase), reason=str(error))
        return intent

    async def _waits(self, intent: Intent, assessment: Assessment) -> str:
        """Return why an automatic intent must not write now; empty if it may. Manual intents never wait."""
        if not intent.automatic:
            return ""
        now = self._clock.now()
        if now < assessment.quiet_until:
            return f"Collecting fresh data for another {span(assessment.quiet_until - now)} before making changes."
        if replacement_pending(intent):
            return ""
        for pool in intent.pools:
            if self._fleet.pools[pool].policy.mode not in modes_for(intent):
                return f"{pool} is not in auto mode."
        for pause in await self._store.pauses():
            if pause.until > now and pause.pool in {"", *intent.pools}:
                return paused_by(pause)
        missing = failing(intent, assessment) if nothing_opened(intent) else ()
        if missing and not intent.kind.routine and not any(check.passed is False for check in missing):
            return f"Can't confirm that the target is ready: {full_stop(missing[0].text)}"
        return ""

    async def _verify(self, intent: Intent, step: Step, assessment: Assessment) -> Intent:
        """Wait for a job to start at the target; on timeout, record that there was no proof."""
        shut = seen_shut(intent, step, assessment, self._fleet.timing.freshness)
        undone = await self._steps.undone(intent) if shut and not self._stopped() else ()
        if undone and (after := await self._shut_again(intent, GateShutAgain(undone))) is not None:
            return after
        member = plan.verified(intent, assessment.last_job_at, step)
        now = self._clock.now()
        if member:
            return await self._record(plan.recorded(intent, step, f"A job started on {member}.", (), now))
        if failure := failed_target(intent, assessment):
            phase = move(intent.phase, Event.TARGET_LOST, intent.course)
            return await self._end(replace(intent, phase=phase), Outcome.INCOMPLETE, failure)
        within = max(self._fleet.pools[pool].policy.verify_within for pool in intent.pools)
        # While no daemon was running, no job start could be observed.
        if now < max(plan.opened_at(intent), self._watching_since) + within:
            if self.canaries is not None:
                await self.canaries.run(intent)
            return intent
        text = f"No job start was detected within {span(within)}."
        return await self._record(plan.recorded(intent, step, text, (), now, proven=False))

    async def _record(self, intent: Intent) -> Intent:
        """Store a finished step, and end the switch after its last one."""
        await self._store.save_intent(intent)
        return intent if plan.current_step(intent) else await self._end_as_proven(intent)

    async def _end_as_proven(self, intent: Intent) -> Intent:
        try:
            undone = await self._steps.undone(intent)
        except (Refused, Permanent, Unauthorised) as error:
            return await self._end(intent, Outcome.INCOMPLETE, f"Can't read the target's gate: {full_stop(error)}")
        if undone:
            return await self._end(intent, Outcome.INCOMPLETE, str(GateShutAgain(undone)))
        missed = plan.unproven(intent)
        if missed:
            return await self._end(intent, Outcome.INCOMPLETE, f"No job start was detected on {listed(missed)}.")
        # The history has no other entry with the reason for a routine switch.
        text = intent.reason if intent.kind.routine else "All changes were applied and verified."
        partly = intent.may_miss_repositories
        return await self._end(intent, Outcome.DONE, f"{full_stop(text)} {PARTIAL_VIEW}" if partly else text)

    async def _roll_back(self, intent: Intent, place: Place) -> Intent:
        """Restore every changed gate to its previous state."""
        try:
            for step in plan.rollback(intent):
                await self._writes.restore(intent, step.gate, place)
        except (Refused, Permanent, Unauthorised) as error:
            self._not_before[intent.id] = self._clock.now() + AGAIN_AFTER
            cause = intent.note.partition(_ROLLBACK_FAILED)[0]
            return await self._change_phase(intent, Event.REFUSED, f"{cause}{_ROLLBACK_FAILED}{full_stop(error)}")
        return await self._end(intent, Outcome.ROLLED_BACK, f"{full_stop(intent.note)} The gates were restored.")

    async def _change_phase(self, intent: Intent, event: Event, note: str) -> Intent:
        phase = move(intent.phase, event, intent.course)
        after = replace(intent, phase=phase, note=note, tried_at=self._clock.now())
        await self._store.save_intent(after)
        log.warning("switch changed phase", switch=intent.id, phase=str(after.phase), reason=note)
        return after

    async def _end(
        self, intent: Intent, outcome: Outcome, text: str, ended: Sequence[PoolState] | None = None
    ) -> Intent:
        """Store the end of a switch, with the resulting states of its pools unless ``ended`` has them."""
        now = self._clock.now()
        after = replace(intent, outcome=outcome, finished_at=now, phase=last_phase(intent, outcome), note=text)
        states = await self._store.pools()
        overruled = f" Overridden warnings: {' '.join(intent.overrides)}" if intent.overrides else ""
        entry = HistoryEntry(
            at=now,
            pool=", ".join(intent.pools),
            what=f"{intent.kind} {outcome}",
            sentence=f"{plan.route(intent, outcome)}: {full_stop(text)}{overruled}",
            intent=intent.id,
            by=intent.by,
        )
        if ended is None:
            ended = [plan.ended(after, states[pool]) for pool in intent.pools if pool in states]
        await self._store.finish(
            plan.without_images(after), [replace(state, switched_at=now) for state in ended], entry
        )
        log.info("switch ended", switch=intent.id, outcome=str(outcome), seconds=round(now - intent.created_at, 1))
        return after
