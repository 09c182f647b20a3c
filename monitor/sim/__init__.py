"""Simulate GitHub, its status page and clusters with ARC, for the demo and for tests.

Facts about how the real systems behave belong here, with their source. The package imports no daemon logic.
"""
