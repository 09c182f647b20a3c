"""Listeners whose pod is missing, does not start, or hangs."""

from typing import Any

import pytest
from support.assess.loops import names, walk
from support.assess.values import (
    POLL,
    START,
    SYSTEM,
    Daemon,
    found,
    listener,
    listener_name,
    pod,
    scale_set,
    started,
    states,
    waiting,
)

from monitor.assess import suspects
from monitor.model.kubernetes import ContainerState
from monitor.model.signal import Path
from monitor.model.verdict import Health, Reaction, Severity

OWN = listener(scale_set("east"))


class TestListenerPodMissing:
    @pytest.mark.parametrize(
        ("pods", "words"),
        [
            ((), "has no pod"),
            ((pod(OWN, phase="Failed", reason="Evicted", state=ContainerState.NONE, running_since=None),), "Evicted"),
            ((pod(OWN, deleting=True, node_lost=True),), "stuck in Terminating on a lost node"),
            ((pod(OWN, deleting=True, finalizers=("example.com/audit",)),), "held by the finalizer example.com/audit"),
            ((pod(OWN, node_lost=True),), "on an unreachable node"),
            ((pod(OWN, node_lost=True, node="node-7"),), "on unreachable node node-7"),
            ((pod(OWN, phase="Failed", state=ContainerState.TERMINATED, running_since=None),), "is in phase Failed"),
        ],
    )
    def test_a_listener_without_a_working_pod_fails_after_a_while(self, pods: tuple[Any, ...], words: str) -> None:
        early = walk(lambda _: {"listener_pods": pods}, 105.0)
        late = walk(lambda _: {"listener_pods": pods}, 120.0)
        assert "ListenerPodMissing" not in names(early)
        finding = found(late, "ListenerPodMissing", "linux@east")
        assert words in finding.sentence
        assert (finding.reaction, finding.health) == (Reaction.SWITCH_MEMBER, Health.FAILED)
        step = (
            "patch pod" if "finalizer" in words else "delete pod" if "node" in words else "delete autoscalinglistener"
        )
        assert any(f"{step} {listener_name(scale_set('east'))}" in hint for hint in finding.hints)

    def test_a_missing_listener_is_reported_with_its_hint(self) -> None:
        seen = walk(lambda _: {"listeners": (), "listener_pods": ()}, 300.0)
        finding = found(seen, "ListenerPodMissing", "linux@east")
        assert "has no AutoscalingListener" in finding.sentence
        assert f"-n {SYSTEM} rollout restart deployment arc-gha-rs-controller" in finding.hints[-1]

    def test_unregistered_scale_set_is_reported_as_such(self) -> None:
        unregistered = (scale_set("east", scale_set_id=None),)
        seen = walk(lambda _: {"scale_sets": unregistered, "listeners": (), "listener_pods": ()}, 300.0)
        finding = found(seen, "ListenerPodMissing")
        assert "isn't registered with GitHub" in finding.sentence
        assert "logs deployment/arc-gha-rs-controller" in finding.hints[1]
        assert "installed in acme" in finding.hints[2]
        assert "runner group east-runners" in finding.hints[2]

    def test_running_pod_resets_the_absence(self) -> None:
        def make(at: float) -> dict[str, Any]:
            return {} if int((at - START) / POLL) % 6 == 5 else {"listener_pods": ()}

        assert "ListenerPodMissing" not in names(walk(make, 900.0))

    def test_crash_loop_between_polls_is_not_a_missing_pod(self) -> None:
        def make(at: float) -> dict[str, Any]:
            return {
                "listener_pods": (),
                "listener_starts": tuple(started(OWN, f"u{at - n * 5}", at - n * 5) for n in range(20)),
            }

        seen = walk(make, 600.0)
        assert names(seen) == {"ListenerCrashLoop"}

    def test_queued_jobs_add_impact_and_a_second_source(self) -> None:
        seen = walk(lambda _: {"listener_pods": ()}, 600.0, github=lambda at: {"queue": waiting(at, 4, at - START)})
        finding = found(seen, "ListenerPodMissing")
        assert finding.impact
        assert finding.severity is Severity.PAGE
        assert finding.paths == {Path.KUBERNETES, Path.GITHUB}

    def test_without_jobs_there_is_no_impact(self) -> None:
        finding = found(walk(lambda _: {"listener_pods": ()}, 600.0), "ListenerPodMissing")
        assert not finding.impact
        assert finding.paths == {Path.KUBERNETES}

    def test_listener_problem_on_a_standby_is_an_alert(self) -> None:
        finding = found(
            walk(lambda _: {"listener_pods": ()}, 600.0, Daemon(pools=states("west"))), "ListenerPodMissing"
        )
        assert (finding.reaction, finding.severity) == (Reaction.ALERT, Severity.TICKET)


class TestListenerNotStarting:
    @pytest.mark.parametrize(
        "trouble",
        [
            {"state": ContainerState.WAITING, "waiting_reason": "ImagePullBackOff"},
            {"state": ContainerState.NONE, "unschedulable": "0/3 nodes are available"},
        ],
    )
    def test_listener_pod_that_cannot_start_triggers_failover(self, trouble: dict[str, Any]) -> None:
        waits = pod(OWN, "stuck", START, phase="Pending", running_since=None, **trouble)
        assert "ListenerNotStarting" not in names(walk(lambda _: {"listener_pods": (waits,)}, 105.0))
        finding = found(walk(lambda _: {"listener_pods": (waits,)}, 300.0), "ListenerNotStarting")
        assert (trouble.get("waiting_reason") or trouble["unschedulable"]) in finding.sentence
        assert finding.reaction is Reaction.SWITCH_MEMBER

    def test_same_listener_problem_in_both_clusters_holds_failover(self) -> None:
        def make(at: float) -> dict[str, Any]:
            del at
            both = [
                pod(
                    listener(scale_set(name)),
                    name,
                    START,
                    phase="Pending",
                    state=ContainerState.WAITING,
                    waiting_reason="ErrImagePull",
                    running_since=None,
                )
                for name in ("east", "west")
            ]
            return {"listener_pods": tuple(both)}

        seen = walk(make, 600.0, both=True)
        assert found(seen, "SameFaultEverywhere").reaction is Reaction.HOLD
        verdict = seen.member("linux@east")
        assert verdict.finding is not None
        assert (verdict.finding.code, verdict.outranked[0]) == ("SameFaultEverywhere", "ListenerNotStarting")
        assert found(seen, "NoHealthyMember").reaction is Reaction.HOLD
        assert "(east: ListenerNotStarting; west: ListenerNotStarting)" in found(seen, "NoHealthyMember").sentence


class TestListenerSilent:
    def test_listener_without_log_output_is_unresponsive(self) -> None:
        seen = walk(lambda _: {"listener_pods": (pod(OWN, last_log_at=START - 40.0),)}, 120.0)
        finding = found(seen, "ListenerSilent", "linux@east")
        assert finding.reaction is Reaction.SWITCH_MEMBER
        assert finding.since == START - 40.0

    @pytest.mark.parametrize("age", [None, 0.0, 149.0])
    def test_listener_with_recent_or_unread_log_is_not_unresponsive(self, age: float | None) -> None:
        def make(at: float) -> dict[str, Any]:
            return {"listener_pods": (pod(OWN, last_log_at=None if age is None else at - age),)}

        assert names(walk(make, 600.0)) == set()

    def test_new_pod_is_not_reported_as_unresponsive(self) -> None:
        made = pod(OWN, "young", START, last_log_at=START - 5000.0)
        assert "ListenerSilent" not in names(walk(lambda _: {"listener_pods": (made,)}, 120.0))

    def test_listener_log_is_read_when_jobs_are_queued_and_none_starts(self) -> None:
        daemon = Daemon()
        walk(lambda _: {}, 150.0, daemon)
        assert suspects(daemon.memory, "east") == frozenset()
        walk(lambda _: {}, 150.0, daemon, lambda at: {"queue": waiting(at, 2, 200.0)}, START + 165.0)
        assert suspects(daemon.memory, "east") == {OWN.name}
        assert suspects(daemon.memory, "west") == frozenset()
