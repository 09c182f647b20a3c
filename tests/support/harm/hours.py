"""Random hours with two or three ordinary faults in either region, with the recommended settings."""

from random import Random

import msgspec

from monitor.demo.scenario import Scenario

_PENDING = ({"fault": "runners_pending"}, {"fault": "runners_pending", "reason": "ImagePullBackOff"})
_OTHER_FAULTS = (
    {"fault": "controller_down"},
    {"fault": "nodes_full", "runners": 2},
    {"fault": "listener_pending"},
    {"fault": "api_unreachable"},
    {"fault": "jobs_slow", "factor": 6},
)
_STANDBY = {"policy": {"overflow": "on-load", "rescue": "auto"}}
_ACTIVE_ACTIVE = {"policy": {"serve": "all", "rescue": "auto"}, "layout": "active-active"}


def with_recommended(scenario: Scenario) -> Scenario:
    """Return a scenario with the recommended settings, as far as it has none of its own."""
    fleet = msgspec.structs.replace(scenario.fleet, policy=_STANDBY["policy"] | scenario.fleet.policy)
    return msgspec.structs.replace(scenario, fleet=fleet)


def hour(seed: int, number: int) -> Scenario:
    """Return one hour of a seed; every third is active/active. It has no expectations of its own."""
    random, timeline, at = Random(f"{seed}:{number}"), [], 0  # noqa: S311 - hours must repeat
    faults = [{"fault": "region_dark"}, random.choice(_PENDING), *_OTHER_FAULTS]
    for fault in random.sample(faults, random.choice((2, 2, 3))):
        cluster = random.choice(("eu-west", "us-east")) if timeline else "eu-west"
        timeline.append({"at": at, **fault, "cluster": cluster})
        if random.random() < 0.7:
            timeline.append({"at": at + random.choice((60, 180, 420, 720)), "clear": fault["fault"]})
        at += random.choice((120, 300, 600, 900))
    timeline.sort(key=lambda event: event["at"])
    document = {
        "id": f"{seed}:{number}",
        "title": "A random hour with several faults",
        "why": "Users must not be worse off than without the daemon.",
        "fleet": {"jobs_every": "15s", **(_ACTIVE_ACTIVE if number % 3 == 2 else _STANDBY)},
        "timeline": [event | {"at": f"{event['at']}s"} for event in timeline],
        "lasts": f"{timeline[-1]['at'] + 300}s",
        "expect": {},
        "never": {},
        "allow": {"switches": True},
        "sources": ["random"],
    }
    return msgspec.convert(document, Scenario)
