"""Which finding an incident names as its cause."""

from dataclasses import replace

import pytest
from support.records.situations import MEMBER, NOW, POOL, Timeline, deciding, failing, queue, with_pool

from monitor.model.fleet import Mode
from monitor.model.job_place import JobState
from monitor.model.verdict import BlockCode, Health
from monitor.records.incidents.causes import ALL_BUSY, harm_of
from monitor.records.incidents.next_step import next_step

STANDBY = f"{POOL}@west-1"


@pytest.mark.parametrize(
    ("of_standby", "state", "cause"),
    [
        (ALL_BUSY, JobState.STRANDED, "RunnersPending"),
        (ALL_BUSY, JobState.QUEUED, ALL_BUSY),
        ("ListenerCrashLoop", JobState.STRANDED, "ListenerCrashLoop"),
    ],
)
def test_full_standby_is_not_blamed_for_jobs_that_are_stranded_elsewhere(of_standby, state, cause):
    status = failing(impact=False)
    assessment, standby = status.assessment, status.assessment.member(STANDBY)
    changes = {"code": of_standby, "health": Health.DEGRADED, "impact": True, "since": NOW - 300.0}
    finding = replace(assessment.member(MEMBER).finding, subject=standby.subject, **changes)
    verdicts = {**assessment.verdicts, standby.subject: replace(standby, findings=(finding,))}
    status = replace(status, assessment=replace(assessment, verdicts=verdicts))
    jobs = replace(queue(state=state), held_up=(MEMBER, STANDBY))
    assert harm_of(status, status.fleet.pools[POOL], jobs).finding.code == cause


def test_next_step_begins_with_the_warning_of_the_cause():
    status = failing(warning="Do not just uninstall one.", hints=("kubectl get pods",))
    incident = Timeline().at(0, status, queue())
    assert incident.next_step == "Do not just uninstall one. To investigate, run: `kubectl get pods`"


def test_pool_without_a_standby_needs_a_repair_while_the_others_fail_over():
    status = deciding(failing(hints=("kubectl get pods",)), BlockCode.NOT_CONFIRMED, target=("west-1",))
    status = with_pool(status, policy=replace(status.fleet.pools[POOL].policy, mode=Mode.AUTO))
    moving = harm_of(status, status.fleet.pools[POOL], queue(jobs=5))
    local = replace(moving, pool=replace(moving.pool, name="arm", members=moving.pool.members[:1]), jobs=queue())
    assert next_step(status, [moving]).startswith("No action needed yet.")
    assert next_step(status, [moving, local]) == "To investigate, run: `kubectl get pods`"
