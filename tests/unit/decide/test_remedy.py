"""The remedy shown to an operator while jobs are queued: a command whose request would be accepted."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.decide.requests import policy, ready, situation
from support.decide.scene import EU, NOW, US, Scene, decided, hold, intent, pool, verdict

from monitor.decide import decide
from monitor.decide.manual import joint_remedy
from monitor.model.fleet import Mode, Policy, Serve
from monitor.model.switch import Fence, Outcome, Pause, PoolState, SwitchKind
from monitor.model.verdict import GateState, Health, SubjectKind

Change = Callable[[Scene], None]
HOUR = 3600.0
FAILOVER = f"{US} can run the jobs: `arc-monitor failover linux`"
APPROVE = f"{US} can run the jobs: `arc-monitor approve p-2ea862f8`"
REPAIR = f"To investigate {EU}, run: `kubectl get pods`"


def paused(seconds: float) -> Change:
    return situation(pauses=(Pause("linux", "kim", "upgrade", NOW - 60.0, NOW + seconds),))


def left(kind: SwitchKind = SwitchKind.FAILOVER, *, known: bool = True) -> Change:
    """The standby was the source of an earlier switch and is disabled."""
    switch = replace(intent(created_at=NOW - 2 * HOUR, outcome=Outcome.DONE), source=(US,), target=(EU,))

    def change(scene: Scene) -> None:
        fence = Fence(US, switch.id, switch.created_at, "node upgrade", kind, "kim")
        scene.states["linux"] = PoolState("linux", 1, (EU,), (fence,))
        scene.situation = replace(scene.situation, intents=(switch,) if known else ())

    return change


def everywhere(scene: Scene) -> None:
    scene.fail(f"linux@{US}")
    scene.put(verdict(SubjectKind.POOL, "linux", findings=(hold(SubjectKind.POOL, "linux", "NoHealthyMember"),)))


CASES: dict[str, tuple[Change, str]] = {
    "mode observe": (policy(mode=Mode.OBSERVE), FAILOVER),
    "mode propose": (policy(mode=Mode.PROPOSE), APPROVE),
    "paused for hours": (paused(4 * HOUR), FAILOVER),
    "paused for two more minutes": (paused(120.0), ""),
    "in a cool-down": (situation(intents=(intent(created_at=NOW - 600.0),)), APPROVE),
    "fenced by a failover": (left(), f"{US} can run the jobs: `arc-monitor switchover --back s-992800`"),
    "fenced by a forgotten failover": (
        left(known=False),
        f"{US} can run the jobs: `arc-monitor switchover linux --to {US}`",
    ),
    "drained": (
        left(SwitchKind.DRAIN, known=False),
        f"{US} was drained by kim (node upgrade). {US} can run the jobs: `arc-monitor switchover linux --to {US}`",
    ),
    "no target is ready": (ready(False), REPAIR),
    "it is not known whether a target is ready": (ready(None), REPAIR),
    "no member works": (everywhere, REPAIR),
    "the switch begins now": (paused(-1.0), ""),
    "the kill switch is on": (situation(stopped="network maintenance"), ""),
    "GitHub has a fault": (lambda scene: scene.put(verdict(SubjectKind.GITHUB, "acme", Health.FAILED)), ""),
}


@pytest.mark.parametrize("name", CASES)
def test_the_remedy_is_a_command_that_works_now(name: str) -> None:
    change, expected = CASES[name]
    scene = Scene().fail()
    change(scene)
    assert decided(scene).remedy == expected


def test_unconfirmed_failure_has_no_remedy_yet() -> None:
    scene = Scene().fail()
    policy(mode=Mode.OBSERVE)(scene)
    suspect = scene.verdicts[next(one for one in scene.verdicts if one.name == f"linux@{EU}")]
    scene.put(replace(suspect, health=Health.HEALTHY, seen_since=NOW - 20.0, readings=2, confirm_after=120.0))
    assert decided(scene).remedy == ""


def test_a_pool_that_is_open_in_several_clusters_leaves_the_failed_one() -> None:
    scene = Scene((pool(policy=Policy(mode=Mode.OBSERVE, serve=Serve.ALL)),)).fail()
    scene.states["linux"] = PoolState("linux", 0, (EU, US))
    scene.gates[f"linux@{US}"] = GateState.OPEN
    assert decided(scene).remedy == f"{US} can run the jobs: `arc-monitor failover linux --from {EU}`"


@pytest.mark.parametrize(
    ("groups", "others", "expected"),
    [
        (("arc-eu", "arc-us"), (), FAILOVER),  # they share their gates, and move together
        (("gpu-eu", "gpu-us"), (), f"{US} can run the jobs: `arc-monitor failover {EU}`"),
        (("gpu-eu", "gpu-us"), ("arm",), ""),  # a healthy pool is open there, too
    ],
)
def test_one_command_switches_all_pools_with_queued_jobs_and_no_others(
    groups: tuple[str, str], others: tuple[str, ...], expected: str
) -> None:
    watched = Policy(mode=Mode.OBSERVE)
    beside = (pool(name, watched, (f"{name}-eu", f"{name}-us")) for name in others)
    scene = Scene((pool(policy=watched), pool("gpu", watched, groups), *beside)).fail().fail(f"gpu@{EU}")
    scene.started[f"gpu@{EU}"] = NOW - 7200.0
    found = decide(scene.fleet, scene.assessment, scene.with_states(), NOW)
    joint = joint_remedy(scene.fleet, scene.states, found.values())
    assert (joint.remedy if joint else "") == expected
