"""The runner group in a job's ``runs-on``, from its workflow files."""

import pytest

from monitor.observe.github.workflow_files.runs_on import pinned_group

PINNED = "runs-on: {group: eu, labels: [linux]}"


@pytest.mark.parametrize(
    ("jobs", "name", "group"),
    [
        (f"build: {{{PINNED}}}", "build", "eu"),
        ("build: {runs-on: [linux]}", "build", ""),
        (f"build: {{name: Build it, {PINNED}}}", "Build it (3.12, arm)", "eu"),
        (f"build: {{name: 'Test ${{{{ matrix.os }}}}', {PINNED}}}", "Test linux", "eu"),
        (f"build: {{{PINNED}}}, builder: {{runs-on: linux}}", "builder", ""),
        (f"a: {{name: build, {PINNED}}}, build: {{runs-on: linux}}", "build", None),
        ("build: {runs-on: {group: '${{ vars.group }}'}}", "build", None),
        ("build: {runs-on: '${{ fromJSON(vars.runner) }}'}", "build", None),
        (f"build: {{{PINNED}}}", "other", None),
        ("build: [", "build", None),
    ],
)
def test_group_is_known_only_if_every_possible_definition_agrees(jobs, name, group):
    assert pinned_group([f"jobs: {{{jobs}}}"], name) == group
