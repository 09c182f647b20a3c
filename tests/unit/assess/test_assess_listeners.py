"""Listeners that restart intermittently, are out of date or have a name conflict; jobs without requested runners."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

import pytest
from support.assess.values import (
    NAMESPACE,
    POLL,
    START,
    Daemon,
    cluster_obs,
    codes,
    controller,
    fleet,
    found,
    github_obs,
    job_started,
    listener,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    started,
    waiting,
)
from support.assess.values import exit_info as exit_of

from monitor.model.fleet import Cluster
from monitor.model.flow import JobCounts
from monitor.model.kubernetes import ExitCause, ListenerGauges, RunnerTrouble, ScaleSet
from monitor.model.verdict import Assessment, Health, Reaction, Severity

SET = scale_set("east")
OWN = listener(SET)
HOUR = 3600.0


def names(seen: Assessment) -> set[str]:
    return {code for code, _ in codes(seen)}


def walk(
    make: Callable[[float], dict[str, Any]], seconds: float, daemon: Daemon | None = None, *, queued: bool = False
) -> Assessment:
    """Assess poll by poll with east as ``make`` returns it; return the last assessment."""
    daemon = daemon or Daemon()
    at = START
    while True:
        queue = waiting(at, 3, at - START) if queued else {}
        seen = daemon.walk(snapshot(at, cluster_obs("east", at, **make(at)), github=github_obs(at, queue=queue)))
        if at + POLL > START + seconds:
            return seen
        at += POLL


class TestListenerRestarts:
    def restarting(self, *ages: float, made: float = START - 86400.0, **changes: Any) -> Assessment:
        """A daemon that has just started and finds starts of these ages in the Events, newest last."""
        own = listener(SET, created_at=made)
        events = tuple(started(own, f"u{number}", START - age) for number, age in enumerate(ages))
        newest = pod(own, f"u{len(ages) - 1}", START - ages[-1], **changes)
        board = cluster_obs("east", START, listeners=(own,), listener_pods=(newest,), listener_starts=events)
        return Daemon().walk(snapshot(START, board))

    def test_a_new_daemon_reports_restarts_every_quarter_of_an_hour(self) -> None:
        finding = found(self.restarting(3000.0, 2200.0, 1100.0, 300.0), "ListenerRestarts")
        assert finding.sentence.startswith("The listener for linux@east restarted 3 times in 45m")
        assert (finding.health, finding.reaction, finding.severity) == (
            Health.DEGRADED,
            Reaction.ALERT,
            Severity.TICKET,
        )
        assert finding.since == START - 3000.0

    def test_restarts_at_the_tokens_renewal_are_reported_as_such(self) -> None:
        daemon = Daemon()
        seen = None
        for number in range(5):
            at = START + number * 3000.0
            board = cluster_obs("east", at + 60.0, listener_pods=(pod(OWN, f"p{number}", at),))
            seen = daemon.walk(snapshot(at + 60.0, board))
        assert seen is not None
        finding = found(seen, "ListenerRestarts")
        assert "every 50m, which suggests that GitHub drops the session at each token renewal" in finding.sentence

    def test_restarts_at_another_regular_interval_are_reported_as_regular(self) -> None:
        finding = found(self.restarting(3000.0, 2100.0, 1200.0, 300.0), "ListenerRestarts")
        assert "every 15m, so look for something that runs on that schedule" in finding.sentence

    def test_evidence_quotes_the_last_log_line(self) -> None:
        words = exit_of(ExitCause.NETWORK, START - 300.0, "u2", "unexpected EOF")
        finding = found(self.restarting(3000.0, 2200.0, 1100.0, 290.0, exits=(words,)), "ListenerRestarts")
        assert any("unexpected EOF" in item.text for item in finding.evidence)

    @pytest.mark.parametrize(
        "ages",
        [
            (1800.0,),
            (2500.0, 1500.0, 500.0),
            (3400.0, 3380.0, 3360.0, 3340.0, 3320.0, 3300.0),
            (3500.0, 3100.0, 2700.0, 2300.0),
        ],
        ids=["a rollout", "two restarts", "a crash loop that is over", "restarts that are over"],
    )
    def test_few_or_old_restarts_are_not_reported(self, ages: tuple[float, ...]) -> None:
        assert "ListenerRestarts" not in names(self.restarting(*ages))

    def test_recreated_listener_does_not_count_as_restarted(self) -> None:
        assert "ListenerRestarts" not in names(self.restarting(3000.0, 2200.0, 1100.0, 300.0, made=START - 320.0))

    def test_crash_loop_is_not_reported_as_intermittent_restarts(self) -> None:
        seen = self.restarting(3000.0, 2000.0, 1000.0, 30.0, 20.0, 10.0)
        assert "ListenerCrashLoop" in names(seen)
        assert "ListenerRestarts" not in names(seen)


class TestListenerAstray:
    @pytest.mark.parametrize(
        ("changes", "words"),
        [
            ({"scale_set_id": 4711}, "uses scale set ID 4711"),
            ({"config_url": "https://github.com/other"}, "uses https://github.com/other"),
            ({"runner_set": "linux-gone"}, "points to EphemeralRunnerSet linux-gone, which does not exist"),
        ],
    )
    def test_outdated_listener_alerts_and_triggers_failover_once_jobs_are_queued(
        self, changes: dict[str, Any], words: str
    ) -> None:
        stale_listener = replace(OWN, **changes)

        def make(_: float) -> dict[str, Any]:
            return {"listeners": (stale_listener,), "listener_pods": (pod(stale_listener),)}

        assert "ListenerAstray" not in names(walk(make, 105.0)), "ARC may be about to make it anew"
        finding = found(walk(make, 300.0), "ListenerAstray")
        assert words in finding.sentence
        assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)
        finding = found(walk(make, 900.0, queued=True), "ListenerAstray")
        assert (finding.health, finding.reaction, finding.impact) == (Health.FAILED, Reaction.SWITCH_MEMBER, True)

    @pytest.mark.parametrize("changes", [{"scale_set_id": 0}, {"config_url": ""}, {"runner_set": ""}])
    def test_unset_listener_fields_are_not_a_mismatch(self, changes: dict[str, Any]) -> None:
        quiet = replace(OWN, **changes)
        seen = walk(lambda _: {"listeners": (quiet,), "listener_pods": (pod(quiet),)}, 300.0)
        assert "ListenerAstray" not in names(seen)

    def test_unread_runner_sets_are_not_a_mismatch(self) -> None:
        assert "ListenerAstray" not in names(walk(lambda _: {"runner_sets": None}, 300.0))
        assert "ListenerAstray" not in names(walk(lambda _: {"runner_sets": ()}, 300.0))


class TestNameTaken:
    def here(self, **changes: Any) -> Assessment:
        east = pool()
        members = tuple(replace(member, namespace=NAMESPACE) for member in east.members)
        daemon = Daemon(fleet(replace(east, members=members)))
        return walk(lambda _: changes, 30.0, daemon)

    def test_scale_set_of_another_organisation_with_the_same_name_is_a_name_conflict(self) -> None:
        other = scale_set("east", config_url="https://github.com/other")
        finding = found(self.here(scale_sets=(other,), listeners=(), listener_pods=()), "NameTaken")
        assert "arc-runners/linux belongs to https://github.com/other" in finding.sentence
        assert finding.reaction is Reaction.ALERT

    def test_listener_of_another_scale_set_with_the_same_name_is_a_name_conflict(self) -> None:
        foreign = listener(SET, scale_set_namespace="elsewhere")
        finding = found(self.here(listeners=(foreign,), listener_pods=()), "NameTaken")
        assert "belongs to elsewhere/linux" in finding.sentence

    def test_missing_scale_set_is_not_a_name_conflict(self) -> None:
        assert "NameTaken" not in names(self.here(scale_sets=(), listeners=(), listener_pods=()))

    def test_healthy_member_has_no_name_conflict(self) -> None:
        assert names(self.here()) == set()


def trouble(**changes: Any) -> RunnerTrouble:
    text = "0/3 nodes are available: 3 Insufficient nvidia.com/gpu."
    made = RunnerTrouble(NAMESPACE, "linux", "Pending", "Unschedulable", text, 7, ("linux-r1",), START - 600.0)
    return replace(made, **changes)


class TestRunners:
    def test_unlimited_runners_without_capacity_are_reported(self) -> None:
        endless = replace(SET, max_runners=None)
        seen = walk(lambda _: {"scale_sets": (endless,), "runner_troubles": (trouble(),)}, 0.0)
        finding = found(seen, "RunnersUnbounded")
        assert (finding.health, finding.reaction) == (Health.HEALTHY, Reaction.ALERT)
        assert "describe pod linux-r1" in finding.hints[0]
        assert "Insufficient nvidia.com/gpu" in finding.evidence[0].text

    @pytest.mark.parametrize(
        ("limit", "troubles"),
        [
            (20, (trouble(),)),
            (None, None),
            (None, (trouble(reason="ImagePullBackOff"),)),
            (None, (trouble(scale_set="other"),)),
            (None, (trouble(namespace="elsewhere"),)),
        ],
    )
    def test_capacity_or_a_limit_causes_no_finding(
        self, limit: int | None, troubles: tuple[RunnerTrouble, ...] | None
    ) -> None:
        made = replace(SET, max_runners=limit)
        seen = walk(lambda _: {"scale_sets": (made,), "runner_troubles": troubles}, 0.0)
        assert "RunnersUnbounded" not in names(seen)

    def test_evidence_quotes_the_errors_of_pending_runners(self) -> None:
        stuck = (runner_set(SET, desired=7, pending=7),)
        seen = walk(lambda _: {"runner_sets": stuck, "runner_troubles": (trouble(),)}, 300.0)
        reported = [item.text for item in found(seen, "RunnersPending").evidence]
        assert "7 runners Pending (Unschedulable): 0/3 nodes are available: 3 Insufficient nvidia.com/gpu." in reported

    def test_outdated_scale_set_quotes_its_runners(self) -> None:
        old = trouble(phase="Outdated", reason="Outdated", message="Runner is deprecated", count=2)
        changes = {
            "scale_sets": (replace(SET, phase="Outdated"),),
            "listeners": (),
            "listener_pods": (),
            "runner_troubles": (old,),
        }
        reported = [item.text for item in found(walk(lambda _: changes, 0.0), "ScaleSetOutdated").evidence]
        assert "2 Outdated runners: Runner is deprecated" in reported


class TestJobsNotScaled:
    def reported(self, assigned: int | None, running: int | None) -> tuple[ListenerGauges, ...]:
        return (ListenerGauges(OWN.name, assigned, running),)

    def test_jobs_without_requested_runners(self) -> None:
        full = replace(SET, max_runners=0)

        def make(_: float) -> dict[str, Any]:
            return {"scale_sets": (full,), "listener_gauges": self.reported(1500, 0)}

        assert "JobsNotScaled" not in names(walk(make, 105.0))
        finding = found(walk(make, 150.0), "JobsNotScaled")
        assert "for 2m because maxRunners is 0. The scale set has 1500 jobs assigned and 0 running" in finding.sentence
        assert (finding.health, finding.reaction) == (Health.DEGRADED, Reaction.ALERT)
        finding = found(walk(make, 900.0, queued=True), "JobsNotScaled")
        assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.SWITCH_MEMBER)

    def test_spare_capacity_requires_approval(self) -> None:
        finding = found(walk(lambda _: {"listener_gauges": self.reported(7, 0)}, 900.0, queued=True), "JobsNotScaled")
        assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.PROPOSE)

    @pytest.mark.parametrize(
        ("assigned", "running", "limit", "desired"),
        [(3, 3, 20, 3), (None, 0, 20, 0), (9, None, 20, 0), (25, 20, 20, 20), (9, 3, 20, 9), (9, 0, 20, 9)],
        ids=["all run", "not said", "half said", "full", "asked for", "runners idle"],
    )
    def test_normal_scaling_causes_no_finding(
        self, assigned: int | None, running: int | None, limit: int, desired: int
    ) -> None:
        made = replace(SET, max_runners=limit)
        sets = (runner_set(made, desired=desired, running=running or desired),)
        changes = {"scale_sets": (made,), "runner_sets": sets, "listener_gauges": self.reported(assigned, running)}
        assert "JobsNotScaled" not in names(walk(lambda _: changes, 300.0))

    def test_a_busy_scale_set_always_has_a_job_that_was_just_assigned(self) -> None:
        def make(at: float) -> dict[str, Any]:
            running = 3 + round((at - START) / POLL) % 2
            sets = (runner_set(SET, desired=running, running=running),)
            gauges = self.reported(running + 1, running)
            return {"runner_sets": sets, "listener_gauges": gauges, "runner_jobs": job_started(SET, at, running)}

        assert "JobsNotScaled" not in names(walk(make, 300.0))

    def test_jobs_too_short_to_be_seen_running_are_known_from_the_counters(self) -> None:
        def make(at: float) -> dict[str, Any]:
            started = JobCounts(started=round((at - START) / POLL))
            return {"listener_gauges": (ListenerGauges(OWN.name, 1, 0, jobs=started),)}

        assert "JobsNotScaled" not in names(walk(make, 300.0))

    def test_finding_clears_when_the_jobs_are_gone(self) -> None:
        daemon = Daemon()
        walk(lambda _: {"listener_gauges": self.reported(5, 0)}, 300.0, daemon)
        board = cluster_obs("east", START + 315.0, listener_gauges=self.reported(0, 0))
        assert "JobsNotScaled" not in names(daemon.walk(snapshot(START + 315.0, board)))


class TestMaxRunnersZero:
    @pytest.mark.parametrize(("limit", "queued"), [(0, True), (0, False), (1, True), (None, True)])
    def test_finding_needs_max_runners_zero_and_queued_jobs(self, limit: int | None, queued: bool) -> None:
        made = replace(SET, max_runners=limit)
        seen = walk(lambda _: {"scale_sets": (made,)}, 300.0, queued=queued)
        assert ("MaxRunnersZero" in names(seen)) is (limit == 0 and queued)
        if limit == 0 and queued:
            finding = found(seen, "MaxRunnersZero")
            assert (finding.health, finding.reaction, len(finding.paths)) == (Health.FAILED, Reaction.SWITCH_MEMBER, 2)


class TestVersions:
    def seen(self, *sets: ScaleSet, controllers: tuple[str, ...] = ("0.13.1",)) -> Assessment:
        made = tuple(controller(name=f"c{number}", version=one) for number, one in enumerate(controllers))
        return Daemon().walk(snapshot(START, cluster_obs("east", START, scale_sets=sets or (SET,), controllers=made)))

    @pytest.mark.parametrize(
        ("version", "controllers", "odd"),
        [
            ("0.13.1", ("0.13.1",), False),
            ("0.13.0", ("0.13.1",), False),
            ("0.12.1", ("0.13.1",), True),
            ("0.14.2", ("0.13.1",), True),
            ("0.12.1", ("0.13.1", "0.12.1"), False),
            ("0.12.1", ("dev",), False),
            ("canary-1a2b", ("0.13.1",), False),
            ("", ("0.13.1",), False),
            ("0.12.1", ("",), False),
            ("0.12.1", (), False),
        ],
    )
    def test_version_mismatch_of_controller_and_scale_set_alerts(
        self, version: str, controllers: tuple[str, ...], odd: bool
    ) -> None:
        seen = self.seen(replace(SET, version=version), controllers=controllers)
        assert ("VersionMismatch" in names(seen)) is odd
        if odd:
            finding = found(seen, "VersionMismatch")
            assert f"arc-runners/linux ({version})" in finding.sentence
            assert (finding.health, finding.reaction) == (Health.HEALTHY, Reaction.ALERT)

    def test_version_skew_between_the_clusters_of_a_pool_is_informational(self) -> None:
        seen = self.seen(replace(SET, version="0.14.2"), controllers=("0.14.2",))
        finding = found(seen, "VersionSkew", "linux")
        assert (finding.severity, finding.reaction, finding.health) == (Severity.INFO, Reaction.NONE, Health.HEALTHY)
        assert "linux@east (0.14.2) and linux@west (0.13.1)" in finding.sentence
        assert "VersionSkew" not in names(self.seen(replace(SET, version="0.13.0")))

    @pytest.mark.parametrize(("version", "newer"), [("0.15.1", False), ("0.16.0", True), ("1.0.0", True), ("", False)])
    def test_untested_release_is_informational(self, version: str, newer: bool) -> None:
        seen = self.seen(SET, controllers=(version,))
        assert ("UntestedRelease" in names(seen)) is newer
        if newer:
            finding = found(seen, "UntestedRelease")
            assert version in finding.sentence
            assert (finding.severity, finding.reaction) == (Severity.INFO, Reaction.NONE)
            assert finding.health is Health.HEALTHY


def test_hints_name_the_kubeconfigs_context_where_one_is_configured() -> None:
    clusters = {"east": Cluster("east", "region-east", "admin@prod-east"), "west": Cluster("west", "region-west")}
    daemon = Daemon(replace(fleet(), clusters=clusters))
    for number in range(10):
        at = START + number * POLL
        seen = daemon.walk(snapshot(at, cluster_obs("east", at, listener_pods=())))
    assert "--context admin@prod-east " in found(seen, "ListenerPodMissing").hints[0]
