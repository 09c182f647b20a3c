from datetime import UTC, datetime

import pytest

from monitor.model.runner_versions import RELEASED, VersionEnd, estimated_end, is_fixed, version_key, version_of

DIGEST = "sha256:759a1d94"
DAY = 86400.0


@pytest.mark.parametrize(
    ("image", "version", "fixed"),
    [
        ("ghcr.io/actions/actions-runner:2.329.0", "2.329.0", True),
        (f"ghcr.io/actions/actions-runner:2.338.2@{DIGEST}", "2.338.2", True),
        ("registry.corp:5000/mirror/actions-runner:v2.336.0-ubuntu-24.04", "2.336.0", True),
        ("ghcr.io/actions/actions-runner:latest", "", False),
        ("ghcr.io/actions/actions-runner", "", False),
        ("registry.corp:5000/runner", "", False),
        (f"ghcr.io/actions/actions-runner@{DIGEST}", "", True),
        ("registry.corp:5000/ci/runner:2026-03", "", True),
        ("registry.corp/ci/my-actions-runner:2.329.0", "2.329.0", True),
        (f"myoung34/github-runner:ubuntu-v2.333.0-noble@{DIGEST}", "2.333.0", True),
        ("registry.corp/ci/runner:2.4.0", "", True),
        ("registry.corp/runners/tools:2.333.0", "", True),
        ("", "", False),
    ],
)
def test_version_comes_from_the_image_tag(image: str, version: str, *, fixed: bool) -> None:
    assert (version_of(image), is_fixed(image)) == (version, fixed)


def test_releases_are_in_order() -> None:
    assert list(RELEASED) == sorted(RELEASED, key=version_key)
    assert list(RELEASED.values()) == sorted(RELEASED.values())


@pytest.mark.parametrize(
    ("version", "refused_since"),
    [("2.330.0", "2026-03-16"), ("2.331.0", "2026-04-29"), ("2.333.1", "2026-06-23"), ("2.336.0", "2026-11-05")],
)
def test_estimates_match_githubs_actual_end_dates(version: str, refused_since: str) -> None:
    """actions/runner#4305 and #4392, namecheap/ec2-github-runner 3.0.2, and what the endpoint returned for 2.336.0."""
    end, real = estimated_end(version), datetime.fromisoformat(refused_since).replace(tzinfo=UTC).timestamp()
    assert end is not None
    assert end.at is not None
    assert 0 <= real - end.at <= 8 * DAY
    assert not end.passed(end.at + 13 * DAY)
    assert end.passed(end.at + 14 * DAY)


def test_the_newest_release_has_no_end_and_very_old_ones_can_not_register() -> None:
    assert estimated_end([*RELEASED][-1]) is None
    assert estimated_end("2.999.0") is None
    old = estimated_end("2.320.0")
    assert old is not None
    assert old.passed(datetime(2026, 9, 29, tzinfo=UTC).timestamp())


def test_the_earlier_date_ends_a_version() -> None:
    assert VersionEnd(200.0, 100.0).at == 100.0
    assert VersionEnd(200.0, None).at == 200.0
    assert (VersionEnd().at, VersionEnd().passed(1e12)) == (None, False)
