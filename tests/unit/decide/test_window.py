"""Hours of the week."""

from datetime import UTC, datetime

import pytest

from monitor.model.fleet import Window, within


def at(text: str) -> float:
    return datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp()


@pytest.mark.parametrize(
    ("window", "inside", "outside"),
    [
        ("02:00-05:00", ["2026-03-04T02:00", "2026-03-08T04:59"], ["2026-03-04T05:00", "2026-03-04T01:59"]),
        ("Mon-Fri 09:00-16:00", ["2026-03-02T09:00", "2026-03-06T15:59"], ["2026-03-07T10:00", "2026-03-02T08:59"]),
        ("Sat,Sun 00:00-24:00", ["2026-03-07T00:00", "2026-03-08T23:59"], ["2026-03-09T00:00", "2026-03-06T23:59"]),
        ("Fri 22:00-04:00", ["2026-03-06T22:00", "2026-03-07T03:59"], ["2026-03-06T03:00", "2026-03-07T22:30"]),
        ("Sat-Mon 10:00-11:00", ["2026-03-07T10:30", "2026-03-09T10:30"], ["2026-03-10T10:30"]),
        ("mon 10:00-11:00", ["2026-03-02T10:30"], ["2026-03-03T10:30"]),
    ],
)
def test_window_contains_its_hours(window: str, inside: list[str], outside: list[str]) -> None:
    parsed = Window.parse(window)
    assert [parsed.contains(at(text)) for text in inside] == [True] * len(inside)
    assert [parsed.contains(at(text)) for text in outside] == [False] * len(outside)


def test_empty_window_is_always_open() -> None:
    assert within("", 0.0)


@pytest.mark.parametrize(
    "text", ["9-16", "Mon", "Funday 09:00-10:00", "09:00-25:00", "09:61-10:00", "09:00-09:00", "x"]
)
def test_an_invalid_window_is_reported(text: str) -> None:
    with pytest.raises(ValueError, match=r"expected|invalid time of day|same start and end time"):
        Window.parse(text)
