"""Actions that an operator can confirm in a browser: which commands those are, and signed links to them.

A link is for one command in one situation, and valid for ``VALID_FOR`` seconds or until its proposal expires. Its id
names the resulting request, so the store refuses a second one. The key is derived from the tokens of the status
page, which all replicas share.
"""

import base64
import binascii
import hashlib
import hmac
import secrets
import shlex
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass, field

import msgspec

from monitor.decide.manual import joint_remedy
from monitor.decide.premise import pause_premise, switch_premise
from monitor.decide.wording import paused_by
from monitor.model.errors import MonitorError
from monitor.model.ports import Clock
from monitor.model.request import Verb
from monitor.model.status import Status
from monitor.model.text import inline, quoted, span
from monitor.model.verdict import Decision
from monitor.records.incidents.text import incident_title
from monitor.records.schema import ApprovalDoc
from monitor.records.views.approvals import approvals
from monitor.records.views.overview import open_incidents

PATH = "/act"
VALID_FOR = 900.0
"""Seconds; an operator who is woken by a message needs some minutes to open its link."""

MOST_OFFERED = 50


@dataclass(frozen=True, slots=True)
class OfferedCommand:
    """A command that an operator can confirm in a browser.

    Attributes:
        command: without the program's name.
        premise: the situation that it is offered for; see ``decide.premise``.
        expires_at: when the proposal that it names expires; 0 if it names none.
    """

    command: str
    premise: str
    expires_at: float = field(default=0.0, compare=False)


@dataclass(frozen=True, slots=True)
class Action:
    """What a command asks for, with the arguments that the CLI sends; see ``model.request.Request``."""

    verb: Verb
    target: str
    arguments: Mapping[str, str]


def action_of(command: str) -> Action | None:
    """Return what a command, without the program's name, asks for; None if it can't be confirmed in a browser."""
    try:
        name, *words = shlex.split(command) or [""]
    except ValueError:
        return None
    target = words.pop(0) if words and not words[0].startswith("-") else ""
    options = dict(zip(words[::2], words[1::2], strict=False))
    if len(words) != 2 * len(options):
        return None
    common = {"reason": "", "force": "false"}
    places = {"to": options.get("--to", ""), "from": options.get("--from", "")}
    match name:
        case "approve" | "deny" if target and not options:
            return Action(Verb(name), target, {})
        case "unpause" if not options:
            return Action(Verb.UNPAUSE, target, {})
        case "failover" if target and options.keys() <= {"--to", "--from"}:
            return Action(Verb.FAILOVER, target, common | places)
        case "switchover" if target and places["to"] and options.keys() <= {"--to", "--from"}:
            return Action(Verb.SWITCHOVER, target, common | places)
        case "switchover" if not target and options.keys() == {"--back"}:
            return Action(Verb.FAILBACK, options["--back"], common)
    return None


def confirmable(decision: Decision) -> str:
    """Return a remedy's command without the program's name; empty if it can't be confirmed in a browser."""
    program, _, command = decision.command.partition(" ")
    return command if program == "arc-monitor" and action_of(command) else ""


def offered(command: str, pool: str, status: Status) -> OfferedCommand:
    """Return a command that was offered for a pool, bound to the switches so far; it may name a whole cluster."""
    action = action_of(command)
    subject = action.target if action and action.verb in {Verb.FAILOVER, Verb.SWITCHOVER} else pool
    expires_at = next((one.expires_at for one in status.proposals if action and one.id == action.target), 0.0)
    return OfferedCommand(command, switch_premise(status.fleet, subject, status.switches), expires_at)


@dataclass(frozen=True, slots=True)
class Offer:
    """What an operator can do now.

    Attributes:
        sentence: why, or what to repair; commands in it are in backticks.
        commands: those that can be confirmed in a browser; one of them is enough.
        impact: what the incident behind it is doing to jobs, and its cause; empty without one.
        proposals: if it is a switch that waits for approval, the proposals of all pools that it moves.
    """

    sentence: str
    commands: tuple[OfferedCommand, ...]
    impact: str = ""
    proposals: tuple[str, ...] = ()


def offers(status: Status) -> tuple[Offer, ...]:
    """Return what an operator can do now: let waiting jobs run, decide on proposals, and end pauses."""
    remedies = [decision for decision in status.decisions.values() if decision.remedy and not decision.proposal]
    joint = joint_remedy(status.fleet, status.pools, remedies)
    found = []
    distinct = {decision.remedy: decision for decision in ([joint] if joint else remedies)}
    for decision in distinct.values():
        if command := confirmable(decision):
            commands = (offered(command, decision.pool, status),)
            found.append(Offer(decision.advice, commands, _impact(status, [decision.pool])))
        else:
            found.append(Offer(decision.remedy, ()))
    found += [_approval(status, approval) for approval in approvals(status)]
    found += [
        Offer(
            inline(paused_by(one)),
            (OfferedCommand(f"unpause {quoted(one.pool)}" if one.pool else "unpause", pause_premise(one)),),
        )
        for one in status.pauses
        if one.until > status.at
    ]
    return tuple(found[:MOST_OFFERED])


def _approval(status: Status, approval: ApprovalDoc) -> Offer:
    proposals = {one.id: one for one in status.proposals if one.pool in approval.pools}
    own = proposals[approval.id]
    commands = tuple(offered(f"{verb} {own.id}", own.pool, status) for verb in (Verb.APPROVE, Verb.DENY))
    same = tuple(one.id for one in proposals.values() if (one.source, one.target) == (own.source, own.target))
    return Offer(inline(approval.question), commands, _impact(status, approval.pools), same)


def _impact(status: Status, pools: Sequence[str]) -> str:
    for incident in open_incidents(status.records.incidents):
        if set(pools).intersection(incident.open_pools):
            longest = incident.impact.longest_wait
            waited = f" Longest queue time: {span(longest)}." if longest else ""
            cause = f" Cause: {incident.cause.title}." if incident.cause.title else ""
            return f"{incident_title(incident)}.{waited}{cause}"
    return ""


@dataclass(frozen=True, slots=True)
class Link:
    """Content of a signed link; ``id`` is different in each, and ``premise`` is empty in those of older versions."""

    id: str
    expires_at: float
    command: str
    premise: str = ""


class Links:
    """Signs links and reads them.

    Args:
        tokens: returns the tokens of the status page. The first one signs; links of all of them are accepted.
        page_url: public address of the status page; empty if unknown, so that messages have no links.
        clock: for the expiry.
    """

    def __init__(self, tokens: Callable[[], tuple[bytes, ...]], page_url: str, clock: Clock) -> None:
        self._tokens = tokens
        self._page_url = page_url.rstrip("/")
        self._clock = clock

    def sign(self, command: str, premise: str = "", expires_at: float = 0.0) -> str:
        """Return the signed text of a new link; raises a MonitorError if the tokens can't be read.

        It is valid until ``expires_at``, and at least for ``VALID_FOR``.
        """
        link = Link(secrets.token_hex(8), round(max(expires_at, self._clock.now() + VALID_FOR)), command, premise)
        body = _packed(msgspec.json.encode(link))
        return f"{body}.{self.mark(body)}"

    def read(self, text: str) -> Link | None:
        """Return the link, expired or not; None if it was not signed with one of the tokens.

        Raises:
            MonitorError: the tokens can't be read.
        """
        body, _, mark = text.partition(".")
        if not self.marked(body, mark):
            return None
        try:
            return msgspec.json.decode(base64.urlsafe_b64decode(body + "=" * (-len(body) % 4)), type=Link)
        except (binascii.Error, ValueError):  # signed for another purpose
            return None

    def mark(self, text: str) -> str:
        """Return the signature of a text; raises as ``sign``."""
        return _signature(self._tokens()[0], text)

    def marked(self, text: str, mark: str) -> bool:
        """Return whether this is the text's signature with one of the tokens, in constant time; raises as ``sign``."""
        given = mark.encode("utf-8", "replace")
        return any([hmac.compare_digest(_signature(one, text).encode(), given) for one in self._tokens()])  # noqa: C419

    def url(self, action: OfferedCommand) -> str:
        """Return the address of a new link; empty if the page has no public address or the tokens can't be read."""
        if not self._page_url:
            return ""
        try:
            return f"{self._page_url}{PATH}?token={self.sign(action.command, action.premise, action.expires_at)}"
        except MonitorError:  # the page rejects requests for the same reason, and logs it
            return ""


def _signature(token: bytes, text: str) -> str:
    key = hmac.new(token, b"arc-monitor links to actions", hashlib.sha256).digest()
    return _packed(hmac.new(key, text.encode("utf-8", "replace"), hashlib.sha256).digest())


def _packed(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).rstrip(b"=").decode()
