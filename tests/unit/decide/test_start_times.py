"""Slow starts lead to a proposal at most while no runner of the pool was ever seen to start."""

from dataclasses import replace

import pytest
from support.decide.scene import AP, EU, NOW, US, Scene, fault, verdict

from monitor.assess import RULES
from monitor.decide import decide
from monitor.model.flow import StartTimes
from monitor.model.switch import PoolState
from monitor.model.verdict import BlockCode, DecisionKind, GateState, Health, SubjectKind

TRAITS = {rule.code: rule.traits for rule in RULES}
HOME, AWAY = f"linux@{EU}", f"linux@{US}"


@pytest.mark.parametrize(
    ("codes", "started", "starts", "kind"),
    [
        pytest.param(("RunnersPending",), {}, {}, DecisionKind.PROPOSE, id="nothing known"),
        pytest.param(("RunnersPending",), {HOME: None}, {}, DecisionKind.PROPOSE, id="no job seen"),
        pytest.param(("JobsBoundInVain",), {}, {}, DecisionKind.PROPOSE, id="the same, seen by GitHub"),
        pytest.param(("RunnersPending",), {HOME: NOW - 900.0}, {}, DecisionKind.SWITCH, id="a job was seen"),
        pytest.param(("RunnersPending",), {AWAY: NOW - 900.0}, {}, DecisionKind.SWITCH, id="a job was seen elsewhere"),
        pytest.param(("RunnersPending",), {}, {HOME: StartTimes(1, (30,))}, DecisionKind.SWITCH, id="learned earlier"),
        pytest.param(("RunnersPending",), {}, {HOME: StartTimes(1, (900,))}, DecisionKind.PROPOSE, id="slow before"),
        pytest.param(("RunnersPending",), {}, {HOME: StartTimes(1, (900,), 15)}, DecisionKind.SWITCH, id="quick once"),
        pytest.param(("RunnersPending",), {}, {HOME: StartTimes(3, (900,) * 3)}, DecisionKind.SWITCH, id="known slow"),
        pytest.param(("RunnersPending",), {f"windows@{AP}": NOW}, {}, DecisionKind.PROPOSE, id="of another pool"),
        pytest.param(("ControllerDown",), {}, {}, DecisionKind.SWITCH, id="not about starts"),
        pytest.param(("RunnersPending", "ControllerDown"), {}, {}, DecisionKind.SWITCH, id="not only about starts"),
    ],
)
def test_slow_starts_are_judged_once_one_was_seen(codes, started, starts, kind):
    scene = Scene()
    findings = tuple(replace(fault(HOME), code=code, traits=TRAITS[code], since=NOW - 600.0) for code in codes)
    scene.put(verdict(SubjectKind.MEMBER, HOME, Health.FAILED, findings=findings))
    seen = replace(scene.assessment, last_job_at=started, starts=starts)
    decision = decide(scene.fleet, seen, scene.with_states(), NOW)["linux"]
    assert decision.kind is kind
    assert [block.code for block in decision.blocks] == [BlockCode.ASK_FIRST] * (kind is DecisionKind.PROPOSE)


def test_job_from_before_monitoring_is_no_evidence_of_start_times():
    scene = Scene()
    pending = replace(fault(HOME), traits=TRAITS["RunnersPending"], since=NOW - 600.0)
    scene.put(verdict(SubjectKind.MEMBER, HOME, Health.FAILED, findings=(pending,)))
    seen = replace(scene.assessment, last_job_at={HOME: NOW - 9000.0}, found_running=frozenset({HOME}), starts={})
    assert decide(scene.fleet, seen, scene.with_states(), NOW)["linux"].kind is DecisionKind.PROPOSE


@pytest.mark.parametrize(("lasted", "kind"), [(130.0, DecisionKind.HOLD), (190.0, DecisionKind.SWITCH)])
def test_with_an_open_standby_a_slow_start_is_awaited_without_a_proposal(lasted, kind):
    scene = Scene(states={"linux": PoolState("linux", 1, (EU, US), overflow=(US,))}, gates={AWAY: GateState.OPEN})
    pending = replace(fault(HOME), traits=TRAITS["RunnersPending"], since=NOW - lasted)
    scene.put(verdict(SubjectKind.MEMBER, HOME, Health.FAILED, findings=(pending,)))
    seen = replace(scene.assessment, starts={HOME: StartTimes(1, (90,))})
    assert decide(scene.fleet, seen, scene.with_states(), NOW)["linux"].kind is kind
