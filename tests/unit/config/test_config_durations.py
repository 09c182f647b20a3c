"""Durations: what people write, and what is shown of it."""

import re

import pytest
from hypothesis import given
from hypothesis import strategies as st

from monitor.config import format_duration, parse_duration


@pytest.mark.parametrize(
    ("text", "seconds"),
    [
        ("15s", 15.0),
        ("2m", 120.0),
        ("1h", 3600.0),
        ("250ms", 0.25),
        ("15", 15.0),
        ("0.5", 0.5),
        ("1.5h", 5400.0),
        ("1h30m", 5400.0),
        ("1d", 86400.0),
        ("0", 0.0),
        (" 7s ", 7.0),
    ],
)
def test_a_duration_is_seconds(text: str, seconds: float) -> None:
    assert parse_duration(text) == seconds


@pytest.mark.parametrize(
    "text", ["", "s", "15 s", "15sec", "-1s", "1h30", "12:30", "1e3", "inf", "nan", "٣s", "15s\nx"]
)
def test_an_invalid_duration_is_answered_with_examples(text: str) -> None:
    with pytest.raises(ValueError, match="expected a duration such as 250ms, 15s, 2m"):
        parse_duration(text)


@pytest.mark.parametrize(
    ("text", "meant"),
    [
        ("5 min", "; did you mean 5m?"),
        ("5 minutes 30 sec", "; did you mean 5m30s?"),
        ("PT1H30M", "; did you mean 1h30m?"),
        ("1,5h", "; did you mean 1.5h?"),
        ("5M", "; did you mean 5m?"),
        ("100 ms", "; did you mean 100ms?"),
        ("5 months", "'5 months'"),
        ("soon", "'soon'"),
    ],
)
def test_spelled_out_duration_gets_a_suggestion(text: str, meant: str) -> None:
    with pytest.raises(ValueError, match=f"{re.escape(meant)}$"):
        parse_duration(text)


@pytest.mark.parametrize(("text", "expected"), [("9999h", "at most a year"), ("5ms", "at least 100ms")])
def test_implausible_duration_is_rejected(text: str, expected: str) -> None:
    with pytest.raises(ValueError, match=expected):
        parse_duration(text)


@pytest.mark.parametrize(
    ("seconds", "text"),
    [
        (0.0, "0s"),
        (0.25, "250ms"),
        (7.5, "7500ms"),
        (70.0, "1m10s"),
        (3600.0, "1h"),
        (90061.0, "25h1m1s"),
        (60.5, "60.5s"),
    ],
)
def test_a_duration_is_shown_in_whole_units(seconds: float, text: str) -> None:
    assert format_duration(seconds) == text


@given(st.integers(100, 366 * 86400 * 1000))
def test_formatted_duration_parses_back(milliseconds: int) -> None:
    seconds = milliseconds / 1000
    assert parse_duration(format_duration(seconds)) == pytest.approx(seconds, abs=1e-6)
