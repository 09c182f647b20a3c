"""Rules about GitHub: its own faults, and the daemon's access to it."""

from collections import Counter
from collections.abc import Iterator, Mapping

from monitor.assess.conflict import hard_kill, unexplained_conflict_since
from monitor.assess.rule import Rule
from monitor.assess.view import GitHubView, MemberView, View
from monitor.model.github import ServiceStatus
from monitor.model.kubernetes import ExitCause
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.model.text import count, listed, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind

_BELIEVED = 3600.0
"""Seconds for which the last reading of the status page counts while the page can't be read.

A page that fails during an incident does not mean that the incident is over. But a page that stays unreadable must not
prevent switches for ever.
"""

_UNANSWERED = "get errors or no answer from GitHub"
"""One text for errors and timeouts, because both occur in the same outage."""

_NO_SESSION = "are refused a session"

_COMMON = {
    ExitCause.NETWORK: _UNANSWERED,
    ExitCause.GITHUB_ERROR: _UNANSWERED,
    ExitCause.SESSION_LOST: "lose their session",
    ExitCause.NO_QUEUE: "get a session without a queue",
}


def _github_unwell(view: View) -> Iterator[Finding]:
    """Report that GitHub has a fault, by its API, its status page, or equal errors of most listeners."""
    for name in sorted(view.github):
        github = view.github[name]
        api, page, listeners = _api(github), _page(view), _listeners(view, name)
        evidence = tuple(dict.fromkeys(api + page + listeners))
        if not evidence:
            yield from _unlisted(view, github)
            continue
        health = Health.FAILED if api or listeners else Health.DEGRADED
        if api and github.signal.answer is Answer.UNKNOWN:
            health = Health.BLIND
        sentence = f"GitHub has a fault ({evidence[0].text}). No cluster has caused it, and no switch would help."
        yield GITHUB_UNWELL.finding(
            name,
            sentence,
            evidence,
            health=health,
            names={"connection": name},
            severity=Severity.INFO if health is Health.DEGRADED else None,
        )


def _unlisted(view: View, github: GitHubView) -> Iterator[Finding]:
    """Yield a finding if GitHub has failed to list queued jobs for ``queue_age``; only the clusters show waits then."""
    period, seen = view.memory.unlisted.get(github.name), github.observation
    if seen is None or period is None or period.last < seen.at or period.lasted < view.thresholds.queue_age:
        return
    sentence = f"GitHub has failed to list queued jobs for {span(period.lasted)}, so long waits may go unnoticed."
    yield GITHUB_UNWELL.finding(
        github.name,
        sentence,
        tuple(Evidence(period.last, Path.GITHUB, gap.reason) for gap in seen.gaps if gap.part == "queue"),
        health=Health.HEALTHY,
        names={"connection": github.name},
        since=period.since,
        reaction=Reaction.ALERT,
        severity=Severity.INFO,
    )


def _api(github: GitHubView) -> tuple[Evidence, ...]:
    signal = github.signal
    failing = signal.answer is Answer.UNKNOWN and signal.cause is UnknownCause.SERVER_ERROR
    if signal.answer in {Answer.BAD, Answer.UNREACHABLE} or failing:
        what = "its API can't be reached" if signal.answer is Answer.UNREACHABLE else "its API answers with an error"
        text = what + (f": {signal.detail}" if signal.detail else "")
        return (Evidence(signal.at, Path.GITHUB, text),)
    return ()


def _page(view: View) -> tuple[Evidence, ...]:
    """Return evidence from the status page. The configuration disables it if it does not cover the connections."""
    status = view.memory.status
    if status is None:
        return ()
    current = view.status is not None and view.status.signal.answer is Answer.OK
    if not current and view.now - status.at > _BELIEVED:
        return ()
    says, has = ("says", "has") if current else ("last said", "last had")
    sick = {name: state for name, state in status.components.items() if state is not ServiceStatus.OPERATIONAL}
    if sick:
        names = listed([f"{name} {sick[name].value}" for name in sorted(sick)])
        incidents = f" ({'; '.join(status.incidents)})" if status.incidents else ""
        return (Evidence(status.at, Path.STATUS, f"its status page {says} {names}{incidents}"),)
    if status.incidents and not status.components:
        return (Evidence(status.at, Path.STATUS, f"its status page {has} {'; '.join(status.incidents)}"),)
    return ()


def _listeners(view: View, connection: str) -> tuple[Evidence, ...]:
    """Return evidence that listeners fail in the same way: at least half in every cluster, in two clusters or more."""
    judged: Counter[str] = Counter()
    troubled: dict[str, dict[str, list[MemberView]]] = {}
    for member in view.by_connection.get(connection, ()):
        if member.listener is None:
            continue
        cluster = member.member.cluster
        judged[cluster] += 1
        if word := _trouble(view, member):
            troubled.setdefault(word, {}).setdefault(cluster, []).append(member)
    for word in sorted(troubled):
        found = troubled[word]
        if word == _NO_SESSION and not _together(view, found):
            continue
        if len(judged) > 1 and all(2 * len(found.get(cluster, ())) >= judged[cluster] for cluster in judged):
            text = f"listeners in all {count(len(found), 'cluster')} {word}"
            return tuple(found[cluster][0].cluster_fact(text) for cluster in sorted(found))
    return ()


def _together(view: View, found: Mapping[str, list[MemberView]]) -> bool:
    """Return whether the clusters' conflicts began within the correlation window; if not, they have separate causes."""
    began = [min(unexplained_conflict_since(view, member) or 0.0 for member in members) for members in found.values()]
    return max(began) - min(began) <= view.thresholds.correlation_window


def _trouble(view: View, member: MemberView) -> str:
    listener = member.listener
    if listener is None:
        return ""
    since = unexplained_conflict_since(view, member)
    if since is not None:
        killed = hard_kill(member)
        left = killed is not None and 0.0 <= since - killed.at <= view.thresholds.session_grace
        return "" if left else _NO_SESSION
    exit_info = listener.best_exit
    return _COMMON.get(exit_info.cause, "") if exit_info is not None and listener.looping else ""


GITHUB_UNWELL = Rule(
    code="GitHubUnwell",
    catalogue=("E1", "A5", "B6"),
    title="GitHub has a fault",
    looks_for="GitHub's API fails or can't be reached, its status page reports a watched component (or did when it "
    "could last be read, within the last hour), or half the listeners of every cluster fail in the same way; waiting "
    "jobs that it fails to list are an alert once one may have waited for queue_age",
    evidence_against="the API answers, the status page reports no incident, and one cluster's listeners work while "
    "another's do not",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.GITHUB,
    find=_github_unwell,
    hints=(
        "Wait. Do not restart every listener: each restart uses GitHub requests, and sessions recover by themselves.",
        "curl -s https://www.githubstatus.com/api/v2/summary.json",
        "Afterwards look for waiting jobs and for runners without a job.",
    ),
    sources=(
        "ARC#3922",
        "ARC#4396",
        "ARC#4370",
    ),
    runbook="github-unwell",
    alert="ArcMonitorGitHubUnwell",
)


_EXPLAIN = "arc-monitor explain {connection}"
_ACCESS_HINTS = (
    "After a 401, renew the token or the App's key: GitHub does not accept it, as it has expired or was revoked.",
    (
        "After a 403 or 404, keep it: it is valid, and GitHub's answer says what it lacks. The App needs the "
        "organisation permission 'Self-hosted runners: read and write', and has to be installed."
    ),
)


def _github_access_denied(view: View) -> Iterator[Finding]:
    """Report that GitHub refuses the daemon's credentials, so it can neither read nor change groups."""
    for name in sorted(view.github):
        signal = view.github[name].signal
        if signal.answer is not Answer.UNKNOWN or signal.cause is not UnknownCause.UNAUTHORISED:
            continue
        text = signal.detail or "401 or 403"
        sentence = f"GitHub refuses the daemon's credentials for connection {name} ({text}), so no switch is possible."
        evidence = (Evidence(signal.at, Path.GITHUB, text),)
        hints = (
            (_EXPLAIN, _ACCESS_HINTS[0] if ": 401" in text else _ACCESS_HINTS[1])
            if ": 40" in text
            else GITHUB_ACCESS_DENIED.hints
        )
        yield GITHUB_ACCESS_DENIED.finding(
            name, sentence, evidence, health=Health.BLIND, names={"connection": name}, hints=hints
        )


GITHUB_ACCESS_DENIED = Rule(
    code="GitHubAccessDenied",
    catalogue=("C4", "C5"),
    title="GitHub refuses the daemon's credentials",
    looks_for="401 or 403 for the daemon's own token or App",
    evidence_against="GitHub accepts the credentials",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.GITHUB,
    find=_github_access_denied,
    hints=(_EXPLAIN, *_ACCESS_HINTS),
    sources=("docs.github.com: REST API troubleshooting (404 for private resources)",),
    runbook="github-access-denied",
    alert="ArcMonitorAccessDenied",
)


def _github_budget(view: View) -> Iterator[Finding]:
    """Report that the daemon's rate limit at GitHub is used up, so GitHub's state is unknown."""
    for name in sorted(view.github):
        github = view.github[name]
        text = _spent(view, github)
        if not text:
            yield from _running_low(view, github)
            continue
        sentence = f"GitHub's rate limit for connection {name} is used up ({text}), so GitHub's state is unknown."
        evidence = (Evidence(github.signal.at, Path.GITHUB, text),)
        yield GITHUB_BUDGET.finding(name, sentence, evidence, health=Health.BLIND, names={"connection": name})


def _running_low(view: View, github: GitHubView) -> Iterator[Finding]:
    """Yield a finding while only the reserve for switches is left, so that runners and queued jobs are not read."""
    budget = github.observation.budget if github.observation else None
    if budget is not None and budget.remaining < budget.reserve and budget.reset_at > view.now:
        yield GITHUB_BUDGET.finding(
            github.name,
            f"GitHub's rate limit for connection {github.name} is nearly used up: {budget.used_by}. Runners and queued "
            "jobs are not read until it resets; switches still work.",
            (Evidence(github.signal.at, Path.GITHUB, f"{budget.remaining} of {budget.limit} requests left"),),
            health=Health.HEALTHY,
            names={"connection": github.name},
            reaction=Reaction.ALERT,
        )


def _spent(view: View, github: GitHubView) -> str:
    signal = github.signal
    if signal.answer is Answer.UNKNOWN and signal.cause is UnknownCause.RATE_LIMITED:
        return signal.detail or "rate limited"
    observation = github.observation
    if observation is None:
        return ""
    budget = observation.budget
    if budget is not None and budget.remaining <= 0 and budget.reset_at > view.now:
        return f"0 of {budget.limit} requests left, more in {span(budget.reset_at - view.now)}; {budget.used_by}"
    limited = [gap for gap in observation.gaps if gap.cause is UnknownCause.RATE_LIMITED]
    return f"{limited[0].part}: {limited[0].reason}" if limited else ""


GITHUB_BUDGET = Rule(
    code="GitHubBudget",
    catalogue=("E7",),
    title="GitHub's rate limit is used up",
    looks_for="429, a rate limit 403, or no requests left in the present window",
    evidence_against="GitHub answers again after the window's reset",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.GITHUB,
    find=_github_budget,
    hints=(
        "arc-monitor explain {connection}",
        "A listener in a crash loop uses 2400 requests an hour and more: resolve session conflicts first.",
        "Create a GitHub App for arc-monitor alone, so that no other program uses its requests.",
    ),
    sources=("cpanato/github_actions_exporter#14",),
    runbook="github-budget",
    alert="ArcMonitorBudgetLow",
)
