"""The words that users with one cluster never read."""

import re

_WORDS = re.compile(
    r"fail(s|ed|ing)?[ -]?(over|back)|standby|\bgates?\b|\bswitch(?!-member|-cluster)|overflow"
    r"|\bactive\b|on hold|desired state|second cluster|observe mode|no healthy cluster",
    re.IGNORECASE,
)
"""``switch-member`` and ``switch-cluster`` are values of the alerts' label ``reaction``, which programs read."""


def about_failover(text: str) -> list[str]:
    """Return the lines of a text that speak of failover."""
    return [line for line in text.splitlines() if _WORDS.search(line)]
