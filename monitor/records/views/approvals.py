"""Switches that wait for approval. Each pool has a proposal; approving one moves all pools behind the same gates."""

from monitor.model.status import Status
from monitor.model.switch import Proposal, Routine
from monitor.model.text import listed, name_list
from monitor.model.verdict import FAILBACK
from monitor.records.schema import ApprovalDoc

_NAMED = 4


def approvals(status: Status) -> list[ApprovalDoc]:
    """Return one approval for each switch that is proposed."""
    waiting = {one.pool: one for one in status.proposals if one.expires_at > status.at and not one.denied}
    incidents = {pool: one.id for one in status.records.incidents for pool in one.open_pools}
    found, covered = [], set[str]()
    for name in status.fleet.pools:
        if name in covered or (proposal := waiting.get(name)) is None:
            continue
        decision = status.decisions.get(name)
        own = [one for one in (decision, decision and decision.relief) if one and one.proposal == proposal.id]
        pools = sorted({name, *(own[0].scope if own else ())})
        covered.update(pools)
        incident = next((incidents[pool] for pool in pools if pool in incidents), "")
        source, target = list(proposal.source), list(proposal.target)
        question = _question(status, proposal, pools)
        found.append(ApprovalDoc(proposal.id, question, pools, source, target, proposal.expires_at, incident))
    return found


def _question(status: Status, proposal: Proposal, pools: list[str]) -> str:
    names = listed(pools) if len(pools) <= _NAMED else name_list(pools)
    if not proposal.target:
        return f"Stop sending {names} jobs to {listed(proposal.source)}?"
    pool = status.fleet.pools.get(proposal.pool)
    target = listed([pool.called(cluster) if pool else cluster for cluster in proposal.target])
    if proposal.code == Routine.OVERFLOW:
        return f"Open {target} as overflow for {names}?"
    return f"Fail {'back' if proposal.code == FAILBACK else 'over'} {names} to {target}?"
