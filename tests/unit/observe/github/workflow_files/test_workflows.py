"""Which runner groups workflows ask for by name."""

import pytest

from monitor.observe.github.workflow_files.reader import requested

JOB = "jobs:\n  build:\n    runs-on: "


@pytest.mark.parametrize(
    ("text", "groups"),
    [
        (JOB + "linux", set()),
        (JOB + "[self-hosted, linux]", set()),
        (JOB + "{group: Arc-East}", {"arc-east"}),
        (JOB + "{group: arc-east, labels: [linux]}", {"arc-east"}),
        (JOB + "{labels: [linux]}", set()),
        (JOB + "{group: '${{ vars.GROUP }}'}", set()),
        ("on: push\n" + JOB + "{group: a}\n  test:\n    runs-on: {group: b}", {"a", "b"}),
        ("jobs: [build]", set()),
        ("jobs:\n  call: text", set()),
        ("- a list", set()),
        ("", set()),
        ("jobs: {unclosed", set()),
        ("a: !!python/object:os.system {}", set()),
        ("[" * 20_000, set()),
    ],
)
def test_named_groups_are_extracted(text: str, groups: set[str]) -> None:
    assert requested(text)[0] == groups


@pytest.mark.parametrize(
    ("runs_on", "labels"),
    [
        ("Linux", {"linux"}),
        ("[linux, in-north]", {"linux", "in-north"}),
        ("{group: north, labels: gpu}", {"gpu"}),
        ("{group: north}", set()),
        ('"${{ vars.RUNNER }}"', set()),
    ],
)
def test_named_labels_are_extracted(runs_on: str, labels: set[str]) -> None:
    assert requested(JOB + runs_on)[1] == labels
