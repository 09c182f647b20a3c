"""The samples of busy runners that show which repositories use a pool."""

import pytest
from structlog.contextvars import get_contextvars
from support.e2e.rig import HOME, Rig

from monitor.model.errors import Transient
from monitor.observe.kubernetes.probe import KubernetesProbe

pytestmark = pytest.mark.anyio


async def test_sample_is_logged_as_a_poll_of_its_cluster(tmp_path, monkeypatch):
    polls = set()

    async def fail(_):
        polls.add(get_contextvars().get("poll"))
        raise Transient("connection reset")

    monkeypatch.setattr(KubernetesProbe, "runs", fail)
    await Rig(tmp_path).run(120)
    assert polls == {f"runs/{HOME}"}
