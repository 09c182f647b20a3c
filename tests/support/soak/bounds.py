"""What users may expect, in seconds. The judge takes no number from the product, so that no setting can move these."""

GRACE = 70.0
"""An observer that polls every 30 seconds can't detect a change sooner."""

OPEN_WITHIN = 420.0
"""From the first job that a failed member keeps waiting until a healthy member accepts jobs."""

CLOSE_WITHIN = 600.0
"""From the same moment until the failed member accepts no more jobs."""

REOPEN_WITHIN = 600.0
"""From the end of its backlog until a member that was closed to shed load accepts jobs again."""

USUAL_WAIT = 60.0
"""A job that starts within this time has not waited, as far as its author is concerned."""

BACKLOG = 30.0
"""A member has a backlog if one of its jobs has been queued for this long."""

LONG_WAIT = 300.0
"""A queue time that has to be reported."""

RECENT = 600.0
"""A fault may be blamed for this long after its end, and a page is needed if users suffer this close to it."""

LATER = 4 / 3
"""Factor for the limits on switches when the store, name servers or other surroundings are slow."""

UNDECLARED = 900.0
"""Extra time for a fault that only GitHub's side shows, which may be GitHub's own; twice that without a status page."""

FAILED_WITHIN, LOST_WITHIN, MANY_FAILED = 300.0, 900.0, 12
"""More jobs than this that fail, or lose their runner, in such a time without a success are no accident."""

LONG_POLL = 50.0
"""A healthy listener may log nothing for this long, while it waits for a message."""
