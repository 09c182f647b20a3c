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
        cpu: cores that one runner's pod requests, and ``memory`` bytes; None if it requests none.
    """

    cluster: str
    region: str
    min_runners: int = 0
    max_runners: int | None = None
    active: bool = True
    known: bool = True
    cpu: float | None = None
    memory: float | None = None


class Declined(StrEnum):
    """Why no queue times are predicted. The values are part of the API."""

    THIN_HISTORY = "thin-history"
    LIMITS_UNKNOWN = "limits-unknown"
    REPLAY_DIFFERS = "replay-differs"


class Sufficiency(StrEnum):
    """Whether the clusters that are left can carry a pool's jobs. The values are part of the API.

    ENOUGH: they meet the objective with a margin. TIGHT: they meet it without one. SLOW_STARTS: no ``maxRunners``
    alone meets it. NO_OTHER_REGION: nothing is left. UNKNOWN: their limits could not be read.
    """

    ENOUGH = "enough"
    TIGHT = "tight"
    TOO_SMALL = "too-small"
    SLOW_STARTS = "slow-starts"
    NO_OTHER_REGION = "no-other-region"
    UNKNOWN = "unknown"


class Change(StrEnum):
    """What a pool's summary asks for, the most helpful first. The values are part of the API."""

    OBJECTIVE = "objective"
    STANDBY = "standby"
    INVESTIGATE = "investigate"
    MARGIN = "margin"
    FASTER = "faster"
    CHEAPER = "cheaper"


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

    In ``limits`` and ``warm``, ``wait_change`` is the percentage by which the queue time differs from today's, and
    ``extra_hours`` and ``extra_cost`` are the difference in a week. ``differs`` is false if the result is nearly that
    of a lower value, so that reports leave it out.
    """

    min_runners: int
    max_runners: int | None
    current: bool
    waiting: WaitingDoc
    met: bool
    worst_day: float | None
    runner_hours: float
    cost: float | None
    wait_change: int = 0
    extra_hours: float = 0.0
    extra_cost: float | None = None
    differs: bool = True


class RegionLossDoc(Struct, frozen=True):
    """What happens if ``clusters``, which would be left after the loss of ``region``, have to run all jobs.

    ``verdict`` is ``enough``, ``tight`` (no margin), ``too-small``, ``slow-starts`` (it takes more warm runners),
    ``no-other-region`` or ``unknown``. ``max_runners`` is the sum of their limits, ``smallest`` the sum that meets the
    objective, and ``needed`` the same with a margin. If ``smallest`` is null, ``needed`` is the ``peak``: the most jobs
    that would need a runner at once. ``min_runners`` is the sum of their warm runners, and ``warm_needed`` the sum to
    set. ``most_seen`` is the most jobs that they ran at once. Below ``needed``, the verdict holds only if they get the
    nodes. ``cpu`` and ``memory`` are the cores and bytes that the needed runners' pods request, if any.

    With ``one_cluster``, all clusters are in one region, and ``region`` is the name of the cluster that is lost.
    """

    region: str
    clusters: list[str]
    verdict: str
    max_runners: int | None
    needed: int | None
    most_seen: int
    options: list[PredictionDoc]
    sentence: str = ""
    smallest: int | None = None
    peak: int = 0
    min_runners: int = 0
    warm_needed: int = 0
    cpu: float | None = None
    memory: float | None = None
    one_cluster: bool = False


class PastOutageDoc(Struct, frozen=True):
    """An incident in a region, and for how many minutes the jobs of all its pools were queued, at least."""

    incident: str
    region: str
    job_minutes: float


class HelmValueDoc(Struct, frozen=True):
    """A value to set in the ``gha-runner-scale-set`` chart of one cluster, and why."""

    cluster: str
    key: str
    value: int
    reason: str


class CapacityDoc(Struct, frozen=True):
    """A replay of a pool's ``jobs`` against other limits. The objective is that ``percent`` start ``within`` seconds.

    The jobs span the time from ``since`` to ``until``, and at most ``peak`` of them ran at once. ``measured`` is what
    those waited that ran in the active clusters, outside outages. ``replayed`` is what a replay with the limits of
    their time gives. ``check`` says how they compare. ``declined`` is empty, ``thin-history``, ``limits-unknown`` or
    ``replay-differs``. Unless it is empty, no queue times are predicted: ``limits``, ``warm`` and each loss's
    ``options`` are empty. ``unexplained`` is the percentage of the measured queue time that the replay lacks.
    With ``estimated``, the measured times come from the runners, because GitHub reported too few.
    ``basis`` has the measured figures as text.

    ``summary`` is the answer in one sentence. ``change`` is what it asks for: ``objective``, ``standby``,
    ``investigate``, ``margin``, ``faster``, ``cheaper``, or empty for nothing. From 20 jobs on, there are ``losses``
    and ``values``. ``provisional`` says why they may still change, or is empty. ``regions`` are those with an active
    cluster, and ``outages`` is null without a daemon's records. ``price`` is that of a runner hour, and
    ``currency`` its symbol or code, if it has one.

    ``max_runners`` is the sum of the active clusters' limits; null if one has none, or unless ``limits_known``.
    ``needed`` is the sum that they need, as in a loss; null with too few jobs.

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
    summary: str = ""
    basis: str = ""
    change: str = ""
    provisional: str = ""
    unexplained: int = 0
    estimated: bool = False
    regions: list[str] = []
    outages: list[PastOutageDoc] | None = None
    price: float | None = None
    currency: str = ""
    max_runners: int | None = None
    limits_known: bool = True
    needed: int | None = None


class RegionNeedDoc(Struct, frozen=True):
    """What the other regions have to provide after the loss of ``region``, added up over its ``pools`` with a size.

    ``cpu`` is in cores and ``memory`` in bytes, of the pools whose pods request any. ``warm_cost`` is what all the
    ``runners`` cost if they are up for a week, of the pools with a price. ``outage_minutes`` is the queue time in the
    region's recorded outages. ``sentence`` and ``details`` say the same, and name the pools that a sum lacks.
    """

    region: str
    pools: list[str]
    runners: int
    cpu: float | None
    memory: float | None
    warm_cost: float | None
    outage_minutes: float | None
    sentence: str
    details: list[str]


class FleetCapacityDoc(Struct, frozen=True):
    """The capacity of all ``pools``, the most helpful change first. ``cost_note`` says what the costs leave out."""

    pools: list[CapacityDoc]
    regions: list[RegionNeedDoc]
    cost_note: str
