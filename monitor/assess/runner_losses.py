"""Decide whether a member keeps losing runners with their jobs.

The measure is the share of its runners, not their number in a period, so it holds at any traffic.
"""

from monitor.assess.shares import CLEARLY, at_least
from monitor.assess.view import MemberView, View
from monitor.model.flow import WINDOW
from monitor.model.losses import RunnerLoss

SEVERAL = 3
"""Fewest minutes in which runners were lost, which rules out a single event such as the loss of a large node."""

LOOKS_BACK = 2 * 3600.0
"""Seconds for which a loss counts: ten jobs of a pool that has five an hour (scenario K26)."""


def repeated_losses(view: View, member: MemberView) -> tuple[RunnerLoss, ...]:
    """Return the losses that show that a member keeps losing runners, oldest first; empty if it does not.

    That lasts until none was lost for ``WINDOW`` seconds and several runners have ended normally.
    """
    ends = member.memory.ends
    losses = [loss for loss in ends.losses if view.now - loss.at <= LOOKS_BACK] if ends else []
    if ends is None or not losses:
        return ()
    if view.now - losses[-1].at > WINDOW and ends.total - losses[-1].ordinal >= SEVERAL:
        return ()
    # A series is judged as of its newest loss, so that it does not flap with each job that succeeds.
    minutes: set[float] = set()
    first = None
    for index, loss in reversed(list(enumerate(losses))):
        minutes.add(loss.at // 60)
        if len(minutes) >= SEVERAL and at_least(len(losses) - index, losses[-1].ordinal - loss.ordinal + 1) >= CLEARLY:
            first = index
    return () if first is None else tuple(losses[first:])
