"""The results of a trial, as Markdown for a terminal or a bug report, and as data."""

from collections.abc import Iterator, Sequence
from typing import Any

from monitor import __version__
from monitor.model.fleet import Pool, RescueMode
from monitor.model.text import inline, listed
from monitor.model.trial import Assumption, Observed, Result, TrialResults
from monitor.model.urls import GitHubUrl

CLAIMS = {
    Assumption.WHOLE_LISTS: "The credentials can read complete access lists",
    Assumption.EMPTY_LIST: "An access list can be emptied and restored",
    Assumption.PATCH: "Changing a group's visibility preserves its other settings",
    Assumption.JOBS_FOLLOW: "Access list changes take effect within a minute",
    Assumption.QUEUED_JOBS_MOVE: "Queued jobs are routed to a group that opens later",
    Assumption.RERUN: "A job without a runner can be cancelled and re-run",
}


def consequence(observed: Observed, pools: Sequence[Pool]) -> str:
    """Return what a contradiction means for these pools; empty for any other result."""
    if observed.result is not Result.CONTRADICTED:
        return ""
    names = listed([pool.name for pool in pools])
    match observed.assumption:
        case Assumption.WHOLE_LISTS:
            return (
                f"A failover of {names} may miss repositories that the App can't see. Install it on all repositories."
            )
        case Assumption.EMPTY_LIST:
            if bare := [pool.name for pool in pools if not pool.canary_repositories]:
                return f"The runner groups of {listed(bare)} can't be closed. Set canary_repositories for them."
            return "Every pool has a canary repository, so no list is emptied. Confirm with arc-monitor drill."
        case Assumption.PATCH:
            return f"Groups that are open to all repositories can't be switched. Use selected repositories for {names}."
        case Assumption.JOBS_FOLLOW:
            return (
                f"After a failover of {names}, jobs will stay queued and the target may look stalled. Use propose mode."
            )
        case Assumption.QUEUED_JOBS_MOVE:
            return f"Only new {names} jobs will reach a standby. Cancel and re-run jobs that were already queued."
        case Assumption.RERUN:
            if automatic := [pool.name for pool in pools if pool.policy.rescue is RescueMode.AUTO]:
                return (
                    f"With rescue: auto, {listed(automatic)} runs may be cancelled but not re-run. Set rescue: manual."
                )
            return "arc-monitor stranded --rescue may cancel runs without re-running them."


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
        yield "The temporary runner group and scale set were removed, and the canary runs were cancelled."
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
