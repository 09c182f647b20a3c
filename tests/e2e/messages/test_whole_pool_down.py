"""A pool without any working cluster pages, although its own alert suppresses those of the clusters."""

import pytest
from support.e2e.rig import AWAY, HOME, SETTLED, Rig

from monitor.model.verdict import Severity
from monitor.notify.alert import unexplained
from monitor.notify.collect import alerts_of

pytestmark = pytest.mark.anyio


class WithoutQueue(Rig):
    """Lists its pools, and reads no repository. So it can't see the jobs that no listener takes."""

    def document(self):
        document = super().document()
        document["github"]["acme"]["sentinel_repositories"] = []
        return document


@pytest.mark.parametrize(
    ("fault", "arguments"),
    [("listener_pending", {}), ("listener_missing", {"scale_set": "linux"})],
    ids=["same cause", "two causes"],
)
async def test_pool_without_any_listener_pages_while_its_queue_is_unknown(tmp_path, fault, arguments):
    rig = WithoutQueue(tmp_path)
    await rig.run(SETTLED)
    rig.world.faults.start("listener_pending", cluster=HOME)
    rig.world.faults.start(fault, cluster=AWAY, **arguments)
    status = await rig.run(600)
    delivered = unexplained(alerts_of(status, {}, status.at))
    pages = [alert.labels["alertname"] for alert in delivered if alert.severity is Severity.PAGE]
    assert pages == ["ArcMonitorSameFaultEverywhere"]
