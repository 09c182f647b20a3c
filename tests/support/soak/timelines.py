"""Random timelines of faults: each is drawn from a seed and its number."""

from collections.abc import Callable, Mapping
from dataclasses import dataclass, field, replace
from random import Random
from typing import Any

import msgspec
from support.soak.fleets import FLEETS, Fleet, with_guests

from monitor.config.units import format_duration

SETTLE = 180.0
"""Seconds without faults before a timeline begins."""

AFTERWARDS = 720.0
"""Seconds for which a timeline is watched from the beginning of its last fault, restart or jump of the clock."""

SLOWLY = frozenset({"jobs_failing", "jobs_not_offered", "nodes_full", "runners_evicted"})
"""Faults whose effect grows slowly, or that look like one of GitHub for a quarter of an hour."""

HARMLESS = frozenset(
    {
        "burst", "workflow_broken", "ghost_jobs", "jobs_slow", "image_pull_slow", "second_controller", "many_job_names",
        "dead_runners_online", "stranded_jobs_ended", "routing_lag",
    }
)  # fmt: skip
"""Events after which every cluster and GitHub still work, so that they excuse no switch and no blame."""

NEED_NODES = frozenset({"node_shortage", "image_pull_slow"})

LONGER = 1200.0
"""Seconds for which a timeline with one of them is watched in addition."""

_BEGIN = (0, 0, 30, 90, 180, 300, 420)
_LAST = (30, 75, 150, 240, 300, 420, 600)
_MOST = 3
_SHARED = 0.3
"""Share of the fleets in which another pool is in the runner groups of other clusters."""

SLOW = ("store", "name servers", "proxy", "cluster APIs", "exec plugins")
"""What may be slow around the daemon; ``surroundings`` says how slow."""

_SLOW = 0.15
"""Share of the timelines with slow surroundings."""


@dataclass(frozen=True)
class Trouble:
    """One fault of a timeline.

    Attributes:
        at: seconds from the beginning of the timeline; ``until`` likewise, None for one that does not end.
        arguments: as the fault of the simulated world takes them.
    """

    fault: str
    at: float
    until: float | None
    arguments: Mapping[str, Any] = field(default_factory=dict)

    @property
    def text(self) -> str:
        """Describe the fault and its place in readable form."""
        arguments = ", ".join(f"{key} {value}" for key, value in self.arguments.items())
        return f"{self.fault} ({arguments})" if arguments else self.fault


@dataclass(frozen=True)
class Timeline:
    """What happens to one fleet.

    Attributes:
        seed: of the simulated world's own randomness.
        restarts: seconds at which the daemon is killed and restarted.
        jumps: seconds at which its wall clock jumps by an hour.
        slow: what is slow around the daemon, names of ``SLOW``.
        quick: whether the daemon knows from earlier days that runners start within 30 seconds.
    """

    fleet: Fleet
    seed: int
    troubles: tuple[Trouble, ...]
    restarts: tuple[float, ...] = ()
    jumps: tuple[float, ...] = ()
    quick: bool = False
    slow: frozenset[str] = frozenset()

    @property
    def lasts(self) -> float:
        """Seconds for which it is watched."""
        last = max((*(one.at for one in self.troubles), *self.restarts, *self.jumps), default=0.0)
        slow = any(one.fault in SLOWLY and one.until is None for one in self.troubles)
        return last + AFTERWARDS + (LONGER if slow else 0.0)

    def written(self) -> str:
        """As an operator reads it: the fleet, and what happens, in the words of a scenario file."""
        entries: list[dict[str, Any]] = []
        for one in self.troubles:
            entries.append({"at": one.at, "fault": one.fault, **one.arguments})
            if one.until is not None:
                entries.append({"at": one.until, "clear": one.fault, **one.arguments})
        entries += [{"at": at, "daemon": "restarted"} for at in self.restarts]
        entries += [{"at": at, "clock": "jumps by an hour"} for at in self.jumps]
        events = [one | {"at": format_duration(one["at"])} for one in sorted(entries, key=lambda one: one["at"])]
        about = {"fleet": self.fleet.name, "world_seed": self.seed, "quick": self.quick, "timeline": events}
        if self.slow:
            about["slow"] = sorted(self.slow)
        if self.fleet.guests:
            about["shared_groups"] = self.fleet.guests
        return msgspec.yaml.encode(about).decode().rstrip()


Arguments = Callable[[Random, Fleet], dict[str, Any]]


def _cluster(random: Random, fleet: Fleet) -> dict[str, Any]:
    # The faults that matter are those of the active member.
    names = fleet.clusters
    return {"cluster": names[0] if random.random() < 0.6 else random.choice(names)}


def _member(random: Random, fleet: Fleet) -> dict[str, Any]:
    place = _cluster(random, fleet)
    return place | {"scale_set": fleet.scale_set(random.choice(fleet.pools), place["cluster"])}


def _everywhere(_random: Random, _fleet: Fleet) -> dict[str, Any]:
    return {}


def _label(random: Random, fleet: Fleet) -> dict[str, Any]:
    return {"label": fleet.scale_set(random.choice(fleet.pools), fleet.clusters[0])}


def _all_or_one(random: Random, fleet: Fleet) -> dict[str, Any]:
    return {"cluster": "all"} if random.random() < 0.5 else _cluster(random, fleet)


def _two(random: Random, fleet: Fleet) -> dict[str, Any]:
    victim = fleet.clusters[0]
    cluster = random.choice(fleet.clusters[1:])
    return {"cluster": cluster, "victim": victim, "scale_set": fleet.scale_set(random.choice(fleet.pools), victim)}


def _with(drawn: Arguments, **more: tuple[Any, ...]) -> Arguments:
    def draw(random: Random, fleet: Fleet) -> dict[str, Any]:
        return drawn(random, fleet) | {key: random.choice(values) for key, values in more.items()}

    return draw


def _silently(drawn: Arguments) -> Arguments:
    """Return arguments with which lost runners don't report. Their jobs then seem to run, which is harder to notice."""
    return lambda random, fleet: drawn(random, fleet) | {"silent": True}


KINDS: Mapping[str, tuple[int, Arguments]] = {
    "region_dark": (6, _cluster),
    "api_unreachable": (3, _cluster),
    "api_slow": (1, _with(_cluster, seconds=(5.0, 12.0))),
    "api_flaky": (2, _with(_cluster, share=(0.2, 0.5))),
    "api_forbidden": (2, _with(_cluster, resource=("pods", "autoscalinglisteners", "ephemeralrunnersets"))),
    "api_unauthorised": (2, _cluster),
    "runners_pending": (6, _with(_cluster, reason=("Unschedulable", "ImagePullBackOff"))),
    "runners_failing": (4, _cluster),
    "runners_idle": (3, _cluster),
    "runners_left_over": (3, _cluster),
    "runner_quota": (3, _with(_cluster, runners=(0, 1, 3))),
    "runners_evicted": (2, _silently(_with(_cluster, after=(5.0, 30.0), share=(0.5, 1.0)))),
    "nodes_full": (4, _with(_cluster, runners=(0, 1, 2))),
    "jobs_failing": (4, _with(_cluster, after=(4.0, 20.0), share=(0.5, 0.7, 1.0))),
    "jobs_not_offered": (3, _cluster),
    "runners_slow": (2, _with(_cluster, seconds=(200.0, 540.0))),
    "controller_down": (4, _cluster),
    "listener_pending": (3, _cluster),
    "listener_missing": (3, _member),
    "listener_flapping": (2, _with(_member, every=(120.0, 300.0))),
    "listener_oom": (2, _member),
    "listener_hang": (4, _member),
    "listener_evicted": (2, _member),
    "listener_node_lost": (3, _member),
    "listener_rollout": (1, _member),
    "gitops_loop": (1, _member),
    "session_conflict": (3, _two),
    "session_stuck": (2, _member),
    "orphan_listener": (1, _member),
    "scale_set_deleted": (2, _member),
    "scale_blocked": (2, _member),
    "max_runners_zero": (1, _member),
    "bad_credentials": (3, _cluster),
    "egress_lost": (3, _cluster),
    "job_held": (3, _with(_label, state=("waiting", "pending"))),
    "github_unreachable": (2, _everywhere),
    "github_errors": (3, _with(_everywhere, status=(502, 503), rate=(0.4, 1.0), rest_only=(True, False))),
    "github_slow": (1, _with(_everywhere, seconds=(4.0, 12.0))),
    "github_rate_limited": (2, _with(_everywhere, secondary=(True, False))),
    "github_packet_loss": (1, _with(_everywhere, lost=(0.2, 0.5))),
    "github_pages_fail": (1, _with(_everywhere, page=(1, 2))),
    "github_lag": (1, _with(_everywhere, seconds=(20.0, 60.0))),
    "github_unauthorised": (1, _everywhere),
    "github_truncated_json": (1, _everywhere),
    "status_incident": (2, _with(_everywhere, state=("degraded_performance", "major_outage"))),
    "status_unreachable": (1, _everywhere),
    "conflict_everywhere": (2, _everywhere),
    "queue_url_empty": (1, _everywhere),
    "node_shortage": (8, _with(_cluster, nodes=(0, 1, 2))),
    "image_pull_slow": (8, _with(_all_or_one, seconds=(120.0, 300.0))),
    "jobs_slow": (3, _with(_cluster, factor=(4.0, 12.0))),
    "nodes_cordoned": (2, _cluster),
    "node_lost": (4, _cluster),
    "runner_pods_deleted": (2, _silently(_cluster)),
    "second_controller": (2, _with(_all_or_one, replicas=(0, 1))),
    "many_job_names": (1, _cluster),
    "burst": (4, _with(_label, jobs=(15, 60, 200), lasts=(60.0, 240.0), spread=(0.5,), repository=("web", "worker"))),
    "workflow_broken": (2, _with(_everywhere, repository=("web", "api"))),
    "ghost_jobs": (4, _with(_label, count=(1, 3), run_ended=(False, True))),
    "job_lists_lag": (2, _with(_everywhere, seconds=(30.0, 120.0))),
    "routing_lag": (3, _with(_everywhere, seconds=(30.0, 90.0))),
    "dead_runners_online": (4, _with(_everywhere, seconds=(180.0, 300.0))),
    "stranded_jobs_ended": (2, _everywhere),
}
"""Which faults there are, how often each, and how the arguments are drawn."""


def draw(random: Random) -> Timeline:
    """Draw one timeline."""
    fleet = random.choice(FLEETS)
    troubles: dict[tuple[str, str], Trouble] = {}
    weights = {name: weight for name, (weight, _) in KINDS.items() if fleet.nodes or name not in NEED_NODES}
    for _ in range(random.randint(1, _MOST)):
        (name,) = random.choices(tuple(weights), weights=tuple(weights.values()))
        arguments = KINDS[name][1](random, fleet)
        at = float(random.choice(_BEGIN))
        lasts = random.random() < 0.5
        until = None if lasts else at + random.choice(_LAST)
        # At most one fault of a kind per place, because clearing one of two equal faults would clear both.
        troubles.setdefault((name, str(arguments.get("cluster", ""))), Trouble(name, at, until, arguments))
    restarts = (float(random.choice(_BEGIN)),) if random.random() < 0.08 else ()
    jumps = (float(random.choice(_BEGIN)),) if random.random() < 0.05 else ()
    ordered = tuple(sorted(troubles.values(), key=lambda one: (one.at, one.fault)))
    seed = random.randrange(1 << 16)
    if random.random() < _SHARED:
        fleet = with_guests(fleet, random.randrange(6))
    slow = frozenset(random.sample(SLOW, random.randint(1, 2))) if random.random() < _SLOW else frozenset[str]()
    return Timeline(fleet, seed, ordered, restarts, jumps, slow=slow)


def numbered(seed: int, number: int) -> Timeline:
    """Return the timeline with this number in a seed's series; every second fleet is known to start runners quickly."""
    return replace(draw(Random(f"{seed}:{number}")), quick=number % 2 == 1)  # noqa: S311 - it must repeat itself
