"""The headlines between the loss of a region and its failover."""

from pathlib import Path

import pytest
from support.e2e.play import play

from monitor.demo.scenario import named
from monitor.model.status import Status
from monitor.model.verdict import Health, Subject, SubjectKind
from monitor.status.headline import headline

pytestmark = [pytest.mark.anyio, pytest.mark.full]
LOST = Subject(SubjectKind.CLUSTER, "eu-west")


async def test_lost_region_leads_the_headline_and_is_not_called_low_urgency_before_confirmation(tmp_path: Path) -> None:
    shown: dict[tuple[str, str], None] = {}

    def collect(status: Status) -> None:
        verdict = status.assessment.verdicts[LOST]
        if verdict.finding is not None and verdict.health is not Health.FAILED and not status.running:
            found = headline(status)
            # Once a job is queued, the title counts it, and the sentence names the cause.
            shown[found.sentence.partition(". ")[0] if found.incident else found.title, found.attention] = None

    # The standby is still recovering from its installation when the region is lost.
    await play(named("F1"), tmp_path, look=collect)
    assert list(shown) == [("No data from eu-west", "none"), ("Cluster eu-west (region eu) is down", "none")]
