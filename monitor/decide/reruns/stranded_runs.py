"""Decide which runs with stranded jobs may be re-run, and whether the daemon does that by itself.

GitHub can only cancel a whole run, and only re-run a run that has ended. ``rules.py`` has the conditions that a run
must meet. A job that has started may have done half of a deployment, so it is interrupted or run a second time only if
its workflow is listed as repeatable.
"""

from collections import Counter, defaultdict
from collections.abc import Collection, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from monitor.assess.stranding import Stranding, StrandingState
from monitor.decide.reruns import rules
from monitor.decide.reruns.evidence import Judged, StrandingEvidence
from monitor.decide.reruns.timing import worth_interrupting
from monitor.model.fleet import Fleet, Member
from monitor.model.github import Job, Run
from monitor.model.request import Request, RequestState
from monitor.model.rescue import RescuedRun, RescueStage, runs_of
from monitor.model.runs import CANT_BE_RERUN, TAG, NewerRun, RunJobs, never_ran
from monitor.model.settings import RescueSettings
from monitor.model.switch import StrandedJob
from monitor.model.text import count, full_stop
from monitor.model.verdict import BlockCode, Health

MOST_TRIES = 3
"""How often the daemon re-runs one job after a switch. GitHub may assign a re-run to the closed member once more."""

RETRY_AFTER = 120.0
"""Seconds before the second try; twice as long before the third, which so outlasts a routing delay of 5 minutes."""

LISTED = frozenset({StrandingState.YES, StrandingState.PROBABLY, StrandingState.LOST, StrandingState.ENDED})
"""States of the jobs that count as stranded."""

_MAYBE_BY_USER = "a user may have cancelled it"


class PastRescues:
    """The runs that the daemon has tried to re-run.

    Args:
        entries: each with the time at which its rescue began, oldest first.
        obstacles: by case-folded repository, why GitHub's answers forbid cancelling more of its runs.
    """

    def __init__(
        self, entries: Iterable[tuple[float, RescuedRun]] = (), obstacles: Mapping[str, str] | None = None
    ) -> None:
        self.obstacles = obstacles or {}
        self._by_run: dict[Run, list[tuple[float, RescuedRun]]] = defaultdict(list)
        self._last_sent: dict[Run, RescuedRun] = {}
        for at, run in entries:
            if run.sent:
                self._last_sent[run.key] = run
            if run.examined or not run.over:
                self._by_run[run.key].append((at, run))

    @classmethod
    def of(cls, requests: Iterable[Request], obstacles: Mapping[str, str] | None = None) -> "PastRescues":
        """Return the runs of these requests. Runs of a request that an operator has withdrawn need no re-run."""
        entries = (
            (request.at, replace(run.closed(""), sent=False) if request.state is RequestState.REFUSED else run)
            for request in sorted({request.id: request for request in requests}.values(), key=lambda one: one.at)
            for run in runs_of(request)
            if not run.lost
        )
        return cls(entries, obstacles)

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

    def force_refused(self, run: Run) -> bool:
        """Return whether GitHub has refused to force-cancel a run."""
        return any(entry.force_refused for _, entry in self._by_run.get(run, ()))

    def tries(self, run: Run, job: str) -> list[float]:
        """Return when the daemon tried to re-run a job."""
        return [at for at, entry in self._by_run.get(run, ()) if job in entry.tried]

    def cancelled(self, run: RunJobs, job: str) -> bool:
        """Return whether the daemon cancelled a job in this attempt of its run."""
        last = self._last_sent.get(run.key)
        if last is None or not last.owed:
            return False
        if last.repeatable:  # whatever was unfinished was cancelled with the stranded jobs
            return run.attempt <= last.attempt
        return job in last.owed and run.attempt <= last.attempt + (last.stage is RescueStage.RESCUED)

    def owed(self, run: RunJobs, fleet: Fleet) -> Iterator[Judged]:
        """Yield the jobs of a run that the daemon cancelled and has not re-run, unless an operator has since."""
        last = self._last_sent.get(run.key)
        member = next((member for member in fleet.members if last and member.name in last.members), None)
        if last is None or member is None:
            return
        # GitHub may carry out an unanswered cancellation late, and so end the new attempt.
        ended_late = bool(last.error) and last.stage is RescueStage.LEFT and run.attempt == last.attempt + 1
        jobs = [job for job in run.jobs if job.name in last.owed and (ended_late or self.cancelled(run, job.name))]
        started = any(
            job.started_at is not None and (job in jobs or 0 < last.since <= job.started_at) for job in run.jobs
        )
        if run.cut_short and started and not last.repeatable:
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
        planned: whether the daemon re-runs it by itself, now or later; ``due`` whether it does so now.
    """

    jobs: tuple[StrandedJob, ...]
    rescue: RescuedRun
    on_request: bool
    planned: bool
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


def failed_since_lost(
    runs: Iterable[RunJobs], evidence: StrandingEvidence, settings: RescueSettings
) -> Iterator[Judged]:
    """Yield the jobs of repeatable runs that were found without their runner, and that GitHub has failed since."""
    stored = (job for intent in evidence.situation.intents if intent.stranded for job in intent.stranded.standing)
    lost_on = {job.id: job.member for job in stored if job.lost}
    members = {member.name: member for member in evidence.fleet.members} if lost_on else {}
    for run in runs:
        if run.cut_short or not settings.repeats(run.repository, run.workflow):
            continue
        for job in run.jobs:
            if job.conclusion == "failure" and (member := members.get(lost_on.get(job.id, ""))):
                yield Judged(job, run, member, Stranding(StrandingState.LOST, f"Its runner in {member.name} was lost"))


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
    taken: Counter[str] = Counter()
    for jobs in sorted(runs, key=lambda jobs: (jobs[0].job.created_at, jobs[0].job.id)):
        new = jobs[0].run.key not in past.runs
        # A job that was cancelled has lost its place, so its re-run does not wait for a runner to be free.
        queued = (one.member for one in jobs if one.job.status == "queued")
        no_runner = any(taken[member.pool] >= evidence.free_runners(member) for member in queued)
        stranded = _StrandedRun(jobs, evidence, settings, past, routing)
        decision = stranded.decision(within_limit=room > 0 or not new, no_runner=no_runner)
        if decision.due or past.in_progress(jobs[0].run):
            taken.update(one.member.pool for one in jobs)
        room -= new and decision.planned
        decisions.append(decision)
    return decisions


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
        self._evidence = evidence
        self._settings = settings
        self._past = past
        self._routing = routing
        run = self._run
        self._blocks_newer = run.newer is NewerRun.SUPERSEDES_AND_WAITS and not run.conclusion
        # A superseded run is only cancelled, so its running jobs would be lost.
        self._repeatable = settings.repeats(run.repository, run.workflow) and not run.superseded
        # The jobs that the re-run is for.
        self._needed = [one for one in jobs if self._repeatable or one.stranding.state is not StrandingState.LOST]
        self._stranded = [one.job for one in self._needed]
        self._members: Mapping[str, Member] = {one.member.name: one.member for one in self._needed}
        self._pools = [evidence.fleet.pools[member.pool] for member in self._members.values()]
        self._connection = jobs[0].member.gate.connection
        names = dict.fromkeys(one.member.pool for one in self._needed or jobs)
        self._blocks = {
            one.code for one in rules.blocks(evidence.fleet, names, evidence.assessment, evidence.situation)
        }
        self._failed = run.failed_besides(self._stranded)
        self._running = [job for job in run.jobs if job.status == "in_progress" and job not in self._stranded]
        self._whole = any(rules.may_read_output(one, evidence, routing) for one in self._needed)
        self._singly = bool(self._failed)
        if self._repeatable:
            self._singly = self._can_spare_failed() and not rules.active_job(run, self._stranded)

    def decision(self, *, within_limit: bool, no_runner: bool) -> RunDecision:
        run = self._run
        lasting, passing, forbidden = self._lasting_obstacle(), self._passing_obstacle(), self._forbidden()
        planned = within_limit and not lasting and not forbidden and self._automatic()
        if self._past.in_progress(run):
            planned = not lasting and not self._past.failure(run.key)
        deferred = planned and not self._past.in_progress(run) and self._past_deadline(passing, no_runner=no_runner)
        automatic = planned and not deferred
        unsafe = lasting or (self._awaited() if deferred and passing else passing)
        if self._unlisted(automatic=automatic):
            forbidden = rules.NOT_ALLOWED
        jobs = tuple(self._listed(one, unsafe, forbidden, automatic=automatic, deferred=deferred) for one in self._jobs)
        rescue = RescuedRun(
            connection=self._connection,
            repository=run.repository,
            id=run.id,
            place=jobs[0].place,
            attempt=run.attempt,
            jobs=tuple(job.name for job in self._stranded),
            members=tuple(self._members),
            ended=bool(run.conclusion),
            singly=self._singly,
            tag=run.event == TAG,
            superseded=self._blocks_newer,
            repeatable=self._repeatable and not self._singly,
            interrupted=tuple(job.name for job in self._running),
            repeated=tuple(job.name for job in self._stranded if job.started_at is not None),
        )
        due = planned and not passing and not no_runner and self._may_try(rescue)
        return RunDecision(jobs, rescue, on_request=not unsafe and not forbidden, planned=planned, due=due)

    def _lasting_obstacle(self) -> str:
        """Return the first rule that the run fails, and will still fail after its other jobs end."""
        run = self._run
        if not self._needed:
            return rules.ALREADY_STARTED
        if self._blocks_newer:
            return rules.held_job(run)
        if run.superseded:
            return rules.NEWER_RUN[run.newer]
        if any(map(self._maybe_cancelled_by_user, self._needed)):
            return _MAYBE_BY_USER
        misfits = (rules.misfit(one, self._evidence, self._routing) for one in self._needed)
        return (
            rules.unsafe_event(run, self._settings)
            or rules.NEWER_RUN.get(run.newer, "")
            or rules.held_job(run, repeatable=self._repeatable)
            or ("" if self._repeatable else rules.repeats_job(run, self._stranded))
            or next(filter(None, misfits), "")
            or ("" if run.conclusion else self._past.obstacles.get(run.repository.casefold(), ""))
        )

    def _passing_obstacle(self) -> str:
        """Return why the re-run has to wait for other jobs of the run; empty if it need not."""
        if not self._repeatable:
            return rules.active_job(self._run, self._stranded)
        if self._running and not self._worth_interrupting():
            return rules.waits_for(self._running, "not worth interrupting")
        return ""

    def _worth_interrupting(self) -> bool:
        evidence = self._evidence
        opened = [other for member in self._members.values() for other in evidence.replacements(member)]
        groups = {other.gate.group.casefold() for other in opened}
        # The job would give up its runner and go to the end of the queue.
        if all(map(evidence.full, opened)) and any(job.group.casefold() in groups for job in self._running):
            return False
        if self._can_spare_failed():
            return worth_interrupting(self._run, self._running, self._stranded, self._failed, evidence.now)
        return worth_interrupting(self._run, self._running, [*self._stranded, *self._failed], (), evidence.now)

    def _can_spare_failed(self) -> bool:
        """Return whether a repeatable run has failed jobs that need not run again, as one job can be re-run alone.

        A job that failed on a closed member may be a victim of the outage, and so is repeated.
        """
        closed = {member.gate.group.casefold() for member in self._members.values()}
        if not self._failed or any(job.group.casefold() in closed for job in self._failed):
            return False
        alone = len(self._stranded) == 1 and self._stranded[0].started_at is None
        return alone and not rules.held_job(self._run) and not rules.repeats_job(self._run, self._stranded)

    def _past_deadline(self, passing: str, *, no_runner: bool) -> bool:
        """Return whether a planned re-run has waited so long, or so hopelessly, that an operator should decide."""
        evidence = self._evidence
        closed_at = max(evidence.holding(member).closed_at or 0.0 for member in self._members.values())
        since = max(closed_at, min(job.created_at for job in self._stranded))
        late = evidence.now - since > evidence.fleet.thresholds.queue_age
        if passing:
            # A repeatable run waits only while that gives the earlier result.
            return not self._repeatable and (late or bool(self._stuck()))
        # While GitHub is down, an operator can't re-run anything either.
        responds = evidence.assessment.github(self._connection).seen is Health.DEGRADED
        return late and (no_runner or (responds and BlockCode.GITHUB_UNWELL in self._blocks))

    def _queued(self) -> list[Job]:
        return [job for job in self._run.jobs if job.status == "queued" and job not in self._stranded]

    def _stuck(self) -> list[Job]:
        """Return the other queued jobs of the run that are not about to start."""
        evidence = self._evidence
        oldest = evidence.now - evidence.fleet.thresholds.queue_age
        # Its siblings may be stranded too, before that is certain.
        own = {job.labels for job in self._stranded}
        others = (job for job in self._queued() if job.labels not in own)
        return [job for job in others if job.created_at < oldest or evidence.has_no_runners(self._connection, job)]

    def _awaited(self) -> str:
        """Return which jobs a run waits for."""
        if stuck := self._stuck():
            return rules.waits_for(stuck, "not getting a runner")
        if self._running:
            return rules.waits_for(self._running, "still running")
        if queued := self._queued():
            return rules.waits_for(queued, "still queued")
        return rules.active_job(self._run, self._stranded)

    def _forbidden(self) -> str:
        if why := rules.excluded(self._run, self._settings):
            return why
        if self._evidence.now - self._jobs[0].job.run_created_at > self._settings.max_age:
            return "the run is older than automation.rescue_max_age"
        return ""

    def _automatic(self) -> bool:
        """Return whether the daemon may re-run it without an operator."""
        evidence, run = self._evidence, self._run
        repository = run.repository.casefold()
        for pool in self._pools:
            # A canary's job is meant for the closed member.
            canary = any(
                name.casefold() in {repository, repository.partition("/")[0]} for name in pool.canary_repositories
            )
            if canary or not pool.policy.rescues:
                return False
        if self._blocks & rules.BY_OPERATOR or not all(map(evidence.closed, self._members.values())):
            return False
        tried = max(len(self._past.tries(run.key, job.name)) for job in self._stranded)
        certain = all(one.stranding.state is not StrandingState.PROBABLY for one in self._needed)
        return certain and tried < MOST_TRIES

    def _maybe_cancelled_by_user(self, one: Judged) -> bool:
        """Return whether a job has ended, and not certainly because GitHub gave up or the daemon cancelled it.

        A cancelled job looks the same whether GitHub, a user or a failed job of its matrix ended it.
        """
        run = one.run
        if one.stranding.state is StrandingState.LOST:
            # A job without a runner outlives the cancellation of its run, so only the other jobs show one.
            cancelled = [job for job in self._failed if job.conclusion == "cancelled"]
            by_fail_fast = any(job.conclusion == "failure" for job in run.jobs)
            return bool(cancelled) and not by_fail_fast and not self._past.cancelled(run, one.job.name)
        if one.stranding.state is not StrandingState.ENDED or one.job.conclusion == "failure":
            return False
        given_up = run.conclusion == "failure" and not self._failed
        return not given_up and not self._past.cancelled(run, one.job.name)

    def _may_try(self, rescue: RescuedRun) -> bool:
        evidence = self._evidence
        if self._past.in_progress(self._run) or self._blocks:
            return False
        tries = self._past.tries(rescue.key, rescue.jobs[0])
        return not tries or evidence.now >= tries[-1] + len(tries) * RETRY_AFTER

    def _listed(self, one: Judged, unsafe: str, forbidden: str, *, automatic: bool, deferred: bool) -> StrandedJob:
        job = one.job
        listed = StrandedJob(
            id=job.id,
            run_id=job.run_id,
            repository=job.repository,
            name=job.name,
            status=job.status,
            url=job.url,
            member=one.member.name,
            why=self._why(one, deferred=deferred),
            since=job.created_at,
            run_since=job.run_created_at,
            begun=job.begun,
            rescue=not unsafe,
            obstacle=unsafe or forbidden,
            automatic=automatic,
            superseded=self._run.superseded,
            singly=self._singly and len(self._jobs) == 1,
            cancel_only=self._run.event in CANT_BE_RERUN,
            deferred=deferred,
            whole=self._whole,
            force_refused=self._past.force_refused(self._run.key),
            started=not self._needed,
            only_unlisted=not unsafe and self._unlisted(automatic=automatic),
        )
        if one.stranding.state is not StrandingState.LOST:
            return listed
        lost = replace(listed, obstacle=rules.ALREADY_STARTED, started=True, only_unlisted=False)
        if not self._repeatable:
            return replace(lost, rescue=False, automatic=False, deferred=False)
        return lost if job.status == "completed" else listed

    def _unlisted(self, *, automatic: bool) -> bool:
        """Return whether automation.rescue_repositories keeps a command from re-running the run."""
        settings = self._settings
        return not settings.allows(self._run.repository) or (not settings.on_command and not automatic)

    def _why(self, one: Judged, *, deferred: bool) -> str:
        """Return the evidence that a job is stranded, and what an operator should know before a re-run."""
        sentences = [full_stop(one.stranding.reason)]
        if one.job.running:
            sentences.append(f"Cancelling the run would also stop {count(one.job.running, 'running job')}.")
        if self._whole:
            sentences.append("Its label may come from an earlier job, so jobs that have succeeded must run again too.")
        if failure := self._past.failure(self._run.key):
            sentences.append(f"The automatic re-run failed. {failure}")
        if self._past.force_refused(self._run.key) and not self._run.conclusion:
            sentences.append("It needs an ordinary cancellation first, which starts jobs with always() or cancelled().")
        if deferred and BlockCode.GITHUB_UNWELL in self._blocks:
            sentences.append("The automatic re-run is on hold while GitHub has problems.")
        elif deferred and not self._passing_obstacle():
            sentences.append("arc-monitor will re-run it when the standby has a free runner.")
        elif deferred:
            sentences.append("arc-monitor will re-run it if the run's other jobs end.")
        return " ".join(sentences)
