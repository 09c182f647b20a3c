"""Decide when a large fleet may skip a cycle or a rendering, because it is expensive and nothing is urgent."""

from collections.abc import Iterable, Mapping
from typing import Final

from monitor.model.status import PollStats, Status
from monitor.model.switch import HistoryEntry
from monitor.model.verdict import Health, Subject

CHEAP: Final = 0.25
"""Seconds of CPU up to which a cycle and its rendering are not worth skipping."""

REST: Final = 4.0
"""Seconds without rendering for each second of CPU that the last one took: it uses at most a fifth of the time."""

MOST_CYCLES: Final = 2
"""Cycles after which a status is always rendered: readers report a stall after three cycles without one."""

_EARLIEST_POLL: Final = 0.8
"""Shortest time between two polls of a cluster as a share of the interval, given their jitter."""

_NEW_OUTAGE: Final = 600.0
"""Seconds after a source stopped responding in which no cycle is skipped, as a failover may become due."""

_Summary = tuple[object, Mapping[str, object], Mapping[Subject, Health]]


class Pace:
    """Follows the results and the CPU time of the cycles. A small fleet never skips anything, as it costs little."""

    def __init__(self) -> None:
        self._summary: _Summary | None = None
        self._newest_entry: tuple[HistoryEntry, ...] = ()
        self._unrendered = 0
        self._render_at = 0.0
        self._render_seconds = 0.0
        self._may_skip = False
        self._skipped = False
        self.keeps_metrics = False
        """Whether the status to render needs no new metrics: every second one while cycles are skipped."""

    def should_render(self, status: Status) -> bool:
        """Return whether to render this status. Call it once for each status, and ``rendered`` after rendering."""
        summary = _summary(status)
        # A failed store is tried again at once: the status is written to it after rendering.
        same_state = summary == self._summary and status.snapshot.observer.store_writable
        unchanged = same_state and status.history[:1] == self._newest_entry
        self._summary, self._newest_entry = summary, status.history[:1]
        self.keeps_metrics, self._skipped = same_state and self._skipped and not self.keeps_metrics, False
        self._unrendered += 1
        if unchanged and self._unrendered < MOST_CYCLES and status.at < self._render_at:
            return False
        self._unrendered = 0
        return True

    def rendered(self, at: float, seconds: float) -> None:
        """Record the CPU time that it took to render the status of ``at``, unless that was without metrics."""
        if not self.keeps_metrics:
            self._render_at, self._render_seconds = at + REST * seconds, seconds

    def cycle_ended(self, status: Status, seconds: float) -> None:
        """Record the CPU time of a cycle, without its rendering."""
        timing = status.fleet.timing
        expensive = seconds + self._render_seconds > CHEAP
        sees_every_poll = 2 * timing.cycle <= _EARLIEST_POLL * timing.poll
        self._may_skip = expensive and sees_every_poll and not _urgent(status)

    def may_skip(self, polls: Iterable[PollStats]) -> bool:
        """Return whether the cycle that is due may be skipped, given the newest polls."""
        return self._may_skip and self._unrendered + 1 < MOST_CYCLES and not any(map(_began_to_fail, polls))

    def skipped(self) -> None:
        """Record a skipped cycle; the next one runs and is rendered."""
        self._may_skip, self._skipped = False, True
        self._unrendered += 1


def _summary(status: Status) -> _Summary:
    """Return what must be published at once: leader, running switches, requests, decisions and verdicts."""
    decided = {name: (decision.kind, decision.code, decision.blocks) for name, decision in status.decisions.items()}
    held = {subject: verdict.health for subject, verdict in status.assessment.verdicts.items()}
    asked = (status.pauses, status.proposals, status.scheduled, status.stopped, status.owed)
    return (status.leader, status.running, asked), decided, held


def _began_to_fail(poll: PollStats) -> bool:
    if poll.last_at is None or poll.last_success_at is None:
        return False
    return 0.0 < poll.last_at - poll.last_success_at < _NEW_OUTAGE


def _urgent(status: Status) -> bool:
    """Return whether a switch is running, a failure is being confirmed, or the store must be tried again."""
    verdicts = status.assessment.verdicts.values()
    return (
        bool(status.running)
        or not status.snapshot.observer.store_writable
        or any(verdict.seen is Health.FAILED and verdict.health is not Health.FAILED for verdict in verdicts)
    )
