"""Fixtures for the tests in this folder."""

from support.onboard.fixtures import open_site

__all__ = ["open_site"]
