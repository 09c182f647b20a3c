"""Reading the ``workflow_dispatch`` inputs from a workflow file."""

import pytest

from monitor.observe.github.runs.control import inputs_taken

FILES: dict[str, frozenset[str] | None] = {
    "on: push": None,
    "on: workflow_dispatch": frozenset(),
    "on: [push, workflow_dispatch]": frozenset(),
    "on: [push]": None,
    "on: {push: {}}": None,
    "on: {workflow_dispatch: }": frozenset(),
    "on: {workflow_dispatch: {inputs: {runs_on: {required: true}, runner_group: {}}}}": frozenset(
        {"runs_on", "runner_group"}
    ),
    '"on": {workflow_dispatch: {inputs: {runs_on: {}}}}': frozenset({"runs_on"}),
    "on: {workflow_dispatch: {inputs: [runs_on]}}": frozenset(),
    "jobs: {}": None,
    "- a list": None,
    "on: [": None,
    "": None,
}


@pytest.mark.parametrize("text", FILES)
def test_inputs_are_read_from_the_workflow_file(text: str) -> None:
    assert inputs_taken(text) == FILES[text]
