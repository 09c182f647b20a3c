"""Results of a trial of what a failover assumes about GitHub."""

from dataclasses import dataclass
from enum import StrEnum


class Assumption(StrEnum):
    """What a failover assumes."""

    WHOLE_LISTS = "whole-lists"
    EMPTY_LIST = "empty-list"
    PATCH = "patch"
    JOBS_FOLLOW = "jobs-follow"
    QUEUED_JOBS_MOVE = "queued-jobs-move"
    NEW_JOB_WAKES = "new-job-wakes"
    CAPACITY = "capacity"
    ASSIGNED_JOBS_STAY = "assigned-jobs-stay"
    RERUN = "rerun"
    PERMISSIONS = "permissions"


class Result(StrEnum):
    """What the trial showed of an assumption."""

    CONFIRMED = "confirmed"
    CONTRADICTED = "contradicted"
    NOT_TESTED = "not tested"


@dataclass(frozen=True, slots=True)
class Observed:
    """The result for one assumption; ``evidence`` is what was seen, in whole sentences."""

    assumption: Assumption
    result: Result
    evidence: str


@dataclass(frozen=True, slots=True)
class TrialResults:
    """The results of a trial.

    Attributes:
        observed: one for each assumption.
        leftovers: what could not be removed, each with the reason.
    """

    observed: tuple[Observed, ...]
    leftovers: tuple[str, ...] = ()
