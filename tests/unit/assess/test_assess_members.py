"""One member at a time: scale sets that are gone or refused, listeners in a crash loop, uneven load, last jobs."""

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
    controller,
    counts,
    exit_info,
    fleet,
    found,
    github_obs,
    group_name,
    groups,
    listener,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    started,
    states,
    waiting,
)

from monitor.model.fleet import Policy, Serve
from monitor.model.kubernetes import ExitCause, RunnerJobs
from monitor.model.signal import Path
from monitor.model.verdict import Health, Reaction, Severity

OWN = listener(scale_set("east"))


class TestScaleSetRollout:
    """ARC removes the listener and waits for the runners of the previous spec."""

    def rollout(self, phase: str = "Pending", strategy: str = "eventual", **runners: int) -> dict[str, Any]:
        own = scale_set("east", phase=phase, min_runners=runners.pop("warm", 0))
        return {
            "scale_sets": (own,),
            "listeners": (),
            "listener_pods": (),
            "runner_sets": (runner_set(own, **({"running": 3} | runners)),),
            "controllers": (controller(update_strategy=strategy),),
        }

    @pytest.mark.parametrize(
        ("phase", "strategy", "runners", "code"),
        [
            pytest.param("Pending", "eventual", {}, "ScaleSetRollout", id="0.14"),
            pytest.param("Pending", "eventual", {"running": 0, "pending": 1}, "ScaleSetRollout", id="one starts"),
            pytest.param("Pending", "", {}, "ScaleSetRollout", id="a release without the flag"),
            pytest.param("", "eventual", {}, "ScaleSetRollout", id="0.13"),
            pytest.param("", "", {}, "ListenerPodMissing", id="neither phase nor flag"),
            pytest.param("Pending", "immediate", {}, "ListenerPodMissing", id="it waits for nothing"),
            pytest.param("Running", "eventual", {}, "ListenerPodMissing", id="nothing was changed"),
            pytest.param("Pending", "eventual", {"running": 0}, "ListenerPodMissing", id="no runner is left"),
        ],
    )
    def test_rollout_explains_a_missing_listener(
        self, phase: str, strategy: str, runners: dict[str, int], code: str
    ) -> None:
        busy = {group_name("east"): counts("east", online=3, busy=(1, 2, 3)), group_name("west"): counts("west")}
        seen = walk(lambda _: self.rollout(phase, strategy, **runners), 300.0, github=lambda _: {"runners": busy})
        assert names(seen) == {code}

    def test_without_waiting_jobs_a_rollout_starts_no_switch_and_shows_its_end(self) -> None:
        finding = found(walk(lambda _: self.rollout(), 3000.0), "ScaleSetRollout", "linux@east")
        assert (finding.health, finding.reaction, finding.severity) == (Health.DEGRADED, Reaction.ALERT, Severity.INFO)
        assert "linux@east has no listener because of a rollout that started 50m ago" in finding.sentence
        assert "waiting for 3 runners from the previous spec to finish" in finding.sentence
        assert "up to 5h 10m" in finding.sentence

    def test_rollout_triggers_failover_when_jobs_are_overdue(self) -> None:
        seen = walk(lambda _: self.rollout(), 600.0, github=lambda at: {"queue": waiting(at, 2, 300.0)})
        finding = found(seen, "ScaleSetRollout")
        assert (finding.health, finding.reaction, finding.impact) == (Health.FAILED, Reaction.SWITCH_MEMBER, True)
        assert finding.paths == {Path.KUBERNETES, Path.GITHUB}

    def test_warm_runners_block_the_rollout_until_removed(self) -> None:
        finding = found(walk(lambda _: self.rollout(warm=2), 60.0), "ScaleSetRollout")
        assert finding.severity is Severity.TICKET
        assert "can't finish without removing 2 idle runners" in finding.sentence
        assert finding.hints[1].endswith(
            'patch ephemeralrunnerset linux-abcde --type merge -p \'{"spec":{"replicas":0,"patchID":0}}\''
        )

    @pytest.mark.parametrize(("lasted", "expected"), [(60.0, False), (600.0, True)])
    def test_stuck_runners_block_the_rollout_until_removed(self, lasted: float, *, expected: bool) -> None:
        """Runners with a wrong image block the rollout that would correct it."""
        finding = found(walk(lambda _: self.rollout(running=0, pending=2), lasted), "ScaleSetRollout")
        assert ("can't finish without removing 2 idle runners" in finding.sentence) is expected
        assert any(" patch ephemeralrunnerset " in hint for hint in finding.hints) is expected

    @pytest.mark.full
    def test_listener_still_absent_after_a_rollout_is_reported_missing(self) -> None:
        def board(at: float) -> dict[str, Any]:
            return self.rollout(running=3 if at < START + 3600.0 else 0)

        daemon = Daemon()
        assert names(walk(board, 3690.0, daemon)) == set()
        assert names(walk(board, 60.0, daemon, since=START + 3705.0)) == {"ListenerPodMissing"}


@pytest.mark.parametrize(("busy", "passed"), [((1, 2), True), ((1,), None)])
def test_a_member_whose_jobs_start_is_ready_while_others_wait_for_a_runner(
    busy: tuple[int, ...], passed: bool | None
) -> None:
    daemon = Daemon()
    for poll, now_busy in enumerate(((1,), busy)):
        at = START + poll * POLL
        sets = (runner_set(scale_set("east"), desired=4, running=2, pending=2),)
        runners = {group_name("east"): counts("east", online=2, busy=now_busy), group_name("west"): counts("west")}
        seen = daemon.walk(
            snapshot(at, cluster_obs("east", at, runner_sets=sets), github=github_obs(at, runners=runners))
        )
    assert [one.passed for one in seen.readiness["linux@east"].checks if one.name == "runners"] == [passed]


class TestScaleSets:
    @staticmethod
    def crashing(cause: ExitCause, *clusters: str) -> Callable[[float], dict[str, Any]]:
        def make(at: float) -> dict[str, Any]:
            pods = [
                pod(listener(scale_set(name)), f"{name}{at}", at - 2.0, exits=(exit_info(cause, at, f"{name}{at}"),))
                for name in clusters or ("east",)
            ]
            return {"listener_pods": tuple(pods)}

        return make

    def test_scale_set_deleted_on_github_triggers_failover(self) -> None:
        finding = found(walk(self.crashing(ExitCause.NOT_FOUND), 120.0), "ScaleSetGone", "linux@east")
        assert (finding.reaction, finding.health) == (Reaction.SWITCH_MEMBER, Health.FAILED)
        assert any("annotate autoscalingrunnerset linux runner-scale-set-id-" in hint for hint in finding.hints)

    def test_deleted_standby_scale_set_alerts_and_is_not_ready(self) -> None:
        seen = walk(self.crashing(ExitCause.NOT_FOUND), 120.0, Daemon(pools=states("west")), _open_west)
        assert found(seen, "ScaleSetGone").reaction is Reaction.ALERT
        assert not seen.readiness["linux@east"].ready
        assert found(seen, "StandbyNotReady", "linux@east").severity is Severity.INFO
        assert found(seen, "StandbyNotReady", "linux").severity is Severity.TICKET

    def test_scale_sets_missing_everywhere_point_to_lost_access(self) -> None:
        seen = walk(self.crashing(ExitCause.NOT_FOUND, "east", "west"), 300.0, both=True)
        assert found(seen, "SameFaultEverywhere").reaction is Reaction.HOLD

    def test_rejected_credentials_in_one_cluster_trigger_failover(self) -> None:
        finding = found(walk(self.crashing(ExitCause.CREDENTIALS), 120.0), "CredentialsRejected", "linux@east")
        assert finding.reaction is Reaction.SWITCH_MEMBER

    @pytest.mark.parametrize(
        ("cause", "expected", "hint"),
        [
            (
                ExitCause.CREDENTIALS,
                "key or token in cluster east is no longer valid",
                "Update the scale set's GitHub secret",
            ),
            (
                ExitCause.ADDRESS_REFUSED,
                "the IP address of cluster east isn't on the IP allow list",
                "add it to the IP allow list",
            ),
            (ExitCause.SSO_REQUIRED, "isn't authorized for single sign-on", "Configure SSO"),
            (ExitCause.CLOCK_OFF, "clock on its node in cluster east is wrong", "fix time synchronization"),
            (ExitCause.NO_PERMISSION, "don't have permission to manage runners in acme", "Read and write"),
            (ExitCause.TOKEN_FORBIDDEN, "a policy in acme doesn't allow its type", "Personal access tokens"),
            (ExitCause.SUSPENDED, "GitHub App or account is suspended", "unsuspend it"),
            (
                ExitCause.APP_REMOVED,
                "App was deleted, or is no longer installed in acme",
                "reinstall it in acme",
            ),
        ],
    )
    def test_a_refused_login_is_reported_with_its_reason(self, cause: ExitCause, expected: str, hint: str) -> None:
        finding = found(walk(self.crashing(cause), 120.0), "CredentialsRejected", "linux@east")
        assert expected in finding.sentence
        assert any(hint in one for one in finding.hints)

    @pytest.mark.parametrize(
        ("url", "right"),
        [
            ("https://github.com/acme", "organization permission 'Self-hosted runners"),
            ("https://github.com/acme/app", "'Administration: Read and write' on that repository"),
            ("https://github.com/enterprises/acme", "manage_runners:enterprise"),
        ],
    )
    def test_permission_hint_matches_the_scale_sets_scope(self, url: str, right: str) -> None:
        own = {"scale_sets": (scale_set("east", config_url=url),)}
        crashing = self.crashing(ExitCause.NO_PERMISSION)
        hints = found(walk(lambda at: crashing(at) | own, 120.0), "CredentialsRejected").hints
        rights = [hint for hint in hints if hint.startswith("To manage ")]
        assert len(rights) == 1
        assert right in rights[0]
        assert not any("secret" in hint for hint in hints), "the key is good"

    @pytest.mark.parametrize(
        ("causes", "why", "restarts"),
        [
            ((ExitCause.CREDENTIALS,) * 2, "must be replaced in every cluster", 2),
            ((ExitCause.NO_PERMISSION,) * 2, "don't have permission to manage runners in acme", 0),
            ((ExitCause.APP_REMOVED,) * 2, "no longer installed in acme", 2),
            ((ExitCause.ADDRESS_REFUSED, ExitCause.CREDENTIALS), "The reason differs between clusters", 2),
        ],
    )
    def test_a_login_refused_everywhere_is_reported_with_its_reason(
        self, causes: tuple[ExitCause, ExitCause], why: str, restarts: int
    ) -> None:
        def crashing(at: float) -> dict[str, Any]:
            one, other = (self.crashing(cause, name)(at) for name, cause in zip(("east", "west"), causes, strict=True))
            return {"listener_pods": one["listener_pods"] + other["listener_pods"]}

        finding = found(walk(crashing, 300.0, both=True), "CredentialsRejectedEverywhere")
        assert why in finding.sentence
        assert sum("delete autoscalinglistener" in hint for hint in finding.hints) == restarts

    def test_rejected_credentials_in_all_clusters_hold_failover(self) -> None:
        seen = walk(self.crashing(ExitCause.CREDENTIALS, "east", "west"), 300.0, both=True)
        assert found(seen, "CredentialsRejectedEverywhere").reaction is Reaction.HOLD
        verdict = seen.member("linux@east")
        assert verdict.finding is not None
        assert verdict.finding.code == "CredentialsRejectedEverywhere"
        assert "CredentialsRejected" in verdict.outranked

    def test_scale_set_missing_from_the_start_is_a_misconfiguration(self) -> None:
        empty = {"scale_sets": (), "listeners": (), "listener_pods": (), "runner_sets": ()}
        assert found(walk(lambda _: empty, 60.0), "ScaleSetMissing", "linux@east").reaction is Reaction.ALERT

    def test_deleted_scale_set_triggers_failover(self) -> None:
        daemon = Daemon()
        walk(lambda _: {}, 60.0, daemon)
        empty = {"scale_sets": (), "listeners": (), "listener_pods": (), "runner_sets": ()}
        seen = walk(lambda _: empty, 300.0, daemon, since=START + 75.0)
        assert found(seen, "ScaleSetMissing").reaction is Reaction.SWITCH_MEMBER
        assert seen.member("linux@east").health is Health.FAILED

    def test_scale_set_in_another_group_is_reported_with_that_group(self) -> None:
        moved = (scale_set("east", registered_group="parking"),)
        assert "parking" in found(walk(lambda _: {"scale_sets": moved}, 60.0), "ScaleSetMissing").sentence

    @pytest.mark.parametrize("stopped", [{"listeners": ()}, {}], ids=["up to 0.14", "since 0.15"])
    def test_outdated_scale_set_without_a_working_listener_triggers_failover(self, stopped: dict[str, Any]) -> None:
        stuck = {"scale_sets": (scale_set("east", phase="Outdated"),), "listener_pods": (), **stopped}
        seen = walk(lambda _: stuck, 300.0)
        assert found(seen, "ScaleSetOutdated").reaction is Reaction.SWITCH_MEMBER
        assert "ListenerPodMissing" not in names(seen)


class TestListenerCrashLoop:
    def test_crash_loop_triggers_failover_when_jobs_are_queued(self) -> None:
        crashing = TestScaleSets.crashing(ExitCause.NETWORK)
        seen = walk(crashing, 600.0, github=lambda at: {"queue": waiting(at, 2, at - START)})
        finding = found(seen, "ListenerCrashLoop")
        assert (finding.reaction, finding.health, finding.impact) == (Reaction.SWITCH_MEMBER, Health.FAILED, True)

    @pytest.mark.parametrize(("age", "expected"), [(99.0, True), (100.0, False)])
    def test_crash_loop_clears_once_the_pod_stays_up(self, age: float, *, expected: bool) -> None:
        # Three starts in 300 s: a loop that slow starts every 100 s at the latest.
        events = tuple(started(OWN, f"u{number}", START - age - number * 5.0) for number in range(1, 9))
        board = cluster_obs("east", START, listener_pods=(pod(OWN, "good", START - age),), listener_starts=events)
        assert (names(Daemon().walk(snapshot(START, board))) == {"ListenerCrashLoop"}) is expected

    def test_unrecognized_last_log_line_is_quoted(self) -> None:
        line = "panic: {nothing} to see"
        exits = tuple(exit_info(ExitCause.OTHER, START - n * 5.0, f"u{n}", line) for n in range(1, 5))
        board = cluster_obs("east", START, listener_pods=(pod(OWN, "new", START - 1.0, exits=exits),))
        finding = found(Daemon().walk(snapshot(START, board)), "ListenerCrashLoop")
        assert f'Last log line: "{line}"' in finding.sentence

    def test_log_line_is_kept_when_a_later_exit_has_none(self) -> None:
        ends = [replace(exit_info(ExitCause.OTHER, START - n * 5.0, f"u{n}"), line="") for n in range(1, 5)]
        exits = [*ends[:2], replace(ends[2], line="new words"), ends[3]]
        daemon = Daemon()
        for at in (START, START + POLL):
            board = cluster_obs("east", at, listener_pods=(pod(OWN, "new", at - 1.0, exits=tuple(exits)),))
            finding = found(daemon.walk(snapshot(at, board)), "ListenerCrashLoop")
            exits = [replace(ends[0], at=at + 10.0, pod_uid="later")]
            assert "new words" in finding.sentence

    def test_manual_restart_does_not_hide_the_cause(self) -> None:
        exits = (
            exit_info(ExitCause.NETWORK, START - 9.0, "a", "no such host"),
            exit_info(ExitCause.SHUTDOWN, START - 2.0, "b"),
        )
        starts = tuple(started(OWN, f"u{n}", START - n * 5.0) for n in range(1, 9))
        pods = (pod(OWN, "new", START - 1.0, exits=exits),)
        board = cluster_obs("east", START, listener_pods=pods, listener_starts=starts)
        assert "can't reach GitHub" in found(Daemon().walk(snapshot(START, board)), "ListenerCrashLoop").sentence

    @pytest.mark.parametrize(
        ("cause", "expected", "hint"),
        [
            (
                ExitCause.API_PROXY,
                "A proxy is blocking its requests to the Kubernetes API",
                "add 10.96.0.1 to proxy.noProxy",
            ),
            (ExitCause.GITHUB_PROXY, "The proxy between cluster east and GitHub", "credentialSecretRef"),
            (ExitCause.RUNNER_SET_PATCH, "can't patch its EphemeralRunnerSet", "delete autoscalinglistener"),
            (ExitCause.NETWORK, "can't reach GitHub", "firewall"),
            (ExitCause.GITHUB_ERROR, "errors", "githubstatus.com"),
            (ExitCause.RATE_LIMIT, "rate limit", "their own GitHub App"),
            (ExitCause.OUT_OF_MEMORY, "out of memory", "listenerTemplate"),
            (ExitCause.KILLED, "keeps killing it", "get events"),
            (ExitCause.SHUTDOWN, "keeps recreating it", "a GitOps tool is rewriting"),
            (ExitCause.OTHER, "Last log line:", "logs"),
        ],
    )
    def test_each_cause_has_its_own_advice(self, cause: ExitCause, expected: str, hint: str) -> None:
        line = 'could not patch: Patch "https://10.96.0.1:443/apis/x": Forbidden'
        exits = tuple(exit_info(cause, START - n * 5.0, f"u{n}", line) for n in range(1, 5))
        board = cluster_obs("east", START, listener_pods=(pod(OWN, "new", START - 1.0, exits=exits),))
        finding = found(Daemon().walk(snapshot(START, board)), "ListenerCrashLoop")
        assert expected in finding.sentence
        assert any(hint in one for one in finding.hints)
        gitops = any("GitOps" in one for one in finding.hints)
        assert gitops is (cause in {ExitCause.SHUTDOWN, ExitCause.OTHER})

    def test_rate_limit_never_triggers_failover(self) -> None:
        crashing = TestScaleSets.crashing(ExitCause.RATE_LIMIT)
        seen = walk(crashing, 600.0, github=lambda at: {"queue": waiting(at, 2, at - START)})
        assert found(seen, "ListenerCrashLoop").reaction is Reaction.HOLD


class TestUnevenLoad:
    @pytest.mark.parametrize(("east", "west", "expected"), [(60, 1, True), (30, 30, False), (6, 0, False)])
    def test_uneven_load_is_informational(self, east: int, west: int, *, expected: bool) -> None:
        daemon = Daemon(fleet(pool(policy=Policy(serve=Serve.ALL))), states("east", "west"))
        at = START
        board = snapshot(
            at,
            *(
                cluster_obs(name, at, runner_sets=(runner_set(scale_set(name), desired=n, running=n),))
                for name, n in (("east", east), ("west", west))
            ),
            github=github_obs(at, ("east", "west")),
        )
        seen = daemon.walk(board)
        assert names(seen) == ({"UnevenLoad"} if expected else set())
        assert all(verdict.health is Health.HEALTHY for verdict in seen.verdicts.values())


class TestLastJob:
    def test_runner_that_comes_up_is_no_job_start(self) -> None:
        def make(at: float) -> dict[str, Any]:
            running = 0 if at < START + 60.0 else 1
            return {"runner_sets": (runner_set(scale_set("east"), desired=running, running=running),)}

        assert walk(make, 300.0).last_job_at == {"linux@east": None, "linux@west": None}

    def test_warm_runners_do_not_count_as_jobs(self) -> None:
        def make(at: float) -> dict[str, Any]:
            running = 0 if at < START + 60.0 else 2
            return {
                "scale_sets": (scale_set("east", min_runners=2),),
                "runner_sets": (runner_set(scale_set("east"), desired=2, running=running),),
            }

        assert walk(make, 300.0).last_job_at["linux@east"] is None

    def test_runner_with_a_job_name_counts_as_a_job_start(self) -> None:
        def make(at: float) -> dict[str, Any]:
            own = scale_set("east")
            jobs = RunnerJobs(own.namespace, own.name, 1, START + 70.0, "runner-a")
            return {"scale_sets": (own,), "runner_jobs": (jobs,) if at >= START + 90.0 else None}

        assert walk(make, 300.0).last_job_at == {"linux@east": START + 70.0, "linux@west": None}

    def test_inspected_runners_without_jobs_override_the_running_count(self) -> None:
        def make(at: float) -> dict[str, Any]:
            own, running = scale_set("east"), 0 if at < START + 60.0 else 3
            return {
                "scale_sets": (own,),
                "runner_sets": (runner_set(own, desired=running, running=running),),
                "runner_jobs": (RunnerJobs(own.namespace, own.name, 0),),
            }

        assert walk(make, 300.0).last_job_at["linux@east"] is None

    def test_job_of_another_scale_set_does_not_count_for_the_member(self) -> None:
        other = RunnerJobs("elsewhere", "linux", 1, START + 70.0, "runner-a")
        assert walk(lambda _: {"runner_jobs": (other,)}, 300.0).last_job_at["linux@east"] is None

    def test_a_new_busy_runner_is_a_job_that_started(self) -> None:
        def github(at: float) -> dict[str, Any]:
            busy = (7,) if at < START + 90.0 else (7, 8)
            east = counts("east", online=2, busy=busy)
            return {"runners": {group_name("east"): east, group_name("west"): counts("west")}}

        assert walk(lambda _: {}, 300.0, github=github).last_job_at["linux@east"] == START + 90.0

    def test_runners_busy_on_the_first_poll_are_not_job_starts(self) -> None:
        east = counts("east", online=1, busy=(7,))
        seen = walk(lambda _: {}, 300.0, github=lambda _: {"runners": {group_name("east"): east}})
        assert seen.last_job_at["linux@east"] is None


def _open_west(at: float) -> dict[str, Any]:
    del at
    return {"groups": groups(("west",))}
