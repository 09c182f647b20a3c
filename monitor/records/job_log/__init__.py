"""The job log, with one stored row for each finished job: how rows are completed, written and read."""
