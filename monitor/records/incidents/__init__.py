"""Incidents: when one opens and ends, its cause, whether it pages, and the words for it."""
