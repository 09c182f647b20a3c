"""Drift: each check fails independently for its own reason, and is unknown if its data was not read."""

from collections.abc import Mapping
from dataclasses import replace
from typing import Any

import pytest
from support.assess.values import (
    START,
    Daemon,
    cluster_obs,
    controller,
    exit_info,
    failing_obs,
    github_obs,
    group,
    listener,
    pod,
    runner_set,
    scale_set,
    snapshot,
)

from monitor.model.kubernetes import ContainerState, ExitCause
from monitor.model.verdict import Check

SET = scale_set("east")
OWN = listener(SET)
POD = pod(OWN)
SECOND = replace(OWN, name="linux-other-listener")


def checks(github: Mapping[str, Any] | None = None, **east: Any) -> dict[str, Check]:
    """Return the drift checks of east, with changes to its observation and GitHub's."""
    board = snapshot(START, cluster_obs("east", START, **east), github=github_obs(START, **(github or {})))
    return {check.name: check for check in Daemon().walk(board).drift["east"]}


def failed(found: Mapping[str, Check]) -> dict[str, str]:
    return {name: check.text for name, check in found.items() if check.passed is False}


def test_unchanged_installation_passes_all_checks() -> None:
    found = checks()
    assert {name for name, check in found.items() if check.passed} == set(found)
    assert len(found) == 11
    assert all(check.at is not None for check in found.values())


DRIFTS: dict[str, tuple[dict[str, Any], str, str]] = {
    "a replica is missing": ({"controllers": (controller(wanted=2, ready=1),)}, "controller", "1 of 2 replicas ready"),
    "scaled to nothing": ({"controllers": (controller(wanted=0, ready=0),)}, "controller", "0 of 0 replicas ready"),
    "no id": (
        {"scale_sets": (replace(SET, scale_set_id=None),)},
        "annotation",
        "no runner-scale-set-id annotation",
    ),
    "two listeners": (
        {"listeners": (OWN, SECOND), "listener_pods": (POD, pod(SECOND))},
        "listener",
        "expected 1 listener, found 2",
    ),
    "no running pod": (
        {"listener_pods": (replace(POD, state=ContainerState.TERMINATED, running_since=None),)},
        "listener",
        "has no running pod",
    ),
    "another id": ({"listeners": (replace(OWN, scale_set_id=4711),)}, "listener id", "it uses scale set ID 4711"),
    "another runner set": (
        {"runner_sets": (replace(runner_set(SET), name="linux-new"),)},
        "runner set",
        "which does not exist (found linux-new)",
    ),
    "no runner set": ({"runner_sets": ()}, "runner set", "linux has no EphemeralRunnerSet"),
    "failed runners": ({"runner_sets": (runner_set(SET, desired=3, failed=3),)}, "failed runners", "3 failed runners"),
    "another release": ({"controllers": (controller(version="0.14.1"),)}, "versions", "controller 0.14.1"),
}


@pytest.mark.parametrize("name", DRIFTS)
def test_one_drift_is_one_failed_check(name: str) -> None:
    east, check, words = DRIFTS[name]
    found = failed(checks(**east))
    assert set(found) == {check}
    assert words in found[check]


def test_group_changed_only_in_the_spec_is_drift() -> None:
    moved = replace(SET, runner_group="other")
    assert (
        "spec.runnerGroup is other, but the scale set is registered in east-runners"
        in failed(checks(scale_sets=(moved,)))["annotation"]
    )


def test_missing_or_inherited_group_is_drift() -> None:
    found = failed(checks({"groups": {one.name: one for one in (group("west"),)}}))
    assert set(found) == {"runner group", "repositories"}
    inherited = {one.name: one for one in (group("east", inherited=True), group("west"))}
    assert set(failed(checks({"groups": inherited}))) == {"repositories"}


def test_listener_that_github_rejects_fails_the_credential_check() -> None:
    dead = exit_info(ExitCause.CREDENTIALS, START - 5.0, line="401 Bad credentials")
    pods = (replace(POD, created_at=START - 20.0, running_since=START - 10.0, exits=(dead,)),)
    assert "401 Bad credentials" in failed(checks(listener_pods=pods))["credential"]


def test_the_other_members_release_is_compared() -> None:
    west = replace(scale_set("west"), version="0.12.1")
    board = snapshot(START, cluster_obs("west", START, scale_sets=(west,), listeners=(listener(west),)))
    found = {check.name: check for check in Daemon().walk(board).drift["east"]}
    assert found["versions"].passed is False
    assert "linux@west uses 0.12.1" in found["versions"].text


@pytest.mark.parametrize("part", ["scale_sets", "listeners", "runner_sets", "controllers", "listener_pods"])
def test_unread_data_is_unknown_not_drift(part: str) -> None:
    found = checks(**{part: None})
    assert failed(found) == {}
    assert any(check.passed is None for check in found.values())


def test_unreachable_cluster_has_unknown_drift() -> None:
    board = snapshot(START, failing_obs("east", START))
    found = Daemon().walk(board).drift["east"]
    assert {check.name for check in found if check.passed} <= {"runner group", "repositories"}
    assert not [check for check in found if check.passed is False]
