"""Rigs whose one pool has a gate of another strategy than runner group access of an organisation."""

from collections.abc import Mapping
from dataclasses import dataclass, replace

from support.e2e.rig import AWAY, HOME, Rig

from monitor.sim.build import CANARY

SHORT = {HOME: "eu", AWAY: "us"}
REPOSITORIES = ("web", "api", "worker")


@dataclass
class GateRig(Rig):
    """A rig whose one pool has a gate of the strategy that a subclass stands for."""

    def document(self) -> Mapping[str, object]:
        base = dict(super().document())
        self.prepare()
        github = dict(base["github"]["acme"], **self.connection())  # type: ignore[index]
        members = [{"cluster": name, **self.member(name)} for name in (HOME, AWAY)]
        return base | {"github": {"acme": github}, "pools": {"linux": {**self.pool(), "members": members}}}

    def prepare(self) -> None:
        """Arrange the world before the daemon sees it."""

    def connection(self) -> Mapping[str, object]:
        return {}

    def pool(self) -> Mapping[str, object]:
        return {}

    def member(self, cluster: str) -> Mapping[str, object]:
        return {"runner_group": f"arc-{cluster}"}

    def undo_fence(self) -> None:
        """Change the fence externally."""

    def let_in(self, cluster: str) -> None:
        """A user opens a member's gate by hand."""


class ScaleSetGroupRig(GateRig):
    """``scale-set-group``: the standby's scale set is parked."""

    def prepare(self) -> None:
        github = self.world.github
        for name in (HOME, AWAY):
            github.allow(f"arc-{name}", *REPOSITORIES)
            github.add_group(f"parked-{SHORT[name]}")
        self.clock.advance(30.0)
        self.world.step()
        self.move(AWAY, f"parked-{SHORT[AWAY]}")

    def move(self, cluster: str, group: str, pool: str = "linux") -> None:
        """Make the change manually."""
        found = self.world.github.groups.named(group)
        assert found is not None
        self.world.github.update_scale_set(self.world.scale_set(cluster, pool).id, found.id, None)

    def undo_fence(self) -> None:
        self.let_in(HOME)

    def let_in(self, cluster: str) -> None:
        self.move(cluster, f"arc-{cluster}")

    def connection(self) -> Mapping[str, object]:
        return {"actions_service": True}

    def pool(self) -> Mapping[str, object]:
        return {"gate": "scale-set-group"}

    def member(self, cluster: str) -> Mapping[str, object]:
        return {**super().member(cluster), "parking_group": f"parked-{SHORT[cluster]}"}

    def serving(self) -> set[str]:
        groups = self.world.github.groups
        return {name for name in (HOME, AWAY) if groups.true(self.world.scale_set(name, "linux").group_id).repositories}


class VariableRig(GateRig):
    """``runs-on-variable``: workflows say ``runs-on: ${{ vars.LINUX_RUNNER }}``, and each cluster has its own name."""

    def prepare(self) -> None:
        github = self.world.github
        github.home.variables.set("LINUX_RUNNER", "linux-eu", visibility="all")
        for name in (HOME, AWAY):
            github.allow(f"arc-{name}", *REPOSITORIES)
            self.world.arcs[name].uninstall("linux")
            self.world.arcs[name].install(f"linux-{SHORT[name]}", f"arc-{name}")
        workload = self.world.workloads["linux"]
        workload.queue = lambda repository, _, duration: github.queue_job(
            repository, github.home.effective(repository.id)["LINUX_RUNNER"], duration
        )

    def undo_fence(self) -> None:
        self.let_in(HOME)

    def let_in(self, cluster: str) -> None:
        self.world.github.home.variables.set("LINUX_RUNNER", f"linux-{SHORT[cluster]}")

    def pool(self) -> Mapping[str, object]:
        return {"gate": "runs-on-variable", "variable": "LINUX_RUNNER"}

    def member(self, cluster: str) -> Mapping[str, object]:
        return {**super().member(cluster), "scale_set": f"linux-{SHORT[cluster]}"}

    def serving(self) -> set[str]:
        found = self.world.github.home.variables.get("LINUX_RUNNER")
        return {name for name in (HOME, AWAY) if found and found.value == f"linux-{SHORT[name]}"}


class EnterpriseRig(GateRig):
    """``runner-group-access`` over an enterprise's runner groups, which admit the organisation ``acme``."""

    def prepare(self) -> None:
        github = self.world.github
        globex = github.add_enterprise("globex", "acme")
        for name in (HOME, AWAY):
            github.add_group(f"arc-{name}", account=globex, organizations=(github.home,) if name == HOME else ())
            self.world.arcs[name].uninstall("linux")
            self.world.arcs[name].install("linux", f"arc-{name}", organization="enterprises/globex")

    def undo_fence(self) -> None:
        globex = self.world.github.accounts["enterprises/globex"]
        group = globex.groups.named(f"arc-{HOME}")
        assert group is not None
        lets_in = group.organizations | {self.world.github.home.id}
        self.world.github.change_group(replace(group, organizations=lets_in), globex)

    def connection(self) -> Mapping[str, object]:
        return {"url": "https://github.example/enterprises/globex", "sentinel_repositories": ["acme/web"]}

    def serving(self) -> set[str]:
        globex = self.world.github.accounts["enterprises/globex"]
        groups = {name: globex.groups.named(f"arc-{name}") for name in (HOME, AWAY)}
        return {name for name, group in groups.items() if group and group.lets_in(self.world.github.home.id)}


class SharedRig(Rig):
    """A second pool that is active in the other cluster, with its scale set in the first cluster's runner group.

    Its standby is in the first cluster, so it has no target when that cluster fails.
    """

    def document(self) -> Mapping[str, object]:
        if "builds" not in self.world.workloads:
            self.world.github.add_group("arc-spare")
            self.world.arcs[AWAY].install("builds", f"arc-{HOME}")
            self.world.arcs[HOME].install("builds", "arc-spare")
            self.world.add_workload("builds", REPOSITORIES, interval=self.interval, duration=self.duration)
        base = dict(super().document())
        members = [{"cluster": AWAY, "runner_group": f"arc-{HOME}"}, {"cluster": HOME, "runner_group": "arc-spare"}]
        builds = {"canary_repositories": [f"acme/{CANARY}"], "members": members}
        return base | {"pools": {**base["pools"], "builds": builds}}  # type: ignore[dict-item]
