"""The results of a trial, as Markdown for a terminal or a bug report, and as data."""

from collections.abc import Iterator, Sequence
from typing import Any

from monitor import __version__
from monitor.model.fleet import Pool, RescueMode
from monitor.model.text import inline, listed
from monitor.model.trial import Assumption, Observed, Result, TrialResults
from monitor.model.urls import GitHubUrl

CLAIMS = {
    Assumption.WHOLE_LISTS: "The credentials see whole access lists",
    Assumption.EMPTY_LIST: "An access list can be emptied and restored",
    Assumption.PATCH: "A change of visibility keeps the settings that it sends",
    Assumption.JOBS_FOLLOW: "Jobs follow a changed access list within a minute",
    Assumption.QUEUED_JOBS_MOVE: "Queued jobs go to a group that opens later",
    Assumption.RERUN: "A job without a runner can be cancelled and re-run",
}


def consequence(observed: Observed, pools: Sequence[Pool]) -> str:
    """Return what a contradiction means for these pools; empty for any other result."""
    if observed.result is not Result.CONTRADICTED:
        return ""
    names = listed([pool.name for pool in pools])
    match observed.assumption:
        case Assumption.WHOLE_LISTS:
            return f"A failover of {names} may leave hidden repositories behind. Install the App on all repositories."
        case Assumption.EMPTY_LIST:
            if bare := [pool.name for pool in pools if not pool.canary_repositories]:
                return f"The groups of {listed(bare)} can't be closed. Set canary_repositories for them."
            return "Every pool has a canary repository, so no list is emptied. Confirm with arc-monitor drill."
        case Assumption.PATCH:
            return f"A group that serves all repositories can't be switched. Give the groups of {names} access lists."
        case Assumption.JOBS_FOLLOW:
            return f"After a failover of {names}, jobs stay queued and the target may look stalled. Use mode propose."
        case Assumption.QUEUED_JOBS_MOVE:
            return f"Only new jobs of {names} reach a standby. Cancel and re-run those that were queued before."
        case Assumption.RERUN:
            if automatic := [pool.name for pool in pools if pool.policy.rescue is RescueMode.AUTO]:
                return f"rescue: auto may cancel runs of {listed(automatic)} and not re-run them. Set rescue: manual."
            return "arc-monitor stranded --rescue may cancel runs and not re-run them."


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
            yield f"  For this configuration: {meaning}"
    yield ""
    if not results.leftovers:
        yield "The scratch group and scale set were removed, and the canary runs were cancelled."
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
