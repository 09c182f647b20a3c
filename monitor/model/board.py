"""Snapshot of the newest observations, each with its own time, and the frame of the flight recording made from it.

A frame holds what the daemon observed, stored and decided in one cycle, for replay.
"""

from collections.abc import Mapping
from dataclasses import dataclass, field

from monitor.model.flow import Ledger, StartTimes
from monitor.model.github import GitHubObservation, StatusObservation
from monitor.model.kubernetes import ClusterObservation
from monitor.model.losses import LostJobs
from monitor.model.switch import Intent, Pause, PoolState
from monitor.model.verdict import Decision


@dataclass(frozen=True, slots=True)
class ConfigReading:
    """Result of the last read of the configuration file.

    Attributes:
        at: when the active configuration was read.
        refused: why the current file is not active; empty if it is.
        differs: how it differs from the leader's; empty if it does not, or if this process leads.
    """

    at: float = 0.0
    refused: str = ""
    differs: tuple[str, ...] = ()


@dataclass(frozen=True, slots=True)
class ObserverObservation:
    """State of the monitor itself and its clock.

    Attributes:
        started_at: when this process started to observe.
        led_since: when it became the leader; None while it is not.
        cycle_late: seconds by which the newest cycle was late.
        clock_jump: seconds by which the wall clock has jumped since the last cycle; 0.0 for no jump.
        store_writable: whether the last write to the store succeeded.
        store_reason: the error if it did not.
        config: result of the last read of the configuration.
        starts: how long runners took to start, by member, as learned before this process started.
        ledgers: the members' jobs, as counted before this process started.
        store_seconds: how long several recent writes to the store took; 0.0 while they are quick.
        lost_jobs: what this process and earlier ones have found out about lost jobs; None until that was read.
    """

    started_at: float
    led_since: float | None
    cycle_late: float = 0.0
    clock_jump: float = 0.0
    store_writable: bool = True
    store_reason: str = ""
    config: ConfigReading = ConfigReading()
    starts: Mapping[str, StartTimes] = field(default_factory=dict)
    store_seconds: float = 0.0
    ledgers: Mapping[str, Ledger] = field(default_factory=dict)
    lost_jobs: LostJobs | None = None


@dataclass(frozen=True, slots=True)
class Snapshot:
    """Input of a cycle. An observation of a slow probe gets old here, but never blocks the cycle."""

    at: float
    observer: ObserverObservation
    clusters: Mapping[str, ClusterObservation] = field(default_factory=dict)
    github: Mapping[str, GitHubObservation] = field(default_factory=dict)
    status: StatusObservation | None = None


@dataclass(frozen=True, slots=True)
class Frame:
    """One recorded cycle.

    Attributes:
        snapshot: the observations; ``snapshot.at`` is the time of the cycle.
        pools: desired state by pool.
        switches: the intents of the last day, and those that were running.
        decided: decisions by pool, without evidence, hints and remedy, which follow from the snapshot.
        repeats: whether it has the same content as the previous frame, only later.
    """

    snapshot: Snapshot
    pools: Mapping[str, PoolState] = field(default_factory=dict)
    switches: tuple[Intent, ...] = ()
    pauses: tuple[Pause, ...] = ()
    decided: Mapping[str, Decision] = field(default_factory=dict)
    repeats: bool = False

    @property
    def at(self) -> float:
        """Time of the cycle, in seconds since the epoch."""
        return self.snapshot.at
