"""Parse a time of day with its time zone, such as ``09:00 Europe/Berlin``."""

import re
from datetime import time
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError, available_timezones

PATTERN = r"^\s*([01]?\d|2[0-3]):([0-5]\d)\s+([\w+/-]{1,64})\s*$"
"""Also in the JSON schema, so that Helm refuses a value with which the daemon would not start."""


def parse_time_of_day(text: str) -> time:
    """Return the time, with its zone as ``tzinfo``.

    Raises:
        ValueError: the text has another form, or the zone is unknown.
    """
    match = re.fullmatch(PATTERN, text.strip(), re.ASCII)
    if match is None:
        raise ValueError("expected a time of day and a time zone, such as 09:00 UTC or 17:30 Europe/Berlin")
    return time(int(match[1]), int(match[2]), tzinfo=_zone(match[3]))


def _zone(name: str) -> ZoneInfo:
    """Return the zone of this name, in any case."""
    try:
        return ZoneInfo(name)
    except (ZoneInfoNotFoundError, ValueError, OSError):
        known = next((zone for zone in available_timezones() if zone.casefold() == name.casefold()), None)
    if known is None:
        raise ValueError("unknown time zone; use UTC or an IANA name such as America/New_York")
    return ZoneInfo(known)
