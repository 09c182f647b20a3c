"""A member with too little capacity: unregistered runners, or plain overload."""

import pytest
from support.assess.capacity import of_east, walk

from monitor.model.fleet import GateStrategy
from monitor.model.verdict import Health, Reaction, Severity


@pytest.mark.parametrize("gate", [GateStrategy.RUNNER_GROUP_ACCESS, GateStrategy.RUNS_ON_VARIABLE])
def test_unregistered_runners_trigger_failover_when_jobs_are_queued(gate):
    finding = of_east(walk(running=20, gate=gate), "RunnersOffline")
    assert (finding.health, finding.reaction) == (Health.FAILED, Reaction.SWITCH_MEMBER)
    assert "reports 20 running runners, but none has been online on GitHub" in finding.sentence


def test_short_lived_runners_listed_as_offline_count_as_working():
    """GitHub is late: by the time it would show a short job's runner as online, the job has ended."""
    assert of_east(walk(running=2, offline=lambda elapsed: 100 + elapsed), "RunnersOffline") is None
    assert of_east(walk(running=2, offline=lambda _: 100), "RunnersOffline").health is Health.FAILED


def test_offline_runners_without_waiting_jobs_alert_but_start_no_switch():
    assert of_east(walk(running=20, jobs=0), "RunnersOffline").reaction is Reaction.ALERT


def test_failed_member_stays_unhealthy_while_its_runners_are_offline():
    seen = walk(running=20, jobs=0, fenced=True)
    assert not seen.readiness["linux@east"].ready
    assert of_east(seen, "ReturnedMember") is None


@pytest.mark.parametrize(
    "changes",
    [
        {"running": 10, "online": 6},
        {"running": 20, "online": 3, "jobs": 0},
        {"running": 0},
        {"running": 20, "seconds": 240.0},
    ],
)
def test_few_or_briefly_offline_runners_are_not_reported(changes):
    assert of_east(walk(**changes), "RunnersOffline") is None


def test_mostly_offline_runners_trigger_failover_once_jobs_are_queued():
    finding = of_east(walk(running=20, online=3, busy=(1, 2, 3)), "RunnersOffline")
    assert (finding.health, finding.reaction, finding.severity) == (
        Health.FAILED,
        Reaction.SWITCH_MEMBER,
        Severity.PAGE,
    )
    assert "The cluster reports 20 running runners, but GitHub shows at most 3 online" in finding.sentence


def test_a_finding_for_busy_runners_has_their_numbers():
    everything = tuple(range(20))
    finding = of_east(walk(running=20, online=20, busy=everything), "AllBusy")
    assert finding.reaction is Reaction.ALERT
    assert "All runners in linux@east are busy (maxRunners: 20)" in finding.sentence
    assert "overflow to west" in finding.sentence
    assert of_east(walk(running=20, online=20, busy=everything, jobs=0), "AllBusy") is None


def test_jobs_that_end_together_leave_time_for_the_next_ones_to_start():
    """Until then jobs were queued because the runners were busy; afterwards, none of them starts."""

    def codes(seconds):
        seen = walk(seconds, running=20, online=20, busy=lambda passed: tuple(range(20)) if passed < 470 else ())
        return {one.code for one in seen.findings if one.subject.name == "linux@east"}

    assert codes(480.0) == {"AllBusy"}
    assert codes(780.0) == {"Unexplained"}


def test_a_cluster_with_room_for_few_runners_has_one_steady_finding():
    """Each job takes three minutes, so most of the time no job has started in the last two minutes."""
    found = {
        seconds: of_east(walk(seconds, running=2, online=2, busy=lambda passed: (passed // 180,)), "RunnersPending")
        for seconds in (480.0, 525.0, 540.0, 630.0, 705.0)
    }
    assert all(one.impact for one in found.values())
    assert all(any("20 desired, 2 running" in fact.text for fact in one.evidence) for one in found.values())
    assert "18 linux jobs are queued" in found[480.0].sentence
    assert "Running runners: 2 of 20." in found[540.0].sentence
