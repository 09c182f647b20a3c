"""A daemon process whose store is on a full disk: before a switch, during one, and at startup.

The tests check the write requests that GitHub received, and the store's contents at the time of each.
"""

import json
import re
import sqlite3
import subprocess
from collections.abc import Iterator
from contextlib import ExitStack, closing, suppress
from dataclasses import dataclass, field
from itertools import groupby
from pathlib import Path

import pytest
from support.cli.site import AWAY, HOME, Process, ServedWorld, Site, codes, new_site, new_world, poll, pool
from support.integration.disk import Disk, Limit, file_system, mountable

from monitor.cli.options import Exit
from monitor.model.switch import Intent, Phase
from monitor.sim.build import group_name
from monitor.status.schema import StatusDocument
from monitor.store.codec import decode

pytestmark = pytest.mark.slow

RUNNING = "SELECT body FROM intent WHERE running"
TIMEOUT = 60.0


@dataclass
class FullDiskRig:
    """A world, a daemon whose store is on a disk, and all write requests to GitHub.

    Attributes:
        unwritten: requests that came while the store had no switch with that gate.
    """

    served: ServedWorld
    site: Site
    disk: Disk
    stack: ExitStack
    unwritten: list[str] = field(default_factory=list)

    def __post_init__(self) -> None:
        self.site.document["store"] = {"sqlite": str(self.store)}
        # On a full disk the recording would be deleted, which would free space.
        self.site.document["recording"] = "off"
        self.served.proxy.witness = self._asked

    @property
    def store(self) -> Path:
        return self.disk.folder / "state.db"

    @property
    def writes(self) -> list[str]:
        """The clusters whose group was asked to change, in order; a request that was tried again counts once."""
        asked = (cluster for one in self.served.proxy.writes for cluster in (HOME, AWAY)
                 if f"/runner-groups/{self.group(cluster)}/" in f"{one}/")  # fmt: skip
        return [cluster for cluster, _ in groupby(asked)]

    def group(self, cluster: str) -> int:
        found = self.served.world.github.groups.named(group_name(cluster))
        assert found is not None
        return found.id

    def _asked(self, call: str) -> None:
        """Check what is on the disk at the moment of a request."""
        with closing(sqlite3.connect(f"file:{self.store}?mode=ro", uri=True)) as sql:
            gates = {step.gate.group for (body,) in sql.execute(RUNNING) for step in decode(Intent, body).steps}
        if not any(f"/runner-groups/{self.group(name)}" in call and group_name(name) in gates for name in (HOME, AWAY)):
            self.unwritten.append(call)

    def start(self) -> Process:
        daemon = self.site.start()
        self.site.ready()
        return daemon

    def fill(self) -> None:
        """Fill the disk, and keep SQLite from reusing the space that it already has.

        An open reader, such as a backup, prevents SQLite from restarting its log and overwriting it.
        """
        assert self.site.daemon is not None
        reader = self.stack.enter_context(closing(sqlite3.connect(f"file:{self.store}?mode=ro", uri=True)))
        reader.execute("BEGIN")
        reader.execute("SELECT count(*) FROM entry").fetchone()
        self.disk.fill(self.site.daemon.pid)

    def free(self) -> None:
        assert self.site.daemon is not None
        self.disk.free(self.site.daemon.pid)

    def reported_unwritable(self) -> StatusDocument:
        """Wait until status, metrics, health and readiness all report it; return that status."""
        status = self.site.until(lambda found: found if "StoreUnwritable" in codes(found) else None, TIMEOUT)
        (sentence,) = [one.sentence for one in status.observer.verdict.findings if one.code == "StoreUnwritable"]
        assert str(self.store) in sentence
        answers = {path: self.site.get(path) for path in ("/healthz", "/readyz", "/metrics")}
        assert {path: one and one.status_code for path, one in answers.items()} == {
            "/healthz": 200, "/readyz": 503, "/metrics": 200,
        }  # fmt: skip
        metrics = answers["/metrics"]
        assert metrics is not None
        assert re.search(r"^arc_monitor_store_writable 0(\.0)?$", metrics.text, re.MULTILINE)
        return status

    def history(self) -> list[dict[str, object]]:
        said = self.site.run("history", "-n", "1000", "-o", "json")
        assert said.code == 0, said
        entries: list[dict[str, object]] = json.loads(said.out)
        return entries

    def ended_once(self, *kinds: str, before: list[dict[str, object]]) -> None:
        """Assert that these switches are done, each ends once in the history, and no earlier entry is lost."""
        self.site.until(lambda found: ("StoreUnwritable" not in codes(found) and not found.running) or None, TIMEOUT)
        status = self.site.until(lambda found: found if len(found.switches) == len(kinds) else None)
        assert [(one.kind, one.outcome) for one in reversed(status.switches)] == [(kind, "done") for kind in kinds]
        kept = self.history()
        assert [one for one in before if one not in kept] == []
        # Re-runs of stranded jobs are recorded under their switch too.
        ends = [one["intent"] for one in kept if one["intent"] and not str(one["what"]).startswith("rescue ")]
        assert sorted(map(str, ends)) == sorted(one.id for one in status.switches)
        assert not self.unwritten


@pytest.fixture
def disk(tmp_path: Path) -> Iterator[Disk]:
    """A file system of its own; a limit where none can be mounted."""
    with ExitStack() as stack:
        found: Disk = Limit(tmp_path)
        if mountable():
            with suppress(subprocess.CalledProcessError):
                found = stack.enter_context(file_system(tmp_path / "disk"))
        yield found


@pytest.fixture
def stage(disk: Disk, tmp_path: Path) -> Iterator[FullDiskRig]:
    with new_world() as served, ExitStack() as stack:
        site = stack.enter_context(new_site(tmp_path, served, defaults={"verify_within": "2m"}))
        stage = FullDiskRig(served, site, disk, stack)
        yield stage
        assert site.daemon is None or "Traceback" not in site.daemon.output()


def test_full_disk_blocks_a_failover_until_space_is_freed(stage: FullDiskRig) -> None:
    stage.start()
    before = stage.history()
    stage.fill()
    stage.reported_unwritable()
    with stage.served.fault("region_dark", cluster=HOME):
        stage.site.until(held_by_the_store, TIMEOUT)
        assert not stage.site.later().running
        assert stage.writes == []
        assert stage.served.serving() == {HOME}
        stage.free()
        stage.site.until(lambda found: found.switches or None, TIMEOUT)
        poll(lambda: stage.served.serving() == {AWAY}, stage.site.diagnostics, TIMEOUT)
        stage.ended_once("failover", before=before)
    assert stage.writes == [AWAY, HOME]


def held_by_the_store(status: StatusDocument) -> bool | None:
    decision = pool(status).decision
    return (decision is not None and "store-unwritable" in {one.code for one in decision.blocks}) or None


@pytest.mark.parametrize("ends", [False, True], ids=["it lives on", "killed and started anew"])
def test_full_disk_during_a_switch_pauses_it_until_space_is_freed(stage: FullDiskRig, *, ends: bool) -> None:
    daemon = stage.start()
    before = stage.history()
    with stage.served.rule(f"PUT .*/runner-groups/{stage.group(AWAY)}/", delay=TIMEOUT) as held:
        asked = stage.site.run("switchover", "linux", "--to", AWAY, "--reason", "upgrade", "--yes", "--timeout", "0")
        assert asked.code == Exit.NO_ANSWER
        poll(lambda: held.hits, stage.site.diagnostics)
        stage.fill()
    status = stage.reported_unwritable()
    # The target was opened, but that can't be stored, so the source stays open.
    assert stage.served.serving() == {HOME, AWAY}
    assert HOME not in stage.writes
    (running,) = stage.site.later().running
    assert running.phase == Phase.OPENING
    assert status.leader
    if ends:
        daemon.kill()
        daemon = stage.site.start()
    stage.free()
    if ends:
        stage.site.until(lambda found: found.leader or None, TIMEOUT)
    poll(lambda: stage.served.serving() == {AWAY}, stage.site.diagnostics, TIMEOUT)
    stage.ended_once("switchover", before=before)
    assert stage.writes.count(HOME) == 1
    assert stage.site.stop() == 0


def test_restart_on_a_full_disk_keeps_monitoring_and_commands_fail_in_one_line(stage: FullDiskRig) -> None:
    if isinstance(stage.disk, Limit):
        pytest.skip("a limit is one process's own: a command and a new daemon would find room")
    stage.start()
    before = stage.history()
    stage.fill()
    stage.reported_unwritable()
    asked = stage.site.run("switchover", "linux", "--to", AWAY, "--reason", "upgrade", "--yes")
    assert asked.code == Exit.ERROR
    assert "the disk is full" in asked.line
    assert stage.site.stop() == 0
    stage.site.start()
    stage.reported_unwritable()
    stage.free()
    stage.ended_once(before=before)
    assert stage.writes == []
    assert stage.site.stop() == 0


def test_full_disk_at_first_start_exits_with_a_one_line_error(stage: FullDiskRig) -> None:
    if isinstance(stage.disk, Limit):
        pytest.skip("a limit from outside comes after the start")
    stage.disk.fill(0)
    daemon = stage.site.start()
    assert daemon.wait() == Exit.ERROR
    (line,) = daemon.output().splitlines()
    assert str(stage.store) in line
    assert "disk" in line
    stage.disk.free(0)
    stage.start()
    assert stage.site.stop() == 0
