"""What the Actions service adds: a third path, which supports or contradicts the others and convicts nobody alone."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    codes,
    counts,
    exit_info,
    failing_obs,
    fleet,
    found,
    gate,
    github_obs,
    group_name,
    ids,
    listener,
    no_runners,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
    waiting,
)

from monitor.assess.runner_facts import MISSING_FOR
from monitor.model.board import ObserverObservation
from monitor.model.fleet import GateStrategy, Member
from monitor.model.github import ScaleSetReading, ServiceScaleSet, ServiceStatistics
from monitor.model.kubernetes import ClusterObservation, ExitCause
from monitor.model.signal import Answer, Path, Signal, UnknownCause
from monitor.model.verdict import Assessment, Health, Reaction, Severity

OWN = listener(scale_set("east"))
Clusters = Callable[[float], ClusterObservation]


def reading(cluster: str = "east", group: str = "", *, gone: bool = False, **counted: int | None) -> ScaleSetReading:
    """What the service says of a cluster's scale set; zero of everything that is not given."""
    statistics = ServiceStatistics(**{"assigned": 0, "running": 0, "registered": 0, **counted})
    one = ServiceScaleSet(ids(cluster), "linux", 1, group or group_name(cluster), statistics)
    return ScaleSetReading(group_name(cluster), "linux", None if gone else one)


STARVED = reading(assigned=4)


def told(at: float, *readings: ScaleSetReading, **changes: Any) -> dict[str, Any]:
    return {"service": Signal(Path.SERVICE, Answer.OK, at), "scale_sets": readings or None, **changes}


def walk(
    github: Callable[[float], dict[str, Any]],
    seconds: float,
    east: Clusters = lambda at: cluster_obs("east", at),
    daemon: Daemon | None = None,
) -> Assessment:
    """East and GitHub as they are made for each poll, for so many seconds; the last assessment."""
    daemon, at = daemon or Daemon(), START
    while True:
        seen = daemon.walk(snapshot(at, east(at), github=github_obs(at, **github(at))))
        if at + POLL > START + seconds:
            return seen
        at += POLL


def names(seen: Assessment) -> set[str]:
    return {code for code, _ in codes(seen)}


class TestHealthy:
    @pytest.mark.parametrize(
        "one",
        [
            reading(),
            reading(assigned=5, running=3, registered=5),
            reading(assigned=5, running=5, registered=5),
            # After an incident: too many assigned, and ARC's runners for them idle (ARC#4397).
            reading(assigned=27, running=0, registered=3),
            reading(assigned=None, registered=0),
            reading(assigned=4, registered=None),
            reading(assigned=4, registered=0, running=2),
        ],
    )
    def test_numbers_that_prove_nothing(self, one: ScaleSetReading) -> None:
        assert names(walk(lambda at: told(at, one), 1800.0)) == set()

    @pytest.mark.parametrize("cause", list(UnknownCause))
    def test_a_service_that_does_not_tell_is_never_counted_as_bad(self, cause: UnknownCause) -> None:
        def silent(at: float) -> dict[str, Any]:
            return {"service": Signal(Path.SERVICE, Answer.UNKNOWN, at, "no", cause), "scale_sets": None}

        assert names(walk(silent, 1800.0)) == set()

    def test_its_signal_stands_beside_the_others(self) -> None:
        seen = walk(lambda at: told(at, reading()), 0.0)
        paths = [signal.path for signal in seen.member("linux@east").signals]
        assert paths == [Path.KUBERNETES, Path.GITHUB, Path.SERVICE]


@pytest.mark.parametrize("strategy", list(GateStrategy))
def test_runners_that_run_and_were_never_registered_are_offline_whatever_the_gate(strategy: GateStrategy) -> None:
    """Where a scale set moves between groups, the list of a group says nothing of it; the service does."""
    sets = (runner_set(scale_set("east"), desired=4, running=4),)
    own = pool()
    own = replace(own, members=tuple(replace(one, gate=replace(one.gate, strategy=strategy)) for one in own.members))
    seen = walk(
        lambda at: told(at, STARVED, runners=None),
        600.0,
        lambda at: cluster_obs("east", at, runner_sets=sets),
        Daemon(fleet(own)),
    )
    finding = found(seen, "RunnersOffline", "linux@east")
    assert "none of them has been registered at GitHub, although 4 runners run" in finding.sentence
    assert {fact.path for fact in finding.evidence} == {Path.SERVICE, Path.KUBERNETES}


def test_a_runner_that_github_lists_as_online_outweighs_the_count_of_the_service() -> None:
    sets = (runner_set(scale_set("east"), desired=4, running=4),)
    online = no_runners() | {group_name("east"): counts("east", online=4)}
    seen = walk(
        lambda at: told(at, STARVED, runners=online), 600.0, lambda at: cluster_obs("east", at, runner_sets=sets)
    )
    assert "RunnersOffline" not in names(seen)


class TestJobsBoundInVain:
    def test_it_takes_as_long_as_runners_may_take_to_start(self) -> None:
        assert names(walk(lambda at: told(at, STARVED), 105.0)) == set()
        finding = found(walk(lambda at: told(at, STARVED), 120.0), "JobsBoundInVain", "linux@east")
        assert (finding.health, finding.reaction, finding.severity, finding.impact) == (
            Health.DEGRADED,
            Reaction.ALERT,
            Severity.TICKET,
            False,
        )
        assert "4 jobs bound to scale set linux" in finding.sentence

    def test_one_runner_that_registers_ends_it(self) -> None:
        def github(at: float) -> dict[str, Any]:
            return told(at, STARVED if (at - START) % 90 else reading(assigned=4, registered=1))

        assert names(walk(github, 1800.0)) == set()

    def test_a_pause_between_readings_is_no_duration(self) -> None:
        daemon = Daemon()
        walk(lambda at: told(at, STARVED), 0.0, daemon=daemon)
        at = START + 300.0
        seen = daemon.walk(snapshot(at, github=github_obs(at, **told(at, STARVED))))
        assert names(seen) == set()

    def test_our_own_absence_is_no_duration(self) -> None:
        daemon = Daemon()
        walk(lambda at: told(at, STARVED), 105.0, daemon=daemon)
        at = START + 120.0
        late = ObserverObservation(START, START, cycle_late=60.0)
        seen = daemon.walk(snapshot(at, github=github_obs(at, **told(at, STARVED)), watching=late))
        assert "JobsBoundInVain" not in names(seen)

    @pytest.mark.parametrize(
        ("limit", "desired", "reaction"),
        [(20, 0, Reaction.PROPOSE), (0, 0, Reaction.SWITCH_MEMBER), (20, 4, Reaction.SWITCH_MEMBER)],
        ids=["nobody asks for runners", "there is no room", "runners are asked for"],
    )
    def test_with_users_who_wait_two_paths_ask_for_a_switch(self, limit: int, desired: int, reaction: Reaction) -> None:
        own = scale_set("east", max_runners=limit)
        sets = (runner_set(own, desired=desired, pending=desired),)
        seen = walk(
            lambda at: told(at, STARVED, queue=waiting(at, 4, at - START)),
            600.0,
            lambda at: cluster_obs("east", at, scale_sets=(own,), runner_sets=sets),
        )
        finding = found(seen, "JobsBoundInVain", "linux@east")
        assert (finding.health, finding.reaction, finding.impact) == (Health.FAILED, reaction, True)
        assert finding.paths >= {Path.SERVICE, Path.GITHUB}

    def test_it_is_the_second_path_for_pending_runners(self) -> None:
        def east(at: float) -> ClusterObservation:
            stuck = runner_set(scale_set("east"), desired=4, current=4, pending=4)
            return cluster_obs("east", at, runner_sets=(stuck,))

        busy = no_runners() | {group_name("east"): counts("east", busy=(1,))}
        without = walk(lambda at: {"runners": busy if (at - START) % 30 else no_runners()}, 300.0, east)
        with_it = walk(lambda at: told(at, STARVED), 300.0, east)
        assert found(with_it, "RunnersPending").paths >= {Path.KUBERNETES, Path.SERVICE}
        assert Path.SERVICE not in {path for finding in without.findings for path in finding.paths}


class TestRegionDark:
    def test_jobs_bound_to_a_silent_cluster_confirm_that_it_is_dark(self) -> None:
        seen = walk(lambda at: told(at, STARVED), 300.0, lambda at: failing_obs("east", at))
        finding = found(seen, "RegionDark", "east")
        assert finding.paths == {Path.KUBERNETES, Path.SERVICE}

    def test_runners_that_are_registered_do_not(self) -> None:
        seen = walk(lambda at: told(at, reading(assigned=4, registered=4)), 300.0, lambda at: failing_obs("east", at))
        assert "RegionDark" not in names(seen)


class TestScaleSetGone:
    @staticmethod
    def dying(at: float) -> ClusterObservation:
        last = exit_info(ExitCause.NOT_FOUND, at - 1, "p0")
        young = pod(OWN, uid=f"u{at}", created_at=at - 2, exits=(last,))
        return cluster_obs("east", at, listener_pods=(young,))

    def test_the_services_word_is_a_second_path(self) -> None:
        alone = found(walk(lambda _: {}, MISSING_FOR, self.dying), "ScaleSetGone", "linux@east")
        both = found(walk(lambda at: told(at, reading(gone=True)), MISSING_FOR, self.dying), "ScaleSetGone")
        assert alone.paths == {Path.KUBERNETES}
        assert both.paths == {Path.KUBERNETES, Path.SERVICE}

    def test_it_is_found_while_the_cluster_can_not_be_read(self) -> None:
        daemon = Daemon()
        walk(lambda at: told(at, reading()), 0.0, daemon=daemon)

        seen = walk(lambda at: told(at, reading(gone=at > START)), 120.0, lambda at: failing_obs("east", at), daemon)
        assert found(seen, "ScaleSetGone", "linux@east").paths == {Path.SERVICE}

    def test_one_reading_is_not_enough(self) -> None:
        early = walk(lambda at: told(at, reading(gone=True)), MISSING_FOR - POLL, lambda at: failing_obs("east", at))
        assert "ScaleSetGone" not in names(early)

    def test_one_that_never_was_is_not_gone(self) -> None:
        seen = walk(lambda at: told(at, reading(gone=True)), 300.0, lambda at: failing_obs("east", at))
        assert "ScaleSetGone" not in names(seen)


class TestScaleSetMoved:
    def test_another_group_is_named_at_once(self) -> None:
        finding = found(walk(lambda at: told(at, reading(group="parked")), 0.0), "ScaleSetMoved", "linux@east")
        assert "has it in runner group parked" in finding.sentence
        assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)
        assert finding.paths == {Path.SERVICE}

    def test_a_listener_that_keeps_its_session_was_moved_and_is_not_gone(self) -> None:
        seen = walk(lambda at: told(at, reading(gone=True)), MISSING_FOR)
        assert names(seen) == {"ScaleSetMoved"}

    def test_names_are_compared_without_regard_to_case(self) -> None:
        assert names(walk(lambda at: told(at, reading(group=group_name("east").upper())), 300.0)) == set()

    def test_a_group_that_is_left_out_proves_nothing(self) -> None:
        one = ServiceScaleSet(7, "linux", 1)
        assert names(walk(lambda at: told(at, ScaleSetReading(group_name("east"), "linux", one)), 300.0)) == set()

    def test_a_switch_that_runs_may_move_it(self) -> None:
        daemon = Daemon(pools=states(intent="i-1"))
        assert "ScaleSetMoved" not in names(walk(lambda at: told(at, reading(group="parked")), 300.0, daemon=daemon))

    def test_a_parked_scale_set_of_a_gate_that_parks_is_where_it_belongs(self) -> None:
        parks = [
            Member(
                "linux",
                name,
                "linux",
                gate(name).__class__(
                    GateStrategy.SCALE_SET_GROUP, "acme", "acme", group_name(name), "linux", parking_group="parked"
                ),
            )
            for name in ("east", "west")
        ]
        daemon = Daemon(fleet=fleet(pool(members=tuple(parks))))
        assert "ScaleSetMoved" not in names(walk(lambda at: told(at, reading(group="parked")), 300.0, daemon=daemon))
        elsewhere = Daemon(fleet=fleet(pool(members=tuple(parks))))
        assert "ScaleSetMoved" in names(walk(lambda at: told(at, reading(group="other")), 0.0, daemon=elsewhere))
