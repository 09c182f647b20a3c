"""Parse and format durations, sizes, percentages and prices."""

import re
from decimal import Decimal, InvalidOperation

PATTERN = r"^(\d+(\.\d+)?(ms|s|m|h|d)?|(\d+(\.\d+)?(ms|s|m|h|d))+)$"
EXPECTED = "a duration such as 250ms, 15s, 2m, 1h or 1h30m, or a number of seconds"
LONGEST = 366 * 86400.0
SHORTEST = 0.1
"""Seconds; a smaller value is probably a mistake, such as 5ms for 5m."""

TOKEN = re.compile(r"gh[a-z]_|github_pat_")

_UNITS = {"d": 86400.0, "h": 3600.0, "m": 60.0, "s": 1.0, "ms": 0.001}
_PART = re.compile(r"(\d+(?:\.\d+)?)(ms|s|m|h|d)?", re.ASCII)
_WHOLE = re.compile(PATTERN, re.ASCII)
_SPELLED_OUT = re.compile(
    r"(\d+(?:[.,]\d+)?)\s*(ms|milliseconds?|seconds?|secs?|s|minutes?|mins?|m|hours?|hrs?|h|days?|d)(?![a-z])",
    re.IGNORECASE,
)
_WORDS = {"ms": "ms", "millisecond": "ms", "milliseconds": "ms"}


def parse_duration(text: str) -> float:
    """Return the seconds in ``text``; a number without a unit is seconds.

    Raises:
        ValueError: it is not a duration, below a tenth of a second or longer than a year; the message is one sentence.
    """
    written = text.strip()
    if not _WHOLE.match(written):
        likely = _likely(written)
        hint = f"; did you mean {likely}?" if likely else ""
        raise ValueError(f"expected {EXPECTED}, found {shortened(written)}{hint}")
    seconds = sum(float(number) * _UNITS[unit or "s"] for number, unit in _PART.findall(written))
    if seconds > LONGEST:
        raise ValueError(f"expected at most a year, found {shortened(written)}")
    if 0 < seconds < SHORTEST:
        raise ValueError(
            f"expected at least {format_duration(SHORTEST)}, found {shortened(written)}; for minutes, use m"
        )
    return round(seconds, 6)


def _likely(written: str) -> str:
    """Return the duration that was probably meant by ``5 min``, ``1,5h`` or ``PT5M``; empty if that is unclear."""
    parts = _SPELLED_OUT.findall(written)
    rest = _SPELLED_OUT.sub("", written.upper().removeprefix("PT") if written[:2].upper() == "PT" else written)
    if not parts or rest.strip(" ,"):
        return ""
    text = "".join(f"{number.replace(',', '.')}{_WORDS.get(unit.lower(), unit.lower()[:1])}" for number, unit in parts)
    return text if _WHOLE.match(text) else ""


def format_duration(seconds: float) -> str:
    """Return ``seconds`` in the shortest form with whole units, which ``parse_duration`` can read."""
    if seconds <= 0:
        return "0s"
    if seconds < 1 or seconds != int(seconds):
        return _number(seconds * 1000, "ms") if seconds < 60 else _number(seconds, "s")
    rest, parts = int(seconds), []
    for unit in ("h", "m", "s"):
        count, rest = divmod(rest, int(_UNITS[unit]))
        if count:
            parts.append(f"{count}{unit}")
    return "".join(parts)


def shortened(text: str) -> str:
    """Return ``text`` quoted for a message: without control characters, shortened, and never a GitHub token."""
    if TOKEN.search(text):
        return "something that looks like a token"
    return repr(text if len(text) <= 40 else f"{text[:37]}...")


def _number(value: float, unit: str) -> str:
    return f"{round(value, 6):f}".rstrip("0").rstrip(".") + unit


# pydantic's ByteSize would read "1,5GiB" as one byte.
SIZE_PATTERN = r"^([0-9]{1,15})(KiB|MiB|GiB|TiB)?$"
_SIZE = re.compile(SIZE_PATTERN, re.ASCII)
_SIZE_UNITS = (None, "KiB", "MiB", "GiB", "TiB")


def parse_size(text: str) -> int:
    """Return the number of bytes in ``text``.

    Raises:
        ValueError: it is not a size, or zero; the message is one sentence.
    """
    match = _SIZE.match(text.strip())
    if match is None or not int(match[1]):
        raise ValueError(f"expected a size such as 512MiB or 1GiB, found {text.strip()[:40]!r}")
    return int(match[1]) << (10 * _SIZE_UNITS.index(match[2]))


def format_size(size: int) -> str:
    """Return ``size`` in the shortest exact form, which ``parse_size`` can read."""
    for power in range(len(_SIZE_UNITS) - 1, 0, -1):
        if size and size % (1 << 10 * power) == 0:
            return f"{size >> 10 * power}{_SIZE_UNITS[power]}"
    return str(size)


_CURRENCY = r"(?:[A-Z]{0,2}[$€£¥₹]|[A-Z]{3})"
CURRENCY_PATTERN = rf"^{_CURRENCY}?$"
_AROUND_PRICE = re.compile(rf"^{_CURRENCY}\s*(?=[\d.])|(?<=\d)\s*{_CURRENCY}$")
_THOUSANDS_OR_DECIMALS = re.compile(r"[1-9]\d{0,2},\d{3}")


def parse_percent(text: str) -> Decimal:
    """Return the number in ``99.5``, ``99.5%`` or ``99,5``.

    Raises:
        ValueError: it is not a percentage; the message is one sentence.
    """
    return _decimal(text.strip().removesuffix("%"), f"expected a percentage such as 99.5, found {shortened(text)}")


def parse_price(text: str) -> Decimal:
    """Return the amount in ``0.12``, ``$0.12`` or ``0,12 EUR``.

    Raises:
        ValueError: it is not a price, or its comma is ambiguous; the message is one sentence.
    """
    amount = _AROUND_PRICE.sub("", text.strip())
    if _THOUSANDS_OR_DECIMALS.fullmatch(amount):
        raise ValueError(
            f"the comma in {shortened(text)} is ambiguous; write {amount.replace(',', '')} or"
            f" {amount.replace(',', '.')}"
        )
    return _decimal(amount, f"expected the price of one hour, such as 0.12, found {shortened(text)}")


def currency_of(price: str) -> str:
    """Return the symbol or the code in ``$0.12`` or ``0,12 EUR``; an empty text if there is none."""
    found = _AROUND_PRICE.search(price.strip())
    return found[0].strip() if found else ""


def _decimal(text: str, problem: str) -> Decimal:
    try:
        number = Decimal(text.replace(",", "."))
    except InvalidOperation:
        raise ValueError(problem) from None
    if not number.is_finite():
        raise ValueError(problem)
    return number
