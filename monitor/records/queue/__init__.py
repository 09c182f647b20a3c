"""The record of unfinished jobs: what is queued, stranded or owed a re-run now, and the runners that are up."""
