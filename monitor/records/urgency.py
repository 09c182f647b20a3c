"""Decide whether an incident needs a person now, and what that person should do next."""

from collections.abc import Collection, Sequence
from enum import IntEnum

from monitor.decide.manual import joint_remedy
from monitor.model.fleet import Mode
from monitor.model.records import UnfinishedJob
from monitor.model.service import Service
from monitor.model.status import Status
from monitor.model.switch import SwitchKind
from monitor.model.text import is_command, listed, one_line, quoted
from monitor.model.verdict import Decision, Health, Severity
from monitor.records.alert_names import NOT_NEEDED, severity_of
from monitor.records.causes import RESTART_TAKES, Harm, waits_for_capacity
from monitor.records.unaffected import is_unaffected
from monitor.records.wording import kind_name, opening_step

SEVERAL = 3
"""Fewest stranded or late jobs for which a person is paged."""

LATE = 540.0
"""Seconds in the queue after which the daemon's own remedies have evidently not helped."""


MAY_RESOLVE_WITHIN = 105.0
"""Seconds for which a page waits if a person is only needed ``IF_IT_LASTS``.

By default, the alerts for stranded jobs and for a blocked switch take five seconds less, and so come first.
"""


class Need(IntEnum):
    """How much an incident needs a person."""

    NONE = 0
    IF_IT_LASTS = 1
    """Stranded jobs may still start, and a blocked switch may go ahead."""
    NOW = 2


def need_for_operator(status: Status, harms: Sequence[Harm]) -> Need:
    """Return whether jobs wait or fail, and an operator can help, which excludes a GitHub outage."""
    ours = [harm for harm in harms if status.assessment.github(harm.pool.connection).health is not Health.FAILED]
    stranded = sum(job.needs_operator for harm in ours for job in harm.jobs.waiting)
    # Jobs that wait for capacity will start by themselves, so they are worth a ticket.
    stuck = (harm for harm in ours if not (waits_for_capacity(status, harm.jobs) or _briefly_unread(status, harm)))
    late = sum(len(harm.jobs.older_than(LATE, status.at)) for harm in stuck)
    affected = [harm for harm in ours if not is_unaffected(status, harm.pool.name, harm.jobs)]
    if late >= SEVERAL or any(_cause_is_worth_a_page(status, harm) for harm in affected):
        return Need.NOW
    for_switches = max((_need_for_switch(status, harm) for harm in affected), default=Need.NONE)
    return max(for_switches, Need.IF_IT_LASTS if stranded >= SEVERAL else Need.NONE)


def _briefly_unread(status: Status, harm: Harm) -> bool:
    """Return whether the jobs' clusters may only be restarting their API, which hides the progress of a cold start."""
    verdicts = (status.assessment.member(member.name) for member in harm.members)
    return all(one.seen is Health.BLIND and status.at - one.seen_since < RESTART_TAKES for one in verdicts)


def _cause_is_worth_a_page(status: Status, harm: Harm) -> bool:
    finding = harm.finding
    verdict = status.assessment.verdicts.get(finding.subject) if finding else None
    confirmed = verdict is not None and verdict.health is not Health.HEALTHY
    return finding is not None and confirmed and severity_of(finding, status) is Severity.PAGE


def _need_for_switch(status: Status, harm: Harm) -> Need:
    """Return whether a pool's jobs wait for a switch that only an operator can make."""
    decision = status.decisions.get(harm.pool.name)
    if decision is None:
        return Need.NONE
    if decision.needs_operator and NOT_NEEDED.isdisjoint(one.code for one in decision.blocks):
        return Need.NOW if decision.proposal else Need.IF_IT_LASTS
    if _kept_closed(status, decision):
        return Need.NOW if harm.jobs.service == Service.FULL else Need.IF_IT_LASTS
    return Need.NONE


def _kept_closed(status: Status, decision: Decision) -> bool:
    """Return whether jobs wait for a member that an outage closed, and that the daemon may not reopen.

    That is worth a page even if the open members are only full. A drained member was closed on purpose.
    """
    state = status.pools.get(decision.pool)
    if not decision.unused or state is None:
        return False
    fence = state.fence(decision.unused)
    return decision.unused in state.shed or (fence is not None and fence.kind is SwitchKind.FAILOVER)


def next_step(status: Status, harms: Sequence[Harm]) -> str:
    """Return the one thing to do next about an incident's pools."""
    names = {harm.pool.name for harm in harms}
    decisions = [status.decisions[name] for name in status.decisions if name in names]
    if remedies := [decision for decision in decisions if decision.command]:
        return one_line((joint_remedy(status.fleet, status.pools, remedies) or remedies[0]).remedy)
    if running := next((switch for switch in status.running if switch.target and names & {*switch.pools}), None):
        return f"No action needed yet. The {kind_name(running.kind)} to {listed(running.target)} is in progress."
    if step := next(filter(None, map(opening_step, decisions)), ""):
        return step
    wanted = next((one for one in decisions if one.wanted and one.target and not one.needs_operator), None)
    if wanted is not None and status.fleet.pools[wanted.pool].policy.mode is Mode.AUTO:
        return f"No action needed yet. Jobs will move to {listed(wanted.target)} automatically if this continues."
    first = max(harms, key=lambda harm: len(harm.jobs.waiting))
    left = [job for harm in harms for job in harm.jobs.stranded]
    if any(job.member == first.members[0].name for job in left):
        return rerun_step(left) or "No action needed. arc-monitor is re-running the stranded jobs."
    return first_step(first.finding.hints if first.finding else ()) or (
        f"See the evidence: `arc-monitor explain {quoted(first.pool.name)}`"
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
    """Return the first advice in a finding's hints, or else its first command; commands are in backticks."""
    if not hints:
        return ""
    index = next((index for index, hint in enumerate(hints) if not is_command(hint)), None)
    if index is None:
        return f"See the details: `{one_line(hints[0])}`"
    advice, *rest = map(one_line, hints[index:])
    return f"{advice} `{rest[0]}`" if advice.endswith(":") and rest else advice
