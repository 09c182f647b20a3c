"""A page is an error unless jobs are late or failing, a pool could not start one, or the daemon can't work."""

from collections.abc import Iterator

from support.harm.judge import DELAYED
from support.truth.case import LAG, Case
from support.truth.happened import ActualEvents, Queue
from support.truth.said import Reported


def needless_pages(said: Reported, happened: ActualEvents) -> Iterator[Case]:
    """Yield the urgent messages that had no such reason, on any channel."""
    late = Queue((wait for wait in happened.waits if wait.routable), DELAYED)
    for message in (message for message in said.messages if message.urgent):
        since, at = message.at - LAG, message.at
        failing = any(since <= job.harmed_at <= at for job in happened.attempts)
        if not (late.most(since, at) or failing):
            yield Case("needless page", at, f"{message.channel}: {message.text.splitlines()[0]}")
