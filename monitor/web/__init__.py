"""Serve metrics, health checks, the JSON API and the status page over HTTP. Read-only unless ``web.actions`` is set.

A new chart on the page belongs in ``static``.
"""
