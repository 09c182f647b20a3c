"""Ended switches for incident reports."""

from dataclasses import replace
from typing import Any

from support import samples
from support.samples.fleet import gate_of

from monitor.model.switch import (
    Course,
    Intent,
    Outcome,
    PoolState,
    Step,
    StepAction,
    StepRecord,
    SwitchKind,
)

T = samples.NOW
WEST, EAST = gate_of("west-1"), gate_of("east-1")
OPEN = Step("open acme/west-1", StepAction.OPEN, WEST, ("linux-x64@west-1",))
PROOF = Step("verify linux-x64@west-1", StepAction.VERIFY, WEST, ("linux-x64@west-1",))
SHUT = Step("shut acme/east-1", StepAction.SHUT, EAST, ("linux-x64@east-1",))
BOTH: dict[str, Any] = {"source": ("east-1",), "target": ("west-1",), "steps": (OPEN, SHUT, PROOF)}
OUT: dict[str, Any] = {"source": ("east-1",), "target": (), "steps": (SHUT,), "course": Course.SHUT_ONLY}


def switch(kind: SwitchKind, outcome: Outcome | None = Outcome.DONE, **changes: Any) -> Intent:
    """A switch of which every step is done, as the executor leaves it."""
    made = replace(samples.running(T), kind=kind, states=(PoolState("linux-x64", 7, ("east-1",)),), **changes)
    records = tuple(
        StepRecord(step.name, T, "", proven=outcome is not Outcome.INCOMPLETE or step.action is not StepAction.VERIFY)
        for step in made.steps
    )
    return replace(made, id="s-1", records=records, outcome=outcome, finished_at=T if outcome else None)
