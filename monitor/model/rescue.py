"""The progress of re-running a workflow run, as it is stored in a request."""

import json
import re
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace
from enum import StrEnum
from typing import Any

from monitor.model.github import Run
from monitor.model.member_name import pool_of
from monitor.model.request import Request, RequestState
from monitor.model.switch import cancel_line, free_line, view_line
from monitor.model.text import count, inline, name_list

AUTOMATIC = "automatic"
"""Argument of a request that the daemon made itself; its value is the id of the switch, if there is one."""


class RescueStage(StrEnum):
    """Progress of a run; CANCELLING and RERUNNING are stored before their request is sent.

    The last two are final: the new attempt has started, or the run is left to the operator.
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
        examined: whether it has been processed; it then counts as an attempt, whatever the result.
        sent: whether a request that changes the run may have reached GitHub; ``since`` is when the first was sent.
        tag: whether it is for the push of a tag.
        superseded: whether a newer run has replaced it, so that it is only cancelled and needs no re-run.
        writes: how many cancellations, or in RERUNNING re-runs, were sent; ``retry_at`` is when the next may follow.
        accepted: whether GitHub has accepted the last one.
        error: GitHub's response to the last request that failed.
        lost: whether ``jobs`` had started and then lost their runners. Such a run has ended, and is never cancelled.
        repeatable: whether its running jobs may be interrupted, and its failed ones repeated.
        interrupted: names of the jobs that were running when it was cancelled.
        repeated: names of the other jobs that had started and run again: they had failed, or lost their runner.
        given_up: whether it was cancelled and then left without a re-run. It is watched until someone re-runs it.
        force_refused: whether GitHub has refused to force-cancel it.
        unretriable: whether GitHub has refused its re-run for a reason that concerns only this run.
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
    since: float = 0.0
    tag: bool = False
    superseded: bool = False
    writes: int = 0
    retry_at: float = 0.0
    accepted: bool = False
    error: str = ""
    lost: bool = False
    repeatable: bool = False
    interrupted: tuple[str, ...] = ()
    repeated: tuple[str, ...] = ()
    given_up: bool = False
    force_refused: bool = False
    unretriable: bool = False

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
    def needs_both_writes(self) -> bool:
        """Whether it has to be cancelled and re-run, so that a refused re-run leaves it worse off."""
        return not (self.ended or self.lost or self.superseded)

    @property
    def pools(self) -> list[str]:
        """Names of the pools of its stranded jobs."""
        return sorted({pool_of(member) for member in self.members})

    @property
    def queued(self) -> bool:
        """Whether GitHub has accepted the re-run, and no job of it has started yet."""
        return self.stage is RescueStage.RERUNNING and self.accepted

    @property
    def progress(self) -> str:
        """Its result or its state in whole sentences, with GitHub's last error."""
        state = _STATES.get(self.stage, self.result)
        if self.queued:
            state = "Re-run requested. No job has started yet."
        elif self.stage is RescueStage.RERUNNING and not self.ended:
            state = f"Cancelled. {state}"
        if not self.error or self.error in state:
            return state
        return f"{state} Last error: {self.error}"

    @property
    def side_effects(self) -> str:
        """Which jobs that had started were interrupted or run again, in whole sentences; empty if none."""
        sentences = []
        if self.sent and self.interrupted:
            sentences.append(f"Interrupted {_job_names(self.interrupted)}.")
        if self.repeated and (self.queued or self.stage is RescueStage.RESCUED):
            sentences.append(f"Repeated {_job_names(self.repeated)}.")
        return " ".join(sentences)

    @property
    def tried(self) -> tuple[str, ...]:
        """Names of the jobs that this rescue re-runs."""
        return self.jobs[:1] if self.singly else self.jobs

    @property
    def owed(self) -> tuple[str, ...]:
        """Names of the jobs that may have been cancelled and were not re-run."""
        if not self.sent or self.superseded:
            return ()
        return self.jobs[len(self.tried) :] if self.stage is RescueStage.RESCUED else self.jobs

    @property
    def command(self) -> str:
        """Shell command that finishes the rescue."""
        place = self.place or self.repository
        if self.superseded:
            return cancel_line(place, self.id, force_refused=self.force_refused)
        if self.singly:
            return view_line(place, self.id)  # the id of the job to re-run is not stored
        cancelled = self.ended or self.stage is RescueStage.CANCELLED or self.stage is RescueStage.RERUNNING
        return free_line(place, self.id, cancelled=cancelled and not self.queued, force_refused=self.force_refused)

    def closed(self, result: str, stage: RescueStage = RescueStage.LEFT) -> "RescuedRun":
        """Return the run with its final result."""
        return replace(self, stage=stage, result=result)

    def left(self, why: str) -> "RescuedRun":
        """Return the run as left to the operator, with the command that finishes the rescue."""
        error = f" Last error: {self.error}" if self.error else ""
        return self.closed(f"{why}{error} To finish: {self.command}")

    def abandoned(self) -> "RescuedRun":
        """Return a run that was left to the operator as given up, if the daemon may have cancelled jobs it needs."""
        return replace(self, given_up=self.sent and not self.lost and not self.superseded)

    @property
    def why_left(self) -> str:
        """Why it was left to the operator, from the stored result of this or an older version; empty if it was not."""
        return re.split(r" To finish: |; then: ", self.result)[0] if self.stage is RescueStage.LEFT else ""


_MOST_NAMED = 20


def _job_names(names: Sequence[str]) -> str:
    return f"{count(len(names), 'job')}: {name_list([inline(name) for name in names], _MOST_NAMED)}"


_STATES = {
    RescueStage.WAITING: "Waiting for its turn.",
    RescueStage.CANCELLING: "GitHub has not confirmed the cancellation.",
    RescueStage.CANCELLED: "Cancelled, and not re-run yet.",
    RescueStage.RERUNNING: "GitHub has not accepted the re-run.",
}

_DETAILS = (
    "attempt", "jobs", "members", "ended", "singly", "examined", "sent",
    "since", "tag", "superseded", "writes", "retry_at", "accepted", "error", "lost",
    "repeatable", "interrupted", "repeated", "given_up", "force_refused", "unretriable",
)  # fmt: skip


@dataclass(frozen=True, slots=True)
class OwedRun:
    """A run that still needs its re-run, and the id of the request that tracks it."""

    request: str
    run: RescuedRun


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
    if "details" in request.arguments:
        runs = [
            replace(run, **{name: _stored(more[name]) for name in _DETAILS if name in more})
            for run, more in zip(runs, json.loads(request.arguments["details"]), strict=True)
        ]
    # Older versions did not store when the first request was sent, and the oldest not whether one was.
    began = float(request.arguments.get("began", request.at))
    return [
        run if run.over or run.stage is RescueStage.WAITING else replace(run, sent=True, since=run.since or began)
        for run in runs
    ]


def owed_runs(requests: Iterable[Request]) -> tuple[OwedRun, ...]:
    """Return the runs that may have been cancelled, and whose new attempt has not been seen to start."""
    runs = ((request.id, run) for request in requests if is_rescue(request) for run in runs_of(request))
    owed = (OwedRun(request, run) for request, run in runs if run.given_up or (run.sent and not run.over))
    # A new try counts instead of one that was given up.
    return tuple({debt.run.key: debt for debt in sorted(owed, key=lambda debt: not debt.run.given_up)}.values())


def _stored(value: Any) -> Any:
    return tuple(value) if isinstance(value, list) else value
