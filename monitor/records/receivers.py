"""The words for a receiver of notifications that keeps refusing them, for the checklist, the headline and its alert."""

from collections.abc import Iterable
from typing import Final

from monitor.model.records import Chore
from monitor.model.status import Delivery, Status
from monitor.model.text import full_stop, one_line, span
from monitor.model.verdict import Severity

NOT_DELIVERED: Final = "NotifyFailing"
"""Code of the item on the checklist."""

TITLE: Final = "Notifications aren't being delivered"
NEXT_STEP: Final = "Check the receiver's URL or key, then run `arc-monitor check --send-test`"

_NAMES = {"slack": "Slack", "pagerduty": "PagerDuty"}


def receiver_name(receiver: str) -> str:
    """Return a receiver's name for people. An Alertmanager is identified by its URL."""
    return f"Alertmanager {receiver}" if "://" in receiver else _NAMES.get(receiver, receiver)


def refusing(deliveries: Iterable[Delivery]) -> list[Delivery]:
    """Return the receivers that have accepted nothing for some minutes, although it was tried."""
    return [delivery for delivery in deliveries if delivery.refusal and delivery.refusal.persists]


def refusal_sentence(delivery: Delivery, now: float) -> str:
    """Return for how long a receiver has failed, and its last answer."""
    if (refusal := delivery.refusal) is None:
        return ""
    name, answer = receiver_name(delivery.receiver), full_stop(one_line(refusal.answer))
    return f"Messages to {name} have failed for {span(now - refusal.since)}. Last error: {answer}"


def refusals_text(status: Status) -> str:
    """Return the sentences for all receivers that keep refusing; empty if there is none."""
    return " ".join(refusal_sentence(delivery, status.at) for delivery in refusing(status.deliveries))


def whole_checklist(status: Status) -> tuple[Chore, ...]:
    """Return the checklist, led by the receivers that keep refusing. Those are known only after the cycle."""
    failing = refusing(status.deliveries)
    if not failing:
        return status.records.checklist
    chore = Chore(
        code=NOT_DELIVERED,
        title=TITLE,
        severity=Severity.TICKET,
        subjects=tuple(receiver_name(delivery.receiver) for delivery in failing),
        detail=refusals_text(status),
        next_step=NEXT_STEP,
        since=min(delivery.refusal.since for delivery in failing if delivery.refusal),
    )
    return (chore, *status.records.checklist)
