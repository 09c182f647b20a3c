"""A runner on a dead node takes the place of the next job's runner, and the daemon says so."""

import pytest
from support.commands.shell import Shell
from support.e2e.rig import Rig

from monitor.model.text import is_command
from monitor.sim.operator import SLOWEST_CLEAN_UP
from monitor.status.build import document

pytestmark = [pytest.mark.anyio, pytest.mark.full]


def queued(status):
    return document(status).pools[0].flow.waiting


async def test_job_behind_a_dead_runner_is_shown_as_queued_and_the_printed_command_frees_it(tmp_path):
    rig = Rig(tmp_path, regions={"eu": ("eu",)}, changes={"defaults": {"mode": "observe"}}, interval=1e6)
    github = rig.world.github
    await rig.run(120)
    github.queue_job(github.repository("web"), "linux", 900.0)
    await rig.run(45)
    rig.world.faults.start("worker_lost", cluster="eu")
    shown = set()
    await rig.run(720, watch=lambda status: shown.add(queued(status)))
    assert shown == {0}, "the job on the dead node is not a queued one"

    job = github.queue_job(github.repository("web"), "linux", 60.0)
    status = await rig.run(300)
    (finding,) = (finding for finding in status.assessment.findings if finding.code == "RunnersPending")
    assert (job.started_at, queued(status)) == (None, 1)
    assert document(status).pools[0].flow.oldest <= 300
    assert "node node-1 is not responding" in finding.sentence

    await Shell(rig, SLOWEST_CLEAN_UP).run(next(filter(is_command, finding.hints)))
    assert queued(await rig.run(45)) == 0
    assert job.started_at
