"""The answer about a pool's capacity, as the API and the commands show it. The rules of ``status.schema`` apply."""

from dataclasses import dataclass
from enum import StrEnum

from msgspec import Struct


@dataclass(frozen=True, slots=True)
class MemberLimits:
    """The limits of a pool's scale set in one cluster, and its part in the pool.

    Attributes:
        max_runners: None without a limit.
        active: it takes the pool's jobs on an ordinary day. The others are standbys.
        known: False if the scale set could not be read, so that both limits mean nothing.
    """

    cluster: str
    region: str
    min_runners: int = 0
    max_runners: int | None = None
    active: bool = True
    known: bool = True


class Declined(StrEnum):
    """Why there is no advice. The values are part of the API."""

    THIN_HISTORY = "thin-history"
    LIMITS_UNKNOWN = "limits-unknown"
    REPLAY_DIFFERS = "replay-differs"


class Sufficiency(StrEnum):
    """Whether the clusters that are left can carry a pool's jobs. The values are part of the API.

    ENOUGH: they meet the objective with a margin. TIGHT: they meet it without one. SLOW_STARTS: no ``maxRunners``
    meets it. NO_OTHER_REGION: nothing is left. UNKNOWN: their limits could not be read.
    """

    ENOUGH = "enough"
    TIGHT = "tight"
    TOO_SMALL = "too-small"
    SLOW_STARTS = "slow-starts"
    NO_OTHER_REGION = "no-other-region"
    UNKNOWN = "unknown"


class WaitingDoc(Struct, frozen=True):
    """The queue times of some jobs, in seconds. ``on_time`` is the percentage that started within the objective."""

    jobs: int
    job_minutes: float
    mean: float
    p95: float
    on_time: float


class PredictionDoc(Struct, frozen=True):
    """What the pool's jobs would have waited and cost with these limits. ``max_runners`` is null for no limit.

    ``current`` marks today's settings, and ``met`` those that meet the objective. ``worst_day`` is the lowest
    percentage on time of a day in UTC with at least 20 jobs. ``cost`` is null without a configured price.
    """

    min_runners: int
    max_runners: int | None
    current: bool
    waiting: WaitingDoc
    met: bool
    worst_day: float | None
    runner_hours: float
    cost: float | None


class RegionLossDoc(Struct, frozen=True):
    """What happens if ``clusters``, which would be left after the loss of ``region``, have to run all jobs.

    ``verdict`` is ``enough``, ``tight`` (no margin), ``too-small``, ``slow-starts`` (no limit meets the objective),
    ``no-other-region`` or ``unknown``. ``max_runners`` is the sum of their limits, and ``needed`` the sum that meets
    the objective with a margin. ``most_seen`` is the most jobs that they ran at once in the period.
    """

    region: str
    clusters: list[str]
    verdict: str
    max_runners: int | None
    needed: int | None
    most_seen: int
    options: list[PredictionDoc]
    sentence: str = ""


class HelmValueDoc(Struct, frozen=True):
    """A value to set in the ``gha-runner-scale-set`` chart of one cluster, and why."""

    cluster: str
    key: str
    value: int
    reason: str


class CapacityDoc(Struct, frozen=True):
    """A replay of a pool's ``jobs`` against other limits. The objective is that ``percent`` start ``within`` seconds.

    The jobs span the time from ``since`` to ``until``, and at most ``peak`` of them ran at once. ``measured`` is what
    those waited that ran with today's settings, outside outages. ``replayed`` is what a replay gives for the same
    jobs. ``check`` says how they compare. ``declined`` is empty, ``thin-history``, ``limits-unknown`` or
    ``replay-differs``. Unless it is empty, there is no advice, and the lists are empty.

    ``limits`` has higher values of ``maxRunners`` for the active clusters, and ``warm`` other values of ``minRunners``;
    both are sums over these clusters. ``warning`` says what applying the ``values`` interrupts.
    """

    pool: str
    since: float | None
    until: float | None
    jobs: int
    peak: int
    within: float
    percent: float
    measured: WaitingDoc | None
    replayed: WaitingDoc | None = None
    declined: str = ""
    check: str = ""
    losses: list[RegionLossDoc] = []
    limits: list[PredictionDoc] = []
    limits_sentence: str = ""
    warm: list[PredictionDoc] = []
    warm_sentence: str = ""
    values: list[HelmValueDoc] = []
    warning: str = ""
