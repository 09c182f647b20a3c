"""The flight recorder: frames read back unchanged, its size is bounded, and it never blocks the daemon."""

import asyncio
import re
import sqlite3
import zlib
from collections.abc import Iterator
from contextlib import closing
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
import structlog
from hypothesis import given, settings
from hypothesis import strategies as st
from support import samples

from monitor.model.errors import Permanent
from monitor.model.flow import StartTimes
from monitor.model.kubernetes import ExitCause, ListenerExit, ListenerPod
from monitor.model.settings import RecordingSettings
from monitor.model.status import Recorded, Status
from monitor.store.codec import FrameReader, FrameWriter
from monitor.store.recording import SEGMENT_SECONDS, Recorder, _prepare, frames

pytestmark = pytest.mark.anyio
STORIES = (
    samples.all_healthy,
    samples.conflict,
    samples.suspect,
    samples.blocked,
    samples.proposed,
    samples.switching,
    samples.blind,
    samples.github_down,
)
T = 1_800_000_000.0


@pytest.fixture
def path(tmp_path: Path) -> str:
    return str(tmp_path / "recording.db")


def recorder(path: str, *, max_age: float = 7 * 86400.0, max_size: int = 1 << 30) -> Recorder:
    return Recorder.open(RecordingSettings(path, max_age, max_size), threaded=False)


async def record(path: str, statuses: Iterator[Status], **bounds: float) -> None:
    one = recorder(path, **bounds)  # type: ignore[arg-type]
    for status in statuses:
        one.record(status)
    await one.close()


@pytest.mark.full
@given(st.lists(st.sampled_from(STORIES), min_size=1, max_size=12))
@settings(max_examples=40, deadline=None)
def test_a_frame_reads_the_same_whatever_was_written_before_it(stories: list[object]) -> None:
    """Deltas lose nothing: the last of any series reads as it reads when it is written alone."""
    writer, reader = FrameWriter(), FrameReader()
    for number, story in enumerate(stories):
        status = story(T + 5.0 * number)  # type: ignore[operator]
        frame = reader.read(writer.frame(status))
        alone = FrameReader().read(FrameWriter().key_frame(status))
        # What was known of the jobs is in key frames, as of their time.
        observer = replace(frame.snapshot.observer, ledgers=alone.snapshot.observer.ledgers)
        assert replace(frame.snapshot, observer=observer) == alone.snapshot
        assert (frame.pools, frame.switches) == (alone.pools, alone.switches)
        assert {name: one.code for name, one in frame.decided.items()} == {
            name: one.code for name, one in alone.decided.items()
        }
        assert frame.at == status.at


def test_learned_data_is_stored_only_in_key_frames_and_available_in_all() -> None:
    status = samples.all_healthy(T)
    starts = {f"linux@{number}": StartTimes(number, (15, 480)) for number in range(50)}
    observer = replace(status.snapshot.observer, starts=starts)
    status = replace(status, snapshot=replace(status.snapshot, observer=observer))
    observer = replace(observer, ledgers={name: flow.ledger(T) for name, flow in status.assessment.flows.items()})
    writer, reader = FrameWriter(), FrameReader()
    assert reader.read(writer.key_frame(status)).snapshot.observer == observer
    second = writer.frame(status)
    assert reader.read(second).snapshot.observer == observer
    assert b"linux@" not in zlib.decompress(second)


def test_unchanged_fleet_needs_only_a_small_frame() -> None:
    """Unchanged data is not written again, only the time at which it was read."""
    writer, first = FrameWriter(), samples.all_healthy(T)
    whole = writer.key_frame(first)
    snapshot = first.snapshot
    seen_again = {
        name: replace(cluster, at=T + 15.0, signal=replace(cluster.signal, at=T + 15.0, took=0.7, detail="0.7s"))
        for name, cluster in snapshot.clusters.items()
    }
    again = writer.frame(replace(first, at=T + 15.0, snapshot=replace(snapshot, at=T + 15.0, clusters=seen_again)))
    assert len(again) < len(whole) / 10


VERSION_1 = {
    "session-conflict", "scale-set-not-found", "bad-credentials", "rate-limit", "session-lost", "no-queue", "network",
    "runner-set-patch", "out-of-memory", "killed", "shutdown", "other",
}  # fmt: skip


@pytest.mark.parametrize("cause", ExitCause)
def test_version_1_can_read_every_exit_cause(cause: ExitCause) -> None:
    """It refuses a frame with a value that it does not know, and skips fields that it does not know."""
    status, pod = (
        samples.all_healthy(T),
        ListenerPod("linux-1-listener", "arc", "u", T, "linux-1-listener", "linux", "arc", ""),
    )
    pods = (pod, replace(pod, exits=(ListenerExit("u", T, cause, "last words", 1),)))
    name, cluster = next(iter(status.snapshot.clusters.items()))
    clusters = {**status.snapshot.clusters, name: replace(cluster, listener_pods=pods)}
    frame = FrameWriter().key_frame(replace(status, snapshot=replace(status.snapshot, clusters=clusters)))
    assert FrameReader().read(frame).snapshot.clusters[name].listener_pods == pods
    _, _, changed, _, _ = msgspec.msgpack.decode(zlib.decompress(frame))
    assert {
        exit_info["cause"] for pod in changed[f"cluster/{name}"]["listener_pods"] for exit_info in pod["exits"]
    } <= VERSION_1


def test_exit_cause_of_a_later_version_is_read_as_other() -> None:
    assert msgspec.json.decode(b'"a-cause-to-come"', type=ExitCause) is ExitCause.OTHER


async def test_frames_come_back_in_order(path: str) -> None:
    await record(path, (samples.all_healthy(T + 5.0 * n) for n in range(10)))
    assert [frame.at for frame in frames(path)] == [T + 5.0 * n for n in range(10)]
    assert [frame.at for frame in frames(path, since=T + 20.0, until=T + 30.0)] == [T + 20.0, T + 25.0, T + 30.0]


async def test_old_frames_are_pruned_by_whole_segments(path: str) -> None:
    await record(path, (samples.all_healthy(T + 60.0 * n) for n in range(60)), max_age=1200.0)
    kept = [frame.at for frame in frames(path)]
    newest = T + 60.0 * 59
    assert kept[-1] == newest
    assert newest - 1200.0 - 2 * SEGMENT_SECONDS <= kept[0] <= newest - 1200.0


@pytest.mark.full
def test_oldest_frames_are_pruned_when_the_file_grows_too_large(path: str) -> None:
    count, step = 400, 60.0
    asyncio.run(record(path, (STORIES[n % 2](T + step * n) for n in range(count)), max_size=100_000))
    kept = [frame.at for frame in frames(path)]
    assert kept[-1] == T + step * (count - 1)
    assert kept[0] > T
    assert Path(path).stat().st_size < 300_000


async def test_two_processes_that_write_at_once_can_both_be_read(path: str) -> None:
    """For example, a second process started by mistake: each segment in the file belongs to one process."""
    one, two = recorder(path), recorder(path)
    for turn in range(4):
        one.record(samples.all_healthy(T + 10.0 * turn))
        two.record(samples.conflict(T + 10.0 * turn + 5.0))
    await one.close()
    await two.close()
    assert [frame.at for frame in frames(path)] == [T + 5.0 * turn for turn in range(8)]


async def test_restart_continues_in_the_same_file(path: str) -> None:
    await record(path, iter([samples.all_healthy(T)]))
    await record(path, iter([samples.conflict(T + 5.0)]))
    assert [frame.at for frame in frames(path)] == [T, T + 5.0]


async def test_damaged_frame_ends_only_its_own_segment(path: str) -> None:
    await record(path, (samples.all_healthy(T + SEGMENT_SECONDS / 4 * n) for n in range(12)))
    with sqlite3.connect(path) as sql:
        sql.execute("UPDATE frame SET body = x'00' WHERE seq = 2")
    sql.close()
    kept = [frame.at for frame in frames(path)]
    assert kept == [T, *(T + SEGMENT_SECONDS / 4 * n for n in range(4, 12))]


async def test_recording_can_be_read_while_it_is_written(path: str) -> None:
    one = recorder(path)
    one.record(samples.all_healthy(T))
    assert [frame.at for frame in frames(path)] == [T]
    one.record(samples.all_healthy(T + 5.0))
    assert [frame.at for frame in frames(path)] == [T, T + 5.0]
    await one.close()


async def test_unwritable_disk_stops_only_the_recording(path: str) -> None:
    """One log line when recording stops, one when it resumes; the first frame after that is a key frame."""
    one = recorder(path)
    one.record(samples.all_healthy(T))
    with sqlite3.connect(path) as sql:
        sql.execute("CREATE TRIGGER full BEFORE INSERT ON frame BEGIN SELECT RAISE(ABORT, 'disk is full'); END")
    with structlog.testing.capture_logs() as logged:
        for n in (1, 2):
            one.record(samples.conflict(T + 5.0 * n))
        sql.execute("DROP TRIGGER full")
        sql.close()
        assert one.recorded == Recorded(failures=2, last_success_at=T)
        one.record(samples.conflict(T + 15.0))
    assert one.recorded == Recorded(failures=2, last_success_at=T + 15.0)
    await one.close()
    assert [frame.at for frame in frames(path)] == [T, T + 15.0]
    assert [line["event"] for line in logged] == ["recording failed", "recording resumed"]


async def test_full_disk_drops_the_recording_and_continues(path: str) -> None:
    """The store may need the room, and nothing can be deleted from a file that can't grow."""
    one = recorder(path)
    one.record(samples.all_healthy(T))
    assert one._connection is not None
    one._connection.execute("PRAGMA max_page_count = 1")
    with structlog.testing.capture_logs() as logged:
        for n in range(1, 200):
            one.record(samples.conflict(T + 700.0 * n))
            if one.recorded.failures:
                break
        one.record(samples.conflict(T + 1_000_000.0))
    await one.close()
    assert [frame.at for frame in frames(path)] == [T + 1_000_000.0]
    assert [line["event"] for line in logged] == ["recording failed", "recording resumed"]
    assert "deleting it and starting over" in logged[0]["reason"]


@pytest.mark.parametrize("running", [False, True], ids=["before the start", "while it runs"])
def test_damaged_recording_is_moved_aside_and_restarted(path: str, running: bool) -> None:
    asyncio.run(record(path, (samples.all_healthy(T + 5.0 * number) for number in range(50))))
    one = recorder(path) if running else None
    with Path(path).open("r+b") as file:
        file.seek(4096 if running else 0)
        file.write(b"\x00" * (Path(path).stat().st_size - 4096 if running else 100))
    with structlog.testing.capture_logs() as logged:
        one = one or recorder(path)
        for number in (1, 2):
            one.record(samples.all_healthy(T + 1000.0 * number))
    asyncio.run(one.close())
    assert [frame.at for frame in frames(path)][-1] == T + 2000.0
    assert Path(f"{path}.damaged").exists()
    assert re.search("(started|starting) a new", str(logged[0]))


async def test_number_that_is_too_large_drops_only_its_frame(path: str) -> None:
    one, odd = recorder(path), samples.all_healthy(T)
    one.record(replace(odd, pools={name: replace(state, epoch=2**70) for name, state in odd.pools.items()}))
    one.record(samples.all_healthy(T + 5.0))
    await one.close()
    assert [frame.at for frame in frames(path)] == [T + 5.0]


async def test_the_thread_writes_what_the_loop_hands_over(path: str) -> None:
    one = Recorder.open(RecordingSettings(path))
    one.record(samples.all_healthy(T))
    await one.close()
    assert [frame.at for frame in frames(path)] == [T]


async def test_file_left_incomplete_by_a_full_disk_is_created_on_the_next_start(path: str) -> None:
    with closing(sqlite3.connect(path)) as sql:
        sql.execute("PRAGMA max_page_count = 3")
        with pytest.raises(sqlite3.OperationalError, match="full"):
            _prepare(sql, path)
    await record(path, iter([samples.all_healthy(T)]))
    assert [frame.at for frame in frames(path)] == [T]


def test_file_of_another_program_is_left_alone(path: str) -> None:
    with sqlite3.connect(path) as sql:
        sql.execute("CREATE TABLE precious (thing)")
    sql.close()
    with pytest.raises(Permanent, match="another program"):
        recorder(path)
    with pytest.raises(Permanent, match="another program"):
        list(frames(path))


async def test_file_of_a_newer_version_is_not_touched(path: str) -> None:
    await record(path, iter([samples.all_healthy(T)]))
    with sqlite3.connect(path) as sql:
        sql.execute("PRAGMA user_version = 99")
    sql.close()
    with pytest.raises(Permanent, match="newer version"):
        recorder(path)


@pytest.mark.parametrize("content", [None, b"", b"no database at all" * 100])
def test_missing_recording_gives_a_one_line_error(path: str, content: bytes | None) -> None:
    if content is not None:
        Path(path).write_bytes(content)
    with pytest.raises(Permanent, match="recording"):
        list(frames(path))
