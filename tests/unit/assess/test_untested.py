"""A restart is no evidence that a member works again."""

from dataclasses import replace

import pytest
from support.assess.values import START, Daemon, observer, snapshot

from monitor.model.flow import Ledger


@pytest.mark.parametrize(("started_ago", "untested"), [(900, True), (300, False)])
def test_member_stays_untested_across_restarts_until_it_starts_a_job(started_ago, untested):
    ledger = Ledger(started_at=START - started_ago, stalled_at=START - 600)
    for _ in range(2):
        first_cycle = replace(snapshot(START), observer=observer(ledgers={"linux@east": ledger}))
        flow = Daemon().walk(first_cycle).flows["linux@east"]
        assert (flow.untested, flow.stalled_at) == (untested, START - 600)
        ledger = flow.ledger(START)
