"""Derive alerts from the status of a cycle, and send them to Alertmanager, Slack, PagerDuty and webhooks.

A new receiver belongs in ``receivers``.
"""
