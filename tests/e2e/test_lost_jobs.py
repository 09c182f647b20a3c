"""Jobs that lose their runner are counted by cause, and are re-run only if the operator has asked for that."""

import pytest
from support.e2e.outage import Outage
from support.e2e.rig import HOME

from monitor.model.losses import by_cause
from monitor.records.overview import impact_sentence
from monitor.sim.workflows import Workflow, WorkflowJob

pytestmark = pytest.mark.anyio

LISTED = {"rescue_lost_jobs": ["acme/web/ci.yml"]}
FAILS = WorkflowJob(lasts=(5.0,), failing=(0,))
UNTIL_FAILED = 780.0
"""Seconds until GitHub has failed a job whose runner is gone, and the daemon has had time to react."""


class Site(Outage):
    async def running(self, repository="web", jobs=None, **workflow):
        """Start a run, and return its first job once that runs."""
        jobs = jobs or {"test": WorkflowJob(lasts=(100.0,))}
        before = len(self.rig.world.jobs.live())
        self.github.runs.start(self.github.repository(repository), Workflow(jobs=jobs, **workflow), "linux")
        job = self.rig.world.jobs.live()[before]
        await self.rig.run(45)
        return job

    def reclaim(self, runners=1):
        self.faults.start("nodes_reclaimed", cluster=HOME, runners=runners)

    @property
    def losses(self):
        return [loss.cause for loss in self.rig.status.assessment.flows[f"linux@{HOME}"].losses]

    @property
    def history(self):
        return "\n".join(entry.sentence for entry in self.rig.status.history)


@pytest.mark.parametrize(
    ("fault", "cause", "attempt"),
    [
        ("nodes_reclaimed", "node-gone", 2),
        ("runner_pods_deleted", "drained", 2),
        ("runners_evicted", "evicted", 2),
        ("runners_out_of_memory", "out-of-memory", 1),
        ("jobs_failing", None, 1),
    ],
)
async def test_only_a_job_whose_runner_was_taken_away_is_rerun(tmp_path, fault, cause, attempt):
    site = await Site(tmp_path, LISTED).start()
    sudden = fault in {"nodes_reclaimed", "runner_pods_deleted"}
    if not sudden:
        site.faults.start(fault, cluster=HOME, after=60)
    job = await site.running()
    if sudden:
        site.faults.start(fault, cluster=HOME)
    site.faults.clear_all()
    await site.rig.run(UNTIL_FAILED)
    assert site.losses == [cause] * bool(cause)
    assert site.latest(job).attempt == attempt
    assert site.writes() == ["rerun-failed-jobs"] * (attempt - 1)


@pytest.mark.parametrize(
    ("automation", "policy", "run", "reason"),
    [
        ({}, {}, {}, ""),
        (LISTED, {"mode": "observe", "rescue": "manual"}, {}, ""),
        (LISTED, {}, {"repository": "api"}, ""),
        (LISTED, {}, {"file": "deploy.yml"}, ""),
        (LISTED | {"rescue_exclude_workflows": ["ci.yml"]}, {}, {}, "rescue_exclude_workflows"),
        (LISTED, {}, {"event": "merge_group"}, "merge queue"),
    ],
    ids=["off", "observe", "other repository", "other workflow", "excluded", "merge queue"],
)
async def test_lost_job_is_left_alone(tmp_path, automation, policy, run, reason):
    site = await Site(tmp_path, automation, **policy).start()
    await site.running(**run)
    site.reclaim()
    await site.rig.run(UNTIL_FAILED)
    assert (site.losses, site.writes()) == (["node-gone"], [])
    assert reason in site.history
    assert ("Not re-run because" in site.history) == bool(reason)


async def test_several_lost_jobs_beside_a_failed_job_are_left_alone(tmp_path):
    site = await Site(tmp_path, LISTED).start()
    await site.running(jobs={"test": WorkflowJob(lasts=(100.0, 100.0)), "lint": FAILS})
    site.reclaim(runners=2)
    await site.rig.run(UNTIL_FAILED)
    assert (site.losses, site.writes()) == (["node-gone"] * 2, [])
    assert "another job in the run failed" in site.history


@pytest.mark.parametrize(
    ("jobs", "write", "attempts"),
    [
        ({"lint": FAILS}, "rerun", {"test": 2, "lint": 1}),
        (
            {"report": WorkflowJob(needs=("test",), when=("always()",), lasts=(5.0,))},
            "rerun-failed-jobs",
            {"test": 2, "report": 2},
        ),
    ],
    ids=["a failed job is not repeated", "a dependent job is"],
)
async def test_rerun_repeats_only_the_lost_job_and_its_dependents(tmp_path, jobs, write, attempts):
    site = await Site(tmp_path, LISTED).start()
    job = await site.running(jobs={"test": WorkflowJob(lasts=(100.0,)), **jobs})
    site.reclaim()
    await site.rig.run(UNTIL_FAILED + 240)
    assert site.writes() == [write]
    assert {one.name: one.attempt for one in site.rig.world.jobs.run(job.run_id).jobs} == attempts


async def test_lost_job_that_its_author_cancelled_is_not_rerun(tmp_path):
    site = await Site(tmp_path, LISTED).start()
    job = await site.running()
    site.reclaim()
    await site.rig.run(60)
    site.github.cancel(site.rig.world.jobs.run(job.run_id), force=True)
    await site.rig.run(180)
    assert site.writes() == []
    assert "it was cancelled or timed out" in site.history


async def test_rerun_waits_for_the_run_to_end_and_survives_a_restart(tmp_path):
    site = await Site(tmp_path, LISTED).start()
    job = await site.running(jobs={"test": WorkflowJob(lasts=(100.0,)), "long": WorkflowJob(lasts=(900.0,))})
    next(one for one in site.rig.world.arcs[HOME].runners() if one.name == job.runner_name).shut_down()
    await site.rig.run(120)
    site.rig.crash()  # the failed pod stays until GitHub has ended its job
    await site.rig.run(660)
    assert (job.conclusion, site.writes()) == ("failure", [])
    await site.rig.run(360)
    assert site.writes() == ["rerun-failed-jobs"]
    assert site.rig.world.jobs.run(job.run_id).conclusion == "success"


async def test_job_is_rerun_at_most_twice(tmp_path):
    site = await Site(tmp_path, LISTED).start()
    job = await site.running()
    for attempt in (1, 2, 3):
        await site.rig.run(
            UNTIL_FAILED, lambda _, at=attempt: site.latest(job).attempt == at and site.latest(job).runner_name
        )
        await site.rig.run(20)
        site.reclaim()
        for _ in range(10):  # these show that the pool does not keep losing runners
            site.queue("api")
    await site.rig.run(UNTIL_FAILED)
    assert site.writes() == ["rerun-failed-jobs"] * 2
    assert "already been re-run twice" in site.history


async def test_reruns_stop_and_an_incident_opens_while_a_pool_keeps_losing_runners(tmp_path):
    site = await Site(tmp_path, LISTED).start()
    site.faults.start("runners_evicted", cluster=HOME)
    for _ in range(8):
        await site.running()
        await site.rig.run(75)
    assert site.writes() == []
    assert "Stopped re-running lost jobs because linux keeps losing runners" in site.history
    (incident,) = site.rig.status.records.incidents
    assert impact_sentence(incident.impact).endswith("At least 8 jobs lost (evicted: 8).")
    records = site.rig.status.records
    assert by_cause((records.totals["linux"] + records.slot["linux"]).lost) == {"evicted": 8}
