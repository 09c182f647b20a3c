"""The lines that are quoted for a gap, from logs and from a pod's status."""

import os
from pathlib import Path

import msgspec
import pytest

from monitor.observe.kubernetes import api_types
from monitor.observe.kubernetes.controller_log import lines_about
from monitor.observe.kubernetes.gap_evidence import unusual_in
from monitor.observe.kubernetes.log_excerpt import excerpt

RUNNER = "[RUNNER 2027-01-15 08:00:00Z"


@pytest.mark.parametrize(
    ("lines", "expected"),
    [
        ([], []),
        (["poll 1", "scaled to 0", "poll 2"], ["poll 2", "scaled to 0"]),
        (["one", "two", "three", "four"], ["four", "three", "two"]),
        ([f"{RUNNER} ERR  Net] refused", f"{RUNNER} ERR  Net]    at A.B()", "retrying"], ["[ERR Net] refused"]),
        (['time=2027-01-15T08:00:00.1Z level=ERROR source=a.go:1 msg="no"'], ['level=ERROR msg="no"']),
        (["ERROR GET https://host/queue?sig=abc failed"], ["ERROR GET https://host/queue failed"]),
        ([f"ERROR bad {'QUJD' * 30}"], ["ERROR bad [redacted]"]),
    ],
    ids=["empty", "one of each kind", "bounded", "stack trace", "prefixes", "signed URL", "encoded"],
)
def test_excerpt_has_the_newest_errors_or_else_the_newest_lines(lines, expected):
    assert excerpt(lines) == expected


@pytest.mark.skipif(not os.environ.get("ARC_RECORDED"), reason="ARC_RECORDED is not set")
@pytest.mark.parametrize("name", ["conflict-json", "gone", "unreachable", "cut", "token"])
def test_excerpt_of_a_real_listeners_log_begins_with_its_error(name):
    log = Path(os.environ["ARC_RECORDED"], "listener-logs", f"{name}.log").read_text()
    assert excerpt(log.splitlines())[0].startswith("Application returned an error")


@pytest.mark.parametrize(
    ("kind", "name", "own"),
    [
        ("autoscalingrunnerset", "linux", True),
        ("ephemeralrunner", "linux-bcdfg-runner-x2x2x", True),
        ("autoscalingrunnerset", "linux-large", False),
    ],
)
def test_only_the_controllers_lines_about_the_scale_set_are_quoted(kind, name, own):
    line = f'INFO\tDeleting\t{{"{kind}": {{"name": "{name}", "namespace": "ci"}}}}'
    assert list(lines_about([line], "ci", "linux")) == [line] * own
    assert list(lines_about([line], "other", "linux")) == []


KILLED = {"terminated": {"exitCode": 137, "reason": "OOMKilled"}}
RUNS = {"name": "dind", "state": {"running": {}}}


@pytest.mark.parametrize(
    ("status", "expected"),
    [
        ({"containerStatuses": [RUNS], "initContainerStatuses": [RUNS]}, []),
        ({"containerStatuses": [RUNS | {"lastState": KILLED}]}, ["container dind exited with code 137: OOMKilled"]),
        (
            {"initContainerStatuses": [RUNS], "conditions": [{"type": "Initialized", "status": "False"}]},
            ["waiting for init container dind"],
        ),
    ],
    ids=["healthy", "killed sidecar", "hanging init container"],
)
def test_status_of_any_container_is_quoted(status, expected):
    assert list(unusual_in(msgspec.convert(status, api_types.PodStatus))) == expected
