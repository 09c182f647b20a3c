"""What an incident counts."""

from dataclasses import replace

import pytest
from support.records.situations import MEMBER, Timeline, failing, queue

from monitor.model.rescue import OwedRun, RescuedRun, RescueStage


def rerunning(*run_ids):
    """Return an outage in which GitHub has accepted the re-runs of these runs."""
    runs = (RescuedRun("acme", "acme/web", run_id, RescueStage.RERUNNING, members=(MEMBER,)) for run_id in run_ids)
    return replace(failing(), owed=tuple(OwedRun("r-1", replace(run, sent=True, accepted=True)) for run in runs))


@pytest.mark.parametrize("in_progress", [(), (2,)], ids=["all finished", "one in progress"])
def test_reruns_before_and_after_a_restart_add_up(in_progress):
    timeline = Timeline()
    timeline.at(0, rerunning(1, 2), queue())
    timeline.restart()
    timeline.at(10, rerunning(*in_progress), queue())
    assert timeline.at(20, rerunning(3), queue()).impact.reruns == 3
