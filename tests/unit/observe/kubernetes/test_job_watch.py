"""Watches that were recorded from the real ARC, played through the probe that the daemon uses."""

import asyncio
import gzip
import json
from datetime import datetime

import pytest
from support.clock import FakeClock
from support.kubernetes import objects
from support.kubernetes.scripted import ARC, PODS, Feed, healthy, refusal
from support.sim.arc_data import RECORDED

from monitor.model.fleet import Timing
from monitor.model.job_log import GapReason
from monitor.model.kubernetes import RUNNER_SELECTOR
from monitor.model.settings import ClusterAccess
from monitor.observe.kubernetes.ephemeral_runners import workflow_name
from monitor.observe.kubernetes.probe import KubernetesProbe

FOLDER = RECORDED / "runner-watch"
RUNNERS = f"{ARC}/ephemeralrunners"
STORIES = ("1-ordinary", "2-warm", "3-short", "4-unschedulable", "5-evicted", "6-cancelled", "7-evicted-silent")
LATE = "8-late-messages"


def seconds(text):
    return datetime.fromisoformat(text).timestamp()


def lines(name):
    data = (FOLDER / name).read_bytes()
    return [json.loads(line) for line in (gzip.decompress(data) if name.endswith(".gz") else data).splitlines()]


def events_of(story):
    """Return the time and the event of each change, with the listener's entry in ``managedFields`` put back."""
    entries = {line["runner_name"]: line["entry"] for line in lines("listener-managed-fields.jsonl")}
    events = [(seconds(line["received"]), line["event"]) for line in lines(f"{story}.watch.jsonl.gz")]
    for _, event in events:
        if event["object"].get("status", {}).get("workflowRunId"):
            event["object"]["metadata"]["managedFields"] = [entries[event["object"]["metadata"]["name"]]]
    return events


def jobs_of(story):
    return {job["runner_name"]: job for job in lines(f"{story}.jobs.jsonl") if job["runner_name"]}


async def settle():
    for _ in range(10):
        await asyncio.sleep(0)


async def play(story, *, may_watch=True):
    """Return the rows by runner, the gaps, and the last observation."""
    events, cluster, present = events_of(story), healthy(), {"Pod": {}, "EphemeralRunner": {}}
    listeners, feeds = cluster.replies[PODS], {"Pod": Feed(), "EphemeralRunner": Feed()}

    def listing(kind):
        items = list(present[kind].values())
        return json.dumps({"kind": f"{kind}List", "metadata": {"resourceVersion": "1"}, "items": items}).encode()

    cluster.replies[PODS] = lambda asked: listing("Pod") if asked["labelSelector"] == RUNNER_SELECTOR else listeners
    cluster.replies[RUNNERS] = lambda asked: (
        objects.listing("EphemeralRunnerList") if "fieldSelector" in asked and may_watch else listing("EphemeralRunner")
    )
    cluster.feeds = {PODS: feeds["Pod"], RUNNERS: feeds["EphemeralRunner"] if may_watch else refusal(403)}
    clock, timing = FakeClock(events[0][0] - 1), Timing()
    probe = KubernetesProbe(ClusterAccess("east"), cluster, clock, timing, watch_runners=True, watch_jobs=True)
    polls = [
        (clock.at + timing.poll * number, None) for number in range(int((events[-1][0] - clock.at) / timing.poll) + 4)
    ]
    for clock.at, event in sorted([*polls, *events], key=lambda item: item[0]):
        if event is None:
            seen = await probe.poll()
        else:
            kind, name = event["object"]["kind"], event["object"]["metadata"]["name"]
            present[kind][name] = event["object"]
            if event["type"] == "DELETED":
                del present[kind][name]
            feeds[kind].say(json.dumps(event).encode())
        await settle()
    rows, gaps = [job.row for job in probe.jobs.take_ended()], probe.jobs.take_gaps()
    await probe.close()
    assert len(rows) == len({row.runner for row in rows})
    return {row.runner: row for row in rows}, gaps, seen


@pytest.mark.anyio
@pytest.mark.real("arc-recorded")
@pytest.mark.parametrize("story", STORIES)
async def test_each_recorded_job_has_one_row_with_its_names_and_times(story):
    rows, gaps, seen = await play(story)
    jobs, evicted = jobs_of(story), "evicted" in story
    assert (rows.keys(), gaps) == (jobs.keys(), [])
    for runner, job in jobs.items():
        row = rows[runner]
        assert (row.repository, row.workflow, row.run_id, row.name) == tuple(
            job[key] for key in ("repository", "workflow", "run_id", "name")
        )
        assert row.runner_at <= row.node_at <= row.container_at <= row.started_at <= row.ended_at
        assert row.started_at == pytest.approx(seconds(job["started_at"]), abs=1.5)
        if story != "7-evicted-silent":  # GitHub fails that job ten minutes after its runner was killed
            assert row.ended_at == pytest.approx(seconds(job["completed_at"]), abs=2)
        assert (row.cause, row.conclusion) == ("drained" if evicted else "", "")
    assert [loss.runner for ends in seen.runner_ends for loss in ends.losses] == (list(jobs) if evicted else [])


@pytest.mark.anyio
@pytest.mark.real("arc-recorded")
async def test_recorded_wait_for_a_node_is_told_from_the_start_of_the_container():
    (row,) = (await play("4-unschedulable"))[0].values()
    assert row.node_at - row.runner_at == pytest.approx(42, abs=2)
    assert row.container_at - row.node_at <= 3


@pytest.mark.anyio
@pytest.mark.real("arc-recorded")
async def test_jobs_that_end_before_their_message_get_rows_without_names_and_an_idle_runner_gets_none():
    rows, _, _ = await play(LATE)
    assert rows.keys() == jobs_of(LATE).keys()
    assert sorted(row.repository for row in rows.values()) == ["", "", "acme/worker"]


@pytest.mark.anyio
@pytest.mark.real("arc-recorded")
@pytest.mark.parametrize(("story", "named"), [("1-ordinary", True), ("3-short", False), ("6-cancelled", True)])
async def test_old_role_polls_and_states_that_as_a_gap(story, named):
    rows, gaps, seen = await play(story, may_watch=False)
    assert rows.keys() == jobs_of(story).keys()
    assert all(bool(row.repository) is named for row in rows.values())
    assert {gap.reason for gap in gaps} == {GapReason.POLLED}
    assert seen.gaps == ()


@pytest.mark.parametrize(
    ("ref", "name"),
    [
        ("acme/web/.github/workflows/ci.yml@refs/heads/main", "ci.yml"),
        ("Acme/Web/.github/workflows/ci.yml@refs/pull/7/merge", "ci.yml"),
        ("acme/web-shared/.github/workflows/build.yml@v2", "acme/web-shared/build.yml"),
        ("acme/web/dynamic/dependabot/updates@refs/heads/main", "dynamic/dependabot/updates"),
        ("", ""),
    ],
)
def test_workflow_is_named_by_its_file_without_the_branch(ref, name):
    assert workflow_name(ref, "acme/web") == name
