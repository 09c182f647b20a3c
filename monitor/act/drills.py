"""What a drill shows for each pool: before it starts, while it runs, and at its end. Pure."""

from collections.abc import Iterator

from monitor.decide.canaries import workflow_for
from monitor.model.fleet import Fleet
from monitor.model.member_name import pool_of
from monitor.model.switch import Intent, Step, StepAction, SwitchKind
from monitor.model.text import duration, listed


def _proofs(intent: Intent) -> Iterator[tuple[str, Step]]:
    """Yield each member that must start a job, with its step."""
    return ((name, step) for step in intent.steps if step.action is StepAction.VERIFY for name in step.members)


def passed(intent: Intent, pool: str) -> bool:
    """Return whether a job of the pool started in the standby."""
    proven = {record.step for record in intent.records if record.proven}
    steps = [step for name, step in _proofs(intent) if pool_of(name) == pool]
    return bool(steps) and all(step.name in proven for step in steps)


def outlook(fleet: Fleet, intent: Intent) -> list[str]:
    """Return how a drill will get its jobs, and what would make it inconclusive; nothing for other switches."""
    if intent.kind is not SwitchKind.DRILL or not {*intent.pools} <= fleet.pools.keys():
        return []
    members = [name for name, _ in _proofs(intent)]
    unaided = [name for name in members if workflow_for(fleet, name) is None]
    if not unaided:
        return [f"The drill sends a canary job to {listed(members)}."]
    within = duration(max(fleet.pools[pool].policy.verify_within for pool in intent.pools))
    return [
        (f"No canary_workflow is set for {listed(unaided)}, so the drill waits up to {within} for a regular job."),
        "If no job arrives, the drill is inconclusive. Set canary_workflow to get a result within minutes.",
    ]


def by_member(intent: Intent) -> list[str]:
    """Return a line with the progress or the result of each member of a drill; nothing for other switches."""
    if intent.kind is not SwitchKind.DRILL:
        return []
    records = {record.step: record for record in intent.records}
    lines = []
    for name, step in _proofs(intent):
        canary = name in intent.canaries
        run = f" ({url})" if (url := intent.canary_runs.get(name)) else ""
        if (record := records.get(step.name)) and record.proven:
            state = "passed, a job started"
        elif record:
            state = f"inconclusive, the canary job didn't start{run}" if canary else "inconclusive, no job started"
        elif not intent.running:
            state = "not tested"
        else:
            state = f"waiting for the canary job{run}" if canary else "waiting for a job"
        lines.append(f"  {name}: {state}")
    return lines
