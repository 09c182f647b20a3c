"""Rules about listeners that exit again and again."""

import re
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from statistics import median

from monitor.assess.conflict import duplicates, loses, same_id, unwatched_double
from monitor.assess.listener_memory import exit_evidence, restarts
from monitor.assess.rule import RESTART_LISTENER, Rule
from monitor.assess.view import ListenerView, MemberView, View, steady_after
from monitor.model.kubernetes import LOGIN_REFUSED, ExitCause, ListenerExit
from monitor.model.text import count, span
from monitor.model.verdict import Finding, Health, Reaction, Severity, SubjectKind, Trait

_NAMED = frozenset({ExitCause.CONFLICT, ExitCause.NOT_FOUND}) | LOGIN_REFUSED

_PATCHED = re.compile(r'Patch "https://(\[[\w:.]+\]|[\w.-]+)')

_LOOK = (
    "kubectl --context {context} -n {listener_namespace} logs {listener} --tail=50",
    ("kubectl --context {context} -n {listener_namespace} get events --field-selector involvedObject.name={listener}"),
)
_GITOPS = (
    "If this number keeps growing, a GitOps tool rewrites the scale set, and ARC recreates its listener each time:",
    (
        "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} "
        "-o jsonpath='{{.metadata.generation}}'"
    ),
)
_PROXY = "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} -o jsonpath='{{.spec.proxy}}'"
_API_PROXY = (
    (
        "If a proxy refuses the listener's requests to its own cluster's API: add {api_address} to proxy.noProxy in "
        "the scale set's Helm values, and run helm upgrade. The present values:"
    ),
    _PROXY,
)
_GITHUB_PROXY = (
    (
        "If a proxy refuses the listener's requests to GitHub: allow the hosts that ARC needs, or renew the "
        "credentials in the secret that credentialSecretRef names. The proxy that it uses:"
    ),
    _PROXY,
)
_PATCH = (
    (
        "If the listener can't patch its EphemeralRunnerSet: its last log lines say whether it lacks the right "
        "(forbidden), the object is gone (not found), or the API does not answer, as behind a network policy. ARC "
        "makes the listener's role anew with it."
    ),
    *RESTART_LISTENER,
)
_NETWORK = (
    (
        "If the listener can't reach GitHub: its last log lines name the host and the error. Check name servers, "
        "firewall, NAT and certificates between cluster {cluster} and that host:"
    ),
    _LOOK[0],
)
_GITHUB = (
    "If GitHub is at fault: wait, ARC starts the listener again each time. Its status page:",
    "curl -s https://www.githubstatus.com/api/v2/summary.json",
)
_LIMIT = (
    (
        "If the rate limit is used up: GitHub resets it every hour. Give the listeners an App of their own if other "
        "programs use theirs. The secret with its credentials:"
    ),
    (
        "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} "
        "-o jsonpath='{{.spec.githubConfigSecret}}'"
    ),
)
_MEMORY = (
    (
        "If it runs out of memory: raise the limit of container listener in listenerTemplate in the scale set's Helm "
        "values, and run helm upgrade. The present template:"
    ),
    (
        "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} "
        "-o jsonpath='{{.spec.listenerTemplate}}'"
    ),
)
_KILLED = (
    "If something kills it, such as a probe, the node or another controller, the events of its pod often say what:",
    _LOOK[1],
)

_CAUSES: Mapping[ExitCause, tuple[str, tuple[str, ...]]] = {
    ExitCause.NETWORK: ("it can't reach GitHub from cluster {cluster}", _NETWORK),
    ExitCause.GITHUB_PROXY: ("the proxy between cluster {cluster} and GitHub refuses its requests", _GITHUB_PROXY),
    ExitCause.SESSION_LOST: ("GitHub drops its session", _GITHUB),
    ExitCause.NO_QUEUE: ("GitHub gives it a session without a queue address", _GITHUB),
    ExitCause.RATE_LIMIT: ("GitHub's rate limit for its credentials is used up", _LIMIT),
    ExitCause.GITHUB_ERROR: ("GitHub answers it with errors, or its rate limit is used up", _GITHUB),
    ExitCause.API_PROXY: (
        (
            "its requests to the API of its own cluster {cluster} go to a proxy, which refuses them; noProxy lacks the "
            "API's address"
        ),
        _API_PROXY,
    ),
    ExitCause.RUNNER_SET_PATCH: ("it can't patch its EphemeralRunnerSet in cluster {cluster}", _PATCH),
    ExitCause.OUT_OF_MEMORY: ("it runs out of memory", _MEMORY),
    ExitCause.KILLED: ("another process in cluster {cluster} kills it", _KILLED),
    ExitCause.SHUTDOWN: ("another process recreates it, such as a GitOps tool or the controller", _GITOPS),
}
"""What is wrong for each cause, and what to do about it."""


def _listener_crash_loop(view: View) -> Iterator[Finding]:
    """Report that a listener restarts again and again for a reason that no other rule covers."""
    for member in view.members:
        listener = member.listener
        if listener is None or not listener.looping or listener.conflicted or member.orphans:
            continue
        exit_info = listener.best_exit
        cause = exit_info.cause if exit_info else ExitCause.OTHER
        if cause in _NAMED or duplicates(view, member) or same_id(view, member):
            continue
        if loses(member) and unwatched_double(view, member):
            continue
        yield _loop_finding(member, listener, cause)


def _loop_finding(member: MemberView, listener: ListenerView, cause: ExitCause) -> Finding:
    exit_info = listener.best_exit
    window = span(member.thresholds.churn_window)
    times = count(listener.starts, "time")
    sentence = f"The listener of {member.name} started {times} within {window}: {_why(member, cause, exit_info)}."
    return LISTENER_CRASH_LOOP.finding(
        member.name,
        sentence,
        (restarts(member, listener), *((exit_evidence(member, exit_info),) if exit_info else ())),
        health=Health.DEGRADED,
        names=member.names | {"api_address": _api_address(exit_info)},
        # Listeners of other clusters often use the same credentials, and so share the rate limit.
        reaction=Reaction.HOLD if cause is ExitCause.RATE_LIMIT else None,
        hints=_CAUSES[cause][1] if cause in _CAUSES else (*_LOOK, *_GITOPS),
    )


def _why(member: MemberView, cause: ExitCause, exit_info: ListenerExit | None) -> str:
    """Return why it restarts: the known cause, else its last log line."""
    if cause in _CAUSES:
        return _CAUSES[cause][0].format(cluster=member.member.cluster)
    if exit_info is not None and exit_info.line:
        return f'its last log line was "{exit_info.line}"'
    pod = member.listener.pod if member.listener else None
    if pod is None or pod.last_log_at is None:
        return "the cause is unknown, its log could not be read yet"
    return "the cause is unknown, the log of the present one does not show it"


def _api_address(exit_info: ListenerExit | None) -> str:
    """Return the address of the cluster's API that a listener could not patch its EphemeralRunnerSet at."""
    found = _PATCHED.search(exit_info.line) if exit_info else None
    return found[1] if found else "the address of the cluster's API"


LISTENER_CRASH_LOOP = Rule(
    code="ListenerCrashLoop",
    catalogue=("B4", "B10", "E4"),
    title="A listener restarts again and again",
    looks_for="churn_restarts starts within churn_window, as new pods or in place, without a cause that has its own "
    "rule; with users waiting it asks for a switch",
    evidence_against="a listener that runs for longer than a loop can, or a cause with a rule of its own",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_listener_crash_loop,
    hints=(
        *_LOOK,
        *_API_PROXY,
        *_GITHUB_PROXY,
        *_NETWORK,
        *_GITHUB,
        *_LIMIT,
        *_PATCH,
        *_MEMORY,
        *_KILLED,
        *_GITOPS,
    ),
    sources=(
        "ARC#4488",
        "ARC#3877",
        "ARC#4396",
        "ARC#4370",
        "ARC#4218",
        "ARC PR#2286",
        "ARC#2633",
    ),
    runbook="listener-crash-loop",
    alert="ArcMonitorListenerCrashLoop",
    traits=Trait.MAYBE_GITHUB,
)


FEWEST_RESTARTS = 3
"""Fewest restarts that are reported."""

REGULAR = 0.2
"""Largest difference from the median gap, as a share of it, for restarts that count as regular."""

RENEWAL = (2400.0, 4200.0)
"""Range of seconds between two renewals of a session's token; ARC renews it about every 50 minutes."""


@dataclass(frozen=True, slots=True)
class Rhythm:
    """Repeated restarts of a listener.

    Attributes:
        gaps: seconds from each start to the next, oldest first.
        since: the start before the first of them.
    """

    gaps: tuple[float, ...]
    since: float

    @property
    def middle(self) -> float:
        """Return the median gap."""
        return median(self.gaps)

    @property
    def regular(self) -> bool:
        """Return whether all gaps are about equal."""
        # The oldest gap may have begun before the cause of the restarts did.
        judged = self.gaps[1:] if len(self.gaps) > FEWEST_RESTARTS else self.gaps
        return all(abs(gap - self.middle) <= REGULAR * self.middle for gap in judged)

    @property
    def renewal(self) -> bool:
        """Return whether the gaps match the renewals of a session's token."""
        return self.regular and RENEWAL[0] <= self.middle <= RENEWAL[1]


def rhythm(listener: ListenerView) -> Rhythm | None:
    """Return the restarts of a listener; None if they have stopped, are too few, or are a crash loop."""
    least = steady_after(listener.thresholds)
    made = listener.listener.created_at
    starts = [start.at for start in listener.memory.lives if start.at >= made]
    gaps: list[float] = []
    for later, earlier in zip(reversed(starts), reversed(starts[:-1]), strict=False):
        # Shorter gaps belong to a crash loop. Starts of an earlier AutoscalingListener were left out above.
        if later - earlier <= least:
            break
        gaps.insert(0, later - earlier)
    if len(gaps) < FEWEST_RESTARTS or listener.at - starts[-1] > 2 * max(gaps):
        return None
    return Rhythm(tuple(gaps), starts[-1] - sum(gaps))


def _listener_restarts(view: View) -> Iterator[Finding]:
    """Report that a listener restarts repeatedly, too rarely for a crash loop; jobs wait each time."""
    for member in view.members:
        listener = member.listener
        if listener is None or listener.looping or listener.conflicted:
            continue
        found = rhythm(listener)
        if found is not None:
            yield _rhythm_finding(member, listener, found)


def _rhythm_finding(member: MemberView, listener: ListenerView, found: Rhythm) -> Finding:
    every = span(found.middle)
    if found.renewal:
        why = f"about every {every}, as often as its session's token is renewed: GitHub drops the session each time"
    elif found.regular:
        why = f"about every {every}, at regular intervals: something with that period ends it"
    else:
        why = f"{every} apart on average"
    known = [exit_info for exit_info in listener.memory.exits if exit_info.line]
    times = count(len(found.gaps), "time")
    return LISTENER_RESTARTS.finding(
        member.name,
        f"The listener of {member.name} restarted {times} within {span(sum(found.gaps))}, {why}; jobs wait while it "
        "is away.",
        (
            member.cluster_fact(f"listener {listener.listener.name} ran for {_lives(found.gaps)} before it restarted"),
            *(exit_evidence(member, exit_info) for exit_info in known),
        ),
        health=Health.DEGRADED,
        names=member.names,
        since=found.since,
    )


def _lives(gaps: Sequence[float]) -> str:
    shown = [span(gap) for gap in gaps[-5:]]
    return ("..., " if len(gaps) > len(shown) else "") + ", ".join(shown)


LISTENER_RESTARTS = Rule(
    code="ListenerRestarts",
    catalogue=("B4",),
    title="A listener restarts now and then, too seldom for a crash loop",
    looks_for="three restarts or more of one AutoscalingListener's pod, each after a longer life than in a crash "
    "loop, and the last not long ago; about 50m apart points to sessions that GitHub drops at the token's "
    "renewal",
    evidence_against="a life twice as long as the longest so far, or an AutoscalingListener that was recreated",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_listener_restarts,
    hints=(
        (
            "kubectl --context {context} -n {listener_namespace} get events --field-selector "
            "involvedObject.name={listener},reason=Started --sort-by=.firstTimestamp"
        ),
        "kubectl --context {context} -n {listener_namespace} logs {listener} --follow --timestamps",
        (
            "To keep the last log lines of the next exit, set terminationMessagePolicy: FallbackToLogsOnError on "
            "container 'listener' of listenerTemplate in the scale set's values."
        ),
    ),
    sources=("ARC#4488", "ARC#4470", "ARC#4356", "actions/scaleset#123"),
    runbook="listener-restarts",
    alert="ArcMonitorFinding",
    chore=True,
)
