"""Fixtures for the tests that run the guides."""

import pytest
from support.cli.site import new_world
from support.guides.sandbox import booted
from support.guides.steps import RUN
from support.guides.terminal import Guide


@pytest.fixture
def guide(request, tmp_path):
    """The commands that ``RUN`` lists for this test. It is an error to leave one out."""
    made = Guide(tmp_path, RUN[request.node.originalname])
    failed = request.session.testsfailed
    yield made
    assert made.left == [] or request.session.testsfailed > failed


@pytest.fixture
def sandbox(guide):
    """A disposable machine without outside network, in which the guide's commands run as root."""
    with booted(guide) as made:
        yield made


@pytest.fixture
def served(guide):
    """A simulated fleet with the pool ``linux``, to which ``gh`` is logged in."""
    with new_world(("linux",)) as world:
        guide.log_in(world)
        yield world
