"""Switches that run or ended, and history."""

from dataclasses import replace

from support.samples.fleet import REPOSITORIES, gate_of
from support.samples.parts import image

from monitor.model.fleet import Order
from monitor.model.github import Visibility
from monitor.model.switch import (
    Access,
    HistoryEntry,
    Intent,
    LeftBehind,
    Outcome,
    Phase,
    Step,
    StepAction,
    StepRecord,
    StrandedJob,
    SwitchKind,
)


def running(at: float) -> Intent:
    """A failover of linux-x64 with two of four steps done."""
    west, east = gate_of("west-1"), gate_of("east-1")
    return Intent(
        id="20260921T142211-7f3a",
        kind=SwitchKind.FAILOVER,
        pools=("linux-x64",),
        epochs={"linux-x64": 8},
        source=("east-1",),
        target=("west-1",),
        automatic=True,
        by="arc-monitor",
        reason="East-1 takes jobs that it can't run.",
        code="RunnersPending",
        order=Order.MAKE_BEFORE_BREAK,
        steps=(
            Step("open acme/west-1", StepAction.OPEN, west, ("linux-x64@west-1",)),
            Step("verify open acme/west-1", StepAction.VERIFY, west, ("linux-x64@west-1",)),
            Step("shut acme/east-1", StepAction.SHUT, east, ("linux-x64@east-1",)),
            Step("verify shut acme/east-1", StepAction.VERIFY, east, ("linux-x64@east-1",)),
        ),
        access=Access(Visibility.SELECTED, REPOSITORIES),
        before=(image(west, 12, ()), image(east, 11, REPOSITORIES)),
        created_at=at - 21.0,
        phase=Phase.SHUTTING,
        records=(
            StepRecord(
                "open acme/west-1",
                at - 19.0,
                "42 of 42 repositories reach the group",
                ("PUT /orgs/acme/actions/runner-groups/12/repositories -> 204 (request C0DE:1A2B)",),
            ),
            StepRecord("verify open acme/west-1", at - 7.0, "a job started on runner linux-x64-8x2kq in west-1"),
        ),
    )


def ended(at: float, outcome: Outcome = Outcome.DONE) -> Intent:
    """Last week's failback."""
    started = at - 6 * 86400.0
    full = running(started)
    return replace(
        full,
        id="20260915T081530-11aa",
        kind=SwitchKind.FAILBACK,
        source=("west-1",),
        target=("east-1",),
        automatic=False,
        by="sam",
        reason="east-1 has been rebuilt",
        code="Requested",
        phase=Phase.STABLE,
        records=tuple(
            StepRecord(step.name, full.created_at + 5.0 * number, "done") for number, step in enumerate(full.steps)
        ),
        outcome=outcome,
        finished_at=full.created_at + 41.0,
    )


def left_behind(at: float) -> LeftBehind:
    """Two jobs that a switch left stranded, of which one has been run again since."""
    waits = StrandedJob(
        id=9001,
        run_id=900,
        repository="acme/web",
        name="build | test",
        status="queued",
        url="https://github.com/acme/web/actions/runs/900/job/9001",
        member="linux-x64@east-1",
        why="it waits since before linux-x64@east-1 was shut, 12m ago",
        since=at - 900.0,
        run_since=at - 900.0,
        begun=False,
        rescue=True,
    )
    again = replace(waits, id=9002, run_id=901, name="lint", begun=True, freed_at=at - 60.0)
    return LeftBehind(at - 30.0, (waits, again), 0, ("jobs that wait in any other repository",))


def history(at: float) -> tuple[HistoryEntry, ...]:
    """Newest first."""
    return (
        HistoryEntry(at - 3600.0, "gpu-a100", "unpaused", "Automation is on again.", by="kim"),
        HistoryEntry(
            at - 6 * 86400.0 + 41.0,
            "linux-x64",
            "failback done",
            "linux-x64 moved from west-1 to east-1 in 41s.",
            "20260915T081530-11aa",
            "sam",
        ),
    )
