"""GitHub-hosted runners get a pool's jobs only while no member can run them, and never for longer."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.decide.requests import policy, ready, situation, unhealthy
from support.decide.scene import EU, NOW, US, Scene, decided, fleet, hold, intent, verdict

from monitor.decide.forecast import obstacles
from monitor.decide.pace import limiting
from monitor.model.fleet import HOSTED, GateRef, GateStrategy, Member, Mode, Policy, Pool
from monitor.model.signal import Path
from monitor.model.switch import FORCED, Fence, Pause, PoolState, SwitchKind
from monitor.model.verdict import OBSERVER, DecisionKind, Evidence, Finding, Health, Reaction, Severity, SubjectKind

Change = Callable[[Scene], None]
HOUR = 3600.0


def place(cluster: str, name: str) -> Member:
    gate = GateRef(GateStrategy.RUNS_ON_VARIABLE, "acme", "acme", "", name, variable="LINUX_RUNNER")
    return Member("linux", cluster, name, gate)


def scene() -> Scene:
    members = place(EU, "linux-eu"), place(US, "linux-us")
    own = Pool("linux", "acme", "acme", members, Policy(mode=Mode.AUTO), last_resort=place(HOSTED, "ubuntu-latest"))
    return Scene(pools=(replace(own, last_resort_cost="$0.006 a minute"),))


def fence(cluster: str, kind: SwitchKind = SwitchKind.FAILOVER, ago: float = 2 * HOUR, **changes: object) -> Fence:
    return Fence(cluster, "s-1", NOW - ago, "no runner starts", kind, **changes)  # type: ignore[arg-type]


def fenced(*fences: Fence, at: str = EU) -> Change:
    return lambda given: given.states.update(linux=PoolState("linux", 3, (at,), fences))


def unreadable(*paths: Path) -> Change:
    """The daemon can't rely on its readings, for reasons on these paths."""
    evidence = tuple(Evidence(NOW, path, "no answer") for path in (Path.OBSERVER, *paths))
    blind = Finding(
        "ObserverBlind", OBSERVER, Health.BLIND, Reaction.HOLD, Severity.PAGE, "no cluster answers", evidence, ""
    )
    return lambda given: given.put(verdict(SubjectKind.OBSERVER, OBSERVER.name, Health.BLIND, findings=(blind,)))


def both(*changes: Change) -> Change:
    def change(given: Scene) -> None:
        for one in changes:
            one(given)

    return change


def everywhere(given: Scene) -> None:
    given.fail(f"linux@{US}")
    given.put(verdict(SubjectKind.POOL, "linux", findings=(hold(SubjectKind.POOL, "linux", "NoHealthyMember"),)))


DOWN = ready(False)
SWITCH, PROPOSE, ALERT, HOLD = DecisionKind.SWITCH, DecisionKind.PROPOSE, DecisionKind.ALERT, DecisionKind.HOLD
LEFT = intent(created_at=NOW - 600.0)

LEAVING: dict[str, tuple[Change, DecisionKind, str, list[str]]] = {
    "the standby is ready": (ready(True), SWITCH, US, []),
    "the standby is not ready": (DOWN, SWITCH, HOSTED, []),
    "the standby is drained": (fenced(fence(US, SwitchKind.DRAIN)), SWITCH, HOSTED, []),
    "the standby was left, and has recovered": (fenced(fence(US)), SWITCH, US, []),
    "the standby was left a moment ago": (fenced(fence(US, ago=600.0)), SWITCH, HOSTED, []),
    "the standby was left, has recovered, and there were many switches": (
        both(fenced(fence(US)), situation(intents=(LEFT, LEFT, LEFT))),
        SWITCH,
        US,
        [],
    ),
    "no member works": (everywhere, SWITCH, HOSTED, []),
    "in a cool-down": (both(DOWN, situation(intents=(LEFT,))), SWITCH, HOSTED, []),
    "after too many switches": (both(DOWN, situation(intents=(LEFT, LEFT, LEFT))), SWITCH, HOSTED, []),
    "every switch needs approval": (both(DOWN, policy(max_switches_per_day=0)), PROPOSE, HOSTED, ["budget-spent"]),
    "no cluster can be read": (both(DOWN, unreadable(Path.KUBERNETES)), SWITCH, HOSTED, []),
    "nothing can be read": (
        both(DOWN, unreadable(Path.KUBERNETES, Path.GITHUB)),
        HOLD,
        HOSTED,
        ["observer-blind"],
    ),
    "the daemon is late": (both(DOWN, unreadable()), HOLD, HOSTED, ["observer-blind"]),
    "GitHub has trouble": (both(DOWN, unhealthy(SubjectKind.GITHUB, "acme")), HOLD, HOSTED, ["github-unwell"]),
    "GitHub has failed": (
        both(DOWN, unhealthy(SubjectKind.GITHUB, "acme", Health.FAILED)),
        HOLD,
        "",
        ["github-unwell", "no-ready-target"],
    ),
    "the variable is hidden": (
        both(DOWN, lambda given: given.ready.update({f"linux@{HOSTED}": False})),
        HOLD,
        "",
        ["no-ready-target"],
    ),
    "paused": (
        both(DOWN, situation(pauses=(Pause("", "kim", "upgrade", NOW - 60.0, NOW + HOUR),))),
        HOLD,
        HOSTED,
        ["paused"],
    ),
    "mode propose": (both(DOWN, policy(mode=Mode.PROPOSE)), PROPOSE, HOSTED, []),
    "mode observe": (both(DOWN, policy(mode=Mode.OBSERVE)), ALERT, HOSTED, ["mode-observe"]),
}


@pytest.mark.parametrize("name", LEAVING)
def test_last_resort_is_used_only_if_no_member_can_run_jobs(name: str) -> None:
    change, kind, target, blocks = LEAVING[name]
    given = scene().fail()
    change(given)
    found = decided(given)
    assert (found.kind, "".join(found.target), [one.code for one in found.blocks]) == (kind, target, blocks)
    assert ("$0.006 a minute" in found.sentence) is (target == HOSTED), found.sentence


@pytest.mark.parametrize(
    ("change", "expected"),
    [
        (DOWN, "GitHub-hosted runners (ubuntu-latest, $0.006 a minute) can run the jobs: `arc-monitor failover linux`"),
        (ready(True), f"{US} can run the jobs: `arc-monitor failover linux`"),
        (fenced(fence(US)), f"{US} can run the jobs: `arc-monitor switchover linux --to {US}`"),
    ],
    ids=["nothing else", "a standby", "a region that was left"],
)
def test_remedy_in_observe_mode_names_the_cheapest_target(change: Change, expected: str) -> None:
    given = scene().fail()
    both(policy(mode=Mode.OBSERVE), change)(given)
    assert decided(given).remedy == expected


def recovered(cluster: str, ago: float) -> Change:
    """The member counts as healthy since then."""
    return lambda given: given.put(
        verdict(SubjectKind.MEMBER, f"linux@{cluster}", since=NOW - ago, seen_since=NOW - ago)
    )


def resting(*fences: Fence) -> Change:
    return fenced(*fences, at=HOSTED)


LATE = replace(LEFT, source=(EU,), target=(HOSTED,))
DAY = 24 * HOUR

RETURNING: dict[str, tuple[Change, DecisionKind, str, list[str]]] = {
    "the region that was left is well": (resting(fence(EU)), SWITCH, EU, []),
    "only the standby is well": (
        both(resting(fence(EU)), unhealthy(SubjectKind.MEMBER, f"linux@{EU}", Health.FAILED)),
        SWITCH,
        US,
        [],
    ),
    "no region is well": (both(resting(fence(EU)), DOWN, lambda one: one.fail()), ALERT, "", []),
    "it runs jobs, though not all is well": (
        both(resting(), DOWN, unhealthy(SubjectKind.MEMBER, f"linux@{EU}")),
        SWITCH,
        EU,
        [],
    ),
    "drained": (both(resting(fence(EU, SwitchKind.DRAIN)), DOWN), DecisionKind.NONE, "", []),
    "it failed after its last return": (
        both(resting(fence(EU, failed_return=True)), DOWN),
        DecisionKind.NONE,
        "",
        [],
    ),
    "it failed after its last return, a day ago": (
        both(resting(fence(EU, ago=2 * DAY, failed_return=True)), DOWN, recovered(EU, DAY + 1)),
        SWITCH,
        EU,
        [],
    ),
    "an operator has left it although it was well": (
        both(resting(fence(EU, ago=60.0, code=FORCED)), DOWN),
        DecisionKind.NONE,
        "",
        [],
    ),
    "an operator has left it, and it has recovered": (
        both(resting(fence(EU, code=FORCED)), DOWN, recovered(EU, 10.0)),
        SWITCH,
        EU,
        [],
    ),
    "in a cool-down, after too many switches": (
        both(resting(fence(EU)), situation(intents=(LEFT, LEFT, LATE))),
        SWITCH,
        EU,
        [],
    ),
    "GitHub has trouble": (
        both(resting(fence(EU)), unhealthy(SubjectKind.GITHUB, "acme")),
        HOLD,
        EU,
        ["github-unwell"],
    ),
    "paused": (
        both(resting(), situation(pauses=(Pause("linux", "kim", "upgrade", NOW - 60.0, NOW + HOUR),))),
        HOLD,
        EU,
        ["paused"],
    ),
    "mode propose": (both(resting(fence(EU)), policy(mode=Mode.PROPOSE)), PROPOSE, EU, []),
    "mode observe": (both(resting(fence(EU)), policy(mode=Mode.OBSERVE)), ALERT, EU, ["mode-observe"]),
}


@pytest.mark.parametrize("name", RETURNING)
def test_pool_leaves_the_last_resort_once_a_member_can_run_jobs(name: str) -> None:
    change, kind, target, blocks = RETURNING[name]
    given = scene()
    change(given)
    found = decided(given)
    assert (found.kind, "".join(found.target), [one.code for one in found.blocks]) == (kind, target, blocks)
    assert not found.needs_operator, "no job waits for it"
    if kind is ALERT and target:
        assert found.hints == (f"arc-monitor switchover linux --to {EU}",)


def test_pool_without_a_standby_can_switch_to_the_last_resort() -> None:
    (own,) = scene().pools
    alone = replace(own, members=own.members[:1])
    assert obstacles(fleet(alone)) == {}
    assert alone.can_fail_over
    assert not replace(alone, last_resort=None).can_fail_over


def switch(ago: float, source: str, target: str, kind: SwitchKind = SwitchKind.FAILOVER):
    return replace(intent(created_at=NOW - ago), source=(source,), target=(target,), kind=kind)


def test_a_total_loss_does_not_use_up_the_limits_of_the_next_failover() -> None:
    there, lost = switch(1800.0, EU, US), switch(1200.0, US, HOSTED)
    back, again = switch(600.0, HOSTED, EU, SwitchKind.FAILBACK), switch(60.0, EU, US)
    assert limiting((there, lost)) == ()
    assert limiting((again, back, lost, there)) == (again,), "in any order"
    given = scene().fail()
    given.situation = replace(given.situation, intents=(there, lost, back))
    assert (decided(given).kind, decided(given).target) == (SWITCH, (US,))


def test_region_that_fails_right_after_failback_fails_over_without_waiting() -> None:
    given = scene().fail()
    DOWN(given)
    back = switch(600.0, HOSTED, EU, SwitchKind.FAILBACK)
    given.situation = replace(given.situation, intents=(back,))
    assert (decided(given).kind, decided(given).undoes) == (SWITCH, back.id)
