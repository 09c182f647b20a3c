"""What users' workflows do, and where GitHub's lists and routing differ from the truth."""

from monitor.sim.faults.group import FaultGroup, Lasting
from monitor.sim.jobs import Repository
from monitor.sim.traffic import PlannedJob, draw_duration, queue_run

_MOST_JOBS = 10_000


class JobFaults(FaultGroup):
    """Faults that belong to no cluster."""

    def burst(
        self, *, label: str, jobs: int = 1, lasts: float = 60.0, spread: float = 0.0, repository: str = "web"
    ) -> Lasting:
        """Queue one run of so many jobs, such as a matrix; ``lasts`` and ``spread`` are as in ``TrafficPart``."""
        if not 1 <= jobs <= _MOST_JOBS or lasts <= 0:
            raise ValueError(f"burst: jobs must be between 1 and {_MOST_JOBS}, and lasts must be positive")
        random = self._world.timeline.stream(f"burst {label} {jobs}")
        planned = [PlannedJob(draw_duration(random, lasts, spread)) for _ in range(jobs)]
        queue_run(self._world.github, self._repository(repository), label, planned)
        yield  # it is a one-time event

    def workflow_broken(self, *, repository: str, after: float = 20.0) -> Lasting:
        """Let every job of a repository fail after so many seconds, wherever it runs."""
        broken, number = self._world.github.broken, self._repository(repository).id
        broken[number] = after
        yield
        broken.pop(number, None)

    def ghost_jobs(self, *, label: str, count: int = 1, repository: str = "web", run_ended: bool = False) -> Lasting:
        """List jobs as queued that no scale set is ever offered, and that can't be cancelled (tuist/tuist#12673).

        With ``run_ended`` their runs are shown as completed.
        """
        github, where = self._world.github, self._repository(repository)
        ghosts = [github.add_ghost(where, label, run_ended=run_ended) for _ in range(min(count, _MOST_JOBS))]
        yield
        for job in ghosts:
            github.end_job(job, "cancelled")

    def job_lists_lag(self, *, seconds: float = 60.0) -> Lasting:
        """Show lists of runs and jobs as they were so many seconds ago."""
        self._world.github.job_lag = seconds
        yield
        self._world.github.job_lag = 0.0

    def routing_lag(self, *, seconds: float = 90.0) -> Lasting:
        """Assign jobs by the runner groups as they were so many seconds ago; the API shows a change at once."""
        github = self._world.github
        for account in github.accounts.values():
            account.groups.routing_lag = seconds
        yield
        for account in github.accounts.values():
            account.groups.routing_lag = 0.0
        github.dispatch()

    def dead_runners_online(self, *, seconds: float = 300.0) -> Lasting:
        """Show a runner as online for so many seconds after it lost contact."""
        before, self._world.github.offline_after = self._world.github.offline_after, seconds
        yield
        self._world.github.offline_after = before

    def stranded_jobs_ended(self) -> Lasting:
        """Cancel a job that no runner took after three offers ("not acquired by Runner of type scale-set")."""
        self._world.github.ends_stranded = True
        yield
        self._world.github.ends_stranded = False

    def _repository(self, name: str) -> Repository:
        found = self._world.github.repository(name)
        if found is None:
            raise KeyError(name)
        return found
