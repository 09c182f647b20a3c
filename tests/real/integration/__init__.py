"""Whole processes against real components. A package, so that its tests can share what takes long to start."""
