"""A switch in verification ends as soon as its target has visibly failed, and not before."""

from dataclasses import replace

import pytest
from support.decide.scene import EU, NOW, US, Scene
from support.proof.switching import intent_of

from monitor.act.transitions import failed_target
from monitor.model.switch import Course, Phase, StepAction, StepRecord
from monitor.model.verdict import Health, Reaction

TARGET = f"linux@{US}"


@pytest.mark.parametrize(
    ("failed_for", "open_for", "overrides", "ends"),
    [
        pytest.param(120.0, 130.0, (), True, id="failed since it was opened"),
        pytest.param(500.0, 130.0, (), True, id="failed before, seen for long enough since"),
        pytest.param(500.0, 60.0, (), False, id="open for a minute only"),
        pytest.param(60.0, 500.0, (), False, id="failed for a minute only"),
        pytest.param(500.0, 130.0, ("it is not ready",), False, id="the operator knew and overrode it"),
        pytest.param(120.0, 130.0, ("it is not ready",), True, id="a new fault after an override"),
    ],
)
def test_a_target_that_fails_ends_the_wait(failed_for, open_for, overrides, ends):
    scene = Scene().fail(TARGET)
    held = scene.verdicts[scene.assessment.member(TARGET).subject]
    scene.put(replace(held, seen_since=NOW - failed_for))
    assert bool(failed_target(waiting(open_for, overrides), scene.assessment)) is ends


def suspected(scene):
    scene.fail(TARGET)
    held = scene.verdicts[scene.assessment.member(TARGET).subject]
    scene.put(replace(held, health=Health.HEALTHY))


@pytest.mark.parametrize(
    "spoil",
    [
        pytest.param(lambda scene: scene, id="well"),
        pytest.param(lambda scene: scene.fail(f"linux@{EU}"), id="the source fails"),
        pytest.param(lambda scene: scene.fail(TARGET, reaction=Reaction.ALERT), id="no reason to leave"),
        pytest.param(suspected, id="not confirmed"),
    ],
)
def test_verification_continues_while_the_target_has_not_failed(spoil):
    scene = Scene()
    spoil(scene)
    assert failed_target(waiting(800.0), scene.assessment) == ""


def waiting(open_for, overrides=()):
    intent = intent_of(Course.MAKE_BEFORE_BREAK)
    done = [step for step in intent.steps if step.action is not StepAction.VERIFY]
    records = tuple(StepRecord(step.name, NOW - open_for, "read back as desired") for step in done)
    return replace(intent, phase=Phase.VERIFYING, records=records, overrides=overrides)
