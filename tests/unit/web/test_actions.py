"""Actions that an operator confirms on the page: who may act, what is shown first, and what must never trigger one."""

from collections.abc import AsyncIterator, Mapping
from dataclasses import replace
from pathlib import Path

import httpx
import pytest
from starlette.applications import Starlette
from structlog.testing import capture_logs
from support import samples
from support.act.requests import ask, proposed
from support.act.stage import API, SOURCE, TARGET, WEB
from support.decide.scene import EU, US
from support.web import fleets
from support.web.action_site import ActionPageRig
from support.web.client import publish
from support.web.phone import HOST, PAGE, Phone
from support.web.tokens import OTHER, TOKEN, basic

from monitor.model.request import Request, Verb
from monitor.model.status import Status
from monitor.model.switch import Pause, Routine
from monitor.model.verdict import GateState
from monitor.status.actions import VALID_FOR, Links
from monitor.web.actions import LONGEST_NAME, MAX_BYTES, MOST_WAITING, VIA_LINK
from monitor.web.app import app
from monitor.web.auth import AccessRules

pytestmark = pytest.mark.anyio


@pytest.fixture
async def desk(tmp_path: Path) -> AsyncIterator[ActionPageRig]:
    stage = await proposed(tmp_path)
    process = stage.process()
    yield ActionPageRig(stage, process)
    await process.store.close()


async def test_a_link_shows_the_plan_and_then_acts_in_the_name_that_was_given(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    assert "Your name" in await phone.open(await desk.link())
    plan = await phone.press(by="Ann")
    assert f"Failover of linux from {EU} to {US}" in plan
    assert "PUT /orgs/acme/actions/runner-groups/" in plan
    assert not desk.moved
    assert "Started" in await phone.press()
    done = await desk.ended(phone)
    assert f"New linux jobs now run in {US}" in done
    assert "Confirmed by Ann" in done
    assert f"arc-monitor stranded {EU}" in done
    assert (desk.stage.groups.state(TARGET), desk.stage.groups.state(SOURCE)) == (GateState.OPEN, GateState.SHUT)
    assert [(entry.what, entry.by) for entry in await desk.process.store.history()] == [
        ("failover done", "Ann (via link)")
    ]


async def test_the_plan_is_what_a_dry_run_of_the_command_prints(desk: ActionPageRig) -> None:
    phone, link = Phone(desk.app), await desk.link()
    printed = await ask(desk.stage, Verb.APPROVE, (await desk.process.store.proposals())[0].id, dry_run=True)
    desk.process.store._closed = False
    await phone.open(link)
    assert " ".join(printed.answer.split()) in await phone.press(by="Ann")


async def test_viewing_a_link_changes_nothing_and_does_not_use_it_up(desk: ActionPageRig) -> None:
    link = await desk.link()
    scanner = Phone(desk.app, {"User-Agent": "Slackbot-LinkExpanding 1.0"})
    for _ in range(5):
        assert "Your name" in await scanner.open(link)
        async with httpx.AsyncClient(transport=httpx.ASGITransport(desk.app)) as http:
            assert (await http.head(link)).status_code == 200
    assert await desk.asked() == []
    phone = Phone(desk.app)
    await phone.open(link)
    await phone.press(by="Ann")
    assert "Started" in await phone.press()


async def test_used_link_names_its_user_and_cannot_be_reused(desk: ActionPageRig) -> None:
    link, first, second = await desk.link(), Phone(desk.app), Phone(desk.app)
    for phone, name in ((first, "Ann"), (second, "Bob")):
        await phone.open(link)
        await phone.press(by=name)
    await first.press()
    landed = len(desk.stage.groups.landed)
    for text in (await second.press(), await Phone(desk.app).open(link), await first.press_again()):
        assert "Confirmed by Ann" in text
        assert "can't be used again" in text
    assert len(desk.stage.groups.landed) == landed


async def test_expired_link_does_nothing_and_offers_alternatives(desk: ActionPageRig) -> None:
    link, phone, late = await desk.link(), Phone(desk.app), Phone(desk.app)
    await late.open(link)
    await late.press(by="Ann")
    desk.stage.clock.advance(VALID_FOR)
    for text in (await phone.open(link), await late.press()):
        assert "This link has expired" in text
        assert "Nothing was changed" in text
        assert "arc-monitor approve p-" in text
    assert (phone.answer.status_code, phone.content.links[0]) == (410, "?")
    assert not desk.moved


async def test_a_proposal_that_another_operator_approved_names_the_operator(desk: ActionPageRig) -> None:
    link, phone = await desk.link(), Phone(desk.app)
    await phone.open(link)
    command = Request(
        "r-cli", Verb.APPROVE, "Bob", desk.stage.clock.now(), (await desk.process.store.proposals())[0].id
    )
    await desk.process.store.submit(command)
    await desk.sleep(0)
    text = await phone.press(by="Ann")
    assert "Nothing was changed. Bob already approved" in text
    assert (phone.answer.status_code, len(await desk.process.store.intents(since=0.0))) == (409, 1)


async def test_a_proposal_that_has_expired_can_not_be_approved(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    (proposal,) = await desk.process.store.proposals()
    desk.stage.clock.advance(proposal.expires_at - desk.stage.clock.now())
    await phone.open(await desk.link())
    assert "It may have expired" in await phone.press(by="Ann")
    assert not desk.moved


async def test_a_plan_that_has_changed_is_shown_again_before_it_is_carried_out(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    await phone.press(by="Ann")
    images = desk.stage.groups.images
    left = tuple(one for one in images[SOURCE].repositories if one != API)
    images[SOURCE] = replace(images[SOURCE], repositories=left)
    again = await phone.press()
    assert "The plan has changed" in again
    assert not desk.moved
    assert "Started" in await phone.press()
    assert WEB in images[TARGET].repositories


async def test_missing_leader_is_reported(desk: ActionPageRig) -> None:
    async def no_leader() -> None:
        """Simulate that no leader runs a cycle."""

    phone = Phone(desk.app)
    await phone.open(await desk.link())
    plan = await phone.press(by="Ann")
    desk.turn = no_leader
    assert "Steps and API calls" in plan
    assert "hasn't started. There may be no leader" in await phone.press()
    assert phone.url.endswith(phone.content.links[0])
    other = Phone(desk.app)
    await other.open(await desk.link())
    assert "There may be no leader" in await other.press(by="Bob")
    desk.turn = None
    assert "Started" in await desk.ended(phone)


async def test_unreachable_store_is_reported(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    await phone.press(by="Ann")
    desk.turn = desk.process.store.close
    assert "may or may not have been saved" in await phone.press()
    for text in (await phone.press_again(), await phone.open(phone.url)):
        assert "The store is unreachable This attempt changed nothing" in text
        assert phone.answer.status_code == 503
    desk.process.store._closed, desk.turn = False, None
    assert "Waiting for the leader" in await phone.open(phone.url)


@pytest.mark.parametrize(
    ("headers", "status"),
    [
        ({"Sec-Fetch-Site": "same-origin"}, 200),
        ({"Origin": PAGE}, 200),
        ({"Origin": PAGE, "Host": "arc-monitor:9630"}, 403),
        ({}, 200),
        ({"Sec-Fetch-Site": "cross-site", "Origin": PAGE}, 403),
        ({"Sec-Fetch-Site": "same-site"}, 403),
        ({"Sec-Fetch-Site": "none"}, 403),
        ({"Origin": "https://evil.example"}, 403),
        ({"Origin": f"https://{HOST}.evil.example"}, 403),
        ({"Origin": "null"}, 403),
        ({"Origin": "https://[bad"}, 403),
    ],
)
async def test_a_form_of_another_website_is_refused(desk: ActionPageRig, headers: dict[str, str], status: int) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    async with httpx.AsyncClient(transport=httpx.ASGITransport(desk.app)) as http:
        answer = await http.post(phone.url, data={**phone.content.fields, "by": "Ann"}, headers=headers)
    assert answer.status_code == status
    assert ("cross-site form" in answer.text) == (status == 403)


FORMS: Mapping[str, tuple[dict[str, str], int]] = {
    "no form token": ({"form": ""}, 403),
    "another form token": ({"form": "x" * 43}, 403),
    "no name": ({"by": ""}, 400),
    "a name of nothing visible": ({"by": " \u200b\u202e\t"}, 400),
    "a long form": ({"by": "x" * MAX_BYTES}, 413),
}


@pytest.mark.parametrize("what", FORMS)
async def test_a_form_that_is_not_complete_does_nothing(desk: ActionPageRig, what: str) -> None:
    filled, status = FORMS[what]
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    await phone.press(**{"by": "Ann"} | filled)
    assert phone.answer.status_code == status
    assert await desk.asked() == []


async def test_the_plan_can_not_be_skipped(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    text = await phone.press(by="Ann", plan="0" * 32)
    assert "The plan has changed" in text
    assert not desk.moved


async def test_links_that_were_not_signed_here_are_refused(desk: ActionPageRig) -> None:
    link, phone = await desk.link(), Phone(desk.app)
    foreign = Links(lambda: (OTHER.encode(),), PAGE, desk.stage.clock).sign("failover linux")
    for url in (link[:-1], link.replace("token=", "token=A"), f"{PAGE}/act?token=x", f"{PAGE}/act?token={foreign}"):
        assert "This link is not valid" in await phone.open(url)
        assert phone.answer.status_code == 403
    assert await desk.asked() == []


async def test_link_does_not_bypass_the_host_check(desk: ActionPageRig) -> None:
    link = await desk.link()
    for host, status in (("rebound.example:9630", 421), ("localhost:9630", 200), (HOST, 200)):
        phone = Phone(desk.app, address="127.0.0.1")
        await phone.open(link.replace(PAGE, f"http://{host}"))
        assert phone.answer.status_code == status, host


async def test_link_survives_a_rotation_while_its_token_is_still_listed(desk: ActionPageRig) -> None:
    link, phone = await desk.link(), Phone(desk.app)
    desk.good = (OTHER.encode(), TOKEN.encode())
    assert "Your name" in await phone.open(link)
    desk.good = (OTHER.encode(),)
    assert "not valid" in await phone.open(link)


async def test_the_list_needs_a_token_and_names_what_can_be_done(desk: ActionPageRig) -> None:
    status = samples.conflict()
    pause = Pause("linux-x64", "bob", "upgrade", status.at, status.at + 60)
    publish(desk.publisher, replace(status, pauses=(pause,)))
    anonymous, operator = Phone(desk.app), Phone(desk.app, {"Authorization": basic(f"ann:{TOKEN}")})
    await anonymous.open("/act")
    assert anonymous.answer.status_code == 401
    assert "paused by bob. Reason: upgrade. Unpause" in await operator.open("/act")
    await operator.open(operator.content.links[0])
    assert operator.content.fields["by"] == "ann"
    publish(desk.publisher, samples.all_healthy())
    assert "Nothing to approve" in await operator.open("/act")


async def test_the_list_names_a_repair_that_the_page_can_not_make(desk: ActionPageRig) -> None:
    status = samples.half_dead()
    decision = replace(
        status.decisions["linux-x64"],
        proposal="",
        advice="To investigate west-1, run",
        command="kubectl --context west-1 get pods",
    )
    publish(desk.publisher, replace(status, proposals=(), decisions={"linux-x64": decision}))
    phone = Phone(desk.app, {"Authorization": f"Bearer {TOKEN}"})
    assert "To investigate west-1, run: kubectl --context west-1 get pods" in await phone.open("/act")


async def test_status_page_links_to_actions_without_scripts(desk: ActionPageRig) -> None:
    publish(desk.publisher, samples.half_dead())
    desk.stage.clock.advance(samples.NOW - desk.stage.clock.now())
    off = app(desk.publisher, desk.stage.clock, access=AccessRules(lambda: desk.good))
    for served, links in ((desk.app, ["/act", "/act"]), (off, [])):
        phone = Phone(served, {"Authorization": f"Bearer {TOKEN}"})
        assert "arc-monitor approve p-" in await phone.open("/")
        assert [one for one in phone.content.links if one == "/act"] == links


def one_switch_for_two_pools(now: float) -> Status:
    """Return a status with a proposal for each of two pools behind the same gates, and their incident."""
    status = fleets.small(now)
    (first,) = status.proposals
    second = replace(first, id="p-arm", pool="linux-arm64")
    decision = status.decisions[first.pool]
    decisions = {
        first.pool: replace(decision, scope=(second.pool,)),
        second.pool: replace(decision, pool=second.pool, proposal=second.id, scope=(first.pool,)),
    }
    return replace(status, proposals=(first, second), decisions={**status.decisions, **decisions})


QUESTION = "Fail over linux-arm64 and linux-x64 to west-1?"


async def test_one_switch_is_one_question_with_its_impact(desk: ActionPageRig) -> None:
    status = one_switch_for_two_pools(desk.stage.clock.now())
    publish(desk.publisher, status)
    phone = Phone(desk.app, {"Authorization": f"Bearer {TOKEN}"})
    assert (await phone.open("/act")).count("Fail over") == 1
    for proposal in status.proposals:
        for url in (await desk.link(f"approve {proposal.id}"), f"/act?proposal={proposal.id}"):
            text = await phone.open(url)
            assert f"<h1>{QUESTION}</h1>" in phone.answer.text
            assert "14 linux-x64 jobs queued in east-1" in text
            assert proposal.id not in text


async def test_proposed_overflow_is_not_called_a_failover(desk: ActionPageRig) -> None:
    status = fleets.small(desk.stage.clock.now())
    publish(desk.publisher, replace(status, proposals=(replace(status.proposals[0], code=Routine.OVERFLOW),)))
    text = await Phone(desk.app).open(await desk.link(f"approve {status.proposals[0].id}"))
    assert "Open west-1 as overflow for linux-x64?" in text


async def test_link_from_the_page_lasts_as_long_as_its_proposal(desk: ActionPageRig) -> None:
    status = one_switch_for_two_pools(desk.stage.clock.now())
    publish(desk.publisher, status)
    phone = Phone(desk.app, {"Authorization": f"Bearer {TOKEN}"})
    await phone.open("/act?proposal=p-arm")
    desk.stage.clock.advance(status.proposals[0].expires_at - status.at - 5)
    assert "Your name" in await phone.open(phone.url)
    desk.stage.clock.advance(10)
    assert "This link has expired" in await phone.open(phone.url)


async def test_button_of_a_proposal_needs_a_token_and_a_waiting_proposal(desk: ActionPageRig) -> None:
    publish(desk.publisher, one_switch_for_two_pools(desk.stage.clock.now()))
    anonymous, operator = Phone(desk.app), Phone(desk.app, {"Authorization": f"Bearer {TOKEN}"})
    await anonymous.open("/act?proposal=p-arm")
    assert anonymous.answer.status_code == 401
    assert "no longer applies" in await operator.open("/act?proposal=p-gone")
    assert operator.answer.status_code == 410


async def test_plan_shows_its_effect_and_folds_the_requests(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    await phone.press(by="Ann")
    shown, _, folded = phone.answer.text.partition("<main>")[2].partition("<details>")
    assert f"Failover of linux from {EU} to {US}" in shown
    assert "PUT /" not in shown
    assert "PUT /" in folded
    assert phone.answer.text.count("<button") == 1


async def test_operator_name_is_escaped_and_truncated(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    name = '<script>alert("1")</script>\n\x1b[31m' + "x" * LONGEST_NAME
    for _ in range(2):
        await phone.press(by=name)
        assert "<script" not in phone.answer.text
        assert '<script>alert("1")</script> xx' in phone.text
    (entry,) = await desk.process.store.history()
    assert entry.by.isprintable()
    assert len(entry.by.removesuffix(VIA_LINK)) == LONGEST_NAME


async def test_no_log_line_has_a_link(desk: ActionPageRig) -> None:
    link, phone = await desk.link(), Phone(desk.app)
    with capture_logs() as logged:
        await phone.open(link)
        await phone.press(by="Ann", form="")
        await phone.open(link)
        await phone.press(by="Ann")
        await phone.press()
        await Phone(desk.app).open(link[:-1])
    assert "Ann" in str(logged)
    assert link.partition("token=")[2][:20] not in str(logged)
    assert TOKEN not in str(logged)


async def test_number_of_waiting_operators_is_limited(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    desk.actions._waiting = MOST_WAITING
    assert "Try again in a minute" in await phone.press(by="Ann")
    assert await desk.asked() == []


async def test_pages_allow_nothing_but_their_own_form(desk: ActionPageRig) -> None:
    phone = Phone(desk.app)
    await phone.open(await desk.link())
    policy = phone.answer.headers["content-security-policy"]
    assert "default-src 'none'" in policy
    assert "form-action 'self'" in policy
    assert "frame-ancestors 'none'" in policy
    assert "script" not in phone.answer.text
    assert phone.answer.headers["cache-control"] == "no-store"
    assert phone.answer.headers["x-frame-options"] == "DENY"


@pytest.mark.parametrize("path", ["/act", "/", "/api/v1/status"])
@pytest.mark.parametrize("method", ["POST", "PUT", "DELETE"])
async def test_nothing_else_takes_a_form(desk: ActionPageRig, method: str, path: str) -> None:
    off: Starlette = app(desk.publisher, desk.stage.clock, access=AccessRules(lambda: desk.good))
    headers = {"Authorization": f"Bearer {TOKEN}"}
    for served in (off, desk.app):
        async with httpx.AsyncClient(transport=httpx.ASGITransport(served), headers=headers) as http:
            answer = await http.request(method, PAGE + path)
        if served is off or (method, path) != ("POST", "/act"):
            assert (answer.status_code, answer.headers["allow"]) == (405, "GET, HEAD")


async def test_without_the_setting_there_is_no_such_page(desk: ActionPageRig) -> None:
    off = app(desk.publisher, desk.stage.clock, access=AccessRules(lambda: desk.good))
    for served, status, words in ((off, 404, "Read-only"), (desk.app, 503, "available actions")):
        phone = Phone(served, {"Authorization": f"Bearer {TOKEN}"})
        await phone.open("/act")
        assert phone.answer.status_code == status
        assert words in await phone.open("/")
    anonymous = Phone(off)
    await anonymous.open(await desk.link())
    assert anonymous.answer.status_code == 401
