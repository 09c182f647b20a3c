"""The order of concurrent switches: the one with the most queued jobs goes first."""

from dataclasses import replace

import pytest
from support.act.stage import AUTOMATIC, PLANNED, SOURCE, TARGET
from support.assess import values
from support.decide.scene import EU, NOW, US, fleet, pool

from monitor.act import plan
from monitor.decide.moves import Move
from monitor.decide.pace import impacts, in_order
from monitor.model.github import QueuedJobs, Visibility
from monitor.model.switch import Access, Intent, Phase, PoolState


def test_impact_counts_queued_jobs_and_pending_runners() -> None:
    one = values.scale_set("east")
    stuck = values.cluster_obs("east", NOW, runner_sets=(values.runner_set(one, pending=3),))
    queue = {"linux": QueuedJobs("linux", 4, NOW - 60), "other": QueuedJobs("other", 9, NOW)}
    seen = values.snapshot(NOW, stuck, github=values.github_obs(NOW, queue=queue))
    assert impacts(values.fleet(), seen) == {"linux": (7, 60 - NOW)}


def test_unknown_queue_has_no_impact() -> None:
    seen = values.snapshot(NOW, github=values.github_obs(NOW, queue=None))
    assert impacts(values.fleet(), seen) == {"linux": (0, float("-inf"))}


def switch(name: str, phase: Phase = Phase.OPENING, **changes: object) -> Intent:
    here, wanted = fleet(pool(name)), Move((name,), (EU,), (US,), (TARGET,), (SOURCE,))
    access = Access(Visibility.SELECTED)
    made = plan.build(name, here, {name: PoolState(name, 0, (EU,))}, wanted, AUTOMATIC, access, (), NOW)
    return replace(made, phase=phase, **changes)  # type: ignore[arg-type]


ORDERS = {
    "most jobs first": ([switch("few"), switch("many")], ["many", "few"]),
    "of as many, who waits longest": ([switch("few"), switch("long")], ["long", "few"]),
    "open before shut": ([switch("many", Phase.SHUTTING), switch("few")], ["few", "many"]),
    "the way back before all": ([switch("many"), switch("few", Phase.ROLLING_BACK)], ["few", "many"]),
    "people's before ours": ([switch("many"), switch("few", automatic=PLANNED.automatic)], ["few", "many"]),
    "else the oldest": ([switch("quiet"), switch("calm", created_at=NOW - 1)], ["calm", "quiet"]),
}


@pytest.mark.parametrize("name", ORDERS)
def test_switches_are_sorted_by_precedence(name: str) -> None:
    intents, wanted = ORDERS[name]
    impact = {"many": (9, -NOW), "few": (1, -NOW), "long": (1, -NOW + 50)}
    assert [one.id for one in in_order(tuple(intents), impact)] == wanted
