"""Polling scale sets: which ones, how often, and what happens on failure."""

from dataclasses import replace

import pytest
from support.github.scripted import GROUPS, ScriptedClient, group, groups, pool, reply
from support.github.scripted_service import GROUPS as PLACES
from support.github.scripted_service import ONE, SETS, failed, ready
from support.github.scripted_service import SET as BODY

from monitor.model.errors import MonitorError
from monitor.model.fleet import GateRef, GateStrategy, Pool, Timing
from monitor.model.github import ScaleSetReading
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.observe.github.probe import RestProbe

pytestmark = pytest.mark.anyio

TIMING = Timing(poll=15.0, freshness=45.0)


def watching(*pools: Pool, on: bool = True) -> tuple[ScriptedClient, RestProbe]:
    scene = ready(on=on)
    scene.github.on(f"GET {GROUPS}", reply(groups(group(2, "arc-eu", "all"))))
    scene.github.on(f"GET {GROUPS}/2/runners", reply({"total_count": 0, "runners": []}))
    return scene, scene.probe(*(pools or (pool("arc-eu"),)), timing=TIMING)


def parking(name: str) -> Pool:
    made = pool(name)
    ref = GateRef(GateStrategy.SCALE_SET_GROUP, "main", "acme", name, "arc-linux", parking_group="parked")
    return replace(made, members=tuple(replace(member, gate=ref) for member in made.members))


async def test_a_scale_set_is_found_by_name_and_then_asked_for_by_id() -> None:
    scene, probe = watching()
    seen = await probe.poll()
    assert seen.service is not None
    assert (seen.service.path, seen.service.answer, seen.service.at) == (Path.SERVICE, Answer.OK, seen.at)
    (one,) = seen.scale_sets or ()
    assert (one.group, one.name, one.elsewhere) == ("arc-eu", "arc-linux", "")
    scene.clock.at += 30.0
    scene.github.on(ONE, reply({**BODY, "runnerGroupId": 9, "runnerGroupName": "parked"}))
    (moved,) = (await probe.poll()).scale_sets or ()
    assert moved.elsewhere == "parked"
    assert (len(scene.github.asked(SETS)), len(scene.github.asked(ONE))) == (1, 1)


async def test_service_is_read_every_other_poll_and_cached_between() -> None:
    scene, probe = watching()
    for _ in range(4):
        seen = await probe.poll()
        assert seen.scale_sets
        assert seen.service is not None
        assert seen.service.at == seen.at
        scene.clock.at += 15.0
    assert len(scene.github.asked(SETS)) + len(scene.github.asked(ONE)) == 2


async def test_service_is_read_again_after_our_own_move() -> None:
    scene, probe = watching()
    await probe.poll()
    await scene.client.service.move(7, 9)
    await probe.poll()
    assert len(scene.github.asked(ONE)) == 1


async def test_service_is_not_polled_unless_enabled() -> None:
    scene, probe = watching(on=False)
    seen = await probe.poll()
    assert (seen.service, seen.scale_sets, seen.gaps) == (None, None, ())
    assert not [one for one in scene.github.seen if "tenant" in one.path or "regist" in one.path]


async def test_deleted_scale_set_is_searched_by_name_again() -> None:
    scene, probe = watching()
    await probe.poll()
    scene.clock.at += 30.0
    scene.github.on(ONE, failed(404, "RunnerScaleSetNotFoundException"))
    again = {**BODY, "id": 8}
    scene.github.on(SETS, reply({"count": 1, "value": [again]}))
    (one,) = (await probe.poll()).scale_sets or ()
    assert one.found is not None
    assert one.found.id == 8
    scene.clock.at += 30.0
    scene.github.on(f"{SETS}/8", failed(404, "RunnerScaleSetNotFoundException"))
    scene.github.on(SETS, reply({"count": 0, "value": []}))
    assert (await probe.poll()).scale_sets == (ScaleSetReading("arc-eu", "arc-linux", None),)


async def test_group_unknown_to_the_service_has_no_scale_set() -> None:
    scene, probe = watching()
    scene.github.on(PLACES, reply({"count": 0, "value": []}))
    assert (await probe.poll()).scale_sets == (ScaleSetReading("arc-eu", "arc-linux", None),)


async def test_parked_scale_set_is_found_in_the_parking_group() -> None:
    scene, probe = watching(parking("arc-eu"))
    parked = {**BODY, "runnerGroupId": 9, "runnerGroupName": "parked"}
    scene.github.on(
        PLACES,
        reply({"count": 1, "value": [{"id": 2, "name": "arc-eu"}]}),
        reply({"count": 1, "value": [{"id": 9, "name": "parked"}]}),
    )
    scene.github.on(SETS, reply({"count": 0, "value": []}), reply({"count": 1, "value": [parked]}))
    (one,) = (await probe.poll()).scale_sets or ()
    assert (one.group, one.elsewhere) == ("arc-eu", "parked")


@pytest.mark.parametrize(
    ("answer", "said", "cause"),
    [
        (failed(500, "ServiceException"), Answer.BAD, UnknownCause.SERVER_ERROR),
        (failed(403, "AccessDeniedException"), Answer.UNKNOWN, UnknownCause.UNAUTHORISED),
        (ConnectionRefusedError(), Answer.UNREACHABLE, None),
    ],
)
async def test_a_service_that_fails_leaves_a_gap_and_no_reading(
    answer: MonitorError, said: Answer, cause: UnknownCause | None
) -> None:
    scene, probe = watching()
    scene.github.on(SETS, answer)
    seen = await probe.poll()
    assert seen.service is not None
    assert (seen.signal.answer, seen.service.answer, seen.scale_sets) == (Answer.OK, said, None)
    assert [gap.part for gap in seen.gaps] == ["scale_sets"]
    assert cause is None or seen.gaps[0].cause is cause


async def test_a_failed_read_of_the_service_is_repeated_at_the_next_poll() -> None:
    scene, probe = watching()
    scene.github.on(SETS, failed(500, "ServiceException"), reply({"count": 1, "value": [BODY]}))
    answers = []
    for _ in range(2):
        seen = await probe.poll()
        assert seen.service is not None
        answers.append(seen.service.answer)
        scene.clock.at += 15.0
    assert answers == [Answer.BAD, Answer.OK]


async def test_unreadable_scale_set_does_not_affect_the_others() -> None:
    scene, probe = watching(pool("arc-eu"), pool("arc-eu", name="gpu", scale_set="arc-gpu"))
    scene.github.on(SETS, reply({"count": 1, "value": [BODY]}), failed(500, "ServiceException"))
    seen = await probe.poll()
    assert [one.name for one in seen.scale_sets or ()] == ["arc-linux"]
    assert ["arc-gpu in arc-eu" in gap.reason for gap in seen.gaps] == [True]
