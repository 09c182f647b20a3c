"""Choose the one finding that is named as the cause. Verdicts, incidents, ``check`` and ``explain`` all ask here."""

from collections.abc import Iterable
from typing import Protocol, TypeVar

from monitor.assess.registry import RANK, RULES
from monitor.assess.rules import capacity, clusters, jobs, pools, routing, runners
from monitor.model.verdict import Finding, Severity


class Diagnosed(Protocol):
    """A finding, as ``assess`` returns it or as the status document has it."""

    @property
    def code(self) -> str:
        """The code of its rule."""

    @property
    def impact(self) -> bool:
        """Whether jobs are seen to be affected."""


F = TypeVar("F", bound=Diagnosed)

CHORES = frozenset(rule.code for rule in RULES if rule.chore or rule.severity is Severity.INFO)
"""Findings that are upkeep, and never the cause of an incident."""

_OUTAGES = RULES[: RANK[jobs.UNEXPLAINED.code] + 1]
_NOT_ABOUT_THE_QUEUE = (
    jobs.JOBS_FAIL,
    routing.LABEL_NOT_REGISTERED,  # holds up only the jobs with that label
    pools.SAME_FAULT_EVERYWHERE,  # only points to the scale set's own finding
    clusters.CLUSTER_ACCESS_DENIED,  # these two are about our own view
    clusters.CLUSTER_UNREACHABLE,
)
_HOLD_UP_JOBS = frozenset(
    rule.code for rule in (*_OUTAGES, runners.SLOTS_LOST, capacity.ALL_BUSY) if rule not in _NOT_ABOUT_THE_QUEUE
)


def main_cause(findings: Iterable[F]) -> F | None:
    """Return the cause among findings in order of rank: the first that affects jobs, or else the first."""
    causes = [finding for finding in findings if finding.code not in CHORES]
    return next((finding for finding in causes if finding.impact), causes[0] if causes else None)


def in_order(findings: Iterable[Finding]) -> tuple[Finding, ...]:
    """Return a subject's findings with the cause first, and then the others by rank."""
    ranked = sorted(findings, key=lambda finding: (RANK[finding.code], str(finding.subject)))
    cause = main_cause(ranked)
    return tuple(sorted(ranked, key=lambda finding: finding is not cause))


def cause_of_queue(findings: Iterable[F]) -> F | None:
    """Return why any job that a scale set gets has to wait, from the findings of its verdict."""
    return main_cause(finding for finding in findings if finding.code in _HOLD_UP_JOBS)
