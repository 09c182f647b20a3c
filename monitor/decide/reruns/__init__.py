"""Decide which jobs are stranded or lost, and whether, when and how their runs are re-run. Pure."""
