"""Fixtures for tests of ``setup``."""

import pytest
from support.onboard.site import CONFLICT, SetupRig


@pytest.fixture
async def open_site(tmp_path, monkeypatch):
    """Return a function that builds a site, in which jobs have been running for two minutes."""
    sites = []

    async def make(world=CONFLICT):
        sites.append(SetupRig(tmp_path, monkeypatch, world))
        await sites[-1].wait(120.0)
        return sites[-1]

    yield make
    for site in sites:
        await site.close()
