"""Which tickets the configuration mutes. Callers ask only about tickets, so no page is ever muted."""

from collections.abc import Sequence

from monitor.model.member_name import pool_of
from monitor.model.mute import Mute, mute_for
from monitor.model.status import Status
from monitor.model.verdict import Subject, SubjectKind
from monitor.records.alert_names import EXPLAINS_OTHERS, alert_of_finding


def can_be_muted(code: str) -> bool:
    """Return False for a ticket that inhibits other alerts, because those would be sent in its place."""
    return alert_of_finding(code) not in EXPLAINS_OTHERS


def is_muted(status: Status, code: str, pools: Sequence[str]) -> bool:
    """Return whether a ticket is muted for all of its pools. An empty name stands for no pool."""
    return can_be_muted(code) and all(mute_for(status.fleet.mutes, code, pool, status.at) for pool in pools or [""])


def mute_of(status: Status, code: str, subject: Subject) -> Mute | None:
    """Return the entry that mutes a ticket about a subject, if any."""
    pool = subject.name if subject.kind is SubjectKind.POOL else pool_of(subject.name)
    return mute_for(status.fleet.mutes, code, pool, status.at) if can_be_muted(code) else None
