"""``explain --if``: hypothetical faults applied to the recording of a healthy fleet."""

import asyncio

import pytest
from support.e2e.recording import under
from support.e2e.rig import AWAY, HOME, Rig

from monitor.model.board import Frame
from monitor.model.fleet import Fleet, Mode
from monitor.model.verdict import BlockCode, Decision, DecisionKind
from monitor.replay import FAULTS, imagine, parse
from monitor.store.recording import frames

pytestmark = [pytest.mark.full, pytest.mark.xdist_group("whatif")]

Past = tuple[Fleet, list[Frame]]


@pytest.fixture(scope="module")
def past(tmp_path_factory: pytest.TempPathFactory) -> Past:
    """Return a healthy fleet and a recording of 15 minutes."""
    rig = Rig(tmp_path_factory.mktemp("well"), recorded=True)

    async def play() -> None:
        await rig.run(900.0)
        await rig.daemon.stop()

    asyncio.run(play())
    return rig.settings.fleet, list(frames(rig.settings.recording.path))


def predicted(past: Past, *faults: str, horizon: float = 900.0) -> list[Decision]:
    fleet, found = past
    imagined = [parse(fault, fleet) for fault in faults]
    return [walked.decided["linux"] for walked in imagine(found, fleet, imagined, horizon)]


@pytest.mark.sweep
@pytest.mark.parametrize(
    "fault", [f"cluster={HOME}:dark", "region=eu:dark", f"cluster={HOME}:half-dead", f"member=linux@{HOME}:pending"]
)
def test_expected_switch_is_reported(past: Past, fault: str) -> None:
    """The scenario files check that the daemon really switches on these faults."""
    decisions = predicted(past, fault)
    switch = next(decision for decision in decisions if decision.kind is DecisionKind.SWITCH)
    assert (switch.source, switch.target) == ((HOME,), (AWAY,))
    assert switch.at - past[1][-1].at >= past[0].pools["linux"].policy.confirm_after


@pytest.mark.parametrize(
    ("faults", "block"),
    [
        ((f"cluster={HOME}:dark", f"cluster={AWAY}:dark"), BlockCode.NO_READY_TARGET),
        ((f"cluster={HOME}:half-dead", "status-page=github:incident"), BlockCode.GITHUB_UNWELL),
    ],
)
def test_blocks_are_reported(past: Past, faults: tuple[str, ...], block: BlockCode) -> None:
    decisions = predicted(past, *faults)
    assert all(decision.kind is not DecisionKind.SWITCH for decision in decisions)
    assert block in {found.code for decision in decisions for found in decision.blocks} or not any(
        decision.wanted for decision in decisions
    )


def test_required_approval_is_reported(past: Past) -> None:
    decisions = predicted(past, f"cluster={HOME}:overloaded")
    asked = [decision for decision in decisions if decision.kind is DecisionKind.PROPOSE][-1]
    assert (asked.code, [block.code for block in asked.blocks]) == ("ControlPlaneOverloaded", [BlockCode.ASK_FIRST])
    assert all(decision.kind is not DecisionKind.SWITCH for decision in decisions)


@pytest.mark.parametrize("fault", [f"cluster={HOME}:unreachable", f"cluster={AWAY}:dark", "github=acme:down"])
def test_harmless_fault_predicts_no_switch(past: Past, fault: str) -> None:
    assert all(decision.kind is not DecisionKind.SWITCH for decision in predicted(past, fault))


def test_without_a_fault_nothing_happens(past: Past) -> None:
    """Frozen observations must not look like a fault."""
    assert {decision.kind for decision in predicted(past)} == {DecisionKind.NONE}


def test_observe_mode_reports_what_it_would_do(past: Past) -> None:
    decisions = predicted((under(past[0], Mode.OBSERVE), past[1]), f"cluster={HOME}:dark")
    assert DecisionKind.ALERT in {decision.kind for decision in decisions if decision.wanted}


@pytest.mark.slow
def test_every_fault_can_be_applied_to_a_fleet(past: Past) -> None:
    names = {"cluster": HOME, "region": "eu", "member": f"linux@{HOME}", "github": "acme", "status-page": "github"}
    for kind, fault in FAULTS:
        assert predicted(past, f"{kind}={names[kind]}:{fault}", horizon=60.0)


@pytest.mark.parametrize(
    ("text", "line"),
    [
        ("", "unknown failure"),
        ("cluster=eu-west", "unknown failure"),
        ("cluster=eu-west:tired", "use one of: cluster=NAME:dark"),
        ("cluster=mars:dark", "unknown cluster 'mars'; use one of: eu-west, us-east"),
        ("member=linux:pending", "unknown member 'linux'"),
    ],
)
def test_invalid_fault_gives_a_one_line_error(past: Past, text: str, line: str) -> None:
    with pytest.raises(ValueError, match=line.replace("(", "[(]")):
        parse(text, past[0])
