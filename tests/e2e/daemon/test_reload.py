"""A configuration reload keeps observations, verdicts and running switches, and moves nothing."""

import json
import random
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from structlog.testing import capture_logs
from support.e2e.operator import ask, landed, lists, submit
from support.e2e.reload import replaced, without
from support.e2e.rig import AWAY, HOME, SETTLED, START, Rig

from monitor.config import parse
from monitor.model.board import ConfigReading
from monitor.model.errors import Permanent
from monitor.model.request import Verb
from monitor.model.settings import TlsFiles
from monitor.model.status import Status
from monitor.model.switch import Intent, Outcome
from monitor.model.verdict import Health
from monitor.system.http import HttpClient

pytestmark = pytest.mark.anyio


def configure(rig: Rig, **changes: Any) -> None:
    """Apply the rig's configuration with changed sections, as a reload does."""
    rig.changes = {**rig.changes, **changes}
    rig.settings = parse(json.dumps(rig.document()), str(rig.folder / "config.yaml"))
    rig.daemon.apply_settings(rig.settings)


async def settled(tmp_path: Path, **more: Any) -> Rig:
    rig = Rig(tmp_path, **more)
    await rig.run(SETTLED)
    assert not rig.codes(), rig.describe()
    return rig


def health(status: Status) -> dict[str, Health]:
    return {str(subject): verdict.health for subject, verdict in status.assessment.verdicts.items()}


async def test_changing_policy_and_timing_keeps_state(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    before = await rig.daemon.cycle()
    writes, ours = len(landed(rig)), lists(rig)
    client = rig.daemon._components.probes.clients["acme"]
    configure(rig, defaults={"mode": "propose"}, timing={"poll": "20s"}, thresholds={"queue_age": "20m"})
    after = await rig.run(60.0)
    assert after.fleet.timing.poll == 20.0
    assert {pool.policy.mode.value for pool in after.fleet.pools.values()} == {"propose"}
    assert health(after) == health(before), "no verdict began anew"
    assert after.snapshot.observer.started_at == before.snapshot.observer.started_at == START
    assert after.snapshot.observer.led_since == before.snapshot.observer.led_since
    assert after.assessment.quiet_until < before.at, "no quiet start began anew"
    assert after.snapshot.observer.config == ConfigReading(before.at)
    assert rig.daemon._components.probes.clients["acme"] is client, "its ETags, budget and token were kept"
    assert (len(landed(rig)), lists(rig)) == (writes, ours)


async def test_confirmation_continues_across_a_reload(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(60.0)
    configure(rig, defaults={"cooldown": "2h"}, log={"level": "debug"})
    await rig.run(260.0, lambda _: rig.switches())
    (switch,) = rig.switches()
    assert (switch.source, switch.target) == ((HOME,), (AWAY,))


async def test_pool_and_its_clusters_can_be_added_and_removed(tmp_path: Path) -> None:
    rig = await settled(tmp_path, pools=("linux", "gpu"))
    ours = lists(rig)
    epochs = {name: state.epoch for name, state in (await rig.store.pools()).items()}
    document: Any = rig.document()
    replaced(rig, pools={"linux": document["pools"]["linux"]})
    status = await rig.run(30.0)
    assert set(status.pools) == {"linux"}
    replaced(rig)
    status = await rig.run(60.0)
    assert set(status.pools) == {"linux", "gpu"}
    assert {name: state.epoch for name, state in (await rig.store.pools()).items()} == epochs
    assert (lists(rig), rig.codes()) == (ours, set())


async def test_pool_is_removed_only_after_its_switch_ends(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    name = await submit(rig, Verb.SWITCHOVER, "linux", to=AWAY)
    while not (await rig.run(rig.settings.fleet.timing.cycle)).running:
        pass
    document: Any = rig.document()
    with capture_logs() as logged:
        replaced(rig, pools={"other": document["pools"]["linux"] | {"members": document["pools"]["linux"]["members"]}})
        for _ in range(3):
            status = await rig.daemon.cycle()
            if not status.running:
                break
            assert "linux" in status.pools
    assert len([line for line in logged if line["event"] == "configuration reload deferred"]) == 1
    await rig.run(900.0, lambda status: "linux" not in status.pools)
    answer = await rig.store.request(name)
    assert answer is not None
    (switch,) = await rig.store.intents(since=0.0)
    assert switch.outcome is Outcome.DONE
    assert rig.serving() == {AWAY}


async def test_a_refused_configuration_is_reported_until_a_valid_one_is_in_force(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    rig.daemon.refuse("config.yaml:3:1: nonsense")
    status = await rig.daemon.cycle()
    assert status.snapshot.observer.config == ConfigReading(START, "config.yaml:3:1: nonsense")
    configure(rig)
    status = await rig.daemon.cycle()
    assert status.snapshot.observer.config == ConfigReading(rig.clock.now(), "")


async def test_configuration_that_fails_to_build_is_rejected_entirely(tmp_path: Path) -> None:
    """A CA file is opened only now; it is invalid or not mounted."""
    rig = await settled(tmp_path)
    base = rig.daemon._base

    def http(url: str, timeout: float, tls: TlsFiles) -> HttpClient:
        if tls.ca_file:
            raise Permanent(f"CA file {tls.ca_file} can't be used")
        return base.seams.http(url, timeout, tls)

    rig.daemon._base = replace(base, seams=replace(base.seams, http=http))
    before = rig.daemon.settings
    configure(rig, alertmanager={"urls": ["https://alerts.example"], "ca_file": "/ca.pem"})
    status = await rig.daemon.cycle()
    assert status.snapshot.observer.config.refused == "CA file /ca.pem can't be used"
    assert rig.daemon.settings is before


async def test_reload_requested_during_another_reload_is_not_lost(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    rig = await settled(tmp_path)
    running = rig.store.running

    async def meanwhile() -> tuple[Intent, ...]:
        monkeypatch.undo()
        configure(rig, defaults={"cooldown": "3h"})
        return await running()

    configure(rig, defaults={"cooldown": "2h"})
    monkeypatch.setattr(rig.store, "running", meanwhile)
    await rig.run(10.0)
    assert {pool.policy.cooldown for pool in rig.daemon.fleet.pools.values()} == {3 * 3600.0}


async def test_unhealthy_cluster_can_be_removed(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    rig.world.faults.start("api_unreachable", cluster=AWAY)
    await rig.run(200.0)
    assert "ClusterUnreachable" in rig.codes()
    replaced(rig, **without(rig, AWAY))
    assert set((await rig.daemon.cycle()).snapshot.clusters) == {HOME}


async def test_poll_of_a_removed_target_is_discarded(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    probe = rig.daemon._components.probes.clusters[AWAY]
    poll = probe.poll

    async def late(*asked: frozenset[str]) -> Any:
        seen = await poll(*asked)
        replaced(rig, **without(rig, AWAY))
        await rig.daemon.cycle()
        return seen

    probe.poll = late  # type: ignore[method-assign]
    await rig.daemon.poll(f"cluster/{AWAY}")
    status = await rig.daemon.cycle()
    assert set(status.snapshot.clusters) == {HOME}
    await rig.daemon.poll(f"cluster/{AWAY}")  # its last turn, which had begun already


@pytest.mark.sweep
@pytest.mark.full
@pytest.mark.parametrize("seed", range(3))
async def test_no_sequence_of_reloads_triggers_a_switch(tmp_path: Path, seed: int) -> None:
    """S22: a new configuration does not change the desired state."""
    dice = random.Random(seed)  # noqa: S311 - a course to repeat
    rig = await settled(tmp_path, pools=("linux", "gpu"))
    ours, desired = lists(rig), dict(await rig.store.pools())
    document: Any = rig.document()
    for _ in range(8):
        pools = {name: pool for name, pool in document["pools"].items() if dice.random() < 0.7} or document["pools"]
        gone = dice.choice([None, None, HOME, AWAY])
        pools = {
            name: {**pool, "members": [one for one in pool["members"] if one["cluster"] != gone]}
            for name, pool in pools.items()
        }
        replaced(
            rig,
            pools=pools,
            clusters={name: value for name, value in document["clusters"].items() if name != gone},
            defaults={
                "mode": "observe" if gone else dice.choice(["observe", "propose", "auto"]),
                "serve": dice.choice(["one", "all"]),
            },
            timing={"poll": dice.choice(["5s", "15s"])},
            status_page=dice.choice(["off", document["status_page"]]),
            thresholds={"queue_age": dice.choice(["5m", "1h"])},
        )
        status = await rig.run(dice.choice([5.0, 40.0]))
        assert set(status.pools) == set(pools)
        assert lists(rig) == ours
    replaced(rig)
    await rig.run(120.0)
    kept = await rig.store.pools()
    assert {name: (state.epoch, state.open) for name, state in kept.items()} == {
        name: (state.epoch, state.open) for name, state in desired.items()
    }
    assert not rig.switches(), rig.describe()
    assert (await ask(rig, Verb.SWITCHOVER, "linux", to=AWAY)).code == "ok", "it still switches on request"


@pytest.mark.full
async def test_renamed_cluster_stays_protected(tmp_path: Path) -> None:
    rig = await settled(tmp_path)
    state = (await rig.store.pools())["linux"]
    await rig.store.save_pool(replace(state, epoch=1, open=("eu-old",)), expected_epoch=state.epoch)
    await rig.run(30.0)
    kept = (await rig.store.pools())["linux"]
    assert (kept.epoch, kept.open) == (2, (HOME,))
    newest = (await rig.store.history())[0]
    assert (newest.what, newest.sentence) == (
        "adopted",
        f"Now active in {HOME}, because the pool no longer includes eu-old.",
    )
    rig.world.faults.start("region_dark", cluster=HOME)
    await rig.run(600.0)
    assert rig.serving() == {AWAY}, rig.describe()


async def test_a_fence_outlives_the_old_name_of_the_cluster_that_took_over(tmp_path: Path) -> None:
    rig = await settled(tmp_path, changes={"defaults": {"mode": "auto", "failback": "auto"}})
    assert (await ask(rig, Verb.FAILOVER, "linux", to=AWAY)).code == "ok"
    state = (await rig.store.pools())["linux"]
    await rig.store.save_pool(replace(state, epoch=state.epoch + 1, open=("us-old",)), expected_epoch=state.epoch)
    await rig.run(60.0)
    kept = (await rig.store.pools())["linux"]
    assert (kept.open, kept.fenced) == ((AWAY,), frozenset({HOME}))
