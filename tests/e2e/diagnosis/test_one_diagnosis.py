"""For each fault of the catalogue, the daemon, ``check`` and ``explain`` name the same cause.

The commands get nothing from the daemon. It only observes, so that the jobs stay with the broken scale set.
"""

from pathlib import Path

import pytest
from support.e2e.installation import address_of
from support.e2e.play import ScenarioRig, happen, run_until
from support.e2e.rig import SETTLED

from monitor import demo
from monitor.assess.diagnosis import cause_of_queue
from monitor.cli.job import Sources, find
from monitor.demo.scenario import named
from monitor.model.urls import JobAddress
from monitor.model.verdict import Health
from monitor.onboard.check import Result, preflight
from monitor.onboard.check.jobs import member_causes
from monitor.onboard.check_facts import gather

pytestmark = pytest.mark.anyio

ASKED_AFTER = 7 * 60.0
IN_CI = {"A4", "B1", "C6", "D1", "D9", "E5"}

NEEDS_HISTORY = {
    # The commands say that the cluster is unreachable. Whether it is down shows in how its runners leave GitHub.
    **{name: {"RegionDark": ""} for name in ("A9", "F1", "F5", "F8", "F9")},
    "D12": {"ControlPlaneOverloaded": ""},
    # Listener and runners have both lost the network, and GitHub doesn't show since when a runner is offline.
    "E4": {"RunnersOffline": "ListenerCrashLoop"},
    # The Actions service's count proves nothing until it has lasted. Both name the same step of the pipeline.
    "E5": {"JobsBoundInVain": "Unexplained"},
}
"""By scenario: the daemon's cause that takes more than one reading, and what the commands name instead."""


class ObservingRig(ScenarioRig):
    def document(self):
        document = super().document()
        return {**document, "defaults": {**document["defaults"], "mode": "observe"}}


def first_faults(scenario):
    """Return the faults with which a scenario begins. Their repairs are left out."""
    faults = [event for event in scenario.events if event.does == "fault"]
    return [event for event in faults if event.at <= faults[0].at + 60]


def cases():
    for path in sorted((Path(demo.__file__).parent / "scenarios" / "catalogue").glob("*.yaml")):
        name = path.stem.partition("-")[0]
        if first_faults(named(name)) and not named(name).expect.refused:
            yield pytest.param(name, marks=pytest.mark.full if name in IN_CI else pytest.mark.slow)


def causes(assessment, fleet):
    return {member.name: cause_of_queue(assessment.member(member.name).findings) for member in fleet.members}


def codes(by_member):
    return {member: cause.code if cause else "" for member, cause in by_member.items()}


@pytest.mark.parametrize("name", list(cases()))
async def test_daemon_check_and_explain_name_the_same_cause(name, tmp_path):
    rig, faults = ObservingRig(tmp_path, fleet=named(name).fleet), first_faults(named(name))
    await rig.run(SETTLED)
    began = rig.clock.now() - faults[0].at
    for event in faults:
        await run_until(rig, began + event.at, None)
        await happen(rig, event, {})
    status = await rig.run(ASKED_AFTER)
    of_daemon, instead = codes(causes(status.assessment, status.fleet)), NEEDS_HISTORY.get(name, {})
    assert instead.keys() <= set(of_daemon.values())
    expected = {member: instead.get(code, code) for member, code in of_daemon.items()}

    facts = await gather(rig.settings, rig.clock, rig.seams())
    of_check = member_causes(facts, facts.diagnosis)
    printed = " ".join(row.text for row in preflight(facts) if row.result is not Result.PASS)
    assert codes(of_check) == expected
    assert all(cause.sentence in printed for cause in of_check.values() if cause and cause.impact)
    assert printed or not any(of_daemon.values())

    queued = [job for job in rig.world.jobs.live() if job.status == "queued" and job.repository.name == "web"]
    late = [job for job in queued if rig.clock.now() - job.created_at >= 300]
    if late and status.assessment.github("acme").health is Health.HEALTHY:
        address = JobAddress.parse(address_of(rig.world.github, late[-1]))
        _, place = await find(address, Sources(rig.settings), rig.clock, rig.seams())
        assert place.stuck or place.finding == "AllBusy", place
        assert "unreachable" in place.sentence or "" not in instead.values()
        assert place.finding == expected[place.member or status.fleet.members[0].name], place.sentence
