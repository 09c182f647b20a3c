"""The daemon as a process, two real kube-apiservers read by an ordinary read-only user, and GitHub over HTTP."""

import re
import time
from collections.abc import Iterator
from pathlib import Path

import pytest
import yaml
from support.integration.daemon import (
    CONFIRM_READINGS,
    Daemon,
    arc_monitor,
    found,
    member,
    polls,
    pool,
    write_configuration,
)
from support.integration.region import SCALE_SET
from support.integration.scene import Scene
from support.kube.controlplane import until

from monitor.status.schema import ClusterDoc, FindingDoc, StatusDocument, SwitchDoc

HOME, AWAY = "eu-west", "us-east"

pytestmark = pytest.mark.real("kube-apiserver")


@pytest.fixture
def daemon(stage: Scene, tmp_path: Path) -> Iterator[Daemon]:
    started = Daemon(write_configuration(tmp_path / "daemon", stage))
    started.start()
    try:
        yield started
    finally:
        started.kill()


def test_everything_is_read_with_read_only_rights_and_adopted(stage: Scene, daemon: Daemon) -> None:
    status = daemon.until(
        lambda doc: None if doc.observer.gaps else all_healthy(doc),
        "both clusters and GitHub are read whole, and all is well",
    )

    assert status.headline.level == "ok"
    assert [entry.what for entry in status.history].count("adopted") == 1
    assert (pool(status).epoch, pool(status).open) == (0, [HOME])
    assert [(one.wanted, one.actual, one.role) for one in pool(status).members] == [
        ("open", "open", "active"),
        ("shut", "shut", "standby"),
    ]
    assert {one.target for one in status.polls} == {f"cluster/{HOME}", f"cluster/{AWAY}", "github/acme"}
    for name in (HOME, AWAY):
        seen = cluster(status, name)
        assert [(one.name, one.id, one.group) for one in seen.scale_sets or ()] == [
            (SCALE_SET, stage.scale_set_id(name), stage.regions[name].group)
        ]
        assert [(one.version, one.ready) for one in seen.controllers or ()] == [("0.14.2", 1)]
        assert seen.listener_starts in {0, 1}, "None were it not read; it is forgotten after a churn window of 6s"
    daemon.until(lambda doc: running_runners(doc, HOME) > 0, "runners that the real cluster shows")
    daemon.until(lambda doc: runs_jobs(doc, HOME), "busy runners and jobs that start at GitHub")
    with stage.regions[HOME].without_right("events"):
        daemon.until(lambda doc: lacks(doc, f"cluster/{HOME}", "listener_starts", "events"), "a gap names the right")
    assert untouched(stage, daemon.now())
    assert daemon.stop() == 0


@pytest.mark.parametrize(
    ("serving_one_loses", "termination_message"),
    [(False, True), (True, False)],
    ids=["the-newcomer-loses", "the-serving-one-loses"],
)
def test_session_conflict_is_reported_within_a_few_polls_without_a_switch(
    stage: Scene, daemon: Daemon, serving_one_loses: bool, termination_message: bool
) -> None:
    daemon.until(all_healthy, "all is well")
    with stage.conflict(serving_one_loses=serving_one_loses, termination_message=termination_message) as loser:
        before = polls(daemon.now(), f"cluster/{loser}")
        status = daemon.until(lambda doc: doc if explained(doc) else None, "the conflict is named with its cause")
        needed = polls(status, f"cluster/{loser}") - before
        finding = explained(status)
        enough = before + needed + CONFIRM_READINGS + 2
        daemon.until(
            lambda doc: polls(doc, f"cluster/{loser}") >= enough, "time enough for a switch that must not come"
        )
        status = daemon.now()

    assert needed <= 6, "a death is waited for in each, for two seconds at most; a busy machine loses one or two"
    assert finding is not None
    assert (finding.reaction, finding.kind) == ("alert", "member")
    assert HOME in finding.sentence
    assert AWAY in finding.sentence
    decision = pool(status).decision
    assert decision is not None
    assert (decision.kind, decision.code, decision.source) == ("alert", "DuplicateScaleSet", [])
    assert untouched(stage, status)
    daemon.until(lambda doc: runs_jobs(doc, HOME), "jobs run in the serving region")
    daemon.until(lambda doc: not found(doc, "DuplicateScaleSet"), "the conflict is over")


@pytest.mark.parametrize(
    "stage",
    [pytest.param(("0.14.2", 0), marks=pytest.mark.slow), ("0.15.0", 2)],
    ids=["0.14.2", "0.15.0-warm"],
    indirect=True,
)
def test_region_outage_fails_over_and_the_printed_command_fails_back(stage: Scene, daemon: Daemon) -> None:
    daemon.until(all_healthy, "all is well")
    daemon.until(lambda doc: runs_jobs(doc, HOME), "jobs run in the serving region")
    stage.dark(HOME)

    switch = daemon.until(ended, "the failover has ended")
    assert (switch.kind, switch.outcome, switch.automatic, switch.code) == ("failover", "done", True, "RegionDark")
    assert (switch.source, switch.target) == ([HOME], [AWAY])
    assert opened_then_shut(stage)
    assert stage.serving() == {AWAY}
    before = stage.completed(AWAY)
    until(lambda: stage.completed(AWAY) > before, "jobs run in the other region")
    status = daemon.now()
    assert member(status, HOME).role == "fenced"
    assert status.headline.level != "ok"

    history = arc_monitor(daemon.config, "history")
    assert history.returncode == 0, history.stderr
    assert switch.id in history.stdout
    report = arc_monitor(daemon.config, "report", switch.id)
    assert report.returncode == 0, report.stderr
    assert report.stdout.startswith(f"# Failover for {SCALE_SET}: complete")

    stage.light(HOME)
    repaired_at = time.time()
    daemon.until(
        lambda doc: returned(doc, HOME, repaired_at), "the region is well again, and only its fence keeps it shut"
    )
    command = re.search(r"`arc-monitor (switchover --back \S+)`", report.stdout)
    assert command is not None
    back = arc_monitor(daemon.config, *command[1].split(), "--yes", "--reason", "it is mended")
    assert back.returncode == 0, back.stdout + back.stderr
    assert stage.serving() == {HOME}
    status = daemon.now()
    assert [(one.kind, one.outcome) for one in status.switches] == [("failback", "done"), ("failover", "done")]
    assert (pool(status).open, member(status, HOME).role, member(status, AWAY).role) == ([HOME], "active", "standby")


@pytest.mark.slow
@pytest.mark.parametrize("cut", ["freeze", "kill"])
def test_unreachable_region_that_still_runs_jobs_does_not_fail_over(stage: Scene, daemon: Daemon, cut: str) -> None:
    daemon.until(all_healthy, "all is well")
    daemon.until(lambda doc: runs_jobs(doc, HOME), "jobs run in the serving region")
    getattr(stage.regions[HOME], cut)()

    blind = daemon.until(
        lambda doc: doc if found(doc, "ClusterUnreachable") else None, "the region is said to be out of our sight"
    )
    before = polls(blind, f"cluster/{HOME}"), stage.completed(HOME)
    status = daemon.until(
        lambda doc: (
            doc if polls(doc, f"cluster/{HOME}") >= before[0] + CONFIRM_READINGS + 2 and doc.at > blind.at + 8 else None
        ),
        "time enough for a switch that must not come",
    )
    assert cluster(status, HOME).verdict.health == "blind"
    finding = found(status, "ClusterUnreachable")
    assert finding is not None
    assert (finding.subject, finding.reaction) == (HOME, "hold")
    decision = pool(status).decision
    assert decision is not None
    assert (decision.kind, decision.code, decision.source) == ("hold", "ClusterUnreachable", [])
    assert stage.completed(HOME) > before[1]
    assert untouched(stage, status)
    assert not any("failed" in entry.what for entry in status.history)

    stage.regions[HOME].heal()
    status = daemon.until(all_healthy, "all is well again")
    assert untouched(stage, status)


@pytest.mark.slow
def test_a_daemon_killed_in_the_middle_of_a_switch_finishes_it_once(stage: Scene, daemon: Daemon) -> None:
    daemon.until(all_healthy, "all is well")
    stage.start("github_slow", seconds=0.3)
    stage.start("runners_pending", cluster=HOME)
    until(lambda: stage.landed, "the switch has begun to change GitHub")
    daemon.kill()
    assert stage.serving() == {HOME, AWAY}
    assert len(stage.landed) == 1
    # On a loaded machine the standby's first job starts after the short thresholds, which would roll the switch back.
    config = yaml.safe_load(daemon.config.read_text("utf-8"))
    config["thresholds"] |= {"pending_after": "1m", "queue_age": "2m"}
    daemon.config.write_text(yaml.safe_dump(config), "utf-8")
    daemon.start()

    switch = daemon.until(ended, "the failover has ended")
    assert (switch.kind, switch.outcome, switch.code) == ("failover", "done", "RunnersPending")
    assert opened_then_shut(stage)
    assert stage.serving() == {AWAY}
    status = daemon.now()
    assert (pool(status).epoch, pool(status).open, pool(status).intent) == (1, [AWAY], "")
    assert [entry.what for entry in status.history if entry.intent == switch.id] == ["failover done"]
    assert [entry.intent for entry in status.history if entry.intent] == [switch.id]


def all_healthy(status: StatusDocument) -> StatusDocument | None:
    """Return the status if all is read, adopted and healthy, a job has started, and the standby is ready."""
    members = pool(status).members
    steady = all(one.verdict.health == one.verdict.seen == "healthy" for one in members)
    ready = status.leader and pool(status).epoch is not None and members[1].ready and members[0].last_job_at
    return status if steady and ready and status.headline.level == "ok" else None


def cluster(status: StatusDocument, name: str) -> ClusterDoc:
    return next(one for region in status.regions for one in region.clusters if one.name == name)


def lacks(status: StatusDocument, source: str, part: str, right: str) -> bool:
    """Return whether a part of a source is unread because of a missing permission, which the status names."""
    return any((one.source, one.part) == (source, part) and right in one.reason for one in status.observer.gaps)


def running_runners(status: StatusDocument, region: str) -> int:
    """Return the number of running runners according to ARC's counters in the cluster."""
    counters = member(status, region).runner_set
    return counters.running if counters else 0


def runs_jobs(status: StatusDocument, region: str) -> bool:
    """Return whether jobs have recently started in the region, and are running there now."""
    one = member(status, region)
    return bool(one.runners and one.runners.busy and one.last_job_at and status.at - one.last_job_at < 5)


def explained(status: StatusDocument) -> FindingDoc | None:
    """Return the conflict's finding, if its evidence has both clusters and the listener's log line."""
    finding = found(status, "DuplicateScaleSet")
    texts = [item.text for item in finding.evidence] if finding else []
    places = any(f"cluster {HOME}" in text and f"cluster {AWAY}" in text for text in texts)
    return finding if places and any("already has an active session" in text for text in texts) else None


def returned(status: StatusDocument, region: str, since: float) -> bool:
    """Return whether the region was read after ``since``, has no old jobs, and is ready except for its fence."""
    one, read_at = member(status, region), cluster(status, region).observed_at
    if read_at is None or read_at < since:
        return False
    [scale_set], runners = cluster(status, region).scale_sets or [None], one.runner_set
    if scale_set is None or runners is None or runners.desired != scale_set.min_runners:
        return False
    return one.verdict.seen == "healthy" and [check.name for check in one.checks if not check.passed] == ["fence"]


def ended(status: StatusDocument) -> SwitchDoc | None:
    return next((one for one in status.switches if one.outcome is not None), None)


def untouched(stage: Scene, status: StatusDocument) -> bool:
    """Return whether nothing was sent to GitHub, the desired state is unchanged, and no switch was stored."""
    at_rest = not stage.landed and stage.serving() == {HOME} and not status.running and not status.switches
    return at_rest and (pool(status).epoch, pool(status).open) == (0, [HOME])


def opened_then_shut(stage: Scene) -> bool:
    """Return whether GitHub had exactly two changes: the standby's group was opened, then the other one closed."""
    ids = stage.github(lambda world: {one.name: one.id for one in world.github.groups.all()})
    paths = [f"/orgs/acme/actions/runner-groups/{ids[f'arc-{name}']}/repositories" for name in (AWAY, HOME)]
    return [(one.method, one.path) for one in stage.landed] == [("PUT", path) for path in paths]
