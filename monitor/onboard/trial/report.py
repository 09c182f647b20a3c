"""The results of a trial, as Markdown for a terminal or a bug report, and as data."""

from collections.abc import Iterator, Sequence
from typing import Any

from monitor import __version__
from monitor.model.fleet import Pool
from monitor.model.text import inline, listed
from monitor.model.trial import Assumption, Observed, Result, TrialResults
from monitor.model.urls import GitHubUrl

CLAIMS = {
    Assumption.WHOLE_LISTS: "The credentials can read complete access lists",
    Assumption.EMPTY_LIST: "An access list can be emptied and restored",
    Assumption.PATCH: "A group can be opened to all repositories and closed again, with its settings intact",
    Assumption.JOBS_FOLLOW: "Access list changes take effect within a minute",
    Assumption.QUEUED_JOBS_MOVE: "Queued jobs reach a group that opens later, within a minute",
    Assumption.NEW_JOB_WAKES: "Queued jobs reach an idle scale set at the latest when a new job is queued for it",
    Assumption.CAPACITY: "GitHub stops assigning jobs at a scale set's capacity",
    Assumption.ASSIGNED_JOBS_STAY: "An assigned job stays with its scale set when the group closes",
    Assumption.RERUN: "A force-cancelled run can be re-run, and reaches the other scale set",
    Assumption.PERMISSIONS: "The credentials are allowed to fail over and re-run",
}

_ACTIVE_ACTIVE = "serve: all (arc-monitor setup --layout active-active)"
_CONSEQUENCES = {
    Assumption.WHOLE_LISTS: (
        "A failover of {pools} may miss repositories that the App can't see. Install it on all repositories."
    ),
    Assumption.PATCH: (
        "Groups that are open to all repositories can't be switched. Use selected repositories for {pools}."
    ),
    Assumption.JOBS_FOLLOW: (
        "After a failover of {pools}, jobs will stay queued and the target may look stalled. Set mode: propose, or "
        "use gate: runs-on-variable (arc-monitor setup --layout variable)."
    ),
    Assumption.QUEUED_JOBS_MOVE: (
        "A standby won't promptly get the {pools} jobs that were queued before it opened. If a new job wakes it, "
        f"canary_workflow covers that in mode auto. Otherwise keep all clusters open with {_ACTIVE_ACTIVE}."
    ),
    Assumption.NEW_JOB_WAKES: (
        "A canary job won't move older {pools} jobs to a standby, so they must be re-run. Set rescue: auto."
    ),
    Assumption.CAPACITY: (
        "A full cluster keeps getting {pools} jobs, so opening a standby won't shorten its queue. Set overflow: "
        f"on-failure instead of on-load, and share the load with {_ACTIVE_ACTIVE}."
    ),
    Assumption.ASSIGNED_JOBS_STAY: (
        "If {pools} jobs move by themselves, a re-run cancels them needlessly, so set rescue: manual. If they end, a "
        "failover fails them, so set mode: propose."
    ),
    Assumption.RERUN: (
        "Stranded {pools} runs may be cancelled and not run again. Set rescue: manual, and watch each run after "
        "arc-monitor stranded --rescue."
    ),
    Assumption.PERMISSIONS: (
        "Failovers or re-runs of {pools} will fail. Grant 'Self-hosted runners: write' and 'Actions: write', or keep "
        "mode: observe."
    ),
}


def consequence(observed: Observed, pools: Sequence[Pool]) -> str:
    """Return what a contradiction means for these pools, and what to choose instead; empty for any other result."""
    if observed.result is not Result.CONTRADICTED:
        return ""
    if observed.assumption is not Assumption.EMPTY_LIST:
        return _CONSEQUENCES[observed.assumption].format(pools=listed([pool.name for pool in pools]))
    if bare := [pool.name for pool in pools if not pool.canary_repositories]:
        return f"The runner groups of {listed(bare)} can't be closed. Set canary_repositories for them."
    return "Every pool has a canary repository, so no list is emptied. Confirm with arc-monitor drill."


def _kind(url: GitHubUrl) -> str:
    return (
        "GitHub Enterprise Server" if not url.hosted else "ghe.com" if url.host.endswith(".ghe.com") else "github.com"
    )


def markdown(results: TrialResults, url: GitHubUrl, pools: Sequence[Pool]) -> Iterator[str]:
    """Yield the report's lines."""
    yield f"Trial of arc-monitor {__version__} on {_kind(url)}"
    yield ""
    for observed in results.observed:
        yield f"- **{observed.result}**: {CLAIMS[observed.assumption]}."
        yield f"  {inline(observed.evidence)}"
        if meaning := consequence(observed, pools):
            yield f"  Impact: {meaning}"
    yield ""
    if not results.leftovers:
        yield "The temporary runner groups and scale sets were removed, and the canary runs were cancelled."
    yield from (f"Not removed: {inline(leftover)}" for leftover in results.leftovers)


def data(results: TrialResults, url: GitHubUrl, pools: Sequence[Pool]) -> dict[str, Any]:
    """Return the report for ``--output json``."""
    assumptions = [
        {
            "name": str(observed.assumption),
            "claim": CLAIMS[observed.assumption],
            "result": str(observed.result),
            "evidence": observed.evidence,
            "consequence": consequence(observed, pools),
        }
        for observed in results.observed
    ]
    return {"version": __version__, "github": _kind(url), "assumptions": assumptions, "leftovers": [*results.leftovers]}
