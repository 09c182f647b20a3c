"""Clusters that are down, unreachable, deny access or have no controller; and problems of the daemon itself."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.assess.values import (
    CONNECTION,
    NAMESPACE,
    POLL,
    START,
    Daemon,
    cluster_obs,
    codes,
    controller,
    counts,
    denied_obs,
    failing_github,
    failing_obs,
    fleet,
    found,
    gate,
    github_obs,
    group_name,
    listener,
    observer,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
    waiting,
)

from monitor.model.board import Snapshot
from monitor.model.fleet import Policy
from monitor.model.github import RunnerCounts
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.model.verdict import Assessment, Health, Reaction, Severity

OUTAGE = START + 120.0
"""When the API of east becomes unreachable in these tests; until then everything is healthy."""


def story(
    make: Callable[[float], Snapshot], until: float, daemon: Daemon | None = None, since: float = START
) -> Assessment:
    """Assess poll by poll up to ``until``; return the last assessment."""
    daemon = daemon or Daemon()
    at = since
    seen = daemon.walk(make(at))
    while at + POLL <= until:
        at += POLL
        seen = daemon.walk(make(at))
    return seen


def runners(east: RunnerCounts) -> dict[str, RunnerCounts]:
    return {group_name("east"): east, group_name("west"): counts("west")}


def dark_east(at: float, **github: object) -> Snapshot:
    """East is unreachable from OUTAGE on; GitHub is as given."""
    east = failing_obs("east", at) if at >= OUTAGE else cluster_obs("east", at)
    return snapshot(at, east, github=github_obs(at, **github))  # type: ignore[arg-type]


class TestRegionDark:
    @staticmethod
    def lost(at: float) -> Snapshot:
        """Four runners work until the cluster goes down; then all four are offline."""
        alive = at < OUTAGE + 60.0
        east = counts("east", online=4, busy=(1, 2, 3, 4)) if alive else counts("east", offline=4)
        return dark_east(at, runners=runners(east))

    @staticmethod
    def hungry(at: float) -> Snapshot:
        """A scale-to-zero pool: nothing runs, and jobs are queued from the start of the outage."""
        jobs = waiting(at, 3, at - OUTAGE) if at > OUTAGE else {}
        return dark_east(at, queue=jobs)

    @pytest.mark.parametrize("make", [lost, hungry])
    def test_unreachable_cluster_confirmed_by_github_fails(self, make: Callable[[float], Snapshot]) -> None:
        seen = story(make, OUTAGE + 600.0)
        finding = found(seen, "RegionDark", "east")
        assert (finding.reaction, finding.health, finding.impact) == (Reaction.SWITCH_CLUSTER, Health.FAILED, True)
        assert finding.paths == {Path.KUBERNETES, Path.GITHUB}
        assert seen.cluster("east").health is Health.FAILED
        verdict = seen.member("linux@east")
        assert verdict.health is Health.FAILED
        assert verdict.finding is not None
        assert verdict.finding.code == "RegionDark"
        assert seen.member("linux@west").health is Health.HEALTHY

    def test_outage_is_confirmed_on_time(self) -> None:
        daemon = Daemon()
        failed_at = 0.0
        at = START
        while not failed_at and at < OUTAGE + 900.0:
            if daemon.walk(self.hungry(at)).member("linux@east").health is Health.FAILED:
                failed_at = at
            at += POLL
        # A serving window without a start, which counts as part of confirm_after, then a second reading.
        assert 120.0 + POLL <= failed_at - OUTAGE <= 120.0 + 3 * POLL

    def test_one_failed_request_neither_confirms_nor_resets_an_outage(self) -> None:
        """Jobs have been queued for a long time, for any reason, when a single poll fails."""

        def make(at: float) -> Snapshot:
            jobs = waiting(at, 3, at - START)
            return (
                dark_east(at, queue=jobs) if at == OUTAGE + 600.0 else snapshot(at, github=github_obs(at, queue=jobs))
            )

        daemon = Daemon()
        before = story(make, OUTAGE + 585.0, daemon).member("linux@east")
        seen = daemon.walk(make(OUTAGE + 600.0))
        assert "RegionDark" not in {code for code, _ in codes(seen)}
        assert seen.member("linux@east").health is before.health
        after = daemon.walk(make(OUTAGE + 615.0)).member("linux@east")
        assert (after.seen_since, after.readings) == (before.seen_since, before.readings + 1)

    def test_api_errors_count_as_unreachable(self) -> None:
        def make(at: float) -> Snapshot:
            board = self.hungry(at)
            broken = failing_obs("east", at, Answer.BAD)
            return board if at < OUTAGE else replace(board, clusters={**board.clusters, "east": broken})

        assert found(story(make, OUTAGE + 600.0), "RegionDark", "east")

    def test_losing_both_clusters_at_once_points_to_the_daemon(self) -> None:
        def make(at: float) -> Snapshot:
            board = self.hungry(at)
            if at < OUTAGE:
                return board
            return replace(board, clusters={name: failing_obs(name, at) for name in ("east", "west")})

        seen = story(make, OUTAGE + 600.0, Daemon(pools=states("east", "west")))
        assert found(seen, "ObserverBlind").reaction is Reaction.HOLD
        assert seen.observer.health is Health.BLIND

    def test_standby_outage_only_alerts(self) -> None:
        def make(at: float) -> Snapshot:
            west = counts("west", online=2) if at < OUTAGE + 60.0 else counts("west", offline=2)
            board = snapshot(at, github=github_obs(at, runners=runners(counts("east")) | {group_name("west"): west}))
            return (
                board if at < OUTAGE else replace(board, clusters={**board.clusters, "west": failing_obs("west", at)})
            )

        finding = found(story(make, OUTAGE + 600.0), "RegionDark", "west")
        assert (finding.reaction, finding.impact) == (Reaction.ALERT, False)

    def test_the_verdict_stays_failed_when_the_queue_is_empty_again(self) -> None:
        daemon = Daemon()
        story(self.hungry, OUTAGE + 600.0, daemon)
        seen = story(dark_east, OUTAGE + 2000.0, daemon, OUTAGE + 615.0)
        assert seen.member("linux@east").health is Health.FAILED
        assert found(seen, "ClusterUnreachable", "east")


class TestControlPlaneOverloaded:
    @staticmethod
    def starving(at: float, *, online: int = 9) -> Snapshot:
        """Nine long jobs keep running while the API is unreachable, and no new job starts."""
        jobs = waiting(at, 3, at - OUTAGE) if at > OUTAGE else {}
        east = counts("east", online=online, busy=tuple(range(1, online + 1)))
        return dark_east(at, queue=jobs, runners=runners(east))

    def test_surviving_runners_require_approval(self) -> None:
        seen = story(self.starving, OUTAGE + 600.0)
        finding = found(seen, "ControlPlaneOverloaded", "east")
        assert (finding.reaction, finding.health, finding.impact) == (Reaction.PROPOSE, Health.FAILED, True)
        assert finding.paths == {Path.KUBERNETES, Path.GITHUB}
        assert {"RegionDark", "ClusterUnreachable"}.isdisjoint(code for code, _ in codes(seen))
        assert seen.member("linux@east").health is Health.FAILED

    def test_few_job_starts_do_not_hide_overdue_jobs(self) -> None:
        def slow(at: float) -> Snapshot:
            jobs = waiting(at, 9, at - OUTAGE) if at > OUTAGE else {}
            return dark_east(at, queue=jobs, runners=runners(counts("east", online=1, busy=(int(at - START) // 90,))))

        finding = found(story(slow, OUTAGE + 600.0), "ControlPlaneOverloaded", "east")
        assert (finding.reaction, finding.impact) == (Reaction.PROPOSE, True)
        assert "Jobs are starting slowly" in finding.sentence

    def test_runners_going_offline_confirm_the_outage_without_a_new_delay(self) -> None:
        daemon = Daemon()
        story(self.starving, OUTAGE + 600.0, daemon)

        def lost(at: float) -> Snapshot:
            jobs = waiting(at, 3, at - OUTAGE)
            return dark_east(at, queue=jobs, runners=runners(counts("east", offline=9)))

        seen = story(lost, OUTAGE + 615.0, daemon, OUTAGE + 615.0)
        assert found(seen, "RegionDark", "east").reaction is Reaction.SWITCH_CLUSTER
        assert seen.member("linux@east").health is Health.FAILED

    def test_failover_follows_once_the_last_runner_has_ended(self) -> None:
        def finished(at: float) -> Snapshot:
            return self.starving(at) if at < OUTAGE + 300.0 else dark_east(at, queue=waiting(at, 3, at - OUTAGE))

        assert (
            found(story(finished, OUTAGE + 900.0), "ControlPlaneOverloaded", "east").reaction is Reaction.SWITCH_CLUSTER
        )

    def test_runners_of_another_cluster_in_the_same_group_prove_nothing(self) -> None:
        shared = replace(pool().members[1], gate=gate("east"))
        mixed = fleet(pool(members=(pool().members[0], shared)))
        seen = story(self.starving, OUTAGE + 600.0, Daemon(fleet=mixed))
        assert "ControlPlaneOverloaded" not in {code for code, _ in codes(seen)}

    @pytest.mark.parametrize(
        ("ended", "code", "reaction"),
        [(2000.0, "ControlPlaneOverloaded", Reaction.PROPOSE), (300.0, "RegionDark", Reaction.SWITCH_CLUSTER)],
    )
    def test_another_pools_runners_stay_online_in_a_group_that_clusters_share(
        self, ended: float, code: str, reaction: Reaction
    ) -> None:
        builds = pool("builds")
        crossed = tuple(
            replace(one, gate=gate(other)) for one, other in zip(builds.members, ("west", "east"), strict=True)
        )
        mixed = fleet(pool(), replace(builds, members=crossed))

        def starving(at: float) -> Snapshot:
            west = counts("west", online=2, busy=(1, 2)) if at < OUTAGE + ended else counts("west", offline=2)
            west = replace(west, versions={"builds-x7k2p": "2.334.0"} if west.online else {})
            jobs = waiting(at, 3, at - OUTAGE) if at > OUTAGE else {}
            return dark_east(at, queue=jobs, runners={group_name("east"): counts("east"), group_name("west"): west})

        assert found(story(starving, OUTAGE + 900.0, Daemon(fleet=mixed)), code, "east").reaction is reaction

    def test_unreachable_api_without_user_impact_is_not_an_outage(self) -> None:
        def calm(at: float) -> Snapshot:
            return dark_east(at, runners=runners(counts("east", online=4, busy=(1, 2, 3, 4))))

        assert codes(story(calm, OUTAGE + 600.0)) == {("ClusterUnreachable", "east")}


class TestClusterUnreachable:
    def test_continuing_job_starts_point_to_a_connectivity_problem(self) -> None:
        def make(at: float) -> Snapshot:
            number = int(at - START) // 30
            east = counts("east", online=2, busy=(number, number + 1))
            started = {group_name("east"): at - 30.0}
            return dark_east(at, runners=runners(east), queue=waiting(at, 2, 400.0), overtaken=started)

        seen = story(make, OUTAGE + 3600.0)
        finding = found(seen, "ClusterUnreachable", "east")
        assert (finding.reaction, finding.health) == (Reaction.HOLD, Health.BLIND)
        assert "the cluster itself may be fine" in finding.sentence
        assert seen.cluster("east").health is Health.BLIND
        assert not any(one.reaction.switches for one in seen.findings)

    @pytest.mark.parametrize("serves", [True, False])
    def test_a_pool_has_a_member_that_works_if_github_shows_jobs_starting_there(self, *, serves: bool) -> None:
        def make(at: float) -> Snapshot:
            number = int(at - START) // 30 if serves else 1
            seen = dark_east(at, runners=runners(counts("east", online=1, busy=(number,))))
            return replace(seen, clusters={**seen.clusters, "west": cluster_obs("west", at, scale_sets=())})

        seen = story(make, OUTAGE + 900.0)
        assert found(seen, "ScaleSetMissing", "linux@west").health is Health.FAILED
        nowhere = [one.severity for one in seen.findings if one.code == "NoHealthyMember"]
        assert nowhere == ([] if serves else [Severity.TICKET]), "no job waits"

    def test_outage_is_unconfirmed_without_github_data(self) -> None:
        seen = story(dark_east, OUTAGE + 3600.0)
        assert "GitHub hasn't confirmed an outage" in found(seen, "ClusterUnreachable", "east").sentence
        assert seen.member("linux@east").health is Health.BLIND

    def test_old_offline_runners_of_an_idle_group_prove_nothing(self) -> None:
        seen = story(lambda at: dark_east(at, runners=runners(counts("east", offline=3))), OUTAGE + 3600.0)
        assert codes(seen) == {("ClusterUnreachable", "east")}

    def test_a_finished_warm_runner_beside_old_offline_ones_proves_nothing(self) -> None:
        def make(at: float) -> Snapshot:
            east = (
                counts("east", online=1, offline=3, first=2)
                if at < OUTAGE + 30.0
                else counts("east", offline=3, first=2)
            )
            return dark_east(at, runners=runners(east))

        assert codes(story(make, OUTAGE + 3600.0)) == {("ClusterUnreachable", "east")}

    def test_new_runners_that_have_not_come_up_yet_prove_nothing(self) -> None:
        def make(at: float) -> Snapshot:
            east = counts("east", online=2) if at < OUTAGE + 30.0 else counts("east", offline=4, first=3)
            return dark_east(at, runners=runners(east))

        assert codes(story(make, OUTAGE + 3600.0)) == {("ClusterUnreachable", "east")}

    def test_jobs_that_wait_behind_a_full_cluster_prove_nothing(self) -> None:
        busy = tuple(range(20))

        def make(at: float) -> Snapshot:
            east = counts("east", online=20, busy=busy)
            return dark_east(at, runners=runners(east), queue=waiting(at, 9, 1800.0))

        assert codes(story(make, OUTAGE + 3600.0)) == {("ClusterUnreachable", "east"), ("AllBusy", "linux@east")}

    def test_jobs_that_wait_while_github_was_not_watched_prove_nothing(self) -> None:
        def make(at: float) -> Snapshot:
            unread = START + 60.0 < at < OUTAGE + 60.0
            return dark_east(at, queue=waiting(at, 3, 500.0), **({"runners": None} if unread else {}))

        seen = story(make, OUTAGE + 60.0 + 105.0)
        assert "RegionDark" not in {code for code, _ in codes(seen)}

    def test_unreadable_github_confirms_nothing(self) -> None:
        def make(at: float) -> Snapshot:
            board = TestRegionDark.hungry(at)
            bad = failing_github(at, Answer.UNKNOWN, UnknownCause.RATE_LIMITED)
            return board if at < OUTAGE else replace(board, github={CONNECTION: bad})

        assert "RegionDark" not in {code for code, _ in codes(story(make, OUTAGE + 3600.0))}

    def test_job_starts_of_another_pool_show_that_the_cluster_is_up(self) -> None:
        linux, gpu = pool(), pool("gpu")
        own_groups = tuple(replace(one, gate=gate(one.cluster, f"{one.cluster}-gpu")) for one in gpu.members)
        daemon = Daemon(fleet(linux, replace(gpu, members=own_groups)), states() | states(name="gpu"))

        def make(at: float) -> Snapshot:
            number = int(at - START) // 30
            busy = RunnerCounts("east-gpu", 1, 1, 0, frozenset({number}))
            return dark_east(at, runners=runners(counts("east")) | {"east-gpu": busy}, queue=waiting(at, 3, 900.0))

        seen = story(make, OUTAGE + 900.0, daemon)
        assert "the cluster itself may be fine" in found(seen, "ClusterUnreachable", "east").sentence
        assert "RegionDark" not in {code for code, _ in codes(seen)}

    def test_single_failed_poll_changes_no_verdict(self) -> None:
        daemon = Daemon()
        daemon.walk(snapshot(START))
        seen = daemon.walk(snapshot(START + POLL, failing_obs("east", START + POLL)))
        assert seen.cluster("east").health is Health.BLIND
        assert daemon.walk(snapshot(START + 2 * POLL)).cluster("east").health is Health.HEALTHY


class TestClusterAccessDenied:
    def test_unauthorized_is_the_daemons_problem(self) -> None:
        seen = story(lambda at: snapshot(at, denied_obs("east", at)), START + 1800.0)
        finding = found(seen, "ClusterAccessDenied", "east")
        assert (finding.reaction, finding.health) == (Reaction.HOLD, Health.BLIND)
        assert "arc-monitor can't access" in finding.sentence
        assert "RegionDark" not in {code for code, _ in codes(seen)}


class TestControllerDown:
    @staticmethod
    def east(at: float, **changes: object) -> Snapshot:
        return snapshot(at, cluster_obs("east", at, controllers=(controller(ready=0),), **changes))

    def test_controller_outage_has_impact_when_jobs_do_not_start(self) -> None:
        one = scale_set("east")
        stuck = (runner_set(one, desired=4, current=4),)
        seen = story(lambda at: self.east(at, runner_sets=stuck), START + 600.0)
        finding = found(seen, "ControllerDown", "east")
        assert (finding.reaction, finding.health, finding.impact) == (Reaction.SWITCH_CLUSTER, Health.FAILED, True)
        assert "arc-gha-rs-controller has 0 of 1 replicas ready" in finding.sentence
        verdict = seen.member("linux@east")
        assert verdict.finding is not None
        assert verdict.finding.code == "ControllerDown"
        assert "RunnersPending" in verdict.outranked

    def test_without_demand_there_is_no_impact_yet(self) -> None:
        finding = found(story(self.east, START + 600.0), "ControllerDown", "east")
        assert not finding.impact

    def test_a_lost_node_is_named_first(self) -> None:
        lost = pod(listener(scale_set("east")), node="node-7", node_lost=True)
        finding = found(Daemon().walk(self.east(START, listener_pods=(lost,))), "ControllerDown", "east")
        assert finding.sentence.startswith("The ARC controller in east is down. Node node-7 is unreachable. ")
        assert "kubectl --context east get nodes" in finding.hints
        assert not any("restart" in hint for hint in finding.hints)

    def test_a_second_controller_that_works_only_helps_in_its_own_namespace(self) -> None:
        for down, ready, works in (("other", NAMESPACE, True), (NAMESPACE, "", True), (NAMESPACE, "other", False)):
            two = (controller(ready=0, watch_namespace=down), controller(name="second", watch_namespace=ready))
            seen = Daemon().walk(snapshot(START, cluster_obs("west", START, controllers=two)))
            assert (("ControllerDown", "linux@west") not in codes(seen)) is works
            assert seen.readiness["linux@west"].ready is works

    def test_controller_that_was_never_seen_is_not_reported(self) -> None:
        assert "ControllerDown" not in {
            code for code, _ in codes(Daemon().walk(snapshot(START, cluster_obs("east", START, controllers=()))))
        }

    def test_deleted_controller_deployment_is_reported(self) -> None:
        daemon = Daemon()
        daemon.walk(snapshot(START))
        at = START + POLL
        seen = daemon.walk(snapshot(at, cluster_obs("east", at, controllers=())))
        finding = found(seen, "ControllerDown")
        assert "Deployment was deleted" in finding.sentence
        assert "reinstall the controller chart" in finding.hints[0]

    def test_controller_scaled_to_0_gets_a_hint_to_scale_up_not_to_restart(self) -> None:
        off = replace(controller(ready=0), wanted=0)
        finding = found(
            story(lambda at: snapshot(at, cluster_obs("east", at, controllers=(off,))), START), "ControllerDown"
        )
        assert "has 0 of 0 replicas" in finding.sentence
        assert finding.hints[-1].endswith(" scale deployment arc-gha-rs-controller --replicas=1")
        assert not any("restart deployment" in hint for hint in finding.hints)

    def test_controller_rollout_is_not_reported(self) -> None:
        daemon = Daemon()
        story(snapshot, START + 60.0, daemon)
        seen = story(self.east, START + 150.0, daemon, START + 75.0)
        assert seen.cluster("east").health is Health.HEALTHY
        assert seen.cluster("east").seen is Health.FAILED


class TestObserver:
    def test_all_clusters_unreachable_points_to_the_daemons_network(self) -> None:
        board = snapshot(START, *(failing_obs(name, START) for name in ("east", "west")))
        finding = found(Daemon().walk(board), "ObserverBlind")
        assert finding.health is Health.BLIND
        assert "Requests to both clusters are failing" in finding.sentence

    def test_no_cluster_readable_for_any_reason_is_blind(self) -> None:
        board = snapshot(START, failing_obs("east", START), denied_obs("west", START))
        assert found(Daemon().walk(board), "ObserverBlind")

    def test_github_and_one_cluster_unreachable_points_to_the_daemons_network(self) -> None:
        board = snapshot(START, failing_obs("east", START), github=failing_github(START, Answer.UNREACHABLE))
        assert found(Daemon().walk(board), "ObserverBlind")

    def test_one_unreachable_cluster_does_not_blame_the_daemon(self) -> None:
        seen = Daemon().walk(snapshot(START, failing_obs("east", START)))
        assert seen.observer.health is Health.HEALTHY

    def test_unreachable_only_cluster_does_not_blame_the_daemon(self) -> None:
        daemon = Daemon(fleet(clusters=("east",)))
        board = Snapshot(
            START, observer(), {"east": failing_obs("east", START)}, {CONNECTION: github_obs(START, clusters=("east",))}
        )
        assert daemon.walk(board).observer.health is Health.HEALTHY

    @pytest.mark.parametrize("trouble", [{"cycle_late": 7.5}, {"clock_jump": 7.5}, {"clock_jump": -3600.0}])
    def test_late_cycle_or_clock_jump_makes_the_observer_blind_and_resets_the_count(
        self, trouble: dict[str, float]
    ) -> None:
        daemon = Daemon()

        def failing(at: float, **changes: float) -> Snapshot:
            return snapshot(
                at, cluster_obs("east", at, controllers=(controller(ready=0),)), watching=observer(**changes)
            )

        seen = story(failing, START + 105.0, daemon)
        assert seen.cluster("east").readings == 8
        at = START + 120.0
        seen = daemon.walk(failing(at, **trouble))
        assert seen.observer.seen is Health.BLIND
        assert seen.quiet_until == at + 30.0
        assert (seen.cluster("east").health, seen.cluster("east").readings) == (Health.DEGRADED, 1)
        at += POLL
        assert daemon.walk(failing(at)).observer.health is Health.BLIND
        at += POLL
        assert daemon.walk(failing(at)).observer.health is Health.HEALTHY

    def test_slightly_late_cycle_is_tolerated(self) -> None:
        seen = Daemon().walk(snapshot(START, watching=observer(cycle_late=7.4, clock_jump=-7.4)))
        assert codes(seen) == set()

    def test_daemon_pause_does_not_count_toward_confirmation(self) -> None:
        daemon = Daemon()
        one = scale_set("east")
        stuck = (runner_set(one, desired=4, pending=4),)

        def make(at: float, **changes: float) -> Snapshot:
            return snapshot(at, cluster_obs("east", at, runner_sets=stuck), watching=observer(**changes))

        story(make, START + 30.0, daemon)
        seen = daemon.walk(make(START + 3600.0, cycle_late=3560.0))
        assert "RunnersPending" not in {code for code, _ in codes(seen)}

    def test_a_store_that_is_not_writable_is_reported(self) -> None:
        watching = observer(store_writable=False, store_reason="disk is full")
        finding = found(Daemon().walk(snapshot(START, watching=watching)), "StoreUnwritable")
        assert "disk is full" in finding.sentence
        assert finding.reaction is Reaction.HOLD

    @pytest.mark.parametrize(("seconds", "slow"), [(0.0, False), (0.9, False), (1.0, True), (2.5, True)])
    def test_slow_store_is_reported_and_blocks_nothing(self, seconds: float, slow: bool) -> None:
        seen = Daemon().walk(snapshot(START, watching=observer(store_seconds=seconds)))
        assert ("StoreSlow" in {one.code for one in seen.findings}) is slow
        if slow:
            finding = found(seen, "StoreSlow")
            assert (finding.reaction, finding.health) == (Reaction.ALERT, Health.DEGRADED)
            assert f"{seconds:.1f}s" in finding.sentence


def test_the_strictest_policy_of_a_cluster_decides_when_it_has_failed() -> None:
    slow = pool("gpu", policy=Policy(confirm_after=600.0))
    daemon = Daemon(fleet(pool(), slow), states() | states(name="gpu"))

    def make(at: float) -> Snapshot:
        down = cluster_obs("east", at, "linux", "gpu", controllers=(controller(ready=0),))
        return snapshot(at, down, cluster_obs("west", at, "linux", "gpu"))

    seen = story(make, START + 300.0, daemon)
    assert seen.member("linux@east").health is Health.FAILED
    assert seen.cluster("east").health is not Health.FAILED
    assert seen.member("gpu@east").health is not Health.FAILED
    assert story(make, START + 700.0, daemon, START + 315.0).cluster("east").health is Health.FAILED
