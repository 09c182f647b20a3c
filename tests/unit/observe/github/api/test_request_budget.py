"""Long lists and busy organisations stay within their shares of the hourly limit."""

import asyncio
from collections import Counter
from types import SimpleNamespace

import pytest
from support.github.scripted import GROUPS, START, bench, group, groups, pool, reply, repositories, tagged

from monitor.act.gates.runner_group_access import RunnerGroupAccess
from monitor.model.errors import Transient
from monitor.model.fleet import Timing
from monitor.model.github import Need
from monitor.model.signal import Answer, UnknownCause
from monitor.observe.github.api import budget
from monitor.observe.github.groups import access_lists
from monitor.observe.github.groups.access_lists import LONG_EVERY, REUSED_FOR

pytestmark = pytest.mark.anyio

POLL = 15.0
LIMIT = 5000


class Organisation:
    """Groups ``g0``, ``g1``, ..., each in a cluster of its name. Busy runners are replaced at every poll."""

    def __init__(self, runners, entries=2):
        self.scene = bench()
        self.names = [f"g{number}" for number in range(len(runners))]
        self.runners = dict(enumerate(runners, 2))
        self.entries = {number: list(range(entries)) for number in self.runners}
        self.frozen_at = None
        self.pushing = False
        self.counted, self.others = Counter(), 0
        on = self.scene.github.on
        payload = groups(*(group(number, name) for number, name in zip(self.runners, self.names, strict=True)))
        on(f"GET {GROUPS}", self.answer("groups", lambda _: payload))
        on("GET /orgs/acme/actions/runners", self.answer("runners", lambda at: self.crew(at, *self.runners)))
        for number in self.runners:
            on(f"GET {GROUPS}/{number}/runners", self.answer("runners", lambda at, n=number: self.crew(at, n)))
            on(f"GET {GROUPS}/{number}/repositories", self.answer("lists", lambda at, n=number: self.listed(at, n)))
            on(f"PUT {GROUPS}/{number}/repositories", reply(None, 204))
        self.pool = pool(*self.names)
        self.probe = self.scene.probe(self.pool)

    def crew(self, page, *numbers):
        shift, status = int((self.frozen_at or self.scene.clock.at) - START), "offline" if self.frozen_at else "online"
        slots = [(number, slot) for number in numbers for slot in range(self.runners[number])]
        listed = [
            {"id": number * 10**6 + slot + shift, "runner_group_id": number, "status": status, "busy": True}
            for number, slot in slots[page]
        ]
        return {"total_count": len(slots), "runners": listed}

    def listed(self, page, number):
        pushed = {"pushed_at": self.scene.clock.at} if self.pushing else {}
        return {
            "total_count": len(self.entries[number]),
            "repositories": repositories(*self.entries[number][page]),
        } | pushed

    def answer(self, kind, body):
        def respond(request):
            number = int(request.query_params.get("page", "1"))
            spent = self.counted.total() + self.others >= LIMIT
            refusal = reply({"message": "API rate limit exceeded"}, 403)
            response = (refusal if spent else tagged(body(slice(100 * number - 100, 100 * number))))(request)
            self.counted[kind] += response.status_code == 200
            response.headers["x-ratelimit-limit"] = str(LIMIT)
            response.headers["x-ratelimit-remaining"] = str(LIMIT - self.counted.total() - self.others)
            response.headers["x-ratelimit-reset"] = str(int(START) + 7200)
            return response

        return respond

    async def poll(self, times=1, **needs):
        for _ in range(times):
            self.scene.clock.at += POLL
            seen = await self.probe.poll(needs=needs)
        return seen

    async def cost(self, seconds, **needs):
        """Return the counted requests by kind over some time, after the first two polls."""
        await self.poll(2, **needs)
        before = self.counted.copy()
        await self.poll(int(seconds / POLL), **needs)
        return self.counted - before


@pytest.fixture(autouse=True)
def _token(monkeypatch):
    monkeypatch.setenv("ARC_TEST_TOKEN", "ghp_token")


def within(share, seconds):
    return share.saved + share.fraction * LIMIT * seconds / 3600


async def test_short_lists_of_runners_are_read_at_every_poll():
    acme = Organisation([150, 90, 0])
    for _ in range(60):
        seen = await acme.poll()
        assert (set(seen.runners), seen.runners_skipped, seen.gaps) == ({"g0", "g1", "g2"}, (), ())


@pytest.mark.full
@pytest.mark.parametrize("runners", [[500, 0], [2500, 0], [50] * 40], ids=["500", "2500", "40 groups"])
async def test_cost_does_not_grow_with_runners_while_clusters_answer(runners):
    assert (await Organisation(runners).cost(900))["runners"] <= 15


async def test_skipped_group_is_unknown_without_a_gap():
    seen = await Organisation([1000, 0]).poll(3)
    assert (set(seen.runners), seen.runners_skipped, seen.gaps) == ({"g1"}, ("g0",), ())


@pytest.mark.parametrize("runners", [[1000, 1000], [1000, *[20] * 19]], ids=["own lists", "one list"])
@pytest.mark.parametrize("needs", [{"g0": Need.URGENT}, {"linux@g0": Need.DOUBT}], ids=["unreachable", "in doubt"])
async def test_needed_group_is_read_at_the_next_poll(runners, needs):
    acme = Organisation(runners)
    await acme.poll(3)
    seen = await acme.poll(**needs)
    assert (seen.runners["g0"].online, set(seen.runners)) == (1000, {"g0"})


async def test_dead_region_is_read_at_every_poll_for_free():
    acme = Organisation([2500, 0])
    await acme.poll(3)
    acme.frozen_at = acme.scene.clock.at
    assert not await acme.cost(90, g0=Need.URGENT)
    assert (await acme.poll(g0=Need.URGENT)).runners["g0"].offline == 2500


@pytest.mark.full
async def test_unreachable_cluster_that_still_works_keeps_to_its_share():
    acme = Organisation([2500, 0])
    assert (await acme.cost(900, g0=Need.URGENT))["runners"] <= within(budget.URGENT_RUNNERS, 900) + 25
    polls = [await acme.poll(g0=Need.URGENT) for _ in range(6)]
    assert {("g0" in seen.runners, len(seen.gaps)) for seen in polls} == {(True, 0), (False, 1)}


@pytest.mark.full
async def test_groups_in_doubt_do_not_use_the_share_of_unreachable_clusters():
    acme = Organisation([1000, 1000])
    assert (await acme.cost(600, g1=Need.DOUBT))["runners"] <= within(budget.RUNNERS, 600) + 20
    for _ in range(10):
        assert "g0" in (await acme.poll(g0=Need.URGENT, g1=Need.DOUBT)).runners


async def test_long_access_list_is_read_across_polls():
    acme = Organisation([0], entries=2000)
    acme.probe = acme.scene.probe(acme.pool, timing=Timing(request_timeout=600))
    ticks = iter(range(0, 10**9, 300))
    slow = SimpleNamespace(gather=asyncio.gather, get_running_loop=lambda: SimpleNamespace(time=lambda: next(ticks)))
    with pytest.MonkeyPatch.context() as patch:
        patch.setattr(access_lists, "asyncio", slow)
        seen = await acme.poll()
        assert seen.groups["g0"].repositories is None
        assert [gap.reason for gap in seen.gaps] == ["runner group g0: 7 of 20 pages read so far"]
        seen = await acme.probe.complete()
    assert (len(seen.groups["g0"].repositories), seen.gaps, acme.counted["lists"]) == (2000, (), 20)


async def test_change_at_the_end_of_a_long_list_is_seen():
    acme = Organisation([0], entries=1000)
    await acme.poll()
    acme.entries[2].append(5000)
    assert (await acme.poll(3)).groups["g0"].repositories[-1].id == 5000
    acme.entries[2][-1] = 6000
    seen = await acme.poll(3)
    assert seen.groups["g0"].repositories[-1].id == 5000
    assert seen.lists_read_at["g0"] <= seen.at - 3 * POLL
    assert (await acme.poll(int(LONG_EVERY / POLL))).groups["g0"].repositories[-1].id == 6000


@pytest.mark.full
@pytest.mark.parametrize(("lists", "entries"), [(3, 5000), (40, 50)])
async def test_lists_that_change_with_every_push_keep_to_their_share(lists, entries):
    acme = Organisation([0] * lists, entries)
    acme.pushing = True
    most = within(budget.ACCESS_LISTS, 1500) + within(budget.LONG_ACCESS_LISTS, 1500)
    assert (await acme.cost(1500))["lists"] <= most
    seen = await acme.poll()
    assert {len(one.repositories) for one in seen.groups.values()} == {entries}
    assert seen.lists_read_at


async def test_list_above_the_limit_is_a_gap():
    seen = await Organisation([0], entries=20_001).poll()
    assert "20001 repositories exceed the limit of 20000" in seen.gaps[0].reason


@pytest.mark.parametrize("edit", ["added", "removed", "replaced at the end", "replaced later", "written"])
async def test_switch_does_not_reuse_a_long_list_that_has_changed(edit):
    acme = Organisation([0], entries=1000)
    gate, ref = RunnerGroupAccess({"main": acme.scene.client}, acme.scene.clock), acme.pool.members[0].gate
    await gate.read(ref)
    await gate.read(ref)
    assert acme.counted["lists"] == 10 + 2
    entries = acme.entries[2]
    if edit in {"added", "removed"}:
        entries[500:501] = [500, 5000] if edit == "added" else []
    else:
        entries[-1 if edit == "replaced at the end" else 500] = 5000
    if edit == "written":
        await acme.scene.client.send("PUT", f"{GROUPS}/2/repositories", {})
    acme.scene.clock.at += (REUSED_FOR + 1) * (edit == "replaced later")
    assert [one.id for one in (await gate.read(ref)).repositories] == sorted(entries)


async def test_long_list_that_changes_while_a_switch_reads_it_is_refused():
    acme = Organisation([0], entries=1000)
    listed = acme.listed
    acme.listed = lambda page, number: (acme.entries[2].pop(0), listed(page, number))[1]
    gate = RunnerGroupAccess({"main": acme.scene.client}, acme.scene.clock)
    with pytest.raises(Transient, match="changed during pagination"):
        await gate.read(acme.pool.members[0].gate)


async def test_reserve_grows_with_long_lists():
    assert (await Organisation([0, 0], entries=5000).poll(2)).budget.reserve == 200 + 4 * 100


async def test_what_a_switch_needs_is_read_within_the_reserve():
    acme = Organisation([50, 50])
    await acme.poll()
    acme.others = LIMIT - 150
    seen = await acme.poll(5, g0=Need.URGENT)
    assert (seen.signal.answer, set(seen.runners)) == (Answer.OK, {"g0"})
    assert all(one.repositories for one in seen.groups.values())
    (gap,) = seen.gaps
    assert gap.cause is UnknownCause.STALE
    assert f"{acme.others} by other clients" in gap.reason


async def test_used_up_limit_names_who_used_it():
    acme = Organisation([50])
    await acme.poll(3)
    own = acme.counted.total()
    acme.others = LIMIT - own
    for _ in range(2):
        signal = (await acme.poll()).signal
        assert signal.cause is UnknownCause.RATE_LIMITED
        assert f"5000 requests used: {own} by this process, {LIMIT - own} by other clients" in signal.detail
