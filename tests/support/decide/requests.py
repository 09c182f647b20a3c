"""Situations in which an operator's request is checked."""

from collections.abc import Callable
from dataclasses import replace

from support.decide.scene import US, Scene, verdict

from monitor.model.verdict import Health, SubjectKind

LINUX = "linux"


def policy(**changes: object) -> Callable[[Scene], None]:
    def change(scene: Scene) -> None:
        scene.pools = tuple(replace(one, policy=replace(one.policy, **changes)) for one in scene.pools)  # type: ignore[arg-type]

    return change


def ready(value: bool | None) -> Callable[[Scene], None]:
    return lambda scene: scene.ready.update({f"{LINUX}@{US}": value})


def unhealthy(kind: SubjectKind, name: str, health: Health = Health.DEGRADED) -> Callable[[Scene], None]:
    return lambda scene: scene.put(verdict(kind, name, health))


def situation(**changes: object) -> Callable[[Scene], None]:
    def change(scene: Scene) -> None:
        scene.situation = replace(scene.situation, **changes)  # type: ignore[arg-type]

    return change
