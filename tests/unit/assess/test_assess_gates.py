"""Gates, what a pool is meant to serve, readiness, and what happens to a member that was fenced."""

from dataclasses import replace
from typing import Any

import pytest
from support.assess.values import (
    APP,
    CANARY,
    CONNECTION,
    POLL,
    SITE,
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
    github_obs,
    group,
    group_name,
    groups,
    listener,
    pod,
    pool,
    runner_set,
    scale_set,
    snapshot,
    states,
)

from monitor.assess import scope
from monitor.model.fleet import Policy, Serve
from monitor.model.github import JobFeed, Repository, RunnerGroup, Visibility
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.model.switch import Access, SwitchKind
from monitor.model.verdict import Assessment, GateState, Health, Reaction, Severity


def with_groups(*made: RunnerGroup, **pools: Any) -> Assessment:
    board = snapshot(START, github=github_obs(START, groups={one.name: one for one in made}))
    return Daemon(**pools).walk(board)


class TestScope:
    @staticmethod
    def of(*made: RunnerGroup) -> Access | None:
        return scope(pool(), snapshot(START, github=github_obs(START, groups={one.name: one for one in made})), fleet())

    def test_scope_is_the_union_of_access_lists_without_canaries(self) -> None:
        assert self.of(group("east", APP), group("west", SITE)) == Access(Visibility.SELECTED, (APP, SITE))

    def test_scope_is_stable_through_a_switch(self) -> None:
        both, none = (APP, SITE), ()
        halfway = [(both, none), (both, both), (none, both)]
        assert len({self.of(group("east", *east), group("west", *west)) for east, west in halfway}) == 1

    def test_canaries_are_known_whatever_their_case(self) -> None:
        shouted = Repository(CANARY.id, CANARY.full_name.upper())
        assert self.of(group("east", shouted), group("west")) == Access(Visibility.SELECTED, ())

    @pytest.mark.parametrize("visibility", [Visibility.ALL, Visibility.PRIVATE])
    def test_one_wide_group_makes_the_pool_wide(self, visibility: Visibility) -> None:
        wide = replace(group("east"), visibility=visibility, repositories=())
        assert self.of(wide, group("west", SITE)) == Access(visibility, (SITE,))

    def test_unread_access_list_makes_the_scope_unknown(self) -> None:
        assert self.of(group("east", APP), replace(group("west"), repositories=None)) is None

    def test_unread_groups_make_the_scope_unknown(self) -> None:
        assert scope(pool(), snapshot(START, github=failing_github(START)), fleet()) is None
        assert scope(pool(), replace(snapshot(START), github={}), fleet()) is None

    def test_a_group_that_does_not_exist_adds_nothing(self) -> None:
        assert self.of(group("east", APP)) == Access(Visibility.SELECTED, (APP,))


class TestGateState:
    @pytest.mark.parametrize(
        ("east", "state"),
        [
            (group("east", APP, SITE), GateState.OPEN),
            (group("east", APP), GateState.PARTIAL),
            (group("east"), GateState.SHUT),
            (replace(group("east"), repositories=()), GateState.SHUT),
            (replace(group("east"), repositories=None), GateState.UNKNOWN),
            (replace(group("east"), visibility=Visibility.ALL, repositories=()), GateState.OPEN),
        ],
    )
    def test_gate_state_is_relative_to_the_scope(self, east: RunnerGroup, state: GateState) -> None:
        assert with_groups(east, group("west", APP, SITE)).gates["linux@east"] is state

    def test_a_list_beside_a_wide_group_is_partial(self) -> None:
        wide = replace(group("west"), visibility=Visibility.ALL, repositories=())
        assert with_groups(group("east", APP), wide).gates["linux@east"] is GateState.PARTIAL

    def test_groups_are_found_whatever_their_case(self) -> None:
        east = replace(group("east", APP), name="East-Runners")
        assert with_groups(east, group("west")).gates["linux@east"] is GateState.OPEN


class TestReadiness:
    """Each problem alone makes the member unready, and fails the check of that name."""

    OWN = listener(scale_set("west"))

    @pytest.mark.parametrize(
        ("check", "changes"),
        [
            ("controller", {"controllers": (controller(ready=0),)}),
            ("controller", {"controllers": ()}),
            ("registered", {"scale_sets": (scale_set("west", scale_set_id=None),)}),
            ("registered", {"scale_sets": (scale_set("west", phase="Outdated"),)}),
            ("listener", {"listener_pods": ()}),
            ("listener", {"listeners": (OWN, replace(OWN, name="linux-x-listener"))}),
            ("listener", {"listener_pods": (pod(OWN, last_log_at=START - 91.0),)}),
            ("steady", {"listener_pods": (pod(OWN, "young", START - 20.0),)}),
            ("capacity", {"scale_sets": (scale_set("west", max_runners=0),)}),
            ("runners", {"runner_sets": None}),
        ],
    )
    def test_cluster_problem_fails_its_readiness_check(self, check: str, changes: dict[str, Any]) -> None:
        seen = Daemon().walk(snapshot(START, cluster_obs("west", START, **changes)))
        assert check in {one.name for one in seen.readiness["linux@west"].failing}
        assert not seen.readiness["linux@west"].ready

    @pytest.mark.parametrize("last_log_at", [None, START - 89.0], ids=["not read", "logged recently"])
    def test_recently_active_listener_is_ready(self, last_log_at: float | None) -> None:
        made = pod(self.OWN, last_log_at=last_log_at)
        seen = Daemon().walk(snapshot(START, cluster_obs("west", START, listener_pods=(made,))))
        assert seen.readiness["linux@west"].ready

    @pytest.mark.parametrize(
        ("check", "changes"),
        [
            ("gate", {"inherited": True}),
            ("gate", {"repositories": None}),
            ("policy", {"allows_public_repositories": True}),
            ("policy", {"restricted_to_workflows": True, "selected_workflows": ("a.yaml@main",)}),
        ],
    )
    def test_github_problem_fails_its_readiness_check(self, check: str, changes: dict[str, Any]) -> None:
        seen = with_groups(group("east", APP), replace(group("west"), **changes))
        assert [one.name for one in seen.readiness["linux@west"].failing] == [check]

    def test_fence_policy_or_missing_data_fails_its_readiness_check(self) -> None:
        fenced = Daemon(pools=states(fenced=("west",))).walk(snapshot(START))
        assert [one.name for one in fenced.readiness["linux@west"].failing] == ["fence"]
        whole = pool()
        members = tuple(replace(member, eligible=member.cluster != "west") for member in whole.members)
        barred = Daemon(fleet(replace(whole, members=members))).walk(snapshot(START))
        assert [one.name for one in barred.readiness["linux@west"].failing] == ["eligible"]
        silent = Daemon().walk(snapshot(START, failing_obs("west", START)))
        assert {one.name for one in silent.readiness["linux@west"].failing} >= {"api", "listener", "registered"}
        bad = failing_github(START, Answer.UNKNOWN, UnknownCause.LOCAL)
        unread = Daemon().walk(snapshot(START, github=bad))
        assert {one.name for one in unread.readiness["linux@west"].failing} == {"github", "gate", "policy"}

    def test_stuck_runners_make_the_standby_unready(self) -> None:
        daemon = Daemon()
        warm = scale_set("west", min_runners=2)
        for poll in range(10):
            at = START + poll * POLL
            unhealthy = (runner_set(warm, desired=2, pending=2),)
            seen = daemon.walk(snapshot(at, cluster_obs("west", at, scale_sets=(warm,), runner_sets=unhealthy)))
        assert [one.name for one in seen.readiness["linux@west"].failing] == ["runners"]

    def test_a_standby_that_fails_a_check_is_a_ticket_and_never_a_trigger(self) -> None:
        capped = (scale_set("west", max_runners=0),)
        seen = Daemon().walk(snapshot(START, cluster_obs("west", START, scale_sets=capped)))
        finding = found(seen, "StandbyNotReady", "linux@west")
        assert (finding.reaction, finding.severity) == (Reaction.ALERT, Severity.INFO)
        assert "maxRunners is 0" in finding.sentence

    @pytest.mark.parametrize("part", ["controllers", "runner_sets"])
    def test_unknown_standby_is_not_ready_and_not_failed(self, part: str) -> None:
        seen = Daemon().walk(snapshot(START, cluster_obs("west", START, **{part: None})))
        assert not seen.readiness["linux@west"].ready
        assert codes(seen) == set()

    def test_denied_access_to_a_standby_is_the_daemons_problem(self) -> None:
        seen = Daemon().walk(snapshot(START, denied_obs("west", START)))
        assert codes(seen) == {("ClusterAccessDenied", "west")}


class TestDrift:
    def test_externally_closed_gate_pages_if_it_was_the_last_open_one(self) -> None:
        finding = found(with_groups(group("east"), group("west")), "GateNotAsDesired", "linux@east")
        assert (finding.health, finding.severity, finding.impact) == (Health.FAILED, Severity.PAGE, True)
        assert finding.reaction is Reaction.ALERT
        assert "New linux jobs can't start, because no cluster is open" in finding.sentence

    def test_a_gate_that_lost_a_repository_is_a_ticket(self) -> None:
        finding = found(with_groups(group("east", APP), group("west", SITE)), "GateNotAsDesired", "linux@east")
        assert (finding.health, finding.severity) == (Health.DEGRADED, Severity.TICKET)

    def test_closed_gate_beside_an_open_one_has_a_hint_to_keep_it(self) -> None:
        daemon = Daemon(pools=states("east", "west"))
        finding = found(daemon.walk(snapshot(START)), "GateNotAsDesired", "linux@west")
        assert "west-runners or the arc-monitor configuration was changed" in finding.sentence
        assert finding.hints[-1] == "arc-monitor switchover linux --to east --force --dry-run"

    def test_two_open_gates_of_an_active_standby_pool_are_reported(self) -> None:
        seen = with_groups(group("east", APP), group("west", APP))
        assert codes(seen) == {("BothOpen", "linux")}
        assert found(seen, "BothOpen").reaction is Reaction.ALERT

    @pytest.mark.parametrize(("ended", "reported"), [(START - 1.0, True), (START + 1.0, False)])
    def test_poll_from_before_a_switch_ended_is_ignored(self, ended: float, reported: bool) -> None:
        desired = {name: replace(one, switched_at=ended) for name, one in states("west", fenced=("east",)).items()}
        seen = with_groups(group("east", APP), group("west", APP), pools=desired)
        assert codes(seen) == ({("BothOpen", "linux"), ("FencedMemberServing", "linux@east")} if reported else set())

    def test_all_gates_open_is_normal_for_active_active(self) -> None:
        both = Daemon(fleet(pool(policy=Policy(serve=Serve.ALL))), states("east", "west"))
        seen = both.walk(snapshot(START, github=github_obs(START, ("east", "west"))))
        assert codes(seen) == set()

    def test_open_gate_that_active_active_wants_closed_is_reported(self) -> None:
        daemon = Daemon(fleet(pool(policy=Policy(serve=Serve.ALL))), states("east"))
        seen = daemon.walk(snapshot(START, github=github_obs(START, ("east", "west"))))
        assert found(seen, "GateNotAsDesired", "linux@west").health is Health.DEGRADED

    def test_gates_are_not_reported_during_a_switch(self) -> None:
        seen = with_groups(group("east", APP), group("west", APP), pools=states("west", fenced=("east",), intent="i-2"))
        assert codes(seen) == set()

    def test_a_gate_that_was_not_read_is_not_blamed(self) -> None:
        seen = Daemon().walk(snapshot(START, github=failing_github(START, Answer.UNKNOWN, UnknownCause.LOCAL)))
        assert codes(seen) == set()

    def test_missing_runner_group_is_reported_and_holds(self) -> None:
        finding = found(with_groups(group("east", APP)), "RunnerGroupMissing", "linux@west")
        assert finding.reaction is Reaction.HOLD
        assert "Runner group west-runners doesn't exist in acme" in finding.sentence

    @pytest.mark.parametrize(
        ("url", "enterprise", "command"),
        [
            ("https://github.com/acme", False, "gh api /orgs/acme/actions/runner-groups "),
            ("https://github.com/enterprises/acme", True, "gh api /enterprises/acme/actions/runner-groups "),
            ("https://ghes.example/acme", False, "GH_HOST=ghes.example gh api /orgs/acme/actions/runner-groups "),
        ],
    )
    def test_commands_use_the_right_github_host(self, url: str, command: str, *, enterprise: bool) -> None:
        chosen = pool()
        members = tuple(
            replace(one, gate=replace(one.gate, organization="acme", enterprise=enterprise)) for one in chosen.members
        )
        board = cluster_obs("west", START, scale_sets=(scale_set("west", config_url=url),))
        seen = Daemon(fleet(replace(chosen, members=members))).walk(
            snapshot(START, board, github=github_obs(START, groups=groups(clusters=("east",))))
        )
        assert found(seen, "RunnerGroupMissing", "linux@west").hints[0].startswith(command)

    def test_a_pool_without_a_record_is_judged_by_its_gates(self) -> None:
        daemon = Daemon(pools={})
        seen = daemon.walk(snapshot(START, cluster_obs("west", START, controllers=(controller(ready=0),))))
        assert found(seen, "ControllerDown", "west").reaction is Reaction.ALERT
        assert found(seen, "StandbyNotReady", "linux@west")

    def test_github_error_counts_as_evidence_from_github(self) -> None:
        seen = Daemon().walk(snapshot(START, github=failing_github(START, Answer.BAD)))
        assert found(seen, "StandbyNotReady", "linux").paths == {Path.GITHUB}


class TestFenced:
    def test_fenced_gate_reopened_by_another_user_is_a_ticket(self) -> None:
        seen = with_groups(group("east", APP), group("west", APP), pools=states("west", fenced=("east",)))
        finding = found(seen, "FencedMemberServing", "linux@east")
        assert (finding.reaction, finding.severity) == (Reaction.ALERT, Severity.TICKET)
        assert "--back i-1" in finding.hints[-1]
        assert not any(one.reaction.switches for one in seen.findings)

    def test_reopened_fenced_member_that_cannot_run_jobs_pages(self) -> None:
        daemon = Daemon(pools=states("west", fenced=("east",)))
        down = cluster_obs("east", START, controllers=(controller(ready=0),))
        opened = github_obs(START, groups=groups(("east", "west")))
        seen = daemon.walk(snapshot(START, down, github=opened))
        assert found(seen, "FencedMemberServing", "linux@east").severity is Severity.PAGE

    @pytest.mark.parametrize(
        ("created", "reported"),
        [
            pytest.param({}, False, id="unknown: jobs stay bound for up to 24h"),
            pytest.param({"east": START - 4100.0}, False, id="assigned before the fence"),
            pytest.param({"east": START - 60.0}, True, id="created after the fence"),
            pytest.param({"west": START - 60.0}, False, id="created after the fence, and started elsewhere"),
        ],
    )
    def test_jobs_that_start_long_after_the_fence_are_reported(
        self, created: dict[str, float], *, reported: bool
    ) -> None:
        feed = JobFeed(created={group_name(cluster).upper(): at for cluster, at in created.items()})
        daemon = Daemon(pools=states("west", fenced=("east",), fenced_at=START - 4000.0))
        for poll, busy in enumerate(((1,), (1, 2))):
            at = START + poll * POLL
            runners = {group_name("east"): counts("east", online=2, busy=busy), group_name("west"): counts("west")}
            seen = daemon.walk(snapshot(at, github=github_obs(at, ("west",), runners=runners, feed=feed)))
        assert (("FencedMemberServing", "linux@east") in codes(seen)) is reported

    def test_recovered_member_stays_fenced_and_shows_how_to_fail_back(self) -> None:
        daemon = Daemon(pools=states("west", fenced=("east",)))
        seen = daemon.walk(snapshot(START, github=github_obs(START, ("west",))))
        finding = found(seen, "ReturnedMember", "linux@east")
        assert (finding.reaction, finding.health) == (Reaction.ALERT, Health.HEALTHY)
        assert finding.hints[1] == "arc-monitor switchover --back i-1"
        assert codes(seen) == {("ReturnedMember", "linux@east"), ("StandbyNotReady", "linux")}
        alone = found(seen, "StandbyNotReady", "linux")
        assert (alone.health, alone.severity) == (Health.HEALTHY, Severity.TICKET)
        assert alone.sentence.startswith("linux has no usable standby")
        assert alone.hints == ("arc-monitor switchover --back i-1",)

    def test_drained_member_is_resumed(self) -> None:
        drained = states("west", fenced=("east",), kind=SwitchKind.DRAIN)
        seen = Daemon(pools=drained).walk(snapshot(START, github=github_obs(START, ("west",))))
        assert codes(seen) == set()
        reopened = with_groups(group("east", APP), group("west", APP), pools=drained)
        assert found(reopened, "FencedMemberServing").hints[-1].endswith("arc-monitor resume linux@east")

    def test_unhealthy_fenced_member_has_not_recovered(self) -> None:
        daemon = Daemon(pools=states("west", fenced=("east",)))
        unhealthy = cluster_obs("east", START, controllers=(controller(ready=0),))
        seen = daemon.walk(snapshot(START, unhealthy, github=github_obs(START, ("west",))))
        assert "ReturnedMember" not in {code for code, _ in codes(seen)}
        assert found(seen, "ControllerDown").reaction is Reaction.ALERT


def test_groups_of_another_connection_are_not_looked_at() -> None:
    other = github_obs(START, groups=groups(("east",)))
    seen = Daemon().walk(replace(snapshot(START), github={"other": replace(other, connection="other")}))
    assert seen.gates == {"linux@east": GateState.UNKNOWN, "linux@west": GateState.UNKNOWN}
    assert CONNECTION not in seen.member("linux@east").unknown
