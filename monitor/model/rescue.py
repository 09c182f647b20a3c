"""The progress of re-running a workflow run, as it is stored in a request."""

import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Any

from monitor.model.github import Run
from monitor.model.request import Request, RequestState
from monitor.model.switch import free_line

AUTOMATIC = "automatic"
"""Argument of a request that the daemon made itself; its value is the id of the switch."""


class RescueStage(StrEnum):
    """Progress of a run; in CANCELLING and RERUNNING a request was sent that may be unanswered.

    The last two are final: the run was re-run, or is left to the operator.
    """

    WAITING = "waiting"
    CANCELLING = "cancelling"
    CANCELLED = "cancelled"
    RERUNNING = "rerunning"
    RESCUED = "rescued"
    LEFT = "left"


@dataclass(frozen=True, slots=True)
class RescuedRun:
    """A run and the progress of its rescue. Older versions stored only the fields up to ``place``.

    Attributes:
        result: what happened, as text.
        place: the repository in the form that GitHub's command line needs.
        attempt: the attempt that has the stranded jobs; 0 if unknown.
        jobs: names of the stranded jobs.
        members: names of the members that they are stranded on.
        ended: whether the run had ended already, so that it needs no cancellation.
        singly: whether only the first of ``jobs`` is re-run, because re-running failed jobs would repeat a started one.
        examined: whether its turn has come; it then counts as a try, whatever the result.
        sent: whether a request that changes the run may have reached GitHub.
    """

    connection: str
    repository: str
    id: int
    stage: RescueStage = RescueStage.WAITING
    result: str = ""
    place: str = ""
    attempt: int = 0
    jobs: tuple[str, ...] = ()
    members: tuple[str, ...] = ()
    ended: bool = False
    singly: bool = False
    examined: bool = False
    sent: bool = False

    def __str__(self) -> str:
        return f"{self.repository}#{self.id}"

    @property
    def key(self) -> Run:
        """Its repository and id."""
        return self.repository, self.id

    @property
    def over(self) -> bool:
        """Whether no more requests are sent for it."""
        return self.stage in {RescueStage.RESCUED, RescueStage.LEFT}

    @property
    def tried(self) -> tuple[str, ...]:
        """Names of the jobs that this rescue re-runs."""
        return self.jobs[:1] if self.singly else self.jobs

    @property
    def owed(self) -> tuple[str, ...]:
        """Names of the jobs that may have been cancelled and were not re-run."""
        if not self.sent:
            return ()
        return self.jobs[len(self.tried) :] if self.stage is RescueStage.RESCUED else self.jobs

    def left(self, why: str) -> "RescuedRun":
        """Return the run as left to the operator, with the command that finishes the rescue."""
        cancelled = self.ended or self.stage in {RescueStage.CANCELLED, RescueStage.RERUNNING}
        line = free_line(self.place or self.repository, self.id, cancelled=cancelled)
        return replace(self, stage=RescueStage.LEFT, result=f"{why} To finish: {line}")


_DETAILS = ("attempt", "jobs", "members", "ended", "singly", "examined", "sent")


def is_rescue(request: Request) -> bool:
    """Return whether the request has a rescue in progress."""
    return request.state is RequestState.RUNNING and "runs" in request.arguments


def with_runs(request: Request, runs: Sequence[RescuedRun]) -> Request:
    """Return the request with the progress of each run. ``runs`` keeps the form that older versions read."""
    progress = [[run.connection, run.repository, run.id, run.stage, run.result, run.place] for run in runs]
    details = [{name: getattr(run, name) for name in _DETAILS} for run in runs]
    return replace(
        request, arguments={**request.arguments, "runs": json.dumps(progress), "details": json.dumps(details)}
    )


def runs_of(request: Request) -> list[RescuedRun]:
    """Return the runs of a rescue."""
    runs = [
        RescuedRun(str(connection), str(repository), int(number), RescueStage(stage), *rest)
        for connection, repository, number, stage, *rest in json.loads(request.arguments["runs"])
    ]
    if "details" not in request.arguments:
        return runs
    return [
        replace(run, **{name: _stored(more[name]) for name in _DETAILS if name in more})
        for run, more in zip(runs, json.loads(request.arguments["details"]), strict=True)
    ]


def _stored(value: Any) -> Any:
    return tuple(value) if isinstance(value, list) else value
