"""Metrics of pools: decisions, blocks, pauses, proposals, drills and scheduled requests."""

from collections import defaultdict

from monitor.metrics.exposition import Samples, gauge
from monitor.model.fleet import HOSTED, Pool
from monitor.model.status import Status
from monitor.model.verdict import Decision, DecisionKind
from monitor.records.incidents.unaffected import is_unaffected, only_lacked_jobs
from monitor.status.pools import cooldown_until, start_times

VALUES = ", ".join(f"{kind.value} {kind.word}" for kind in DecisionKind)
POOL_INFO = gauge("pool_info", "Always 1. Labels describe the pool's policy.", "pool", "mode", "serve", "order")
POOL_PHASE = gauge("pool_phase", "1 for the pool's current switch phase.", "pool", "phase")
EPOCH = gauge("epoch", "Sequence number of the pool's desired state. Increases by one on every change.", "pool")
REVERTS = gauge("reverts", "Number of times another user or tool has reverted a fence since the last switch.", "pool")
LAST_RESORT = gauge(
    "last_resort",
    "Whether the pool's new jobs go to GitHub-hosted runners (1) or not (0). Absent if no last resort is configured.",
    "pool",
)
OVERFLOW = gauge("overflow", "1 for each standby that is open for overflow.", "pool", "cluster")
SHED = gauge("shed", "1 for each active member that is temporarily closed to clear its backlog.", "pool", "cluster")
OVERFLOW_BLOCK = gauge(
    "overflow_block",
    "1 for each condition that is blocking the start or end of overflow or load shedding.",
    "pool",
    "code",
)
DECISION = gauge("decision", f"Current decision for the pool: {VALUES}.", "pool")
WANTED = gauge(
    "switch_wanted",
    "Whether the pool needs a switch (1) or not (0), including one in progress. The cluster label is the source.",
    "pool",
    "cluster",
)
CAN_WAIT = gauge(
    "switch_can_wait",
    "1 for a pool that needs a switch, while another cluster starts its jobs on time. Its alerts are then tickets.",
    "pool",
)
LACKED_JOBS = gauge(
    "switch_lacked_jobs",
    "1 for a pool whose last switch is unverified, but whose target runs jobs or has none. Its alert is a ticket.",
    "pool",
)
BLOCK = gauge("block", "1 for each condition that is blocking a needed switch.", "pool", "code")
TAKEOVER = gauge(
    "takeover",
    "Always 1. Predicts what happens to the pool if the region or cluster in the fails label goes down. The outcome "
    "label is automatic, approval, others, manual, alone, none or unknown. Absent during an outage or a switch.",
    "pool",
    "fails",
    "outcome",
)
START = gauge(
    "job_start_seconds",
    "Time within which most of the pool's jobs started, over the last 15 minutes (recent) or weeks (usual). Uses "
    "runner start times if GitHub's are unavailable. Absent if unknown. See also pool_queue_time_seconds.",
    "pool",
    "period",
)
COOLDOWN = gauge(
    "cooldown_end_timestamp_seconds", "Unix time at which the cool-down ends. Absent outside a cool-down.", "pool"
)
PAUSE_START = gauge(
    "pause_start_timestamp_seconds", "Unix time at which automation was paused. pool=* means all pools.", "pool"
)
PAUSE_END = gauge(
    "pause_end_timestamp_seconds", "Unix time at which the pause expires. pool=* means all pools.", "pool"
)
PROPOSAL_END = gauge("proposal_end_timestamp_seconds", "Unix time at which the pending proposal expires.", "pool")
DRILL_INTERVAL = gauge(
    "drill_interval_seconds", "Interval between scheduled drills. Absent if drills are not scheduled.", "pool"
)
DRILL_ATTEMPT = gauge(
    "drill_last_attempt_timestamp_seconds",
    "Unix time at which the last drill ended, whatever its outcome. Absent before the first drill.",
    "pool",
)
DRILL_SUCCESS = gauge(
    "drill_last_success_timestamp_seconds",
    "Unix time of the last successful drill. Absent before the first one.",
    "pool",
)
SCHEDULED = gauge("scheduled_requests", "Operator requests that are scheduled to run later.", "verb")
SCHEDULED_NEXT = gauge(
    "scheduled_request_timestamp_seconds", "Unix time at which the next scheduled request runs.", "verb"
)

EVERY_POOL = "*"


def samples(status: Status) -> Samples:
    """Return the samples of every pool."""
    for pool in status.fleet.pools.values():
        yield POOL_INFO(pool.name, pool.policy.mode, pool.policy.serve, pool.policy.order, value=1)
        if (cooldown := cooldown_until(status, pool)) is not None:
            yield COOLDOWN(pool.name, value=cooldown)
        yield from _starts(status, pool)
        if pool.last_resort is not None:
            state = status.pools.get(pool.name)
            yield LAST_RESORT(pool.name, value=state is not None and HOSTED in state.open)
        if pool.policy.rehearses:
            yield DRILL_INTERVAL(pool.name, value=pool.policy.drill_every)
    for state in status.pools.values():
        yield POOL_PHASE(state.pool, state.phase, value=1)
        yield EPOCH(state.pool, value=state.epoch)
        yield REVERTS(state.pool, value=state.reverts)
        yield from (OVERFLOW(state.pool, cluster, value=1) for cluster in state.overflow)
        yield from (SHED(state.pool, cluster, value=1) for cluster in state.shed)
        if state.drilled_at is not None:
            yield DRILL_ATTEMPT(state.pool, value=state.drilled_at)
        if state.drill_passed_at is not None:
            yield DRILL_SUCCESS(state.pool, value=state.drill_passed_at)
    for decision in status.decisions.values():
        yield from _decided(decision)
        if decision.wanted and is_unaffected(status, decision.pool):
            yield CAN_WAIT(decision.pool, value=1)
    ends = status.ends.newest.items()
    yield from (LACKED_JOBS(name, value=1) for name, end in ends if only_lacked_jobs(status, name, end))
    yield from (TAKEOVER(name, one.fails, one.outcome, value=1) for name, one in status.takeovers.items())
    yield from _waiting(status)


def _decided(decision: Decision) -> Samples:
    yield DECISION(decision.pool, value=decision.kind)
    yield WANTED(decision.pool, ",".join(decision.source), value=decision.wanted)
    for metric, blocks in (
        (BLOCK, decision.blocks),
        (OVERFLOW_BLOCK, decision.relief.blocks if decision.relief else ()),
    ):
        for code in dict.fromkeys(block.code for block in blocks):
            yield metric(decision.pool, code, value=1)


def _starts(status: Status, pool: Pool) -> Samples:
    _, recent, usual = start_times(status.assessment, pool)
    for period, within in (("recent", recent), ("usual", usual)):
        if within is not None:
            yield START(pool.name, period, value=within)


def _waiting(status: Status) -> Samples:
    for pause in status.pauses:
        if status.at < pause.until:
            yield PAUSE_START(pause.pool or EVERY_POOL, value=pause.since)
            yield PAUSE_END(pause.pool or EVERY_POOL, value=pause.until)
    ends: dict[str, float] = {}
    for proposal in status.proposals:
        if not proposal.denied and status.at < proposal.expires_at:
            ends[proposal.pool] = max(proposal.expires_at, ends.get(proposal.pool, 0.0))
    for pool, end in ends.items():
        yield PROPOSAL_END(pool, value=end)
    due: defaultdict[str, list[float]] = defaultdict(list)
    for request in status.scheduled:
        if request.due_at is not None:
            due[request.verb].append(request.due_at)
    for verb, times in due.items():
        yield SCHEDULED(verb, value=len(times))
        yield SCHEDULED_NEXT(verb, value=min(times))
