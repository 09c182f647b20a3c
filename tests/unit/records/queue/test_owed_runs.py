"""When a re-run that GitHub has accepted is overdue."""

import pytest
from support.records.situations import HEALTHY, MEMBER, NOW, with_flow

from monitor.model.rescue import RescuedRun, RescueStage
from monitor.model.service import Service
from monitor.records.queue.owed_runs import is_overdue

QUEUED = RescuedRun("acme", "acme/web", 1, RescueStage.RERUNNING, members=(MEMBER,), since=NOW - 800.0, accepted=True)


@pytest.mark.parametrize(
    ("service", "waiting", "kept_up_since", "overdue"),
    [
        pytest.param(Service.FULL, 3, None, False, id="behind other jobs"),
        pytest.param(Service.SERVING, 0, NOW - 15.0, False, id="the queue has just emptied"),
        pytest.param(Service.SERVING, 0, NOW - 120.0, True, id="no queue for two minutes"),
        pytest.param(Service.STALLED, 3, None, True, id="nothing starts"),
    ],
)
def test_rerun_is_overdue_unless_a_queue_explains_its_wait(service, waiting, kept_up_since, overdue):
    status = with_flow(HEALTHY, service=service, waiting=waiting, kept_up_since=kept_up_since)
    assert is_overdue(QUEUED, status) is overdue
