"""Every verb that moves gates, carried out by the whole daemon over the simulated world."""

import json
import re
from dataclasses import replace
from pathlib import Path

import pytest
from support.e2e.operator import ask, group_of, landed, lists, ready, submit
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.request import RequestState, Verb
from monitor.model.switch import Outcome, Phase, SwitchKind
from monitor.model.verdict import BlockCode
from monitor.store.recording import frames

pytestmark = pytest.mark.anyio
ALL = {"serve": "all"}


def let_in(rig: Rig, cluster: str, name: str) -> int:
    """Add a repository to a cluster's group, as an administrator would; return its id."""
    github, group = rig.world.github, group_of(rig, cluster)
    new = github.add_repository(name.rpartition("/")[2])
    github.groups.put(replace(group, repositories=group.repositories | {new.id}))
    return new.id


async def test_drain_closes_and_fences_and_resume_restores_exactly(tmp_path: Path) -> None:
    rig = await ready(tmp_path, serve="all")
    before = lists(rig)
    answer = await ask(rig, Verb.DRAIN, f"linux@{HOME}", reason="upgrade")
    assert (answer.code, rig.serving()) == ("ok", {AWAY}), answer.answer
    assert rig.status is not None
    fence = rig.status.pools["linux"].fence(HOME)
    assert fence is not None
    assert (fence.kind, fence.by, fence.reason, rig.status.pools["linux"].open) == ("drain", "ann", "upgrade", (AWAY,))
    assert (await ask(rig, Verb.DRAIN, HOME, reason="again")).code == "nothing-to-do"
    back = await ask(rig, Verb.RESUME, HOME)
    assert back.code == "ok", back.answer
    assert lists(rig) == before
    assert (rig.status.pools["linux"].open, rig.status.pools["linux"].fences) == ((HOME, AWAY), ())


async def test_a_drain_that_waits_counts_the_jobs_that_run(tmp_path: Path) -> None:
    rig = await ready(tmp_path, serve="all")
    answer = await ask(rig, Verb.DRAIN, HOME, reason="upgrade", wait="true")
    assert answer.code == "ok", answer.answer
    assert "No jobs are running now" in answer.answer
    assert int(answer.arguments["counted"]) > 0
    counts = rig.status.snapshot.github["acme"].runners if rig.status else None
    assert counts is not None
    assert counts[f"arc-{HOME}"].busy == 0


async def test_draining_the_last_open_gate_needs_force(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    answer = await ask(rig, Verb.DRAIN, HOME, reason="upgrade")
    assert (answer.code, landed(rig)) == ("last-open-gate", [])
    assert "switchover linux --to" in answer.answer
    assert (await ask(rig, Verb.DRAIN, HOME, reason="upgrade", force="true")).code == "ok"
    assert rig.serving() == set()
    assert (await ask(rig, Verb.RESUME, HOME)).code == "ok"
    assert rig.serving() == {HOME}


@pytest.mark.full
async def test_drained_standby_is_no_target_until_the_drain_ends(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    until = str(rig.clock.now() + 900)
    assert (await ask(rig, Verb.DRAIN, f"linux@{AWAY}", reason="upgrade", until=until)).code == "ok"
    assert landed(rig) == []
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(600)
    assert BlockCode.NO_READY_TARGET in {block.code for block in status.decisions["linux"].blocks}, rig.describe()
    await rig.run(1500, lambda _: rig.serving() == {AWAY})
    assert rig.clock.now() > float(until)


@pytest.mark.full
@pytest.mark.parametrize("way", [Verb.RESUME, Verb.UNDO, Verb.SWITCHOVER])
async def test_a_repository_added_to_a_standby_is_restored_when_its_drain_ends(way: Verb, tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    home = lists(rig)[f"arc-{HOME}"][1]
    theirs = let_in(rig, AWAY, "acme/theirs")
    before = lists(rig)
    drain = await ask(rig, Verb.DRAIN, f"linux@{AWAY}", reason="upgrade")
    assert (drain.code, theirs in lists(rig)[f"arc-{AWAY}"][1]) == ("ok", False), drain.answer
    target = {Verb.RESUME: f"linux@{AWAY}", Verb.UNDO: drain.intent, Verb.SWITCHOVER: "linux"}[way]
    answer = await ask(rig, way, target, to=AWAY, force="true")
    wanted = home | {theirs} if way is Verb.SWITCHOVER else before[f"arc-{AWAY}"][1]
    assert (answer.code, lists(rig)[f"arc-{AWAY}"][1]) == ("ok", wanted), answer.answer
    assert rig.status is not None
    state = rig.status.pools["linux"]
    assert (state.open, state.fences) == ((AWAY,) if way is Verb.SWITCHOVER else (HOME,), ())


async def test_drained_standby_is_restored_with_external_changes(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    theirs = let_in(rig, AWAY, "acme/theirs")
    await ask(rig, Verb.DRAIN, AWAY, reason="upgrade")
    also = let_in(rig, AWAY, "acme/also")
    assert (await ask(rig, Verb.RESUME, AWAY)).code == "ok"
    assert {theirs, also} <= group_of(rig, AWAY).repositories


@pytest.mark.full
async def test_timed_drain_resumes_automatically_only_when_healthy(tmp_path: Path) -> None:
    rig = await ready(tmp_path, serve="all")
    await ask(rig, Verb.DRAIN, HOME, reason="upgrade", until=str(rig.clock.now() + 300))
    rig.world.faults.start("controller_down", cluster=HOME)
    await rig.run(600)
    assert rig.serving() == {AWAY}
    rig.world.faults.clear("controller_down")
    await rig.run(1200, lambda _: rig.serving() == {HOME, AWAY})
    (drain, resume) = rig.switches()
    assert (resume.kind, resume.by, resume.undoes, resume.automatic) == (SwitchKind.RESUME, "ann", drain.id, False)


async def test_changes_to_a_drained_gate_are_reported_and_kept(tmp_path: Path) -> None:
    rig = await ready(tmp_path, serve="all")
    await ask(rig, Verb.DRAIN, HOME, reason="upgrade")
    group = rig.world.github.groups.named(f"arc-{HOME}")
    assert group is not None
    extra = next(one for one in rig.world.github.repositories.values() if one.id not in group.repositories)
    rig.world.github.groups.put(replace(group, repositories=group.repositories | {extra.id}))
    answer = await ask(rig, Verb.RESUME, HOME)
    assert (answer.code, extra.full_name in answer.answer) == ("changed-since", True)
    assert (await ask(rig, Verb.RESUME, HOME, force="true")).code == "ok"
    assert rig.serving() == {HOME, AWAY}


async def test_forced_failover_lists_its_overrides_and_fences(tmp_path: Path) -> None:
    rig = await ready(tmp_path, mode="observe")
    plan = await ask(rig, Verb.FAILOVER, "linux", dry_run=True)
    assert "Warning: linux@eu-west is healthy" in plan.answer
    assert "Warning: linux is in observe mode" in plan.answer
    assert landed(rig) == []
    answer = await ask(rig, Verb.FAILOVER, "eu", reason="fire")
    assert (answer.code, rig.serving()) == ("ok", {AWAY}), answer.answer
    assert rig.status is not None
    assert rig.status.pools["linux"].fenced == {HOME}
    (switch,) = rig.switches()
    assert (switch.automatic, switch.by) == (False, "ann")
    (entry,) = [one for one in rig.status.history if one.intent == switch.id]
    assert "Overridden warnings: linux@eu-west is healthy" in entry.sentence


async def test_a_forced_failover_needs_a_name_for_a_target_that_is_not_ready(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("region_dark", cluster=AWAY)
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(60)
    refused = await ask(rig, Verb.FAILOVER, "linux")
    assert (refused.code, landed(rig)) == ("no-ready-target", [])
    name = await submit(rig, Verb.FAILOVER, "linux", to=AWAY)
    await rig.run(30)
    found = await rig.store.request(name)
    assert found is not None
    assert rig.serving() == {AWAY}


@pytest.mark.full
async def test_undo_restores_everything_and_reports_differences(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    before = lists(rig)
    there = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    group = rig.world.github.groups.named(f"arc-{AWAY}")
    assert group is not None
    taken = next(one for one in rig.world.github.repositories.values() if one.id in group.repositories)
    rig.world.github.groups.put(replace(group, repositories=group.repositories - {taken.id}))
    refused = await ask(rig, Verb.UNDO, there.intent)
    assert refused.code == "changed-since"
    assert taken.full_name in refused.answer
    rig.world.github.groups.put(group)
    answer = await ask(rig, Verb.UNDO, there.intent)
    assert (answer.code, rig.serving(), lists(rig)) == ("ok", {HOME}, before), answer.answer
    assert rig.status is not None
    assert (rig.status.pools["linux"].open, rig.status.pools["linux"].epoch) == ((HOME,), 2)
    assert (await ask(rig, Verb.UNDO, there.intent)).code == "changed-since"


async def test_undo_reverses_a_running_switch(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    name = await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    status = await rig.run(60, lambda status: any(one.phase is Phase.VERIFYING for one in status.running))
    (switch,) = status.running
    answer = await ask(rig, Verb.UNDO, switch.id)
    assert (answer.code, rig.serving()) == ("ok", {HOME}), answer.answer
    first = await rig.store.request(name)
    assert first is not None
    assert first.code == "rolled-back"


@pytest.mark.full
async def test_a_scheduled_switchover_waits_for_its_time_and_can_be_withdrawn(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    at = rig.clock.now() + 240
    name = await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY, at=str(at))
    await rig.run(120)
    found = await rig.store.request(name)
    assert found is not None
    assert (found.state, found.intent, landed(rig)) == (RequestState.RUNNING, "", [])
    assert name in found.answer
    assert rig.status is not None
    assert [(each.id, each.due_at) for each in rig.status.scheduled] == [(name, at)]
    rig.crash()
    await rig.run(900, lambda _: rig.serving() == {AWAY})
    assert rig.clock.now() >= at
    assert rig.status.scheduled == ()
    later = await submit(rig, Verb.SWITCHOVER, "linux", to=HOME, at=str(rig.clock.now() + 120))
    await rig.run(30)
    assert (await ask(rig, Verb.DENY, later)).code == "ok"
    await rig.run(240)
    assert rig.serving() == {AWAY}


async def test_repeated_request_joins_the_switch_and_a_different_one_is_refused(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    one = await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY, reason="one", force="true")
    await rig.run(10)
    two = await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY, reason="two", force="true")
    other = await ask(rig, Verb.DRAIN, AWAY, reason="other")
    first, second = await rig.store.request(one), await rig.store.request(two)
    assert first is not None
    assert second is not None
    assert first.intent == second.intent != ""
    assert (other.code, first.intent in other.answer) == ("switch-running", True)
    assert len(rig.switches()) == 1


@pytest.mark.full
async def test_drill_tests_the_standby_and_never_closes_the_active_member(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    await rig.run(rig.settings.fleet.pools["linux"].policy.clear_after)  # a drill needs every member to be healthy
    before = lists(rig)
    name = await submit(rig, Verb.DRILL, "linux")
    always = []
    await rig.run(
        1500, lambda status: status.switches and not status.running, watch=lambda _: always.append(rig.serving())
    )
    assert all(HOME in serving for serving in always)
    assert {HOME, AWAY} in always
    found = await rig.store.request(name)
    (drill,) = rig.switches()
    assert found is not None
    assert (drill.kind, drill.outcome, lists(rig)) == (SwitchKind.DRILL, Outcome.DONE, before), rig.describe()
    assert rig.status is not None
    state = rig.status.pools["linux"]
    assert (state.open, state.drill_passed_at) == ((HOME,), drill.finished_at)


@pytest.mark.full
async def test_drill_yields_to_a_failover(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    rig.world.faults.start("runners_pending", cluster=AWAY)
    await submit(rig, Verb.DRILL, "linux")
    rig.world.faults.start("listener_evicted", cluster=HOME, scale_set="linux")
    rig.world.faults.clear("runners_pending")
    await rig.run(1500, lambda _: rig.serving() == {AWAY})
    assert [one.kind for one in rig.switches()][-1] is SwitchKind.FAILOVER


@pytest.mark.full
async def test_scheduled_drill_runs_only_while_everything_is_healthy(tmp_path: Path) -> None:
    rig = Rig(tmp_path, changes={"defaults": {"drill_every": "20m"}})
    rig.world.faults.start("status_incident")
    await rig.run(600)
    assert rig.switches() == ()
    rig.world.faults.clear("status_incident")
    await rig.run(2400)
    drills = [one for one in rig.switches() if one.kind is SwitchKind.DRILL]
    assert len(drills) == 2, rig.describe()
    assert {one.automatic for one in drills} == {True}
    assert rig.serving() == {HOME}


@pytest.mark.slow
async def test_automatic_failback_waits_for_a_stable_recovery(tmp_path: Path) -> None:
    rig = await ready(tmp_path, failback="auto", failback_after="30m", cooldown="10m")
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(900, lambda _: rig.serving() == {AWAY})
    rig.world.faults.clear("region_dark")
    returned = rig.clock.now()
    await rig.run(1700)
    assert rig.serving() == {AWAY}
    await rig.run(900, lambda _: rig.serving() == {HOME})
    assert rig.clock.now() >= returned + 1800
    await rig.run(120)
    over, back = rig.switches()
    assert (back.kind, back.automatic, back.undoes) == (SwitchKind.FAILBACK, True, over.id)


@pytest.mark.full
async def test_the_kill_switch_blocks_every_switch(tmp_path: Path) -> None:
    rig = Rig(tmp_path, changes={"automation": {"kill_switch_file": "STOP"}})
    await rig.run(SETTLED)
    (tmp_path / "STOP").write_text("ann: the power is being worked on\n")
    rig.world.faults.start("runners_pending", cluster=HOME)
    status = await rig.run(900)
    assert BlockCode.KILL_SWITCH in {block.code for block in status.decisions["linux"].blocks}
    assert status.stopped == "ann: the power is being worked on"
    assert (await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)).code == "kill-switch"
    assert (await ask(rig, Verb.PAUSE, "linux", until=str(rig.clock.now() + 5), reason="x")).code == "ok"
    assert landed(rig) == []
    (tmp_path / "STOP").unlink()
    await rig.run(300, lambda _: rig.serving() == {AWAY})


@pytest.mark.full
async def test_jobs_left_behind_are_listed_with_their_commands_and_rescued_on_request(tmp_path: Path) -> None:
    rig = Rig(tmp_path, changes={"automation": {"rescue_repositories": ["acme/*"]}})
    await rig.run(SETTLED)
    none = await ask(rig, Verb.STRANDED, "")
    assert "No stranded jobs found" in none.answer
    assert "Checked the sentinel repositories of acme: acme/web" in none.answer
    assert "Note: Other repositories were not checked. Enable webhooks" in none.answer
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900, lambda status: rig.serving() == {AWAY} and not status.running)
    await rig.run(400)
    # One run goes on elsewhere, though GitHub calls it queued like the others.
    *_, stuck = (job for job in rig.world.jobs.live() if job.cluster == HOME and job.repository.name == "web")
    migration = rig.world.github.queue_job(stuck.repository, "linux", 7200.0, run=stuck, name="migrate")
    await rig.run(400)
    writes = len(landed(rig))
    answer = await ask(rig, Verb.STRANDED, f"linux@{HOME}")
    line = r"/force-cancel --hostname github\.example && gh run watch (\d+ -R \S+) && gh run rerun \1 --failed\n"
    assert re.search(line, answer.answer), answer.answer
    found = json.loads(answer.arguments["jobs"])
    assert {one["member"] for one in found} == {f"linux@{HOME}"}
    (begun,) = (one for one in found if not one["rescue"])
    assert begun["run"] == stuck.run_id
    assert begun["why"].endswith(" Cancelling the run would also stop 1 running job.")
    plan = await ask(rig, Verb.STRANDED, "", dry_run=True, rescue="true")
    sent = re.findall(r"^    POST .*/([\w-]+)$", plan.answer, re.MULTILINE)
    assert sent.count("force-cancel") == sent.count("rerun") == plan.answer.count(" is re-run. ") > 0
    assert f"#{stuck.run_id} is not touched because cancelling the run would also stop 1 running job." in plan.answer
    assert len(landed(rig)) == writes
    done = await ask(rig, Verb.STRANDED, "", rescue="true")
    assert (done.code, "Re-run requested." in done.answer) == ("ok", True), done.answer
    await rig.run(400)
    left = json.loads((await ask(rig, Verb.STRANDED, "")).arguments["jobs"])
    assert {one["run"] for one in found} & {one["run"] for one in left} == {stuck.run_id}
    assert migration.status == "in_progress"


async def test_rescue_on_request_needs_no_setting(tmp_path: Path) -> None:
    rig = await ready(tmp_path)
    assert (await ask(rig, Verb.STRANDED, "", rescue="true")).code == "nothing-to-do"
    assert (await ask(rig, Verb.STRANDED, "mars")).code == "unknown-target"


async def test_the_status_shows_the_progress_of_a_switch(tmp_path: Path) -> None:
    rig = Rig(tmp_path, recorded=True)
    await rig.run(SETTLED)
    await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    await rig.daemon.stop()
    recorded_phases = [
        (one.phase, len(one.records)) for frame in frames(rig.settings.recording.path) for one in frame.switches
    ]
    assert list(dict.fromkeys(recorded_phases)) == [(Phase.SHUTTING, 1), (Phase.VERIFYING, 2), (Phase.STABLE, 3)]


@pytest.mark.full
async def test_runners_without_a_job_do_not_verify_a_switch(tmp_path: Path) -> None:
    rig = await ready(tmp_path, mode="observe")
    rig.world.faults.start("runners_idle", cluster=AWAY)
    answer = await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY, reason="upgrade")
    assert (answer.code, rig.serving()) == ("incomplete", {AWAY}), answer.answer
    counted = rig.status.snapshot.clusters[AWAY].runner_sets if rig.status else None
    assert counted is not None
    assert sum(one.running for one in counted) > 0


@pytest.mark.full
async def test_proposal_survives_a_failed_poll_and_ends_with_its_outage(tmp_path: Path) -> None:
    rig = await ready(tmp_path, mode="propose", overflow="never")
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(600, until=lambda status: status.proposals)
    (proposal,) = await rig.store.proposals()
    rig.world.faults.start("api_slow", cluster=AWAY, seconds=30)
    await rig.run(120, until=lambda status: not status.decisions["linux"].proposal)
    rig.world.faults.clear("api_slow")
    await rig.run(120, until=lambda status: status.decisions["linux"].proposal)
    assert await rig.store.proposals() == (proposal,)
    rig.world.faults.clear("runners_pending")
    await rig.run(900, until=lambda status: not status.proposals)
