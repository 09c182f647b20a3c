"""The plan of ``arc-monitor setup``: from what is installed to tested failover. Pure; the command reads and writes.

``survey`` holds what was found, ``target`` decides where each scale set belongs, and ``plan`` lists the steps between.
"""
