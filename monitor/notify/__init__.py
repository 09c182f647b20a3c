"""Derive alerts from the status of a cycle, and send them to Alertmanager, Slack, PagerDuty and webhooks.

Each cycle, ``present`` says which alerts are open, and ``audiences`` which of them a receiver should have. ``delivery``
sends the difference to what that receiver has accepted, and ``sent_log`` stores it for the next process.

A new receiver belongs in ``receivers``.
"""
