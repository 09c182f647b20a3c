"""A member that fails and recovers repeatedly, each time too briefly to be confirmed."""

from collections.abc import Callable
from dataclasses import replace

import pytest
from support.assess.values import (
    POLL,
    START,
    Daemon,
    cluster_obs,
    codes,
    controller,
    failing_github,
    found,
    snapshot,
    states,
)

from monitor.model.board import Snapshot
from monitor.model.signal import Answer
from monitor.model.verdict import Assessment, Health, Reaction

PERIOD = 240.0


def down(at: float, *, period: float = 60.0) -> bool:
    """The first minute of every four, from the fourth minute on."""
    return at >= START + PERIOD and (at - START) % PERIOD < period


def story(until: float, *failing: str, period: float = 60.0, daemon: Daemon | None = None) -> Assessment:
    """Fail the controllers of these clusters repeatedly, until the given number of seconds after the start."""

    def make(at: float) -> Snapshot:
        made = [
            cluster_obs(name, at, controllers=(controller(ready=0 if down(at, period=period) else 1),))
            for name in failing
        ]
        return snapshot(at, *made)

    return walk(make, until, daemon)


def walk(make: Callable[[float], Snapshot], until: float, daemon: Daemon | None = None) -> Assessment:
    daemon, at = daemon or Daemon(), START
    seen = daemon.walk(make(at))
    while at + POLL <= START + until:
        at += POLL
        seen = daemon.walk(make(at))
    return seen


def flaps(seen: Assessment) -> set[str]:
    return {name for code, name in codes(seen) if code == "Flapping"}


def test_three_short_outages_alert_and_change_no_verdict() -> None:
    assert flaps(story(2 * PERIOD + 120.0, "east")) == set()
    seen = story(3 * PERIOD + 120.0, "east")
    finding = found(seen, "Flapping", "linux@east")
    assert (finding.reaction, finding.health) == (Reaction.ALERT, Health.HEALTHY)
    assert "it failed 3 times in the last" in finding.sentence
    assert finding.since == START + PERIOD
    assert seen.member("linux@east").seen is Health.HEALTHY


def test_ongoing_outage_does_not_count_as_a_flap() -> None:
    assert flaps(story(3 * PERIOD + 30.0, "east")) == set()


def test_flapping_clears_after_an_hour() -> None:
    daemon = Daemon(pools=states("east", "west"))
    story(3 * PERIOD + 120.0, "east", daemon=daemon)
    later = START + 3 * PERIOD + 3700.0
    assert flaps(daemon.walk(snapshot(later))) == set()


def test_outage_of_all_members_is_not_flapping() -> None:
    assert flaps(story(4 * PERIOD + 120.0, "east", "west")) == set()


@pytest.mark.parametrize("answer", [Answer.BAD, Answer.UNREACHABLE])
def test_no_member_fails_while_github_is_degraded(answer: Answer) -> None:
    daemon = Daemon(pools=states("east", "west"))
    story(3 * PERIOD + 120.0, "east", daemon=daemon)
    at = START + 3 * PERIOD + 135.0
    assert flaps(daemon.walk(replace(snapshot(at, github=failing_github(at, answer))))) == set()


def test_long_outage_is_not_flapping() -> None:
    seen = story(3 * PERIOD + 120.0, "east", period=PERIOD)
    assert flaps(seen) == set()
    assert found(seen, "ControllerDown", "east")
