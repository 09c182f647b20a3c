"""Decide which runs with stranded jobs may be re-run, and whether the daemon does that by itself.

GitHub can only cancel a whole run, and only re-run a run that has ended. ``rescue_rules`` has the conditions that a run
must meet. A job that has started is never run a second time: it may have done half of a deployment.
"""

from collections import defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.assess.stranding import Stranding, StrandingState
from monitor.decide import rescue_rules as rules
from monitor.decide.stranding_evidence import Judged, StrandingEvidence
from monitor.model.fleet import Fleet, Member
from monitor.model.github import Run
from monitor.model.request import Request, RequestState
from monitor.model.rescue import RescuedRun, RescueStage, runs_of
from monitor.model.runs import CANT_BE_RERUN, TAG, NewerRun, RunJobs, never_ran
from monitor.model.settings import RescueSettings
from monitor.model.switch import ALREADY_STARTED, StrandedJob
from monitor.model.text import count, full_stop
from monitor.model.verdict import Health

MOST_TRIES = 3
"""How often the daemon re-runs one job after a switch. GitHub may assign a re-run to the closed member once more."""

RETRY_AFTER = 90.0
"""Seconds before the second try; twice as long before the third."""

LISTED = frozenset({StrandingState.YES, StrandingState.PROBABLY, StrandingState.LOST, StrandingState.ENDED})
"""States of the jobs that count as stranded."""


class PastRescues:
    """The runs that the daemon has tried to re-run.

    Args:
        entries: each with the time at which its rescue began, oldest first.
    """

    def __init__(self, entries: Iterable[tuple[float, RescuedRun]] = ()) -> None:
        self._by_run: dict[Run, list[tuple[float, RescuedRun]]] = defaultdict(list)
        self._last_sent: dict[Run, RescuedRun] = {}
        for at, run in entries:
            if run.sent:
                self._last_sent[run.key] = run
            if run.examined or not run.over:
                self._by_run[run.key].append((at, run))

    @classmethod
    def of(cls, requests: Iterable[Request]) -> "PastRescues":
        """Return the runs of these requests. Runs of a request that an operator has withdrawn need no re-run."""
        return cls(
            (request.at, replace(run.closed(""), sent=False) if request.state is RequestState.REFUSED else run)
            for request in sorted({request.id: request for request in requests}.values(), key=lambda one: one.at)
            for run in runs_of(request)
            if not run.lost
        )

    @property
    def runs(self) -> Collection[Run]:
        """The runs that were cancelled or re-run, or are about to be."""
        return self._by_run.keys()

    def unfinished(self, members: Collection[str]) -> list[Run]:
        """Return the runs of these members that may have a job which was cancelled and not re-run."""
        return [
            key for key, run in self._last_sent.items() if run.owed and any(name in members for name in run.members)
        ]

    def in_progress(self, run: RunJobs) -> bool:
        """Return whether this attempt of a run is being rescued now."""
        entries = self._by_run.get(run.key, ())
        return any(not entry.over and entry.attempt in {0, run.attempt} for _, entry in entries)

    def failure(self, run: Run) -> str:
        """Return why the last try to re-run a run failed, or keeps failing; empty if it did not."""
        if not (entries := self._by_run.get(run)):
            return ""
        last = entries[-1][1]
        if last.over:
            return last.why_left
        return last.error if last.writes > 1 and not last.accepted else ""

    def tries(self, run: Run, job: str) -> list[float]:
        """Return when the daemon tried to re-run a job."""
        return [at for at, entry in self._by_run.get(run, ()) if job in entry.tried]

    def cancelled(self, run: RunJobs, job: str) -> bool:
        """Return whether the daemon cancelled a job in this attempt of its run."""
        last = self._last_sent.get(run.key)
        return (
            last is not None and job in last.owed and run.attempt <= last.attempt + (last.stage is RescueStage.RESCUED)
        )

    def owed(self, run: RunJobs, fleet: Fleet) -> Iterator[Judged]:
        """Yield the jobs of a run that the daemon cancelled and has not re-run, unless an operator has since."""
        last = self._last_sent.get(run.key)
        member = next((member for member in fleet.members if last and member.name in last.members), None)
        if last is None or member is None:
            return
        # GitHub may carry out an unanswered cancellation late, and so end the new attempt.
        ended_late = bool(last.error) and last.stage is RescueStage.LEFT and run.attempt == last.attempt + 1
        jobs = [job for job in run.jobs if self.cancelled(run, job.name) or (ended_late and job.name in last.owed)]
        started = any(
            job.started_at is not None and (job in jobs or 0 < last.since <= job.started_at) for job in run.jobs
        )
        if run.cut_short and started:
            found = Stranding(StrandingState.LOST, "A job started while its run was being cancelled for a re-run")
            yield from (Judged(job, run, member, found) for job in jobs)
            return
        found = Stranding(StrandingState.ENDED, f"Stranded on {member.name} and cancelled for a re-run")
        yield from (Judged(job, run, member, found) for job in jobs if never_ran(job))


@dataclass(frozen=True, slots=True)
class RunDecision:
    """What can be done about a run with stranded jobs.

    Attributes:
        jobs: its stranded jobs.
        rescue: how it would be re-run.
        on_request: whether an operator's command re-runs it now.
        due: whether the daemon re-runs it now.
    """

    jobs: tuple[StrandedJob, ...]
    rescue: RescuedRun
    on_request: bool
    due: bool


def with_runs_at_work(judged: Iterable[Judged], at_work: Collection[Run], known: Collection[int]) -> list[Judged]:
    """Correct GitHub's job lists using the runners' state. The lists lag, and may show a running job as queued.

    Args:
        judged: from the lists.
        at_work: the runs that have a job on a runner.
        known: ids of the jobs that were found to be stranded before.
    """
    busy = {(repository.casefold(), number) for repository, number in at_work}
    corrected = []
    for one in judged:
        if one.run.running or (one.run.repository.casefold(), one.run.id) not in busy:
            corrected.append(one)
            continue
        doubtful = one.job.status == "queued" and one.stranding.state in LISTED and one.job.id not in known
        found = Stranding(StrandingState.UNDECIDED) if doubtful else one.stranding
        corrected.append(replace(one, run=replace(one.run, on_runner=True), stranding=found))
    return corrected


def decide_runs(
    judged: Iterable[Judged],
    evidence: StrandingEvidence,
    settings: RescueSettings,
    past: PastRescues,
    routing: rules.Routing,
) -> list[RunDecision]:
    """Return the decision for each run with a stranded job, oldest first."""
    by_run: dict[Run, dict[int, Judged]] = defaultdict(dict)
    for one in judged:
        if one.stranding.state in LISTED:
            by_run[one.run.key].setdefault(one.job.id, one)
    runs = [sorted(jobs.values(), key=lambda one: (one.job.created_at, one.job.id)) for jobs in by_run.values()]
    decisions, room = [], settings.runs_per_switch - len(past.runs)
    for jobs in sorted(runs, key=lambda jobs: (jobs[0].job.created_at, jobs[0].job.id)):
        new = jobs[0].run.key not in past.runs
        decision = _StrandedRun(jobs, evidence, settings, past, routing).decision(within_limit=room > 0 or not new)
        room -= new and any(job.automatic for job in decision.jobs)
        decisions.append(decision)
    return decisions


def held_back(evidence: StrandingEvidence, connection: str) -> bool:
    """Return whether the daemon's readings are too unreliable to act on: in a GitHub outage, every job is queued."""
    assessment = evidence.assessment
    doubtful = assessment.observer.seen in {Health.FAILED, Health.BLIND} or evidence.now < assessment.quiet_until
    return doubtful or assessment.github(connection).seen in {Health.FAILED, Health.BLIND}


class _StrandedRun:
    """One run and its stranded jobs."""

    def __init__(
        self,
        jobs: Sequence[Judged],
        evidence: StrandingEvidence,
        settings: RescueSettings,
        past: PastRescues,
        routing: rules.Routing,
    ) -> None:
        self._jobs = jobs
        self._run = jobs[0].run
        self._unstarted = [one for one in jobs if one.stranding.state is not StrandingState.LOST]
        self._members: Mapping[str, Member] = {one.member.name: one.member for one in self._unstarted}
        self._pools = [evidence.fleet.pools[member.pool] for member in self._members.values()]
        self._evidence = evidence
        self._settings = settings
        self._past = past
        self._routing = routing
        self._stranded = [one.job for one in self._unstarted]
        self._singly = self._run.other_job_failed(self._stranded)
        self._blocks_newer = self._run.newer is NewerRun.SUPERSEDES_AND_WAITS and not self._run.conclusion

    def decision(self, *, within_limit: bool) -> RunDecision:
        run = self._run
        lasting, passing, forbidden = self._lasting_obstacle(), rules.active_job(run, self._stranded), self._forbidden()
        unsafe = lasting or passing
        automatic = within_limit and not lasting and not forbidden and self._automatic()
        automatic |= self._past.in_progress(run) and not lasting
        automatic &= not (self._past.in_progress(run) and self._past.failure(run.key))
        jobs = tuple(self._listed(one, unsafe, forbidden, automatic=automatic) for one in self._jobs)
        rescue = RescuedRun(
            connection=self._jobs[0].member.gate.connection,
            repository=run.repository,
            id=run.id,
            place=jobs[0].place,
            attempt=run.attempt,
            jobs=tuple(one.job.name for one in self._unstarted),
            members=tuple(self._members),
            ended=bool(run.conclusion),
            singly=self._singly,
            tag=run.event == TAG,
            superseded=self._blocks_newer,
        )
        due = automatic and not passing and self._may_try(rescue)
        return RunDecision(jobs, rescue, on_request=not unsafe and not forbidden, due=due)

    def _lasting_obstacle(self) -> str:
        """Return the first rule that the run fails, and will still fail after its other jobs end."""
        run = self._run
        if not self._unstarted:
            return ALREADY_STARTED
        if self._blocks_newer:
            return rules.held_job(run)
        if run.superseded:
            return rules.NEWER_RUN[run.newer]
        if any(map(self._maybe_cancelled_by_user, self._unstarted)):
            return "a user may have cancelled it"
        misfits = (rules.misfit(one, self._evidence, self._routing) for one in self._unstarted)
        return (
            rules.unsafe_event(run, self._settings)
            or rules.NEWER_RUN.get(run.newer, "")
            or rules.held_job(run)
            or rules.repeats_job(run, self._stranded)
            or next(filter(None, misfits), "")
        )

    def _forbidden(self) -> str:
        if why := rules.excluded(self._run, self._settings):
            return why
        if self._evidence.now - self._jobs[0].job.run_created_at > self._settings.max_age:
            return "the run is older than automation.rescue_max_age"
        return ""

    def _automatic(self) -> bool:
        """Return whether the daemon may re-run it without an operator."""
        evidence, run = self._evidence, self._run
        situation, repository = evidence.situation, run.repository.casefold()
        for pool in self._pools:
            # A canary's job is meant for the closed member.
            canary = any(
                name.casefold() in {repository, repository.partition("/")[0]} for name in pool.canary_repositories
            )
            if canary or not pool.policy.rescues or situation.pause(pool.name, evidence.now):
                return False
        if situation.stopped or not all(map(evidence.closed, self._members.values())):
            return False
        tried = max(len(self._past.tries(run.key, one.job.name)) for one in self._unstarted)
        certain = all(one.stranding.state is not StrandingState.PROBABLY for one in self._unstarted)
        return certain and tried < MOST_TRIES

    def _maybe_cancelled_by_user(self, one: Judged) -> bool:
        """Return whether a job has ended, and not certainly because GitHub gave up or the daemon cancelled it.

        A cancelled job looks the same whether GitHub, a user or a failed job of its matrix ended it.
        """
        run = one.run
        if one.stranding.state is not StrandingState.ENDED or one.job.conclusion == "failure":
            return False
        given_up = run.conclusion == "failure" and not self._singly
        return not given_up and not self._past.cancelled(run, one.job.name)

    def _may_try(self, rescue: RescuedRun) -> bool:
        evidence = self._evidence
        if self._past.in_progress(self._run) or held_back(evidence, rescue.connection):
            return False
        tries = self._past.tries(rescue.key, rescue.jobs[0])
        return not tries or evidence.now >= tries[-1] + len(tries) * RETRY_AFTER

    def _listed(self, one: Judged, unsafe: str, forbidden: str, *, automatic: bool) -> StrandedJob:
        job, lost = one.job, one.stranding.state is StrandingState.LOST
        stops = f" Cancelling the run would also stop {count(job.running, 'running job')}." if job.running else ""
        failure = self._past.failure(self._run.key)
        listed = StrandedJob(
            id=job.id,
            run_id=job.run_id,
            repository=job.repository,
            name=job.name,
            status=job.status,
            url=job.url,
            member=one.member.name,
            why=full_stop(one.stranding.reason)
            + stops
            + (f" The automatic re-run failed. {failure}" if failure else ""),
            since=job.created_at,
            run_since=job.run_created_at,
            begun=job.begun,
            rescue=not unsafe,
            obstacle=unsafe or forbidden,
            automatic=automatic,
            superseded=self._run.superseded,
            singly=self._singly and len(self._jobs) == 1,
            cancel_only=self._run.event in CANT_BE_RERUN,
        )
        return replace(listed, rescue=False, obstacle=ALREADY_STARTED, automatic=False) if lost else listed
