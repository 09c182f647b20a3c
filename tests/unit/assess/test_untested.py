"""Neither a restart nor an unwanted runner is evidence that a member works again."""

from dataclasses import replace

import pytest
from support.assess.values import START, Daemon, cluster_obs, observer, runner_set, scale_set, snapshot

from monitor.model.flow import Ledger


@pytest.mark.parametrize(("started_ago", "untested"), [(900, True), (300, False)])
def test_member_stays_untested_across_restarts_until_it_starts_a_job(started_ago, untested):
    ledger = Ledger(started_at=START - started_ago, stalled_at=START - 600)
    for _ in range(2):
        first_cycle = replace(snapshot(START), observer=observer(ledgers={"linux@east": ledger}))
        flow = Daemon().walk(first_cycle).flows["linux@east"]
        assert (flow.untested, flow.stalled_at) == (untested, START - 600)
        ledger = flow.ledger(START)


@pytest.mark.parametrize(("wanted", "started"), [(0, False), (1, True)])
def test_more_running_runners_are_a_job_start_only_if_one_is_wanted(wanted, started):
    daemon, at = Daemon(), START + 15
    daemon.walk(snapshot(START))
    counted = runner_set(scale_set("east"), desired=wanted, current=2, running=2)
    seen = daemon.walk(snapshot(at, cluster_obs("east", at, runner_sets=(counted,))))
    assert (seen.flows["linux@east"].started_at == at) == started
