"""The state of each kind of gate, and whether it can be changed, from one observation."""

from dataclasses import replace

import pytest
from support.assess.values import (
    APP,
    CANARY,
    CONNECTION,
    ORG,
    SITE,
    START,
    Daemon,
    codes,
    fleet,
    github_obs,
    groups,
    pool,
    snapshot,
)

from monitor.assess.gates import Gates, Proof, names_scale_set, one_label, state_in_group
from monitor.assess.matching import GitHubIndex
from monitor.model.fleet import GateRef, GateStrategy, Member, Pool
from monitor.model.github import (
    GitHubObservation,
    Repository,
    RunnerGroup,
    ScaleSetReading,
    ServiceScaleSet,
    Variable,
    Visibility,
)
from monitor.model.verdict import GateState

HOMES = groups(("east", "west"), ("east", "west"))


def moving_pool() -> Pool:
    members = tuple(
        Member(
            "linux", name, "linux",
            GateRef(GateStrategy.SCALE_SET_GROUP, CONNECTION, ORG, f"{name}-runners", "linux", f"{name}-parked"),
        )
        for name in ("east", "west")
    )  # fmt: skip
    return replace(pool(), members=members)


def variable_pool(repository: str = "") -> Pool:
    gate = GateRef(GateStrategy.RUNS_ON_VARIABLE, CONNECTION, ORG, "east-runners", variable="V", repository=repository)
    members = tuple(
        Member("linux", name, f"linux-{name}", replace(gate, scale_set=f"linux-{name}")) for name in ("east", "west")
    )
    return replace(pool(), members=members, canary_repositories=frozenset())


def judged(member: Member, of: Pool, observation: GitHubObservation | None) -> tuple[GateState, Proof]:
    return Gates(snapshot(START), {CONNECTION: GitHubIndex.of(observation)}, fleet(of)).judge(member, of, observation)


def placed_in(group: str | None, *parked: Repository, **changes: object) -> GitHubObservation:
    """Put the east member's scale set in a group (None for no group); the parking groups allow ``parked``."""
    found = None if group is None else ServiceScaleSet(1, "linux", 7, group)
    parking = {
        f"{name}-parked": RunnerGroup(90, f"{name}-parked", Visibility.SELECTED, repositories=parked)
        for name in ("east", "west")
    }
    readings = (ScaleSetReading("east-runners", "linux", found),)
    observation = github_obs(START, groups={**HOMES, **parking}, scale_sets=readings)
    return replace(observation, **changes)  # type: ignore[arg-type]


@pytest.mark.parametrize(
    ("observation", "state", "passed", "expected"),
    [
        (placed_in("east-runners"), GateState.OPEN, True, "in its home group east-runners"),
        (placed_in("EAST-runners"), GateState.OPEN, True, "in its home group"),
        (placed_in("east-parked"), GateState.SHUT, True, "in the parking group (home group: east-runners)"),
        (placed_in("east-parked", CANARY), GateState.SHUT, True, "in the parking group"),
        (
            placed_in("east-parked", APP),
            GateState.PARTIAL,
            False,
            "parking group east-parked allows repositories",
        ),
        (placed_in("east-runners", APP), GateState.OPEN, False, "allows repositories"),
        (
            placed_in("third"),
            GateState.UNKNOWN,
            False,
            "is in runner group third instead of east-runners or east-parked",
        ),
        (placed_in(""), GateState.UNKNOWN, None, "in an unknown runner group"),
        (placed_in(None), GateState.UNKNOWN, False, "not found in runner group east-runners or east-parked"),
        (
            placed_in("east-runners", scale_sets=None),
            GateState.UNKNOWN,
            None,
            "no data from the Actions service on scale set linux",
        ),
        (placed_in("east-runners", groups=HOMES), GateState.OPEN, False, "runner group east-parked does not exist"),
        (placed_in("east-runners", groups=None), GateState.OPEN, None, "no data on the runner groups"),
        (None, GateState.UNKNOWN, None, "no data from the Actions service"),
    ],
)
def test_gate_state_follows_the_scale_sets_group(
    observation: GitHubObservation | None, state: GateState, passed: bool | None, expected: str
) -> None:
    one = moving_pool()
    found, (proven, text) = judged(one.member("east"), one, observation)
    assert (found, proven, expected in text) == (state, passed, True), text


def test_a_home_group_without_repositories_can_not_be_a_target() -> None:
    empty = RunnerGroup(7, "east-runners", Visibility.SELECTED, repositories=())
    observation = placed_in("east-parked")
    shut = replace(observation, groups={**(observation.groups or {}), "east-runners": empty})
    one = moving_pool()
    assert judged(one.member("east"), one, shut)[1][0] is False


def says(value: str, **changes: object) -> GitHubObservation:
    variable = replace(Variable("V", value, Visibility.ALL, ()), **changes)  # type: ignore[arg-type]
    return github_obs(START, groups=HOMES, variables={"V": variable})


@pytest.mark.parametrize(
    ("observation", "states", "passed", "expected"),
    [
        (says("linux-east"), (GateState.OPEN, GateState.SHUT), True, "variable V in acme is set to linux-east"),
        (says("linux-west"), (GateState.SHUT, GateState.OPEN), True, "variable V in acme is set to linux-west"),
        (says(" Linux-East\n"), (GateState.OPEN, GateState.SHUT), True, "variable V in acme is set to"),
        (
            says("ubuntu-latest"),
            (GateState.UNKNOWN, GateState.UNKNOWN),
            False,
            "is set to 'ubuntu-latest', which is not one of",
        ),
        (says(""), (GateState.UNKNOWN, GateState.UNKNOWN), False, "which is not one of"),
        (says('["linux-east"]'), (GateState.UNKNOWN, GateState.UNKNOWN), False, "which is not one of"),
        (
            says("linux-east", hidden_in=None),
            (GateState.OPEN, GateState.SHUT),
            True,
            "variable V in acme is set to linux-east",
        ),
        (
            says("linux-east", hidden_in=("acme/web",)),
            (GateState.OPEN, GateState.SHUT),
            False,
            "overridden by a repository variable of the same name in acme/web",
        ),
        (github_obs(START), (GateState.UNKNOWN, GateState.UNKNOWN), None, "no data on variable V"),
        (None, (GateState.UNKNOWN, GateState.UNKNOWN), None, "no data on variable V"),
    ],
)
def test_member_named_by_the_variable_is_open(
    observation: GitHubObservation | None, states: tuple[GateState, ...], passed: bool | None, expected: str
) -> None:
    one = variable_pool()
    assert tuple(judged(member, one, observation)[0] for member in one.members) == states
    _, (proven, text) = judged(one.member("east"), one, observation)
    assert (proven, expected in text) == (passed, True), text


@pytest.mark.parametrize(
    ("value", "label"), [("linux", True), (" linux\n", True), ("a b", False), ("", False), ('{"group": "x"}', False)]
)
def test_variable_value_must_be_a_single_label(value: str, label: bool) -> None:
    assert one_label(value) is label
    assert not label or names_scale_set(value, "LINUX")


def test_scale_set_in_neither_group_has_an_unknown_gate_state() -> None:
    assert [
        state_in_group(at_home=home, parked=parked) for home, parked in ((True, False), (False, True), (False, False))
    ] == [
        GateState.OPEN,
        GateState.SHUT,
        GateState.UNKNOWN,
    ]


@pytest.mark.parametrize(
    ("chosen", "observation", "expected"),
    [
        (moving_pool(), placed_in("east-runners", APP), True),
        (moving_pool(), placed_in("east-runners", CANARY), False),
        (variable_pool(), says("ubuntu-latest"), True),
        (variable_pool(), says("linux-east"), False),
        (variable_pool(), github_obs(START), False),
    ],
)
def test_misconfigured_gate_is_reported(chosen: Pool, observation: GitHubObservation, *, expected: bool) -> None:
    assessment = Daemon(fleet(chosen)).walk(snapshot(START, github=observation))
    assert any(code == "GateOutOfPlace" for code, _ in codes(assessment)) is expected


def test_repository_scale_set_needs_no_runner_group() -> None:
    observation = replace(says("linux-east"), groups=None, runners=None)
    assessment = Daemon(fleet(variable_pool("web"))).walk(snapshot(START, github=observation))
    assert not any(code == "RunnerGroupMissing" for code, _ in codes(assessment))
    checks = {check.name: check.passed for check in assessment.readiness["linux@west"].checks}
    assert (checks["gate"], checks["policy"]) == (True, True)


def test_standby_with_narrower_access_is_not_ready() -> None:
    observation = placed_in("east-runners")
    west = replace(HOMES["west-runners"], repositories=(SITE,))
    east = replace(HOMES["east-runners"], repositories=(APP, SITE))
    shown = replace(observation, groups={**(observation.groups or {}), "west-runners": west, "east-runners": east})
    assessment = Daemon(fleet(moving_pool())).walk(snapshot(START, github=shown))
    policy = next(check for check in assessment.readiness["linux@west"].checks if check.name == "policy")
    assert (policy.passed, APP.full_name in policy.text) == (False, True), policy
