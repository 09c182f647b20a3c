"""Fixtures for the GitHub tests."""

import pytest
from support.github.scripted import TOKEN, ScriptedClient, bench


@pytest.fixture(autouse=True)
def token(monkeypatch: pytest.MonkeyPatch) -> str:
    """The environment holds a token."""
    monkeypatch.setenv("ARC_TEST_TOKEN", TOKEN)
    return TOKEN


@pytest.fixture
def scene(token: str) -> ScriptedClient:  # noqa: ARG001 - the token has to be there first
    """A client on a scripted GitHub."""
    return bench()
