"""Fixtures for the tests in this folder."""

from support.cli.fixtures import here, served
from support.onboard.fixtures import open_site

__all__ = ["here", "open_site", "served"]
