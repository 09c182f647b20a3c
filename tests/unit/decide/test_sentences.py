"""Decisions are whole sentences, and text that older versions stored is still understood."""

from dataclasses import replace

import pytest
from support.decide.scene import NOW, Scene, decided, intent, pool

from monitor.decide.reruns.stranded_runs import PastRescues
from monitor.decide.wording import UNDONE, step_label, switch_state
from monitor.model.fleet import Mode
from monitor.model.rescue import RescuedRun, RescueStage
from monitor.model.switch import Outcome, SwitchKind
from monitor.model.text import full_stop
from monitor.model.verdict import Health


@pytest.mark.parametrize(
    ("mode", "action"),
    [
        (Mode.AUTO, "Failing over linux from eu-west to us-east."),
        (Mode.PROPOSE, "Failover of linux from eu-west to us-east needs approval."),
        (Mode.OBSERVE, "Failover of linux from eu-west to us-east is recommended, but observe mode makes no changes."),
    ],
)
def test_decision_states_the_action_and_then_the_cause(mode, action):
    linux = replace(pool(), policy=replace(pool().policy, mode=mode))
    scene = Scene((linux,)).fail()
    cause = full_stop(scene.assessment.member("linux@eu-west").finding.sentence)
    decision = decided(scene)
    assert decision.sentence == f"{action} {cause}"
    assert decision.reason == cause


@pytest.mark.parametrize(
    ("stored", "shown"),
    [
        ("open acme/arc-us", "open acme/arc-us"),
        ("shut acme/arc eu", "close acme/arc eu"),
        ("verify linux@us-east", "wait for a job on linux@us-east"),
        (f"open acme/arc-us{UNDONE}", "open acme/arc-us (reverted externally)"),
    ],
)
def test_stored_step_names_are_displayed_in_plain_words(stored, shown):
    assert step_label(stored) == shown


@pytest.mark.parametrize(
    ("kind", "outcome", "expected"),
    [
        (SwitchKind.FAILOVER, None, "Failover s-1 is still running."),
        (SwitchKind.SHED, Outcome.DONE, "Load shedding s-1 completed."),
        (SwitchKind.FAILBACK, Outcome.INCOMPLETE, "Failback s-1 ended without confirmation."),
        (SwitchKind.DRILL, Outcome.INCOMPLETE, "Drill s-1 was inconclusive."),
        (SwitchKind.DRAIN, Outcome.ROLLED_BACK, "Drain s-1 was rolled back."),
        (SwitchKind.UNDO, Outcome.ABANDONED, "Undo s-1 was abandoned."),
    ],
)
def test_state_of_a_switch_is_a_sentence(kind, outcome, expected):
    assert switch_state(replace(intent(created_at=NOW, outcome=outcome), id="s-1", kind=kind)) == expected


def test_failure_of_a_re_run_omits_the_command_in_both_wordings():
    run = RescuedRun("acme", "acme/web", 7, examined=True)
    old = replace(run, stage=RescueStage.LEFT, result="403 Forbidden; then: gh run rerun 7")
    assert PastRescues([(NOW, run.left("403 Forbidden."))]).failure(run.key) == "403 Forbidden."
    assert PastRescues([(NOW, old)]).failure(run.key) == "403 Forbidden"


@pytest.mark.parametrize(("lasted", "progress"), [(30.0, "30s of 2m, 1 of 4 checks"), (300.0, "1 of 4 checks")])
def test_confirmation_omits_the_time_once_it_has_passed(lasted, progress):
    scene = Scene().fail()
    failed = scene.assessment.member("linux@eu-west")
    timing = {"seen_since": NOW - lasted, "readings": 1, "confirm_after": 120.0, "confirm_readings": 4}
    scene.put(replace(failed, health=Health.HEALTHY, **timing))
    assert decided(scene).blocks[0].sentence == f"Still confirming the outage ({progress})."
