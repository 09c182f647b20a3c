"""Pages on which an operator confirms an action, made for a phone and without scripts.

``/act`` lists what can be done now. Its entries, ``/act?proposal=ID`` and the links in notifications lead to
``/act?token=...``, which is for one action: there the operator gives a name, sees the plan of a dry run, and confirms
it. The action becomes a request in the store, like a command's: the page of every replica takes it, and the leader
carries it out. GET changes nothing.
"""

import asyncio
import base64
import hashlib
from collections.abc import Awaitable, Callable, Sequence
from dataclasses import dataclass, replace
from html import escape
from importlib.resources import files
from secrets import token_hex
from typing import Final
from urllib.parse import parse_qsl

import structlog
from starlette.requests import Request as HttpRequest
from starlette.responses import HTMLResponse, RedirectResponse, Response

from monitor.model.errors import Conflict, MonitorError
from monitor.model.ports import Clock, Store
from monitor.model.request import OUTDATED, PREMISE, REHEARSED, Request, RequestState, Verb, digest
from monitor.model.switch import Intent, Outcome
from monitor.model.text import date, kind_name, listed, quoted, span
from monitor.status.actions import Action, Link, Links, Offer, OfferedCommand, action_of
from monitor.status.outlook import progress
from monitor.system.log import plain, redact
from monitor.web.auth import user
from monitor.web.publisher import Publisher, with_commands
from monitor.web.webhook import received

MAX_BYTES: Final = 8 * 1024
"""Limit of a form."""

LONGEST_NAME: Final = 100

VIA_LINK: Final = " (via link)"
"""Follows the operator's name in the store, so that the history distinguishes links from commands."""

SHOWN_FOR: Final = 3600.0
"""Seconds after its expiry for which a used link shows its outcome. The link needs no token, so this is limited."""

POLL_EVERY: Final = 0.5
ANSWER_WITHIN: Final = 25.0
"""Seconds to wait for the leader, which answers in its next cycle; proxies often wait for 60 seconds."""

MOST_WAITING: Final = 8
"""Maximum number of operators waiting for the leader at once; each polls the store every ``POLL_EVERY`` seconds."""

ATTEMPTS: Final = 20
"""Maximum number of requests per link; a link can be retried as long as the leader refuses."""

_BUTTONS: Final = {
    Verb.APPROVE: "Approve",
    Verb.DENY: "Deny",
    Verb.UNPAUSE: "Unpause",
    Verb.FAILOVER: "Fail over",
    Verb.SWITCHOVER: "Switch over",
    Verb.FAILBACK: "Fail back",
}

_STYLE = "\n".join((files("monitor.web") / "static" / name).read_text("utf-8") for name in ("style.css", "act.css"))
_STYLE_HASH = base64.b64encode(hashlib.sha256(_STYLE.encode()).digest()).decode()

HEADERS: Final = {
    # With a link there is no token for the style sheet, so it is in the page.
    "Content-Security-Policy": (
        f"default-src 'none'; style-src 'sha256-{_STYLE_HASH}'; "
        "base-uri 'none'; form-action 'self'; frame-ancestors 'none'"
    ),
    # With no-referrer, browsers do not send the origin of a form.
    "Referrer-Policy": "same-origin",
    "Cache-Control": "no-store",
}

_CURRENT_ACTIONS: Final = '<p><a class="button" href="?">Show available actions</a></p>'

_STORE_READ_FAILED: Final = (
    "This attempt changed nothing, but the link may have been used before. Open it again in a minute to check."
)
_STORE_WRITE_UNCONFIRMED: Final = (
    "Your action may or may not have been saved. Open the link again in a minute to check."
)

log = structlog.get_logger(__name__)


@dataclass(frozen=True, slots=True)
class _Visit:
    """A request with a valid link.

    Attributes:
        token: the signed link.
        by: the operator's name, if known.
        offer: what the link is for; None if the action is no longer available.
    """

    token: str
    link: Link
    action: Action
    by: str
    offer: Offer | None

    @property
    def question(self) -> str:
        """What the operator is asked, with the names of pools and clusters instead of ids."""
        verb, target, offer = self.action.verb, self.action.target, self.offer
        match verb:
            case Verb.APPROVE:
                return offer.sentence if offer else "Approve this switch?"
            case Verb.DENY:
                return "Deny this switch?"
            case Verb.UNPAUSE:
                return f"Unpause automatic failover for {target or 'all pools'}?"
            case Verb.FAILBACK:
                return "Fail back?"
        destination = self.action.arguments.get("to")
        return f"{_BUTTONS[verb]} {target}{f' to {destination}' if destination else ''}?"

    @property
    def situation(self) -> str:
        """HTML that explains why the action is offered."""
        if self.offer is None:
            return f"<p>{_command(self.link.command)}</p>"
        why = "" if self.offer.sentence == self.question else f"<p>{with_commands(self.offer.sentence)}</p>"
        return why + _impact(self.offer)


class Actions:
    """Handler of ``/act``.

    Args:
        links: signs and reads links.
        store: takes the requests.
        publisher: holds the available actions.
        clock: for expiry and waiting.
        sleep: waits between polls of the store.
    """

    def __init__(
        self,
        links: Links,
        store: Store,
        publisher: Publisher,
        clock: Clock,
        sleep: Callable[[float], Awaitable[None]] = asyncio.sleep,
    ) -> None:
        self._links = links
        self._store = store
        self._publisher = publisher
        self._clock = clock
        self._sleep = sleep
        self._waiting = 0

    async def handle(self, request: HttpRequest) -> Response:
        """Return the page for a link, or the list of actions without one; carry out a confirmed form."""
        token = request.query_params.get("token", "")
        try:
            if not token:
                return self._list(request.query_params.get("proposal", ""))
            link = self._links.read(token)
        except MonitorError:
            return _page("Can't read the token file", _paragraph("Nothing was changed. See the daemon's log."), 503)
        action = action_of(link.command) if link else None
        if link is None or action is None:
            return _page(
                "This link is not valid",
                _paragraph("The link is incomplete, or its signing token has been rotated. Nothing was changed."),
                403,
            )
        if self._clock.now() >= link.expires_at + SHOWN_FOR:
            text = "To see whether it was used, open Activity on the status page."
            return _page("This link has expired", _paragraph(text) + _CURRENT_ACTIONS, 410)
        by = _name(user(request.headers.get("authorization", "")))
        visit = _Visit(token, link, action, by, self._offer(link, action))
        try:
            return await (self._take(request, visit) if request.method == "POST" else self._show(visit))
        except MonitorError as error:
            log.warning("action request failed", reason=str(error))
            return _page("The store is unreachable", _paragraph(_STORE_READ_FAILED), 503)

    def _list(self, proposal: str) -> Response:
        """Return what can be done now, each with a new link; with ``proposal``, a redirect to its approval."""
        newest = self._publisher.newest
        if newest is None:
            return _page("No data yet", _paragraph("arc-monitor is starting. Try again in a few seconds."), 503)
        if proposal:
            return self._to_approval(proposal, newest.offers)
        items = "".join(map(self._item, newest.offers))
        seen = _note(f"Updated {date(newest.at)}.")
        if not items:
            return _page("Nothing to approve", seen)
        return _page("Available actions", f'<ul class="offers">{items}</ul>{seen}')

    def _to_approval(self, proposal: str, offers: Sequence[Offer]) -> Response:
        for offer in offers:
            if proposal in offer.proposals:
                return RedirectResponse(self._address(offer.commands[0]), 303, HEADERS)
        text = _paragraph("This proposal has already been approved or denied, or it no longer applies.")
        return _page("Nothing to approve", text + _CURRENT_ACTIONS, 410)

    def _address(self, offer: OfferedCommand) -> str:
        return f"?token={self._links.sign(offer.command, offer.premise, offer.expires_at)}"

    def _item(self, offer: Offer) -> str:
        buttons = "".join(map(self._entry, offer.commands))
        return f"<li><h2>{with_commands(offer.sentence)}</h2>{_impact(offer)}{buttons}</li>"

    def _entry(self, offer: OfferedCommand) -> str:
        action = action_of(offer.command)
        if action is None:
            return ""
        kind = "button second" if action.verb is Verb.DENY else "button"
        return f'<a class="{kind}" href="{self._address(offer)}">{_BUTTONS[action.verb]}…</a>'

    def _offer(self, link: Link, action: Action) -> Offer | None:
        newest, own = self._publisher.newest, OfferedCommand(link.command, link.premise)
        offers = newest.offers if newest else ()
        return next((offer for offer in offers if own in offer.commands or action.target in offer.proposals), None)

    async def _show(self, visit: _Visit) -> Response:
        """Return the first step for an unused link, or the outcome of a used link."""
        free, newest = await self._requests(visit.link)
        if newest is not None and not free:
            return await self._result(visit, newest)
        if expired := self._expired_page(visit.link):
            return expired
        if newest is not None and newest.code == OUTDATED:
            return _outdated(newest)
        refusal = _notice(f"Rejected at {date(newest.at)}: {newest.answer}") if newest else ""
        return _page(visit.question, refusal + self._first_step(visit))

    async def _take(self, request: HttpRequest, visit: _Visit) -> Response:
        """Handle a form: the first one asks for the plan, the second one confirms it."""
        body = await received(request, MAX_BYTES)
        if isinstance(body, Response):
            return body
        form = dict(parse_qsl(body.decode("utf-8", "replace")))
        if not self._links.marked(_form(visit.token), form.get("form", "")):
            return _page("This form is not valid", _paragraph("Nothing was changed. Open the link again."), 403)
        free, newest = await self._requests(visit.link)
        if not free and newest is not None:
            return _redirect_to_link(visit)
        if expired := self._expired_page(visit.link):
            return expired
        visit = replace(visit, by=_name(form.get("by", "")))
        if not visit.by:
            return _page(visit.question, _notice("Enter your name.") + self._first_step(visit), 400)
        if visit.by.casefold() == "arc-monitor":
            notice = _notice("That name is reserved for automatic switches. Enter your own name.")
            return _page(visit.question, notice + self._first_step(replace(visit, by="")), 400)
        if self._waiting >= MOST_WAITING:
            return _page("Too many concurrent requests", _paragraph("Nothing was changed. Try again in a minute."), 503)
        self._waiting += 1
        try:
            confirmed = form.get("plan", "")
            return await (self._confirm(visit, free, confirmed) if confirmed else self._dry_run(visit))
        finally:
            self._waiting -= 1

    async def _dry_run(self, visit: _Visit, notice: str = "") -> Response:
        """Return the second step, with the plan of a dry run."""
        plan = await self._answered(replace(self._request(visit, f"r-{token_hex(4)}"), dry_run=True))
        if plan.state is RequestState.NEW:
            return _page(
                "No response from the leader",
                _notice("Nothing was changed. There may be no leader right now.") + self._first_step(visit),
                503,
            )
        if plan.code == OUTDATED:
            return _outdated(plan)
        if plan.state is RequestState.REFUSED:
            return _page(
                "Action not possible right now",
                _notice(f"Nothing was changed. {plan.answer}") + self._first_step(visit, "Check again"),
                409,
            )
        button = f"{_BUTTONS[visit.action.verb]} now"
        return _page(
            visit.question,
            notice
            + visit.situation
            + _plan(plan)
            + self._form(visit, button, hidden={"by": visit.by, "plan": digest(plan.answer)})
            + _note(f"This will be logged as {visit.by}. To cancel, close this page."),
        )

    async def _confirm(self, visit: _Visit, request_id: str, plan: str) -> Response:
        """Store the request; the leader refuses it if its plan is no longer the confirmed one."""
        request = self._request(visit, request_id)
        request = replace(request, arguments={**request.arguments, REHEARSED: plan})
        try:
            answered = await self._answered(request)
        except Conflict:  # confirmed twice at the same time
            return _redirect_to_link(visit)
        except MonitorError as error:
            log.warning("action may not have been saved", request=request.id, reason=str(error))
            return _page("The store is unreachable", _paragraph(_STORE_WRITE_UNCONFIRMED), 503)
        log.info("action confirmed on the page", request=request.id, verb=str(request.verb), by=request.by)
        if answered.code != "plan-changed":
            return _redirect_to_link(visit)
        return await self._dry_run(visit, _notice("The plan has changed, so nothing was done. Review it again."))

    def _request(self, visit: _Visit, request_id: str) -> Request:
        action, premise = visit.action, visit.link.premise
        arguments = {**action.arguments, PREMISE: premise} if premise else action.arguments
        return Request(request_id, action.verb, visit.by + VIA_LINK, self._clock.now(), action.target, arguments)

    async def _answered(self, request: Request) -> Request:
        """Store a request, and return it once the leader has picked it up, or as it is after ``ANSWER_WITHIN``."""
        await self._store.submit(request)
        end = self._clock.now() + ANSWER_WITHIN
        while self._clock.now() < end:
            await self._sleep(POLL_EVERY)
            found = await self._store.request(request.id)
            if found is not None and found.state is not RequestState.NEW:
                return found
        return request

    async def _requests(self, link: Link) -> tuple[str, Request | None]:
        """Return the id for a link's next request, empty if it is used up, and the newest request that it led to."""
        newest = None
        for number in range(ATTEMPTS):
            request_id = f"r-{link.id}-{number}" if number else f"r-{link.id}"
            found = await self._store.request(request_id)
            if found is None:
                return request_id, newest
            newest = found
            if found.state is not RequestState.REFUSED or found.intent:
                break
        return "", newest

    def _expired_page(self, link: Link) -> Response | None:
        """Return the page for a link that has expired; None if it has not."""
        late = self._clock.now() - link.expires_at
        if late < 0:
            return None
        return _page(
            "This link has expired",
            _paragraph(f"It was valid until {date(link.expires_at)}. Nothing was changed.")
            + _CURRENT_ACTIONS
            + _paragraph("Sign in with the status page's token as the password, or run:")
            + f"<p>{_command(link.command)}</p>",
            410,
        )

    async def _result(self, visit: _Visit, request: Request) -> Response:
        """Return the outcome of a confirmed action."""
        who = _paragraph(f"Confirmed by {request.by} at {date(request.at)}. This link can't be used again.")
        # A page that refreshes itself would interrupt a screen reader.
        again = f'<p><a class="button" href="?token={visit.token}">Check progress</a></p>'
        if request.state is RequestState.NEW:
            text = _paragraph("The action is saved. The leader normally starts it within seconds.")
            if self._clock.now() - request.at > ANSWER_WITHIN:
                text = _notice("The action is saved but hasn't started. There may be no leader right now.")
            return _page("Waiting for the leader", text + who + again)
        intents = [await self._store.intent(name) for name in request.intent.split()]
        switches = [intent for intent in intents if intent is not None]
        if request.state is RequestState.RUNNING:
            running = [_progress(intent) for intent in switches if intent.running]
            return _page("Started", _lines("\n".join(running) or request.answer) + who + again)
        succeeded = request.state is RequestState.DONE and request.code == "ok"
        text = "".join(_paragraph(_moved(one)) for one in switches if one.outcome is Outcome.DONE and one.target)
        further = "".join(map(_follow_up, switches))
        title = "Done" if succeeded else "Finished with problems"
        return _page(title, text + _lines(request.answer) + who + further)

    def _first_step(self, visit: _Visit, button: str = "Review the plan") -> str:
        left = visit.link.expires_at - self._clock.now()
        name = (
            '<p><label for="by">Your name</label>'
            f'<input id="by" name="by" value="{escape(visit.by)}" maxlength="{LONGEST_NAME}"'
            ' autocomplete="name" required>'
            "</p>"
        )
        note = _note(f"Nothing changes until you confirm. This link works once and expires in {span(left)}.")
        return visit.situation + self._form(visit, button, name) + note

    def _form(self, visit: _Visit, button: str, fields: str = "", hidden: dict[str, str] | None = None) -> str:
        kept = {"form": self._links.mark(_form(visit.token)), **(hidden or {})}
        inputs = "".join(f'<input type="hidden" name="{name}" value="{escape(value)}">' for name, value in kept.items())
        button = f'<button class="button">{escape(button)}</button>'
        return f'<form method="post" action="?token={visit.token}">{fields}{inputs}{button}</form>'


def _outdated(request: Request) -> Response:
    """Return the page for a link whose situation has changed."""
    body = _notice(request.answer) + _paragraph("Nothing was changed.") + _CURRENT_ACTIONS
    return _page("This link is out of date", body, 409)


def _progress(intent: Intent) -> str:
    return f"{kind_name(intent.kind)} of {listed(intent.pools)} in progress. {progress(intent)}"


def _moved(intent: Intent) -> str:
    """Return the effect on users of a completed switch, meaning that a job started in its target."""
    return f"New {listed(intent.pools)} jobs now run in {listed(intent.target)}."


def _follow_up(intent: Intent) -> str:
    """Return the follow-up commands for a switch."""
    left = [
        f"<p>Jobs already assigned to {escape(one)} may need to be re-run. To list them: "
        f"{_command(f'stranded {quoted(one)}')}</p>"
        for one in intent.source
    ]
    return "".join(left) + f"<p>Full report: {_command(f'report {quoted(intent.id)}')}</p>"


def _form(token: str) -> str:
    """Return the text that is signed for a link's forms."""
    return f"form of {token}"


def _name(text: str) -> str:
    return redact(plain(text))[:LONGEST_NAME].strip()


def _redirect_to_link(visit: _Visit) -> Response:
    """Return a redirect to the link, which shows the outcome; reloading that page doesn't resubmit the form."""
    return RedirectResponse(f"?token={visit.token}", 303, HEADERS)


def _command(command: str) -> str:
    return f"<code>arc-monitor {escape(command)}</code>"


def _paragraph(text: str) -> str:
    return f"<p>{escape(text)}</p>"


def _note(text: str) -> str:
    return f'<p class="quiet">{escape(text)}</p>'


def _impact(offer: Offer) -> str:
    return f'<p class="impact">{escape(offer.impact)}</p>' if offer.impact else ""


def _plan(plan: Request) -> str:
    """Return the plan of a dry run: what it does in words, with the steps and their requests collapsed."""
    lines = tuple(line.strip() for line in plan.answer.splitlines())
    # Only the plan of a switch has an outline, and not if the leader is an older version.
    if not plan.outline or plan.outline == lines:
        return "".join(map(_paragraph, lines))
    items = "".join(f"<li>{escape(line[:1].upper() + line[1:])}</li>" for line in plan.outline)
    steps = f"<details><summary>Steps and API calls</summary>{_lines(plan.answer)}</details>"
    return f'<ul class="plan">{items}</ul>{steps}'


def _notice(text: str) -> str:
    return f'<p class="notice" role="alert">{escape(text)}</p>'


def _lines(text: str) -> str:
    """Return the lines of an answer, each in an element of its own, so that wrapped ones are distinguishable."""
    return f"<pre>{''.join(f'<span>{escape(line)}</span>' for line in text.splitlines())}</pre>"


def _page(title: str, body: str, status: int = 200) -> Response:
    """Return a page; ``body`` is HTML, ``title`` is text."""
    return HTMLResponse(
        f"""<!doctype html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<meta name="robots" content="noindex">
<title>{escape(title)} · arc-monitor</title>
<style>{_STYLE}</style>
</head>
<body class="act">
<header class="top"><span class="wordmark">arc-monitor</span></header>
<main><section class="card"><h1>{escape(title)}</h1>
{body}
</section></main>
<footer class="foot"><a href="./">Status page</a></footer>
</body>
</html>
""",
        status,
        HEADERS,
    )
