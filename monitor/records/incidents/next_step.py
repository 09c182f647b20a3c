"""Say what the operator should do next about an incident."""

from collections.abc import Collection, Sequence

from monitor.decide.manual import joint_remedy
from monitor.model.fleet import Mode
from monitor.model.records import PoolCause, UnfinishedJob
from monitor.model.status import Status
from monitor.model.text import is_command, listed, one_line, quoted
from monitor.records.incidents.causes import Harm
from monitor.records.wording import kind_name, opening_step

_MOST_CAUSES = 5


def next_step(status: Status, harms: Sequence[Harm]) -> str:
    """Return the one thing to do next about an incident's pools, after what must not be done."""
    warning = next((harm.finding.warning for harm in harms if harm.finding and harm.finding.warning), "")
    return with_warning(warning, _step(status, harms))


def with_warning(warning: str, step: str) -> str:
    """Return a step after the warning of its finding, which may be empty."""
    return step if warning in step else f"{warning} {step}".rstrip()


def _step(status: Status, harms: Sequence[Harm]) -> str:
    names = {harm.pool.name for harm in harms}
    decisions = [status.decisions[name] for name in status.decisions if name in names]
    if remedies := [decision for decision in decisions if decision.command]:
        return one_line((joint_remedy(status.fleet, status.pools, remedies) or remedies[0]).remedy)
    running = next((switch for switch in status.running if switch.target and names & {*switch.pools}), None)
    if running is None and (step := next(filter(None, map(opening_step, decisions)), "")):
        return step
    # No switch helps a pool that has nowhere to go. It needs a repair, even while the other pools fail over.
    if left_behind := [harm for harm in harms if not harm.pool.can_fail_over]:
        return _step_without_switch(left_behind)
    if running is not None:
        return f"No action needed yet. The {kind_name(running.kind)} to {listed(running.target)} is in progress."
    wanted = next((one for one in decisions if one.wanted and one.target and not one.needs_operator), None)
    if wanted is not None and status.fleet.pools[wanted.pool].policy.mode is Mode.AUTO:
        return f"No action needed yet. Jobs will move to {listed(wanted.target)} automatically if this continues."
    return _step_without_switch(harms)


def _step_without_switch(harms: Sequence[Harm]) -> str:
    """Return how to re-run the stranded jobs or investigate the cause, for the pool with the longest queue."""
    first = max(harms, key=lambda harm: len(harm.jobs.waiting))
    left = [job for harm in harms for job in harm.jobs.stranded]
    if any(job.member == first.members[0].name for job in left):
        return rerun_step(left) or "No action needed. arc-monitor is re-running the stranded jobs."
    return first_step(first.finding.hints if first.finding else ()) or (
        f"See the evidence: `arc-monitor explain {quoted(first.pool.name)}`"
    )


def pool_causes(harms: Sequence[Harm], first: Harm) -> tuple[PoolCause, ...]:
    """Return each cause with its pools and its step, that of ``first`` first; nothing if they all have the same one."""
    by_cause: dict[tuple[str, int], list[Harm]] = {}
    for harm in sorted(harms, key=lambda harm: (harm is not first, harm.pool.name)):
        # Only the cluster's own messages prove that two causes differ. Otherwise one pool may just be ahead.
        if harm.finding is not None and harm.finding.variant:
            by_cause.setdefault((harm.cause.detail, harm.finding.variant), []).append(harm)
    if len(by_cause) < 2:
        return ()
    return tuple(
        PoolCause(
            tuple(harm.pool.name for harm in own),
            own[0].cause.sentence,
            first_step(own[0].finding.hints if own[0].finding else ()),
        )
        for own in list(by_cause.values())[:_MOST_CAUSES]
    )


def rerun_step(jobs: Collection[UnfinishedJob]) -> str:
    """Return how to re-run stranded and lost jobs with the present configuration; empty if the daemon does it."""
    manual = [job for job in jobs if not (job.found and job.found.automatic)]
    if not manual:
        return ""
    clusters = {job.cluster for job in manual}
    command = f"arc-monitor stranded {quoted(min(clusters))}" if len(clusters) == 1 else "arc-monitor stranded"
    eligible = [job.found is not None and not job.found.obstacle for job in manual]
    if all(eligible):
        return f"To re-run the stranded jobs: `{command} --rescue`"
    if any(eligible):
        return f"To re-run the eligible jobs and list the rest: `{command} --rescue`"
    if any(job.found and job.found.only_unlisted for job in manual):
        return f"The jobs are not in automation.rescue_repositories. To get a gh command for each: `{command}`"
    return f"To list the jobs and their re-run commands: `{command}`"


def first_step(hints: Sequence[str]) -> str:
    """Return the first of a finding's hints, with the command that it introduces; commands are in backticks."""
    if not hints:
        return ""
    first, *rest = map(one_line, hints)
    if is_command(hints[0]):
        return f"To investigate, run: `{first}`"
    return f"{first} `{rest[0]}`" if first.endswith(":") and rest else first
