"""A rig whose world and configuration are those of a fleet for random timelines."""

from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, cast

from support.e2e.parts import NoForecasts, teach_start_times
from support.e2e.rig import Rig
from support.soak.fleets import REPOSITORIES, Fleet

from monitor.daemon.daemon import Daemon
from monitor.model.fleet import GateStrategy
from monitor.model.flow import StartTimes


@dataclass
class SoakRig(Rig):
    """A rig whose world and configuration are those of one fleet."""

    fleet: Fleet = field(default_factory=lambda: cast("Fleet", None))

    def __post_init__(self) -> None:
        fleet = self.fleet
        self.regions, self.pools, self.layout = fleet.regions, fleet.pools, fleet.layout
        self.interval, self.duration = fleet.jobs_every, 45.0
        self.options = {"min_runners": fleet.warm, "max_runners": fleet.slots}
        self.options |= {"traffic": fleet.traffic, "nodes": fleet.nodes, "limits": fleet.limits}
        super().__post_init__()
        if fleet.biased:
            self.world.faults.start("assignment_race", cluster=fleet.clusters[0])

    def document(self) -> Mapping[str, object]:
        match self.fleet.gate:
            case GateStrategy.SCALE_SET_GROUP:
                self._park()
            case GateStrategy.RUNS_ON_VARIABLE:
                self._name()
        self._invite()
        base = dict(super().document())
        github = dict(base["github"]["acme"])  # type: ignore[index]
        if self.fleet.service:
            github["actions_service"] = True
        clusters = {name: one | {"listener_metrics": self.fleet.metrics} for name, one in base["clusters"].items()}  # type: ignore[attr-defined]
        return base | {"github": {"acme": github}, "clusters": clusters} | self.fleet.configuration()

    def make_daemon(self, *parts: Any, **more: Any) -> Daemon:
        return NoForecasts.given_to(super().make_daemon(*parts, **more))

    def _invite(self) -> None:
        """Install the pools that share the groups of other clusters; their jobs come like all others."""
        for pool, places in self.fleet.guests.items():
            for cluster, group in places.items():
                options = {"min_runners": self.fleet.warm, "max_runners": self.fleet.slots}
                self.world.arcs[cluster].install(pool, f"arc-{group}", **options)
            self.world.add_workload(pool, REPOSITORIES, interval=self.interval, duration=self.duration)

    def _park(self) -> None:
        """Open every group, and put the standbys' scale sets in a group that allows no repository."""
        github, home = self.world.github, self.fleet.clusters[0]
        for name in self.fleet.clusters:
            github.allow(f"arc-{name}", *REPOSITORIES)
            github.add_group(f"parked-{name}")
        self.clock.advance(30.0)
        self.world.step()
        for name in self.fleet.clusters:
            parking = github.groups.named(f"parked-{name}")
            for pool in self.fleet.pools if name != home and parking else ():
                github.update_scale_set(self.world.scale_set(name, pool).id, parking.id, None)  # type: ignore[union-attr]

    def _name(self) -> None:
        """Open every group. Each scale set has its own name, and a variable selects the one that gets the jobs."""
        github, home = self.world.github, self.fleet.clusters[0]
        for name in self.fleet.clusters:
            github.allow(f"arc-{name}", *REPOSITORIES)
        for pool in self.fleet.pools:
            github.home.variables.set(self.fleet.variable(pool), self.fleet.scale_set(pool, home), visibility="all")
            for name in self.fleet.clusters:
                self.world.arcs[name].uninstall(pool)
                self.world.arcs[name].install(
                    self.fleet.scale_set(pool, name), f"arc-{name}", max_runners=self.fleet.slots
                )
            self.world.workloads[pool].label = f"vars.{self.fleet.variable(pool)}"

    async def know_quick_starts(self) -> None:
        """Restart the daemon with days of history in which each runner started within 30 seconds."""
        known = {member.name: StartTimes(1, (30,) * 12) for member in self.settings.fleet.members}
        await teach_start_times(self.store, self.clock.now(), known)
        self.daemon = self.start()


def rig_of(folder: Path, fleet: Fleet, seed: int) -> SoakRig:
    """A world and a daemon for one timeline."""
    return SoakRig(folder, seed=seed, fleet=fleet)
