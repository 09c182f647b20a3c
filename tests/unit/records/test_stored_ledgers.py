"""Job counts that a machine with another clock has stored."""

import pytest

from monitor.model.flow import NO_LEDGER, KeptTally, Ledger
from monitor.records.history import not_in_the_future

STORED_AT = 10_000.0
LEDGER = Ledger(
    9_990.0, KeptTally(recent=((9_900, 3),), usual=((9_000, 40),)), shared_queue=(9_995,), stalled_at=9_999.0
)


@pytest.mark.parametrize("now", [STORED_AT, STORED_AT + 7200.0])
def test_ledger_from_the_past_is_unchanged(now):
    assert not_in_the_future({"linux@eu": LEDGER}, STORED_AT, now) == {"linux@eu": LEDGER}


def test_ledger_from_the_future_keeps_its_counts_and_the_order_of_its_times():
    ledgers = not_in_the_future({"linux@eu": LEDGER, "linux@us": NO_LEDGER}, STORED_AT, STORED_AT - 7200.0)
    jobs = KeptTally(recent=((2_700, 3),), usual=((1_800, 40),))
    assert ledgers["linux@eu"] == Ledger(2_790.0, jobs, shared_queue=(2_795,), stalled_at=2_799.0)
    assert ledgers["linux@us"] == NO_LEDGER
