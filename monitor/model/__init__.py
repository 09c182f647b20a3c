"""Immutable values and enums that all packages share. Pure: no IO, clock, logging or randomness.

It imports no other package. Fields and enum values that are stored must keep their names.
"""
