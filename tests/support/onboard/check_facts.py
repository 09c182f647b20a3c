"""Preflight facts for a healthy fleet, which tests can override."""

import json
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from typing import Any

from support.assess.values import (
    APP,
    CANARY,
    CONNECTION,
    SITE,
    cluster_obs,
    github_obs,
    group,
    group_name,
    listener,
    pod,
)

from monitor.config import parse
from monitor.model.github import RateBudget, RunnerGroup, ServiceStatus, StatusObservation
from monitor.model.kubernetes import ScaleSet
from monitor.model.settings import Settings
from monitor.model.signal import Answer, Path, Signal
from monitor.onboard.check import Facts, Result, Row, preflight
from monitor.onboard.check.results import ClusterFacts, ConnectionFacts, Right, Surroundings, TokenFacts, Tried

NOW = 1_800_000_000.0
PASSED = Tried(True, "fine")
GROUP = "actions.github.com"
KINDS = dict.fromkeys(
    ("autoscalingrunnersets", "autoscalinglisteners", "ephemeralrunnersets", "ephemeralrunners"), ("v1alpha1",)
)
RIGHTS = (
    Right("list", "autoscalingrunnersets", GROUP, "", PASSED),
    Right("list", "events", "", "arc-systems", PASSED),
    Right("get", "pods/log", "", "arc-systems", PASSED),
)


def settings(**changes: Any) -> Settings:
    """One pool in two clusters, each with a runner group of its own."""
    document: dict[str, Any] = {
        "github": {CONNECTION: {"url": "https://github.com/acme", "token_env": "T", "sentinel_repositories": ["app"]}},
        "clusters": {"east": {"region": "east", "context": "kube-east"}, "west": {"region": "west", "kubeconfig": "w"}},
        "defaults": {"mode": "auto"},
        "pools": {
            "linux": {
                "canary_repositories": [CANARY.full_name],
                "members": [{"cluster": name, "runner_group": group_name(name)} for name in ("east", "west")],
            }
        },
        "store": {"sqlite": "state.db"},
    }
    for key, value in changes.items():
        old = document.get(key)
        document[key] = {**old, **value} if isinstance(old, dict) and isinstance(value, dict) else value
    return parse(json.dumps(document), "/etc/arc-monitor/config.yaml")


@dataclass
class FactsBuilder:
    """A builder of facts, which are all healthy until a test overrides them."""

    settings: Settings = field(default_factory=settings)
    github: Mapping[str, Any] = field(default_factory=dict)
    connection: Mapping[str, Any] = field(default_factory=dict)
    clusters: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    observed: Mapping[str, Mapping[str, Any]] = field(default_factory=dict)
    around: Mapping[str, Any] = field(default_factory=dict)
    advice: tuple[str, ...] = ()

    def cluster(self, name: str) -> ClusterFacts:
        seen = cluster_obs(name, NOW, **self.observed.get(name, {}))
        made = ClusterFacts(self.settings.clusters[name], Tried(True, "Kubernetes v1.34.1"), KINDS, RIGHTS, 0.2, seen)
        return replace(made, **self.clusters.get(name, {}))

    def facts(self) -> Facts:
        budget = RateBudget(5000, 4900, NOW + 600)
        changes: dict[str, Any] = {"budget": budget, "skew": 0.1, **self.github}
        seen = github_obs(NOW, **changes)
        connection = ConnectionFacts(
            self.settings.connections[CONNECTION],
            seen,
            TokenFacts("classic token"),
            PASSED,
            {"acme/app": PASSED},
            {},
            {1: ("2.334.0",)},
            None,
            (10, 2000),
        )
        page = StatusObservation(NOW, Signal(Path.STATUS, Answer.OK, NOW), {"Actions": ServiceStatus.OPERATIONAL})
        around = Surroundings(page, {}, PASSED, PASSED)
        return Facts(
            self.settings,
            NOW,
            {name: self.cluster(name) for name in self.settings.clusters},
            {CONNECTION: replace(connection, **self.connection)},
            replace(around, **self.around),
            self.advice,
        )

    def rows(self) -> tuple[Row, ...]:
        return preflight(self.facts())


def bad(rows: tuple[Row, ...]) -> list[Row]:
    return [row for row in rows if row.result is not Result.PASS]


def lone(**changes: Any) -> Row:
    """Return the only row that did not pass."""
    found = bad(FactsBuilder(**changes).rows())
    assert len(found) == 1, found
    return found[0]


def groups(**east: Any) -> dict[str, RunnerGroup]:
    made = (group("east", APP, SITE, **east), group("west"))
    return {one.name: one for one in made}


def denied(*rights: tuple[str, str, str, str]) -> tuple[Right, ...]:
    return tuple(Right(*one, tried=Tried(False, "403: missing RBAC rule")) for one in rights)


GITHUB_AREA = f"github {CONNECTION}"


def only_sets(*sets: ScaleSet, **changes: Any) -> dict[str, Any]:
    listeners = tuple(listener(one) for one in sets)
    return {
        "scale_sets": sets,
        "listeners": listeners,
        "listener_pods": tuple(pod(one) for one in listeners),
    } | changes


def settings_pool() -> dict[str, Any]:
    members = [{"cluster": name, "runner_group": group_name(name)} for name in ("east", "west")]
    return {"canary_repositories": [CANARY.full_name], "members": members}
