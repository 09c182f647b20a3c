"""Reloading the configuration: which changes apply, wait or need a restart, and when a file counts as changed."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.config.samples import MINIMAL, SOURCE, changed
from support.store.values import intent

from monitor.config import load, parse
from monitor.config.load import ConfigFile, applicable, awaited, digest_of
from monitor.model.errors import Permanent

RUNNING = parse(MINIMAL, SOURCE)

NEEDS_A_RESTART = {
    "store: {sqlite: other.db}": ("store", "recording"),
    "web: {listen: '127.0.0.1:1'}": ("web",),
    "webhook: {secret_file: hook}": ("webhook",),
    "recording: off": ("recording",),
    "tracing: {endpoint: 'http://otel:4318'}": ("tracing",),
    "timing: {lease: 2m}": ("timing.lease",),
    "": (),
    "log: {level: debug}": (),
    "timing: {poll: 20s}": (),
    "defaults: {mode: auto}": (),
    "thresholds: {queue_age: 1h}": (),
    "automation: {max_at_once: 2}": (),
    "alertmanager: {urls: ['http://am:9093']}": (),
    "status_page: off": (),
}


@pytest.mark.parametrize(("text", "kept"), NEEDS_A_RESTART.items())
def test_restart_only_keys_are_kept_and_reported(text: str, kept: tuple[str, ...]) -> None:
    wanted = parse(f"{MINIMAL}{text}\n", SOURCE)
    fit, unchanged = applicable(RUNNING, wanted)
    assert unchanged == kept
    assert (fit == RUNNING) is (bool(kept) or not text)
    if not kept:
        assert fit == wanted


def test_other_keys_apply_despite_restart_only_keys() -> None:
    wanted = parse(f"{MINIMAL}log: {{level: debug}}\nstore: {{sqlite: other.db}}\n", SOURCE)
    fit, unchanged = applicable(RUNNING, wanted)
    assert unchanged == ("store", "recording")
    assert fit == replace(RUNNING, log=wanted.log)


def test_new_poll_interval_must_fit_the_running_lease() -> None:
    wanted = parse(f"{MINIMAL}timing: {{poll: 50s, lease: 5m}}\n", SOURCE)
    with pytest.raises(Permanent, match=r"current timing\.lease \(1m\), which only changes on restart"):
        applicable(RUNNING, wanted)


POOL = MINIMAL[MINIMAL.index("  linux:") :]
WAITS = {
    "the pool is gone": (MINIMAL.replace("linux:", "mac:"), True),
    "a member is gone": (changed("      - {cluster: us, runner_group: arc-us}\n", ""), True),
    "another gate": (changed("arc-us", "arc-us-2"), True),
    "other canaries": (f"{MINIMAL}    canary_repositories: [canary]\n", True),
    "another token": (changed("token_file: token", "token_file: other"), True),
    "another policy": (f"{MINIMAL}defaults: {{mode: auto, order: fence-first}}\n", False),
    "another pool": (MINIMAL + POOL.replace("linux", "mac").replace("{cluster", "{scale_set: x, cluster"), False),
    "another pace": (f"{MINIMAL}timing: {{poll: 20s}}\n", False),
    "another way to a cluster": (changed("eu: {context: eu}", "eu: {context: eu2}"), False),
}


@pytest.mark.parametrize(("text", "waits"), WAITS.values(), ids=list(WAITS))
def test_reload_waits_for_a_running_switch_that_it_affects(text: str, waits: bool) -> None:
    wanted = parse(text, SOURCE)
    switch = replace(intent("i-1"), pools=("linux",))
    assert awaited(RUNNING, wanted, (switch,)) == ("switch i-1 is in progress for pool linux" if waits else "")
    assert awaited(RUNNING, wanted, ()) == ""
    assert awaited(RUNNING, wanted, (replace(switch, pools=("gone",)),)) == ""


def test_change_counts_once_the_file_is_stable(tmp_path: Path) -> None:
    path = tmp_path / "config.yaml"
    path.write_text("one")
    file = ConfigFile(str(path), digest_of(b"one"))
    assert [file.changed(), file.changed()] == [False, False]
    path.write_text("tw")
    assert not file.changed()
    path.write_text("two")
    assert [file.changed(), file.changed(), file.changed()] == [False, True, False]
    path.write_text("three")
    file.taken()
    assert [file.changed(), file.changed()] == [False, False]
    path.unlink()
    assert [file.changed(), file.changed(), file.changed()] == [False, True, False]


def test_change_during_startup_is_detected(tmp_path: Path) -> None:
    """Between loading the file and the first check, opening the socket and the store may take seconds."""
    path = tmp_path / "config.yaml"
    path.write_text(MINIMAL)
    read = load(path)
    file = ConfigFile(str(path), read.digest)
    assert [file.changed(), file.changed()] == [False, False]
    path.write_text(f"{MINIMAL}\n")
    file = ConfigFile(str(path), read.digest)
    assert [file.changed(), file.changed(), file.changed()] == [False, True, False]


def test_symlink_with_a_new_target_is_a_change(tmp_path: Path) -> None:
    """As the kubelet renews a mounted ConfigMap: the file's link stays, the folder's link is replaced."""
    for name in ("one", "two"):
        (tmp_path / name).mkdir()
        (tmp_path / name / "config.yaml").write_text(name)
    (tmp_path / "..data").symlink_to("one")
    (tmp_path / "config.yaml").symlink_to("..data/config.yaml")
    file = ConfigFile(str(tmp_path / "config.yaml"), digest_of(b"one"))
    (tmp_path / "..new").symlink_to("two")
    (tmp_path / "..new").rename(tmp_path / "..data")
    assert [file.changed(), file.changed()] == [False, True]
