"""Carry out decisions and operators' requests: switches, gate corrections and re-runs.

Whatever the daemon writes to GitHub belongs here. An intent is stored before any request is sent.
"""
