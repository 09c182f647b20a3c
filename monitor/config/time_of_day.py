"""Parse a time of day with its time zone, such as ``09:00 Europe/Berlin``."""

import re
from datetime import time
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

_FORM = re.compile(r"([01]?\d|2[0-3]):([0-5]\d)\s+([\w+/-]{1,64})", re.ASCII)


def parse_time_of_day(text: str) -> time:
    """Return the time, with its zone as ``tzinfo``.

    Raises:
        ValueError: the text has another form, or the zone is unknown.
    """
    match = _FORM.fullmatch(text.strip())
    if match is None:
        raise ValueError("expected a time of day and a time zone, such as 09:00 UTC or 17:30 Europe/Berlin")
    try:
        zone = ZoneInfo(match[3])
    except (ZoneInfoNotFoundError, ValueError, OSError):
        raise ValueError("unknown time zone; use UTC or an IANA name such as America/New_York") from None
    return time(int(match[1]), int(match[2]), tzinfo=zone)
