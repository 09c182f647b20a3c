"""Fixtures for the tests in this folder."""

from support.cli.fixtures import here, served

__all__ = ["here", "served"]
