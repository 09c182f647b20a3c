"""Run a test against a mutant, in a pytest process of its own in which this module is a plugin."""

import os
import subprocess
import sys
from importlib import import_module

import pytest
from support.paths import ROOT

_MUTANT = "ARC_MONITOR_MUTANT"
"""Environment variable with the module that has the list ``MUTANTS``, and an index into it."""


def assert_caught(test, module, index):
    """Assert that an assertion of the test with this node id fails with ``MUTANTS[index]`` of ``module``."""
    command = [sys.executable, "-m", "pytest", "-qx", "-p", __name__, "-p", "no:cacheprovider", test]
    environment = os.environ | {_MUTANT: f"{module} {index}", "GITHUB_OPENAPI": ""}  # it takes seconds to load
    done = subprocess.run(command, cwd=ROOT, env=environment, capture_output=True, text=True, check=False)
    assert done.returncode == pytest.ExitCode.TESTS_FAILED, done.stdout + done.stderr


@pytest.fixture(autouse=True)
def mutated(monkeypatch):
    module, index = os.environ[_MUTANT].split()
    import_module(module).MUTANTS[int(index)].patch(monkeypatch)


def pytest_exception_interact(call):
    """Don't count a crash as detection: it usually means that the mutant no longer fits the code."""
    if not call.excinfo.errisinstance((AssertionError, pytest.fail.Exception)):
        pytest.exit(f"the mutant crashed: {call.excinfo.getrepr()}", pytest.ExitCode.INTERNAL_ERROR)
