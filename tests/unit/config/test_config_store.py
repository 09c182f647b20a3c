"""Where state is stored: in a file by default, or in Kubernetes, but never both."""

import pytest
from support.config.samples import MINIMAL, SOURCE, problems

from monitor.config import parse, show
from monitor.model.settings import ManagementAccess, StoreSettings

OURS = "store: {kubernetes: {namespace: arc-monitor}}\n"


@pytest.mark.parametrize(
    ("section", "expected"),
    [
        ("", StoreSettings(sqlite="/var/lib/arc-monitor/state.db")),
        ("store: {}\n", StoreSettings(sqlite="/var/lib/arc-monitor/state.db")),
        ("store: {sqlite: state.db}\n", StoreSettings(sqlite="/etc/arc/state.db")),
        (OURS, StoreSettings(kubernetes=ManagementAccess("arc-monitor"))),
        (
            "store: {kubernetes: {namespace: ci, name: fleet, in_cluster: true}}\n",
            StoreSettings(kubernetes=ManagementAccess("ci", "fleet", in_cluster=True)),
        ),
        (
            "store: {kubernetes: {namespace: ci, kubeconfig: management, context: ops}}\n",
            StoreSettings(kubernetes=ManagementAccess("ci", kubeconfig="/etc/arc/management", context="ops")),
        ),
    ],
)
def test_store_path_comes_from_the_file(section: str, expected: StoreSettings) -> None:
    settings = parse(MINIMAL + section, SOURCE)
    assert settings.store == expected
    assert parse(show(settings), SOURCE).store == expected


@pytest.mark.parametrize(
    ("section", "expected"),
    [
        (
            "store: {sqlite: state.db, kubernetes: {namespace: ci}}\n",
            "store.sqlite: can't be combined with store.kubernetes; remove one of them",
        ),
        ("store: {kubernetes: {name: fleet}}\n", "store.kubernetes.namespace: missing key; expected the namespace"),
        (
            "store: {kubernetes: {namespace: My_Team}}\n",
            "'My_Team' is not a valid Kubernetes name; use up to 63 lowercase",
        ),
        (
            "store: {kubernetes: {namespace: ci, in_cluster: true, context: ops}}\n",
            "store.kubernetes.context: can't be combined with in_cluster: true",
        ),
        (
            f"timing: {{poll: 1s, request_timeout: 10s, lease: 22s}}\n{OURS}",
            "timing.lease: the lease is too short for store.kubernetes",
        ),
    ],
)
def test_invalid_store_is_reported(section: str, expected: str) -> None:
    assert any(expected in problem for problem in problems(MINIMAL + section)), problems(MINIMAL + section)


def test_file_store_allows_a_shorter_lease_than_kubernetes() -> None:
    assert parse(f"{MINIMAL}timing: {{poll: 1s, request_timeout: 10s, lease: 22s}}\n", SOURCE).store.sqlite
    assert parse(f"{MINIMAL}timing: {{poll: 1s, request_timeout: 10s, lease: 27s}}\n{OURS}", SOURCE).store.kubernetes


def test_without_a_file_there_is_no_recording_unless_one_is_named() -> None:
    assert parse(MINIMAL + OURS, SOURCE).recording.path == ""
    assert parse(f"{MINIMAL}{OURS}recording: {{path: flight.db}}\n", SOURCE).recording.path == "/etc/arc/flight.db"
