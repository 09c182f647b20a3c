"""Put stranded jobs into the headline: they are an open problem until they have been re-run."""

from collections.abc import Sequence

from msgspec import structs

from monitor.decide.rescue_rules import NOT_ALLOWED
from monitor.decide.stranded_jobs import shut_members, strands, too_soon
from monitor.model.status import Status
from monitor.model.switch import Intent, StrandedJob, SwitchKind
from monitor.model.text import count, name_list, quoted
from monitor.report.document.schema import HeadlineDoc
from monitor.report.owed_runs import is_overdue

ENDED_SHOWN_FOR = 3600.0
"""Seconds after it was queued for which an ended job stays in the headline although no command would re-run it.

A user may have cancelled it on purpose, and nothing else would ever resolve it.
"""


def with_stranded_jobs(headline: HeadlineDoc, status: Status) -> HeadlineDoc:
    """Return the headline with the stranded jobs; they come first unless new jobs can't run either."""
    if overdue := [owed.run for owed in status.owed if is_overdue(owed.run, status)]:
        title = f"{count(len(overdue), 're-run is', 're-runs are')} overdue"
        remedy = "To list the runs and their errors: `arc-monitor stranded`"
        own = HeadlineDoc("bad", "us", title, f"{overdue[0]}: {overdue[0].progress}", "now", remedy)
        return _combined(_with_jobs(headline, status, owed=0), own)
    return _with_jobs(headline, status, owed=len(status.owed))


def _with_jobs(headline: HeadlineDoc, status: Status, owed: int) -> HeadlineDoc:
    switches = [intent for intent in status.switches if strands(intent) and status.fleet.pools.keys() & intent.pools]
    lists = [intent.stranded for intent in switches if intent.stranded]
    jobs = list({job.id: job for left in lists for job in left.standing if _open(job, status.at)}.values())
    if not jobs and owed and headline.level == "ok":
        return HeadlineDoc("warn", "us", f"Waiting for {count(owed, 're-run')} to start", "", "none")
    if not jobs:
        return _with_pending_search(headline, switches)
    exact = not any(left.unknown or left.undecided or left.partial for left in lists if left.standing)
    manual = [job for job in jobs if not job.automatic]
    shown = manual or jobs
    # Of the jobs beyond the stored ones only the number is known.
    unlisted = max(left.unlisted for left in lists)
    number = len(shown) + (unlisted if len(shown) == len(jobs) else 0)
    exact = exact and (not unlisted or len(shown) == len(jobs))
    clusters = sorted({job.member.rpartition("@")[2] for job in shown})
    some = f"{'' if exact else 'at least '}{count(number, 'job')}"
    if manual:
        title = f"{some[0].upper()}{some[1:]} {'is' if number == 1 else 'are'} stranded in {name_list(clusters)}"
        own = HeadlineDoc(
            "bad", "us", title, _explanation(manual, len(jobs) - len(manual)), "now", _remedy(manual, clusters)
        )
    else:
        sentence = (
            "Each workflow run is re-run after its other jobs have finished."
            if any(job.obstacle for job in jobs)
            else ""
        )
        own = HeadlineDoc("warn", "us", f"Re-running {some} stranded in {name_list(clusters)}", sentence, "none")
    return _combined(headline, own)


def _open(job: StrandedJob, now: float) -> bool:
    """Return whether a stranded job still needs a re-run."""
    unresolvable = job.status == "completed" and job.obstacle not in {"", NOT_ALLOWED} and not job.automatic
    return not job.superseded and not (unresolvable and now - job.since > ENDED_SHOWN_FOR)


def _explanation(manual: Sequence[StrandedJob], automatic: int) -> str:
    needs = "This job needs" if len(manual) == 1 else "These jobs need"
    more = f" arc-monitor is re-running {automatic} more." if automatic else ""
    return f"{needs} a manual re-run.{more}"


def _remedy(jobs: Sequence[StrandedJob], clusters: Sequence[str]) -> str:
    command = f"arc-monitor stranded {quoted(clusters[0])}" if len(clusters) == 1 else "arc-monitor stranded"
    obstacles = {job.obstacle for job in jobs}
    if obstacles == {""}:
        return f"To re-run the stranded jobs: `{command} --rescue`"
    if "" in obstacles:
        return f"To re-run the eligible jobs: `{command} --rescue`. To list the rest: `{command}`"
    if NOT_ALLOWED in obstacles:
        return (
            f"To re-run the stranded jobs, add their repositories to automation.rescue_repositories and run"
            f" `{command} --rescue`. To get a gh command for each job instead: `{command}`"
        )
    return f"To list the stranded jobs and their re-run commands: `{command}`"


def _combined(general: HeadlineDoc, own: HeadlineDoc) -> HeadlineDoc:
    """Return one headline with both messages."""
    urgent = own.attention == "now"
    if general.level in {"bad", "blind"} or (general.attention == "now" and not urgent):
        return structs.replace(
            general,
            sentence=f"{general.sentence} {own.title}.".strip(),
            attention="now" if urgent else general.attention,
            remedy=general.remedy or own.remedy,
        )
    rest = "" if general.level == "ok" else f"{general.title}. {general.sentence}"
    return structs.replace(own, sentence=f"{own.sentence} {rest}".strip(), remedy=general.remedy or own.remedy)


def _with_pending_search(headline: HeadlineDoc, switches: Sequence[Intent]) -> HeadlineDoc:
    """Return the headline without stranded jobs, with a note if a failover may have left some undetected."""
    unsure = [
        intent
        for intent in switches
        if intent.kind is SwitchKind.FAILOVER
        and (intent.stranded is None or intent.stranded.undecided or too_soon(intent.stranded.unknown))
    ]
    if not unsure:
        return headline
    clusters = name_list(sorted({name.rpartition("@")[2] for intent in unsure for name in shut_members(intent)}))
    note = f"Still checking for stranded jobs in {clusters}."
    if headline.level == "ok":
        return HeadlineDoc("warn", "us", "Checking for stranded jobs", f"Jobs may be stranded in {clusters}.", "none")
    # Don't report low urgency while stranded jobs are still possible.
    attention = "none" if headline.attention == "working hours" else headline.attention
    return structs.replace(headline, sentence=f"{headline.sentence} {note}".strip(), attention=attention)
