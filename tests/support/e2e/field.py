"""One of the installations that users have, and what a user reads there: Slack, the headline, and the commands."""

import re
from dataclasses import dataclass

from support.e2e.installation import MINUTE, Installation
from support.e2e.installations import QUICK_START
from support.e2e.rig import Rig
from support.truth.said import ALL_HEALTHY, SLACK

from monitor.sim.build import Layout

CLUSTER = "north"

_TAKEN_BACK = re.compile(r"Mitigated|Downgraded|Recovering|Resolved")
_QUEUE_TIME = re.compile(r"(?:Queue time[^.]{0,60}reached|oldest for(?: at least)?) (\d+)m")


@dataclass(frozen=True)
class Told:
    """What a user has read since a fault began.

    Attributes:
        messages: those in Slack, each on one line.
        paged: whether PagerDuty has an incident.
        headlines: each title that the page has had, in order.
        explain: the answer for one job; empty if none was asked about.
        longest_wait: the most seconds that a job has really waited.
    """

    messages: list[str]
    paged: bool
    headlines: list[str]
    explain: str
    check: str
    longest_wait: float

    @property
    def slack(self):
        return "\n".join(self.messages)

    @property
    def texts(self):
        """The text of each channel, by its name."""
        return {"Slack": self.slack, "check": self.check} | ({"explain": self.explain} if self.explain else {})

    def all_say(self, pattern):
        for channel, text in self.texts.items():
            assert re.search(pattern, text, re.IGNORECASE), f"{channel} lacks {pattern!r}: {text}"

    def none_says(self, pattern):
        for channel, text in self.texts.items():
            assert not re.search(pattern, text, re.IGNORECASE), f"{channel} has {pattern!r}: {text}"

    def never_resolved(self):
        """The fault lasts, so once it is reported, nothing says that all is well."""
        assert "Resolved" not in self.slack, self.slack
        assert ALL_HEALTHY not in [*self.headlines[1:], self.headlines[-1]], self.headlines
        assert "No problems found" not in self.check

    def stays_urgent(self):
        """No job has started since the fault began, so there is a page, and nothing takes it back."""
        assert self.paged, self.slack
        assert not _TAKEN_BACK.search(self.slack), self.slack
        assert not re.search("jobs (are running|can run)|starting slowly", " ".join(self.headlines)), self.headlines

    def queue_times_are_true(self):
        """No stated queue time is far above that of every job."""
        for channel, text in self.texts.items():
            stated = max(map(int, _QUEUE_TIME.findall(text)), default=0)
            assert stated <= self.longest_wait / MINUTE + 2, f"{channel} states a queue time of {stated}m: {text}"


class Field(Installation):
    """The cluster ``north`` without traffic, and a daemon in this installation that has not run yet.

    ``options`` are arguments of ``build_world``.
    """

    def __init__(
        self, folder, installation, version="0.14.2", *, pools=("linux",), changes=None, recorded=False, **options
    ):
        self.rig = Rig(
            folder,
            pools=pools,
            regions={CLUSTER: (CLUSTER,)},
            layout=Layout.ACTIVE_ACTIVE,
            interval=0,
            changes=changes or {},
            options={"arc_version": version, **options},
            recorded=recorded,
            installation=installation,
        )
        self.rig.witness.renders = False
        self.world, self.clock, self.github = self.rig.world, self.rig.clock, self.rig.world.github
        self.arc = self.world.arcs[CLUSTER]
        self.text = ""
        self.token = "" if installation == QUICK_START else str(folder / "token")
        self._jobs = {}
        self._began = self.clock.now()
        self.github.watchers.append(lambda job: self._jobs.setdefault(job.id, job))

    async def healthy_start(self, every=2 * MINUTE, pool="linux"):
        """Let the daemon see some jobs run. They keep arriving, unless ``every`` is 0."""
        self.jobs(pool, every=every, lasts=90.0) if every else self.job(pool)
        await self.rig.run(4 * MINUTE)

    def start(self, fault, **args):
        """Start a fault in the cluster. ``told`` has what is said from now on."""
        self._began = self.clock.now()
        self.world.faults.start(fault, cluster=CLUSTER, **args)

    async def explain(self, job):
        """Run ``explain``, which can't find a job without a token, and so gets one in every installation."""
        token, self.token = self.token, str(self.rig.folder / "token")
        try:
            return await super().explain(job)
        finally:
            self.token = token

    async def told(self, minutes, job=None):
        """Let the daemon run, then explain a job, by default the oldest queued one, and run ``check``."""
        await self.rig.run(minutes * MINUTE)
        reported, explained = await self.rig.reported(), ""
        if job := job or next(iter(self.queued()), None):
            await self.explain(job)
            explained = self.text
        await self.check()
        titles = [shown.headline.title for shown in reported.statements if shown.at >= self._began]
        slack = (message for message in reported.messages if message.channel == SLACK and message.at >= self._began)
        ends = ((job, job.started_at or job.completed_at or self.clock.now()) for job in self._jobs.values())
        return Told(
            messages=[" ".join(message.text.split()) for message in slack],
            paged=bool(reported.pages),
            headlines=[title for title, before in zip(titles, ["", *titles], strict=False) if title != before],
            explain=explained,
            check=self.text,
            longest_wait=max((end - job.created_at for job, end in ends), default=0.0),
        )
