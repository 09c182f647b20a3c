"""Workflow runs: search them, read their jobs and how those ended, and cancel, re-run or start them."""
