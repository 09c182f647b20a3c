"""Versions of GitHub's runner: which one an image contains, and until when GitHub accepts it."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta
from functools import lru_cache

from monitor.model.text import day
from monitor.model.urls import GitHubUrl

_IMAGE = re.compile(r"(?:^|/)actions-runner:v?(\d{1,4}\.\d{1,5}\.\d{1,4})(?:-[\w.-]+)?(?:@sha256:\w+)?$")
_DERIVED = re.compile(r"runner[^:/]*:(?:[\w.-]*[_.-])?v?(2\.[3-9]\d\d\.\d{1,2})(?:[_.-][\w.-]*)?(?:@sha256:\w+)?$")
_VERSION = re.compile(r"\d{1,4}\.\d{1,5}\.\d{1,4}")
_FLOATING = frozenset({"", "latest"})

MINIMUM = "2.329.0"
"""Older runners can't register since ``MINIMUM_SINCE`` (GitHub's changelog of 2026-06-12 and 2026-09-28)."""
MINIMUM_SINCE = datetime(2026, 9, 29, tzinfo=UTC).timestamp()

RELEASED: Mapping[str, str] = {
    "2.329.0": "2025-10-14",
    "2.330.0": "2025-11-19",
    "2.331.0": "2026-01-09",
    "2.332.0": "2026-02-25",
    "2.333.0": "2026-03-18",
    "2.333.1": "2026-03-27",
    "2.334.0": "2026-04-21",
    "2.335.0": "2026-06-08",
    "2.335.1": "2026-06-10",
    "2.336.0": "2026-07-20",
    "2.337.0": "2026-08-26",
    "2.338.0": "2026-10-06",
    "2.338.1": "2026-10-22",
    "2.338.2": "2026-10-26",
}
"""Dates of the releases of ``actions/runner``, oldest first."""
NEWEST = tuple(RELEASED)[-1]

SERVERS: Mapping[tuple[int, int], str] = {
    (3, 9): "2.303.0",
    (3, 10): "2.304.0",
    (3, 11): "2.309.0",
    (3, 12): "2.311.0",
    (3, 13): "2.314.1",
    (3, 14): "2.317.0",
    (3, 15): "2.319.1",
    (3, 16): "2.321.0",
    (3, 17): "2.322.0",
    (3, 18): "2.324.0",
    (3, 19): "2.328.0",
    (3, 20): "2.330.0",
    (3, 21): "2.331.0",
    (3, 22): "2.334.0",
}
"""Oldest runner that each release of GitHub Enterprise Server accepts (its documentation, page "all releases")."""
_AFTER_NEXT = timedelta(days=63)
"""GitHub ended 2.330.0 to 2.336.0 between 63 and 71 days after the next release; its documents promise 30."""
_MARGIN = timedelta(days=14).total_seconds()


RunnerVersions = Mapping[str, float]
"""Runner versions, each with the time of its newest refused runner, 0 if none; responses from before it are stale."""


@dataclass(frozen=True, slots=True)
class VersionEnd:
    """Until when GitHub accepts a runner version; None where it has set no date.

    Attributes:
        registration_at: from then on, runners of this version can't register.
        runtime_at: from then on, they get no jobs.
        estimated: GitHub returned no data; the date is derived from the release dates.
        answered_at: when GitHub responded.
    """

    registration_at: float | None = None
    runtime_at: float | None = None
    estimated: bool = False
    answered_at: float = field(default=0.0, compare=False)

    @property
    def at(self) -> float | None:
        """The earlier of both dates: each runner of ARC registers and then runs one job."""
        return min((at for at in (self.registration_at, self.runtime_at) if at is not None), default=None)

    @property
    def day(self) -> str:
        """The earlier date, for display; empty if there is none."""
        return "" if self.at is None else f"{'about ' if self.estimated else ''}{day(self.at)}"

    def passed(self, now: float) -> bool:
        """Return whether GitHub refuses the version now; an estimated date must be exceeded by two weeks."""
        return self.at is not None and now >= self.at + (_MARGIN if self.estimated else 0.0)


@lru_cache(maxsize=4096)
def version_of(image: str) -> str:
    """Return the runner version that an image's tag names; empty if it names none, like ``latest``.

    A copy of GitHub's image ``actions-runner`` in another registry keeps its tag. The tags of other runner images often
    contain the version too, such as ``github-runner:2.333.0-ubuntu-noble``.
    """
    found = _IMAGE.search(image) or _DERIVED.search(image)
    return found[1] if found else ""


def is_version(text: str) -> bool:
    """Return whether a text is a runner version such as ``2.338.2``."""
    return _VERSION.fullmatch(text) is not None


def version_key(version: str) -> tuple[int, ...]:
    """Return the numbers in a version, for comparison."""
    return tuple(int(part) for part in re.findall(r"\d+", version))


@lru_cache(maxsize=4096)
def is_fixed(image: str) -> bool:
    """Return whether an image has a tag or digest that names the same content everywhere, unlike ``latest``."""
    name = image.rpartition("/")[2]
    return "@" in name or name.partition(":")[2] not in _FLOATING


@lru_cache(maxsize=4096)
def enforced(config_url: str) -> bool:
    """Return whether a scale set's GitHub refuses old versions by date; GitHub Enterprise Server does not."""
    try:
        return GitHubUrl.parse(config_url).hosted
    except ValueError:
        return False


@lru_cache(maxsize=64)
def oldest_accepted(server: str) -> str:
    """Return the oldest runner version that a release of GitHub Enterprise Server accepts; empty if unknown.

    A release that is newer than the known ones accepts no older runners than they do.
    """
    release = version_key(server)[:2]
    return next((SERVERS[known] for known in sorted(SERVERS, reverse=True) if known <= release), "")


@lru_cache(maxsize=256)
def estimated_end(version: str) -> VersionEnd | None:
    """Estimate when github.com ends a version, from the releases' dates; None for the newest known and later ones."""
    own = version_key(version)
    if own < version_key(MINIMUM):
        return VersionEnd(registration_at=MINIMUM_SINCE)
    following = next((date for other, date in RELEASED.items() if version_key(other) > own), None)
    if following is None:
        return None
    end = datetime.fromisoformat(following).replace(tzinfo=UTC) + _AFTER_NEXT
    return VersionEnd(runtime_at=end.timestamp(), estimated=True)
