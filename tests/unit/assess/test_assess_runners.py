"""Runners that are wanted and do not start."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from support.assess.loops import names, walk
from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    counts,
    fleet,
    found,
    gate,
    github_obs,
    group_name,
    job_started,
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

from monitor.model.fleet import Member, Policy, Serve
from monitor.model.github import ScaleSetReading, ServiceScaleSet, ServiceStatistics
from monitor.model.kubernetes import NO_ROOM, SCALING_UP, ClusterObservation, ContainerState, RunnerJobs, RunnerTrouble
from monitor.model.service import Service
from monitor.model.signal import Path
from monitor.model.verdict import Health, Reaction, Severity


class TestRunnersIdle:
    """Runners that ARC keeps for jobs that ended long ago but that GitHub still counts."""

    @staticmethod
    def walk(
        hours: float, *, idle: int = 10, wanted: int = 10, least: int = 0, pause: float = -1.0, jobs: int = 0
    ) -> set[str]:
        """Poll by poll; ``pause`` is the minute in which none is idle."""

        def make(_: float) -> dict[str, Any]:
            own = scale_set("east", min_runners=least)
            return {"scale_sets": (own,), "runner_sets": (runner_set(own, desired=wanted + least, running=idle),)}

        def github(at: float) -> dict[str, Any]:
            many = 0 if int((at - START) // 60) == pause else idle
            runners = {group_name("east"): counts("east", online=many), group_name("west"): counts("west")}
            return {"runners": runners, "queue": waiting(at, jobs, 30.0)}

        return names(walk(make, hours * 3600.0, github=github))

    @pytest.mark.full
    def test_idle_runners_are_reported_after_an_hour(self) -> None:
        assert "RunnersIdle" not in self.walk(0.9)
        assert "RunnersIdle" in self.walk(1.1)

    @pytest.mark.full
    @pytest.mark.parametrize("of", [{"idle": 3, "wanted": 0, "least": 3}, {"pause": 50}, {"jobs": 2}], ids=str)
    def test_warm_needed_or_awaited_runners_are_not_idle(self, of: dict[str, int]) -> None:
        assert "RunnersIdle" not in self.walk(1.1, **of)

    @pytest.mark.full
    @pytest.mark.parametrize("deleting", [True, False])
    def test_runners_for_jobs_of_a_former_template_are_not_idle(self, *, deleting: bool) -> None:
        """As seen with ARC 0.14.2: the new listener asks for a runner for each job, old ones included."""
        one = scale_set("east")
        former = runner_set(one, desired=2, running=2, deleting=deleting)
        sets = former, runner_set(one, name="linux-newer", desired=2, running=2)
        runners = {group_name("east"): counts("east", online=4, busy=(1, 2)), group_name("west"): counts("west")}
        seen = walk(lambda _: {"runner_sets": sets}, 4000.0, github=lambda _: {"runners": runners})
        assert ("RunnersIdle" in names(seen)) is not deleting

    @pytest.mark.full
    @pytest.mark.parametrize("whose", ["", "linux", "gpu"])
    def test_service_attributes_idle_runners_in_a_shared_group(self, whose: str) -> None:
        """One pool has ten idle runners, the other two busy ones."""
        pools = ("linux", "gpu")
        both = [replace(pool(name), members=(Member(name, "east", name, gate("east")),)) for name in pools]
        daemon = Daemon(fleet(*both), states() | states(name="gpu"))
        sets = [scale_set("east", name) for name in pools]
        many = {name: (10, 0) if name == (whose or "linux") else (2, 2) for name in pools}
        readings = [
            ScaleSetReading(group_name("east"), name, ServiceScaleSet(1, name, 1, group_name("east"), counted))
            for name, (registered, busy) in many.items()
            if (counted := ServiceStatistics(registered=registered, busy=busy))
        ]
        reported: set[str] = set()
        for at in (START + POLL * number for number in range(250)):
            runners = {group_name("east"): counts("east", online=12, busy=(1, 2)), group_name("west"): counts("west")}
            github = github_obs(at, runners=runners, scale_sets=tuple(readings) if whose else None)
            running = tuple(runner_set(one, desired=many[one.name][0], running=many[one.name][0]) for one in sets)
            board = cluster_obs("east", at, scale_sets=tuple(sets), runner_sets=running)
            seen = daemon.walk(snapshot(at, board, github=github))
            reported |= {one.subject.name for one in seen.findings if one.code == "RunnersIdle"}
        assert reported == ({f"{whose}@east"} if whose else set())


class TestRunnersPending:
    @staticmethod
    def sets(**changes: int) -> Callable[[float], dict[str, Any]]:
        return lambda _: {"runner_sets": (runner_set(scale_set("east"), **changes),)}

    @pytest.mark.parametrize(
        "stuck", [{"desired": 6, "pending": 6}, {"desired": 6, "failed": 6, "current": 6}, {"desired": 6, "running": 3}]
    )
    def test_pending_runners_ask_for_a_switch(self, stuck: dict[str, int]) -> None:
        finding = found(walk(self.sets(**stuck), 120.0), "RunnersPending", "linux@east")
        assert (finding.reaction, finding.health, finding.impact) == (Reaction.SWITCH_MEMBER, Health.FAILED, True)
        assert f"{6 - stuck.get('running', 0)} linux jobs are queued" in finding.sentence
        assert "RunnersPending" not in names(walk(self.sets(**stuck), 105.0))

    def test_github_confirms_pending_runners(self) -> None:
        stuck = self.sets(desired=2, pending=2)
        quiet = found(walk(stuck, 300.0), "RunnersPending")
        aged = found(walk(stuck, 900.0, github=lambda at: {"queue": waiting(at, 2, at - START)}), "RunnersPending")
        unread = found(walk(stuck, 300.0, github=lambda _: {"runners": None}), "RunnersPending")
        assert quiet.paths == aged.paths == {Path.KUBERNETES, Path.GITHUB}
        assert any("2 linux jobs are queued" in fact.text for fact in aged.evidence)
        assert unread.paths == {Path.KUBERNETES}

    def test_no_finding_while_runners_keep_starting(self) -> None:
        def make(at: float) -> dict[str, Any]:
            running = 2 + int((at - START) / 60.0)
            return {"runner_sets": (runner_set(scale_set("east"), desired=running + 4, running=running, pending=4),)}

        online = {"runners": {group_name("east"): counts("east", online=2), group_name("west"): counts("west")}}
        assert names(walk(make, 600.0, github=lambda _: online)) == set()

    def test_job_starts_on_github_clear_the_finding(self) -> None:
        def github(at: float) -> dict[str, Any]:
            number = int((at - START) / 60.0)
            return {
                "runners": {
                    group_name("east"): counts("east", online=2, busy=(number, number + 1)),
                    group_name("west"): counts("west"),
                }
            }

        assert "RunnersPending" not in names(walk(self.sets(desired=4, running=2, pending=2), 900.0, github=github))

    def test_a_cluster_that_is_full_is_an_alert(self) -> None:
        seen = walk(self.sets(desired=20, running=15, pending=5), 600.0)
        finding = found(seen, "RunnersPending")
        assert (finding.reaction, finding.health) == (Reaction.ALERT, Health.DEGRADED)
        assert (seen.relief["linux@east"].overflow, seen.relief["linux@east"].shed) == (True, True)

    @pytest.mark.parametrize("starting", [True, False])
    @pytest.mark.parametrize(
        ("pools", "github"),
        [
            (("linux", "gpu"), {}),
            (("linux",), {"runners": None}),
            (("linux",), {"runners": no_runners() | {group_name("east"): counts("east", online=20, busy=(1, 2))}}),
        ],
        ids=["shared group", "GitHub unread", "GitHub late"],
    )
    def test_runner_details_show_whether_a_full_cluster_works(
        self, pools: tuple[str, ...], github: dict[str, Any], *, starting: bool
    ) -> None:
        """One job starts as another ends, so no count changes; the group's job starts may belong to the other pool."""
        daemon = Daemon(fleet(*map(pool, pools)), states() | states(name="gpu"))

        def make(at: float) -> dict[str, Any]:
            one = scale_set("east")
            jobs = (RunnerJobs(one.namespace, one.name, 20, at if starting else START - 60.0, "linux-1"),)
            return {
                "runner_sets": (runner_set(one, desired=45, running=20, pending=25),),
                "runner_jobs": jobs,
            }

        seen = walk(make, 600.0, daemon, github=lambda _: github)
        assert ("RunnersPending" in names(seen)) is not starting

    @pytest.mark.parametrize(
        ("busy", "reaction"), [(0, Reaction.SWITCH_MEMBER), (1, Reaction.ALERT)], ids=["none has a job", "one has"]
    )
    def test_runner_details_show_jobs_in_a_group_shared_with_another_cluster(
        self, busy: int, reaction: Reaction
    ) -> None:
        builds = pool("builds", ("west",))
        guest = replace(builds, members=(replace(builds.members[0], gate=gate("east")),))
        daemon = Daemon(fleet(pool(), guest), states() | states("west", name="builds"))

        def make(at: float) -> dict[str, Any]:
            one = scale_set("east")
            jobs = (RunnerJobs(one.namespace, one.name, busy, at if busy else START - 60.0, "linux-1"),)
            return {
                "runner_sets": (runner_set(one, desired=5, running=5),),
                "runner_jobs": jobs,
            }

        def github(at: float) -> dict[str, Any]:
            group = counts("east", online=6, busy=(round(at),))
            group = replace(group, versions={"linux-x7k2p": "2.334.0", "builds-x7k2p": "2.334.0"})
            return {"runners": no_runners() | {group_name("east"): group}, "queue": waiting(at, 5, at - START)}

        assert found(walk(make, 600.0, daemon, github), "Unexplained", "linux@east").reaction is reaction

    @pytest.mark.parametrize(("created", "old"), [(START + 30.0, False), (START - 86400.0, True)], ids=["new", "old"])
    def test_job_from_before_the_daemon_was_found_running(self, created: float, *, old: bool) -> None:
        one = scale_set("east")
        changes = {"runner_sets": (runner_set(one, desired=1, running=1),), "runner_jobs": job_started(one, created)}
        seen = walk(lambda _: changes, 600.0)
        assert (seen.last_job_at["linux@east"], "linux@east" in seen.found_running) == (created, old)

    def test_warm_runners_without_jobs_are_an_alert(self) -> None:
        warm = scale_set("east", min_runners=3)

        def make(_: float) -> dict[str, Any]:
            return {"scale_sets": (warm,), "runner_sets": (runner_set(warm, desired=3, pending=3),)}

        finding = found(walk(make, 600.0), "RunnersPending")
        assert (finding.reaction, finding.impact) == (Reaction.ALERT, False)

    @pytest.mark.parametrize(
        ("coming", "after", "awaited"), [(4, 300.0, True), (2, 300.0, True), (1, 300.0, False), (4, 750.0, False)]
    )
    def test_nodes_that_are_being_added_are_awaited_for_ten_minutes(
        self, coming: int, after: float, awaited: bool
    ) -> None:
        own = scale_set("east")

        def make(_: float) -> dict[str, Any]:
            counts = {SCALING_UP: coming, NO_ROOM: 4 - coming}
            troubles = (
                RunnerTrouble(own.namespace, own.name, "Pending", reason, "", number, (), START)
                for reason, number in counts.items()
                if number
            )
            return {"runner_sets": (runner_set(own, desired=4, pending=4),), "runner_troubles": tuple(troubles)}

        finding = found(walk(make, after), "RunnersPending")
        assert finding.reaction is (Reaction.ALERT if awaited else Reaction.SWITCH_MEMBER)
        assert ("The cluster is adding nodes" in finding.sentence) is awaited

    def test_pending_runners_in_both_clusters_hold_failover(self) -> None:
        seen = walk(self.sets(desired=6, pending=6), 600.0, both=True)
        assert found(seen, "SameFaultEverywhere").reaction is Reaction.HOLD

    def test_scale_set_that_wants_no_runners_is_idle(self) -> None:
        assert names(walk(self.sets(failed=3, current=3), 600.0)) == set()

    def test_runners_without_pods_are_not_blamed_on_pods(self) -> None:
        finding = found(walk(self.sets(desired=4), 600.0), "RunnersPending")
        assert finding.health is Health.FAILED
        assert "ARC hasn't created any runners" in finding.sentence
        assert any("logs linux-" in hint for hint in finding.hints), "the listener asks for them"
        assert any("logs deployment/" in hint for hint in finding.hints), "the controller creates them"

    def test_last_demand_of_a_dead_listener_is_not_reported_as_pending_runners(self) -> None:
        """Nothing lowers the number of wanted runners after it; its exit has a finding of its own."""
        own = scale_set("east")

        def make(at: float) -> dict[str, Any]:
            dead = pod(listener(own), f"pod-{at}", at - 2.0, phase="Failed", state=ContainerState.TERMINATED)
            return {"listener_pods": (dead,), "runner_sets": (runner_set(own, desired=12, running=4),)}

        seen = walk(make, 600.0)
        assert "RunnersPending" not in names(seen)
        assert (seen.flows["linux@east"].service, seen.flows["linux@east"].waiting) == (Service.DOWN, None)

    @pytest.mark.parametrize(("others_listen", "severity"), [(True, Severity.TICKET), (False, Severity.PAGE)])
    def test_dead_listener_of_a_busy_pool_pages_unless_another_member_listens(
        self, severity: Severity, *, others_listen: bool
    ) -> None:
        """No source lists the jobs that never reach the cluster."""

        def cluster(name: str, at: float, *, dead: bool) -> ClusterObservation:
            own = scale_set(name)
            if at < START + 60.0 or not dead:
                sets = (runner_set(own, desired=1, running=1),)
                return cluster_obs(name, at, runner_sets=sets, runner_jobs=job_started(own, START + POLL))
            lost = pod(listener(own), f"pod-{at}", at - 2.0, phase="Failed", state=ContainerState.TERMINATED)
            return cluster_obs(name, at, listener_pods=(lost,), runner_sets=(runner_set(own, desired=1),))

        daemon, at = Daemon(fleet(pool(policy=Policy(serve=Serve.ALL))), states("east", "west")), START
        while at <= START + 450.0:
            clusters = cluster("east", at, dead=True), cluster("west", at, dead=not others_listen)
            seen = daemon.walk(snapshot(at, *clusters, github=github_obs(at, ("east", "west"))))
            at += POLL
        assert found(seen, "ListenerCrashLoop", "linux@east").severity is severity

    @pytest.mark.parametrize("created", [0, 2])
    def test_recovered_listener_gets_time_to_start_its_runners(self, created: int) -> None:
        own = scale_set("east")

        def make(at: float) -> dict[str, Any]:
            up = at >= START + 400.0
            made = created if up else 0
            state = {"running_since": START + 400.0} if up else {"phase": "Pending", "state": ContainerState.WAITING}
            return {
                "listener_pods": (pod(listener(own), "pod-1", START, **state),),
                "runner_sets": (runner_set(own, desired=2, current=made, pending=made),),
            }

        assert names(walk(make, 390.0)) == {"ListenerNotStarting"}
        assert "RunnersPending" not in names(walk(make, 420.0))
        assert "RunnersPending" in names(walk(make, 600.0))
