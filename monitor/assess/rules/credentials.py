"""Rules about the credentials with which listeners log in to GitHub."""

from collections.abc import Iterator, Mapping
from dataclasses import dataclass

from monitor.assess.listener_memory import exit_caused_by, exit_evidence, restarts
from monitor.assess.outages import common_faults
from monitor.assess.rule import RESTART_LISTENER, Rule, filled
from monitor.assess.view import MemberView, View
from monitor.model.kubernetes import LOGIN_REFUSED, ExitCause
from monitor.model.text import listed
from monitor.model.urls import GitHubUrl, Scope
from monitor.model.verdict import Finding, Health, Reaction, Severity, SubjectKind, Trait

_CONFIG = (
    "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} "
    "-o jsonpath='{{.spec.githubConfigSecret}}'"
)
_ITS_SECRET = ("The name of the secret that the scale set uses:", _CONFIG)


@dataclass(frozen=True, slots=True)
class Refusal:
    """One reason for which GitHub refuses a login.

    Attributes:
        why: the reason, for the listener of one cluster.
        shared: the same for the listeners of several clusters.
        hints: what to do.
        renewed: the secret changes, so its listeners have to start again; otherwise their next attempt works.
    """

    why: str
    shared: str
    hints: tuple[str, ...]
    renewed: bool = False


_RIGHTS = {
    Scope.ORGANIZATION: (
        "To manage runners of an organisation, a GitHub App or fine-grained token needs the organisation permission "
        "Self-hosted runners: Read and write. An owner of {organization} has to accept it, for an App under Settings, "
        "GitHub Apps. A classic token needs the scope admin:org, and its owner has to be an owner of {organization}."
    ),
    Scope.REPOSITORY: (
        "To manage runners of a repository, a GitHub App or fine-grained token needs access to the repository and the "
        "repository permission Administration: Read and write. A classic token needs the scope repo, and its owner has "
        "to be an admin of the repository. {organization} must not have disabled runners of repositories, under "
        "Settings, Actions, General."
    ),
    Scope.ENTERPRISE: (
        "To manage runners of an enterprise, a classic token needs the scope manage_runners:enterprise, and its owner "
        "has to be an owner of the enterprise. GitHub Apps and fine-grained tokens can't manage them."
    ),
}
"""What credentials need to manage runners (GitHub's documentation, "Authenticating to the GitHub API")."""

OUTDATED = Refusal(
    "the secret in cluster {cluster} is outdated",
    "the key or token they share has expired or was revoked, and every cluster needs the new one",
    (_CONFIG, "Put the valid key or token in that secret, as in the other clusters."),
    renewed=True,
)
_NO_PERMISSION = "the credentials are valid, but may not manage the runners of {organization}"
_FORBIDDEN = "the token is valid, but a policy of {organization} forbids tokens of this kind or lifetime"
_SUSPENDED = "the credentials are valid, but their App or account is suspended"
_REMOVED = "its App was deleted, or is no longer installed for {organization}"

REFUSALS: Mapping[ExitCause, Refusal] = {
    ExitCause.CREDENTIALS: OUTDATED,
    ExitCause.NO_PERMISSION: Refusal(
        _NO_PERMISSION,
        _NO_PERMISSION,
        (
            "If a permission is missing, keep the key or token and add it. The listener's next attempt then works.",
            *_RIGHTS.values(),
        ),
    ),
    ExitCause.TOKEN_FORBIDDEN: Refusal(
        _FORBIDDEN,
        _FORBIDDEN,
        (
            (
                "If a policy refuses the token, the listener's last log lines name it. Use a GitHub App or a token "
                "that it allows, or let an owner of {organization} change it under Settings, Personal access tokens."
            ),
            *_ITS_SECRET,
        ),
        renewed=True,
    ),
    ExitCause.SUSPENDED: Refusal(
        _SUSPENDED,
        _SUSPENDED,
        (
            (
                "If the App is suspended, an owner of {organization} can end the suspension under Settings, GitHub "
                "Apps, Configure. Find out first why it was suspended: its key may have leaked."
            ),
        ),
    ),
    ExitCause.APP_REMOVED: Refusal(
        _REMOVED,
        _REMOVED,
        (
            (
                "If the App was removed, install it for {organization} again, and put the new installation's "
                "id, the last part of its page's address, in the secret as github_app_installation_id."
            ),
            *_ITS_SECRET,
        ),
        renewed=True,
    ),
    ExitCause.ADDRESS_REFUSED: Refusal(
        "the address of cluster {cluster} is missing in the IP allow list of {organization}; the credentials are valid",
        "the IP allow list of {organization} lacks their addresses; the credentials are valid",
        ("Add the address in the listener's last log lines to the IP allow list of {organization}.",),
    ),
    ExitCause.SSO_REQUIRED: Refusal(
        "its token is not authorised for the single sign-on of {organization}",
        "the token that they share is not authorised for the single sign-on of {organization}",
        ("The token's owner has to authorise it: https://github.com/settings/tokens, Configure SSO.",),
    ),
    ExitCause.CLOCK_OFF: Refusal(
        "the clock of its node in cluster {cluster} is wrong, so GitHub treats the App's login as expired",
        "the clocks of their nodes are wrong, so GitHub treats the App's login as expired",
        ("Correct the clocks of the nodes in cluster {cluster}: their time service has stopped.",),
    ),
}


def _hints_for(member: MemberView, refusal: Refusal) -> tuple[str, ...]:
    """Return what to do about a refusal, with only those permissions that the member's scale set needs."""
    try:
        scope = GitHubUrl.parse(member.scale_set.config_url).scope if member.scale_set else Scope.ORGANIZATION
    except ValueError:
        scope = Scope.ORGANIZATION
    others = {text for other, text in _RIGHTS.items() if other is not scope}
    return tuple(hint for hint in refusal.hints if hint not in others)


def _credentials_rejected(view: View) -> Iterator[Finding]:
    """Report that GitHub refuses a listener's login, for a reason that its log shows."""
    for member in view.members:
        exit_info = exit_caused_by(member, *LOGIN_REFUSED)
        listener = member.listener
        if exit_info is None or listener is None:
            continue
        refusal = REFUSALS.get(exit_info.cause, OUTDATED)
        reason = refusal.why.format_map(member.names)
        yield CREDENTIALS_REJECTED.finding(
            member.name,
            f"GitHub refuses the login of {member.name}'s listener: {reason}.",
            (exit_evidence(member, exit_info), restarts(member, listener)),
            health=Health.FAILED,
            names=member.names,
            hints=(*_hints_for(member, refusal), *(RESTART_LISTENER if refusal.renewed else ())),
        )


CREDENTIALS_REJECTED = Rule(
    code="CredentialsRejected",
    catalogue=("C6", "C4"),
    title="Listener login refused in one cluster",
    looks_for="a listener whose login GitHub refuses; its last log lines distinguish an outdated key or token from a "
    "missing permission, a policy, a suspension, an IP allow list, single sign-on and a wrong clock",
    evidence_against="a listener that runs; or, if the cause is shared, the same in the other clusters",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_credentials_rejected,
    hints=(
        "The sentence of the finding has the reason. If the key or token is outdated:",
        *OUTDATED.hints,
        *RESTART_LISTENER,
        *dict.fromkeys(hint for refusal in REFUSALS.values() if refusal is not OUTDATED for hint in refusal.hints),
    ),
    sources=(
        "ARC PR#4492",
        "ARC#3269",
        "ARC#3771",
        "joryirving/home-ops#9382",
    ),
    runbook="credentials-rejected",
    alert="ArcMonitorMemberFailed",
    family="credentials",
)


_RESTART = RESTART_LISTENER[1:]
_RENEW = (
    "In each cluster, put the new key in the secret that githubConfigSecret names, in namespace {namespace}.",
    "ARC 0.14.2 and later then restart the listeners by themselves, older ones do not.",
    *RESTART_LISTENER,
)


def _credentials_rejected_everywhere(view: View) -> Iterator[Finding]:
    """Report that GitHub refuses the login of a pool's listeners in all clusters at once."""
    for pool in sorted(view.pools):
        for common in common_faults(view, pool, CREDENTIALS_REJECTED.family):
            exits = [member.listener.best_exit for member in common.members if member.listener is not None]
            causes = {exit_info.cause for exit_info in exits if exit_info is not None}
            refusal = REFUSALS.get(next(iter(causes), ExitCause.CREDENTIALS), OUTDATED)
            first = common.members[0]
            why, hints = refusal.shared.format_map(first.names), _hints_for(first, refusal)
            if len(causes) > 1:
                why, hints = "for different reasons", CREDENTIALS_REJECTED_EVERYWHERE.hints
            elif refusal is OUTDATED:
                hints = _RENEW
            elif refusal.renewed:
                hints += RESTART_LISTENER
            if len(causes) > 1 or refusal.renewed:
                hints += tuple(hint for one in common.members[1:] for hint in filled(_RESTART, one.names))
            yield CREDENTIALS_REJECTED_EVERYWHERE.finding(
                pool,
                f"GitHub refuses the login of {pool}'s listeners in {listed(common.clusters)}: {why}.",
                common.evidence,
                health=Health.DEGRADED,
                names=first.names,
                hints=hints,
                since=common.since,
                impact=common.impact,
            )


CREDENTIALS_REJECTED_EVERYWHERE = Rule(
    code="CredentialsRejectedEverywhere",
    catalogue=("C5", "C4"),
    title="Listener login refused in every cluster",
    looks_for="listeners whose login GitHub refuses in all of two, or half of three or more, members",
    evidence_against="a member whose listener keeps its session",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.POOL,
    find=_credentials_rejected_everywhere,
    hints=(
        "Check that the App is still installed for {organization} and that its key is valid.",
        "Check that the IP allow list of {organization}, if it has one, has the addresses of the clusters.",
        *_RENEW,
    ),
    sources=("ARC#3269", "ARC#1376", "ARC PR#4492"),
    runbook="credentials-rejected-everywhere",
    alert="ArcMonitorSameFaultEverywhere",
    traits=Trait.COMMON,
    second_look=True,
)
