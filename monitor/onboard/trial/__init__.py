"""Test what a failover assumes against the operator's own GitHub, with scratch runner groups and a canary.

Everything that a trial creates is listed in ``scratch``, which also removes it.
"""
