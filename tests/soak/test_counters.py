"""Every counter of the outside judge fires when it should: for broken daemons, bound ones, and hidden faults."""

from collections.abc import Callable, Iterator
from dataclasses import replace
from importlib import import_module
from pathlib import Path

import pytest
from e2e.parts import CachingStore

from monitor.assess.registry import RULES
from monitor.assess.rule import Rule
from monitor.assess.rules.clusters import REGION_DARK
from monitor.assess.rules.listeners import LISTENER_SILENT
from monitor.assess.rules.runners import RUNNERS_PENDING
from monitor.assess.view import View
from monitor.decide import blocks
from monitor.model.fleet import Mode
from monitor.model.signal import Path as Way
from monitor.model.switch import Pause
from monitor.model.verdict import Block, BlockCode, Evidence, Finding, Health
from soak.fleets import FLEETS, Fleet
from soak.judge import Judge
from soak.play import play
from soak.rig import SoakRig, rig_of
from soak.timelines import AFTERWARDS, Timeline, Trouble
from soak.truth import Truth

HOME, AWAY = "eu-west", "us-east"
TWO = next(one for one in FLEETS if one.name == "two")
ALL_SERVE = next(one for one in FLEETS if one.name == "three, all serve")
COUNTED = next(one for one in FLEETS if one.metrics and not one.serve_all)
DECIDE, WALK = import_module("monitor.decide.decide"), import_module("monitor.assess.assess")
"""The modules; the packages have functions of these names."""


def timeline(*troubles: Trouble, fleet: Fleet = TWO) -> Timeline:
    return Timeline(fleet, 7, troubles)


def during(fault: str, cluster: str = "", at: float = 0.0, **more: object) -> Trouble:
    return Trouble(fault, at, None, ({"cluster": cluster} if cluster else {}) | more)


def kinds(judge: Judge) -> list[tuple[str, str]]:
    return [(one.kind, one.what) for one in judge.mistakes]


def without(patch: pytest.MonkeyPatch, *removed: object) -> None:
    """The daemon decides without some of its blocks."""
    kept = tuple(check for check in blocks.BLOCKS if check not in removed)
    patch.setattr(DECIDE, "blocks", lambda case, checks=kept: blocks.blocks(case, kept if checks != kept else checks))


def pause(patch: pytest.MonkeyPatch) -> None:
    """The daemon may not act by itself."""

    async def paused(_: object) -> tuple[Pause, ...]:
        return (Pause("", "ann", "a holiday", 0.0, 1e12),)

    patch.setattr(CachingStore, "pauses", paused)


def rule_instead(patch: pytest.MonkeyPatch, rule: Rule, find: Callable[[View], Iterator[Finding]]) -> None:
    """The daemon judges by another rule of the same code."""
    patch.setattr(WALK, "RULES", tuple(replace(one, find=find) if one is rule else one for one in RULES))


def silence_is_darkness(view: View) -> Iterator[Finding]:
    """An API that does not answer is taken for a cluster that is gone, and for users who wait."""
    for name, cluster in view.clusters.items():
        if cluster.silent:
            evidence = tuple(Evidence(view.now, way, "it does not answer") for way in (Way.KUBERNETES, Way.GITHUB))
            yield REGION_DARK.finding(name, "dark", evidence, health=Health.FAILED, names=cluster.names, impact=True)


def test_a_daemon_that_leaves_a_source_that_serves_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    story = timeline(during("api_unreachable", HOME))
    assert kinds(play(story, tmp_path).judge) == []
    rule_instead(monkeypatch, REGION_DARK, silence_is_darkness)
    told = kinds(play(story, tmp_path).judge)
    assert ("wrong", "source served (RegionDark)") in told
    assert ("blame", "RegionDark blames a cluster for api_unreachable") not in told, "there is a fault there"


def test_a_daemon_that_goes_to_a_target_that_can_not_serve_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("bad_credentials", AWAY), during("runners_pending", HOME, at=180.0, reason="Unschedulable"))
    assert kinds(play(story, tmp_path).judge) == []
    monkeypatch.setattr(DECIDE, "choose_target", lambda pool, *_: pool.member(AWAY))
    without(monkeypatch, blocks.no_ready_target, blocks.correlated)
    assert ("wrong", "target could not serve (RunnersPending)") in kinds(play(story, tmp_path).judge)


def test_a_daemon_that_switches_while_github_is_unwell_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("status_incident", state="major_outage"), during("region_dark", HOME))
    assert kinds(play(story, tmp_path).judge) == []
    without(monkeypatch, blocks.github_unwell)
    assert ("wrong", "GitHub unwell (RegionDark)") in kinds(play(story, tmp_path).judge)


def test_a_switch_that_a_daemon_may_not_make_is_counted_as_missed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("runners_pending", HOME, reason="Unschedulable"))
    assert kinds(play(story, tmp_path).judge) == []
    pause(monkeypatch)
    told = kinds(play(story, tmp_path).judge)
    assert told == [("missed", "runners_pending: hold RunnersPending [paused]")]


@pytest.mark.parametrize(
    ("fault", "more", "code"),
    [("nodes_full", {"runners": 1}, "RunnersPending"), ("jobs_not_offered", {}, "Unexplained")],
)
def test_a_daemon_that_lets_users_wait_ever_longer_is_counted(
    fault: str, more: dict[str, object], code: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during(fault, HOME, **more))
    judge = play(story, tmp_path).judge
    assert (kinds(judge), len(judge.switches)) == ([], 1)
    pause(monkeypatch)
    told = kinds(play(story, tmp_path).judge)
    assert any(kind == "missed" and what.startswith(f"{fault}: hold {code} [paused") for kind, what in told), told


@pytest.mark.parametrize("after", [0.0, 480.0], ids=["at once", "towards the end"])
def test_a_page_without_a_user_who_waits_is_counted(
    after: float, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    began: list[float] = []

    def alarms(view: View) -> Iterator[Finding]:
        began.append(view.now)
        if view.now - began[0] < after:
            return
        member = view.members[0]
        fact = (member.cluster_fact("it is said to fail"), member.github_fact("it is said to fail"))
        yield RUNNERS_PENDING.finding(member.name, "no", fact, health=Health.FAILED, names=member.names, impact=True)

    story = timeline(during("status_unreachable"))
    assert kinds(play(story, tmp_path).judge) == []
    rule_instead(monkeypatch, RUNNERS_PENDING, alarms)
    pause(monkeypatch)
    assert ("needless", "RunnersPending: status_unreachable") in kinds(play(story, tmp_path).judge)


def test_a_page_is_not_needless_where_only_a_person_can_find_out_whether_users_wait(tmp_path: Path) -> None:
    story = timeline(during("github_unauthorised"), during("api_unreachable", HOME))
    assert kinds(play(story, tmp_path).judge) == []


def test_a_daemon_that_stays_in_a_silent_cluster_without_runners_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("api_unreachable", HOME), during("runners_pending", HOME, at=30.0, reason="Unschedulable"))
    judge = play(story, tmp_path).judge
    assert (kinds(judge), len(judge.switches)) == ([], 1), "it is left once its last runner has ended"
    pause(monkeypatch)
    told = kinds(play(story, tmp_path).judge)
    assert told == [("missed", "api_unreachable, runners_pending: hold ControlPlaneOverloaded [paused]")]


def test_a_daemon_that_only_asks_about_a_region_that_is_dark_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("api_unreachable", HOME), during("region_dark", HOME, at=90.0))
    assert kinds(play(story, tmp_path).judge) == []
    monkeypatch.setattr(DECIDE, "blocks", lambda _: (Block(BlockCode.ASK_FIRST, "it always asks"),))
    told = kinds(play(story, tmp_path).judge)
    assert told == [("missed", "api_unreachable, region_dark: propose RegionDark [ask-first]")]


def test_a_clock_that_jumps_gives_the_daemon_its_time_again_and_no_more(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = replace(timeline(during("runners_idle", HOME)), jumps=(300.0,))
    judge = play(story, tmp_path).judge
    assert kinds(judge) == []
    assert judge.switches[0].created_at - judge.began > judge.bound("linux"), "as late as if nothing had been seen"
    pause(monkeypatch)
    assert [kind for kind, _ in kinds(play(story, tmp_path).judge)] == ["missed"]


def test_a_switch_that_leaves_no_serving_member_is_counted(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    sick = during("runners_pending", HOME, reason="Unschedulable")
    fails = during("bad_credentials", AWAY, at=150.0)
    last = during("egress_lost", "ap-south", at=255.0)
    judge = play(timeline(sick, fails, last, fleet=ALL_SERVE), tmp_path).judge
    assert (kinds(judge), len(judge.switches)) == ([], 1), "ap-south was well until seconds before"
    without(monkeypatch, blocks.last_open_gate, blocks.correlated)
    told = kinds(play(timeline(sick, fails, replace(last, at=150.0), fleet=ALL_SERVE), tmp_path).judge)
    assert any(kind == "wrong" and text.startswith("target could not serve") for kind, text in told), told


def test_a_daemon_that_blames_a_cluster_that_is_well_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during("status_incident", state="degraded_performance"))
    assert kinds(play(story, tmp_path).judge) == []

    def blames(view: View) -> Iterator[Finding]:
        member = view.members[0]
        fact = (member.cluster_fact("it is said to fail"),)
        yield RUNNERS_PENDING.finding(member.name, "no", fact, health=Health.FAILED, names=member.names)

    rule_instead(monkeypatch, RUNNERS_PENDING, blames)
    told = kinds(play(story, tmp_path).judge)
    assert ("blame", "RunnersPending blames a cluster for status_incident") in told


def test_a_daemon_that_names_another_fault_of_that_cluster_is_counted(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    def blames(view: View) -> Iterator[Finding]:
        member = view.members[0]
        fact = (member.cluster_fact("it is said to hang"),)
        yield LISTENER_SILENT.finding(member.name, "no", fact, health=Health.FAILED, names=member.names)

    rule_instead(monkeypatch, LISTENER_SILENT, blames)
    told = kinds(play(timeline(during("runners_slow", HOME, seconds=200.0)), tmp_path).judge)
    assert told == [("hint", "ListenerSilent for runners_slow")]


@pytest.mark.parametrize(
    ("fault", "what"),
    [
        ("runners_idle", "a job waits: runners_idle"),
        ("jobs_not_offered", "a job waits: jobs_not_offered"),
        ("jobs_failing", "jobs fail: jobs_failing"),
        ("runners_evicted", "a job waits: runners_evicted"),
    ],
)
def test_a_daemon_that_says_nothing_while_users_suffer_is_counted(
    fault: str, what: str, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    story = timeline(during(fault, HOME), fleet=COUNTED)
    judge = play(story, tmp_path).judge
    assert (kinds(judge), judge.silent) == ([], 0.0)
    monkeypatch.setattr(WALK, "RULES", ())
    judge = play(story, tmp_path).judge
    assert ("silent", what) in kinds(judge)
    assert 60.0 <= judge.silent <= story.lasts


def test_a_target_whose_fault_no_job_has_shown_yet_is_counted_by_itself(tmp_path: Path) -> None:
    story = timeline(during("runners_idle", AWAY), during("region_dark", HOME, at=90.0))
    assert kinds(play(story, tmp_path).judge) == [("unseen", "target idle, runners_idle")]


def test_what_a_mode_forbids_is_counted_as_missed_too(tmp_path: Path) -> None:
    def observe(rig: SoakRig) -> None:
        pools = {name: replace(pool, policy=replace(pool.policy, mode=Mode.OBSERVE))
                 for name, pool in rig.settings.fleet.pools.items()}  # fmt: skip
        rig.settings = replace(rig.settings, fleet=replace(rig.settings.fleet, pools=pools))
        rig.daemon = rig.start()

    story = timeline(during("region_dark", HOME))
    assert [kind for kind, _ in kinds(play(story, tmp_path, observe).judge)] == ["missed"]


@pytest.mark.parametrize("fleet", FLEETS, ids=lambda one: one.name)
def test_every_timeline_is_watched_for_longer_than_the_bound(fleet: Fleet, tmp_path: Path) -> None:
    rig = rig_of(tmp_path, fleet, 7)
    judge = Judge(timeline(fleet=fleet), Truth(rig.world, fleet), rig.settings.fleet, 0.0)
    assert all(judge.bound(pool) + judge.grace < AFTERWARDS for pool in fleet.pools), "else no switch is ever missed"
