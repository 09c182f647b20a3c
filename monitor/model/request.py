"""Operators' requests to the leader, sent through the store. A small module, as most commands import it."""

import hashlib
from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from enum import StrEnum

from monitor.model.text import one_line


class Verb(StrEnum):
    """Kind of an operator's request."""

    SWITCHOVER = "switchover"
    FAILBACK = "failback"
    FAILOVER = "failover"
    DRAIN = "drain"
    RESUME = "resume"
    UNDO = "undo"
    DRILL = "drill"
    OVERFLOW = "overflow"
    OVERFLOW_END = "overflow-end"
    STRANDED = "stranded"
    PAUSE = "pause"
    UNPAUSE = "unpause"
    APPROVE = "approve"
    DENY = "deny"
    UNKNOWN = "unknown"

    @classmethod
    def _missing_(cls, _: object) -> "Verb":
        """Map a verb of a newer client to UNKNOWN, so that only this request is refused."""
        return cls.UNKNOWN


class RequestState(StrEnum):
    """Progress of an operator's request."""

    NEW = "new"
    RUNNING = "running"
    DONE = "done"
    REFUSED = "refused"


@dataclass(frozen=True, slots=True)
class Request:
    """An operator's command, stored by the CLI and carried out by the leader.

    Attributes:
        target: pool, cluster, proposal or intent that it is about; empty for the whole fleet.
        arguments: the verb's other arguments, by name.
        dry_run: answer with the plan and the exact requests, without sending any.
        answer: one or more lines of text for the operator.
        code: result code, which decides the CLI's exit code; empty before the answer.
        intent: ids of the resulting intents, separated by blanks; empty for a scheduled request.
        outline: the lines of a rehearsed switch's ``answer`` that say what it does, without its steps and requests.
    """

    id: str
    verb: Verb
    by: str
    at: float
    target: str = ""
    arguments: Mapping[str, str] = field(default_factory=dict)
    dry_run: bool = False
    state: RequestState = RequestState.NEW
    answer: str = ""
    code: str = ""
    intent: str = ""
    outline: tuple[str, ...] = ()

    @property
    def due_at(self) -> float | None:
        """When a scheduled request is due; None for any other request."""
        if self.state is not RequestState.RUNNING or self.intent or "at" not in self.arguments:
            return None
        return float(self.arguments["at"])


REHEARSED = "rehearsed"
"""Argument with the ``digest`` of the plan that the operator has confirmed; the request is refused if it changed."""

PREMISE = "premise"
"""Argument with the situation that a link was offered for; see ``decide.premise``."""

OUTDATED = "outdated"
"""Code of a request that is refused because its premise no longer holds."""


def digest(plan: str) -> str:
    """Return a hash that identifies the plan from a dry run."""
    return hashlib.sha256(plan.encode()).hexdigest()[:32]


def without_line_breaks(request: Request) -> Request:
    """Return the request with its name and reason on one line each, because plans and answers quote them."""
    arguments = {name: one_line(text) if name == "reason" else text for name, text in request.arguments.items()}
    return replace(request, by=one_line(request.by), arguments=arguments)


def with_times_moved(request: Request, seconds: float) -> Request:
    """Return the request with its time arguments shifted; invalid ones are left unchanged and refused later."""
    times = {name: text for name in ("at", "until", "began") if (text := request.arguments.get(name))}
    try:
        moved = {name: str(float(text) + seconds) for name, text in times.items()}
    except ValueError:
        return request
    return replace(request, arguments={**request.arguments, **moved})
