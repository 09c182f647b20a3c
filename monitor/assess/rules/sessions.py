"""Rules about session conflicts. GitHub allows one session for each scale set and refuses others with 409."""

import shlex
from collections.abc import Iterator, Sequence

from monitor.assess.conflict import (
    SHOWN,
    duplicates,
    holder_loses,
    left_open,
    loses,
    losing_session,
    names_for,
    same_id,
    served_without_session,
    several,
    standing,
    unexplained_conflict_since,
    unwatched_double,
    watched,
)
from monitor.assess.listener_memory import exit_evidence, restarts
from monitor.assess.matching import Holder, group_of, identity, in_order
from monitor.assess.outages import common_faults
from monitor.assess.rule import COMPARE_CLUSTERS, KEEP_SCALE_SET, RESTART_LISTENER, Rule, filled
from monitor.assess.view import ListenerView, MemberView, View
from monitor.model.kubernetes import ExitCause, Listener
from monitor.model.session import listening_since
from monitor.model.text import listed, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind, Trait


def _duplicate_scale_set(view: View) -> Iterator[Finding]:
    """Report that a scale set is installed twice with equal URL, group and name: both need one session.

    Yield a finding for the member that loses the session; if none does, one for each member installed twice.
    If the installation that loses is no member, the finding is about the member that it duplicates.
    """
    for member in view.members:
        others, own = duplicates(view, member), member.scale_set
        if own is not None and not others and loses(member):
            yield from _unwatched(view, member)
        if not others or own is None:
            continue
        mine = Holder(member.member.cluster, own, identity(own))
        losing = tuple(other for other in others if holder_loses(view, other))
        if loses(member):
            yield _loser(view, member, mine, others)
        elif not losing:
            yield _waiting(view, member, mine, others)
        elif not any(watched(view, other) for other in losing):
            yield _keeper(view, member, mine, others, losing)


def _inventory(member: MemberView, others: tuple[Holder, ...]) -> Evidence:
    return member.cluster_fact(f"the same scale set to GitHub: {several(member, others)}")


def _twice(member: MemberView, others: tuple[Holder, ...]) -> str:
    where = listed([other.cluster for other in others[:SHOWN]])
    return f"{member.name} is installed a second time in {where} with the same name and runner group {_group(member)}"


def _group(member: MemberView) -> str:
    return member.member.gate.group


def _loser(view: View, member: MemberView, mine: Holder, others: tuple[Holder, ...]) -> Finding:
    listener = member.listener
    facts: tuple[Evidence, ...] = (_inventory(member, others),)
    if listener is not None:
        facts += (restarts(member, listener),)
        facts += (exit_evidence(member, listener.best_exit),) if listener.best_exit else ()
    sentence = (
        f"{_twice(member, others)}: its listener loses the one session to the other. The configuration is wrong, not "
        "a cluster."
    )
    names = member.names | _names_of_both(view, mine, others[0])
    return DUPLICATE_SCALE_SET.finding(member.name, sentence, facts, health=Health.DEGRADED, names=names)


def _unwatched(view: View, member: MemberView) -> Iterator[Finding]:
    """Yield the finding about a second installation in a cluster that is not watched, if GitHub shows one."""
    listener, double = member.listener, unwatched_double(view, member)
    if listener is None or double is None or member.orphans or same_id(view, member):
        return
    sentence = (
        f"{member.name} is installed a second time in a cluster that is not watched, with the same name and runner "
        f"group {_group(member)}: its listener loses the one session to the other. The configuration is wrong, not a "
        "cluster."
    )
    facts = (
        double,
        restarts(member, listener),
        *((exit_evidence(member, listener.best_exit),) if listener.best_exit else ()),
    )
    yield DUPLICATE_SCALE_SET.finding(
        member.name, sentence, facts, health=Health.DEGRADED, names=member.names, hints=_FIND_THE_OTHER
    )


def _waiting(view: View, member: MemberView, mine: Holder, others: tuple[Holder, ...]) -> Finding:
    sentence = f"{_twice(member, others)}: only one listener can hold the session, and the other one keeps crashing."
    stays, goes = _holder_first(view, (mine, others[0]))
    return DUPLICATE_SCALE_SET.finding(
        member.name,
        sentence,
        (_inventory(member, others),),
        health=Health.HEALTHY,
        names=member.names | _names_of_both(view, goes, stays),
    )


def _keeper(
    view: View, member: MemberView, mine: Holder, others: tuple[Holder, ...], losing: tuple[Holder, ...]
) -> Finding:
    sentence = (
        f"{_twice(member, losing)}: the listener there loses the one session to this one. The configuration is wrong, "
        "not a cluster."
    )
    return DUPLICATE_SCALE_SET.finding(
        member.name,
        sentence,
        (_inventory(member, others), *losing_session(view, losing[0])),
        health=Health.HEALTHY,
        names=member.names | _names_of_both(view, losing[0], mine),
    )


def _holder_first(view: View, holders: Sequence[Holder]) -> list[Holder]:
    """Sort the installations of one scale set by how likely each is to hold the session."""
    return sorted(
        holders,
        key=lambda one: (
            holder_loses(view, one),
            listening_since(view.clusters[one.cluster].observation, one.scale_set),
            standing(view, one),
        ),
    )


def duplicate_repair(view: View, holders: Sequence[Holder]) -> tuple[str, ...]:
    """Return the steps of ``DuplicateScaleSet`` for these installations, whether or not one is a member."""
    stays, *_, goes = _holder_first(view, holders)
    return filled(DUPLICATE_SCALE_SET.hints, _names_of_both(view, goes, stays))


def shared_id_repair(view: View, holders: Sequence[Holder]) -> tuple[str, ...]:
    """Return the steps of ``SharedScaleSetId`` for these installations, whether or not one is a member."""
    return filled(SHARED_SCALE_SET_ID.hints, _names_of_wrong_id(view, holders))


def _names_of_wrong_id(view: View, holders: Sequence[Holder]) -> dict[str, str]:
    return names_for(view, max(holders, key=lambda one: standing(view, one)))


def _names_of_both(view: View, goes: Holder, stays: Holder) -> dict[str, str]:
    """Return the names for hints: of the installation to remove, and with prefix ``other_`` of the one that stays."""
    one, names = goes.scale_set, names_for(view, goes)
    uninstall = ["helm", "--kube-context", names["context"], "-n", one.namespace, "uninstall", one.release]
    if not one.release:
        uninstall = ["kubectl", "--context", names["context"], "-n", one.namespace, "delete", "autoscalingrunnerset"]
        uninstall += [one.name, "--wait=false"]
    other = {f"other_{name}": value for name, value in names_for(view, stays).items()}
    return {
        **names,
        **other,
        "cluster": goes.cluster,
        "uninstall": shlex.join(uninstall),
        "other_cluster": stays.cluster,
    }


_FIND_THE_OTHER = (
    (
        "Find the other cluster. If your kubeconfig has a context for it, this names it and prints the commands that "
        "separate the two:"
    ),
    COMPARE_CLUSTERS,
    KEEP_SCALE_SET,
)

DUPLICATE_SCALE_SET = Rule(
    code="DuplicateScaleSet",
    catalogue=("A1",),
    title="The same scale set is installed twice",
    looks_for="two AutoscalingRunnerSets with the same GitHub URL, runner group and scale set name; or session "
    "conflicts while GitHub lists runners of the scale set that no watched cluster has",
    evidence_against="different runner groups or names",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_duplicate_scale_set,
    hints=(
        (
            "Create a runner group for each cluster. Do not edit spec.runnerGroup of a live set: both records have "
            "the same id, so that would move the set that serves."
        ),
        (
            "In a quiet hour, remove {scale_set} from cluster {cluster}. The end of the line makes ARC leave the "
            "shared scale set at GitHub in place. This can't be undone; if ARC is faster, it deletes the shared scale "
            "set too, and jobs that were assigned to it and have not started have to be re-run:"
        ),
        (
            "{uninstall} && kubectl --context {context} -n {namespace} annotate autoscalingrunnerset {scale_set} "
            "runner-scale-set-id-"
        ),
        "ARC cleans up for minutes, until the running jobs there have ended. Repeat this command if it times out:",
        "kubectl --context {context} -n {namespace} wait --for=delete autoscalingrunnerset/{scale_set} --timeout=15m",
        "Then let cluster {other_cluster} register its scale set again, in case GitHub has lost it:",
        (
            "kubectl --context {other_context} -n {other_namespace} annotate autoscalingrunnerset {other_scale_set} "
            "runner-scale-set-id-"
        ),
        "Its listener may still use the old id. Let ARC recreate it:",
        "kubectl --context {other_context} -n {other_listener_namespace} delete autoscalinglistener {other_listener}",
        "Then install {scale_set} in cluster {cluster} again, with runnerGroup set to the group of that cluster.",
    ),
    sources=(
        "ARC#3351",
        "ARC#2905",
    ),
    runbook="duplicate-scale-set",
    alert="ArcMonitorSessionConflict",
    traits=Trait.LOCAL,
)


def _shared_scale_set_id(view: View) -> Iterator[Finding]:
    """Report that two AutoscalingRunnerSets have the same scale set id, although names or groups differ."""
    for member in view.members:
        others = same_id(view, member)
        own, listener = member.scale_set, member.listener
        if not others or own is None:
            continue
        where = listed(sorted({other.cluster for other in others})[:SHOWN])
        losing = loses(member)
        end = "its listener loses the session" if losing else "only one of the listeners can hold the session"
        sentence = (
            f"{member.name} has scale set id {own.scale_set_id}, and so has {others[0].scale_set.name} in {where}, "
            f"under another group or name: {end}; one of the two records is wrong."
        )
        facts: tuple[Evidence, ...] = (member.cluster_fact(f"the same id: {several(member, others)}"),)
        if losing and listener is not None:
            facts += (restarts(member, listener),)
        health = Health.DEGRADED if losing else Health.HEALTHY
        holders = (Holder(member.member.cluster, own, identity(own)), *others)
        wrong = _names_of_wrong_id(view, holders)
        yield SHARED_SCALE_SET_ID.finding(member.name, sentence, facts, health=health, names=wrong)


SHARED_SCALE_SET_ID = Rule(
    code="SharedScaleSetId",
    catalogue=("A2",),
    title="Two records have the same scale set id",
    looks_for="the same runner-scale-set-id and GitHub URL on two AutoscalingRunnerSets of different group or name",
    evidence_against="different ids",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_shared_scale_set_id,
    hints=(
        "kubectl --context {context} -n {namespace} get autoscalingrunnerset {scale_set} -o yaml | grep -i scale-set",
        (
            "This record does not serve, so its id is probably the wrong one. Remove it, and ARC registers the "
            "scale set again; if that gives it the same id, do this to the other record instead:"
        ),
        "kubectl --context {context} -n {namespace} annotate autoscalingrunnerset {scale_set} runner-scale-set-id-",
        *RESTART_LISTENER,
    ),
    sources=("ARC#3382",),
    runbook="shared-scale-set-id",
    alert="ArcMonitorSessionConflict",
    traits=Trait.LOCAL,
)


DELETE_ORPHAN = (
    "Delete the listener that ARC no longer manages. Running jobs continue, and the other one can get the session:"
)


def _orphan_listener(view: View) -> Iterator[Finding]:
    """Report that a scale set has a second listener in its cluster, which ARC no longer manages."""
    for member in view.members:
        if moved := left_behind(member):
            yield _orphaned_by_move(member, *moved)
            continue
        listener, orphans, scale_set = member.listener, member.orphans, member.scale_set
        if listener is None or scale_set is None or not orphans:
            continue
        names = [one.listener.name for one in orphans]
        sentence = (
            f"{member.name} has {len(orphans) + 1} listeners in cluster {member.member.cluster}: {listed(names)} "
            f"{('is an orphan' if len(names) == 1 else 'are orphans')} that ARC no longer manages, and "
            f"{('competes' if len(names) == 1 else 'compete')} with {listener.listener.name} for the one session."
        )
        facts = [
            member.cluster_fact(
                f"AutoscalingListeners of {scale_set.namespace}/{scale_set.name}: {listener.listener.name} (managed), "
                f"{listed(names)} (not managed)"
            )
        ]
        for one in (listener, *orphans):
            if one.looping or one.conflicted:
                facts.append(restarts(member, one))
                facts.extend([exit_evidence(member, one.best_exit)] if one.best_exit else [])
        orphan = orphans[0].listener
        yield ORPHAN_LISTENER.finding(
            member.name,
            sentence,
            tuple(facts),
            health=Health.DEGRADED,
            names=member.names | {"orphan": orphan.name, "orphan_namespace": orphan.namespace},
        )


def left_behind(member: MemberView) -> tuple[Listener, ...]:
    """Return the listeners of the member's scale set if it is in another runner group and has an orphan; else ().

    The one that ARC manages comes first. A changed ``spec.runnerGroup`` gives the listener another name, and the old
    one is not deleted (ARC#4657).
    """
    observation = member.cluster.observation
    if member.scale_sets or not member.elsewhere or observation is None:
        return ()
    own = member.elsewhere[0]
    found = in_order(
        own,
        (
            one
            for one in observation.listeners or ()
            if not one.deleting and (one.scale_set_namespace, one.scale_set_name) == (own.namespace, own.name)
        ),
    )
    return found if len(found) > 1 else ()


def _orphaned_by_move(member: MemberView, new: Listener, *orphans: Listener) -> Finding:
    names, group, there = listed([one.name for one in orphans]), member.member.gate.group, group_of(member.elsewhere[0])
    text = f"AutoscalingListeners of {new.scale_set_namespace}/{new.scale_set_name}: {new.name} (managed), {names}"
    return ORPHAN_LISTENER.finding(
        member.name,
        f"The runner group of {member.name} was changed from {group} to {there} while it was live. ARC left "
        f"{names} behind, and until that is deleted {new.name} can't get the one session.",
        (member.cluster_fact(f"{text} (not managed)"),),
        health=Health.DEGRADED,
        names=member.names
        | {"orphan": orphans[0].name, "orphan_namespace": orphans[0].namespace, "listener_namespace": new.namespace},
    )


ORPHAN_LISTENER = Rule(
    code="OrphanListener",
    catalogue=("A6", "A8"),
    title="Two listeners for one scale set in one cluster",
    looks_for="two AutoscalingListeners for one AutoscalingRunnerSet; the orphan's name is not the one ARC computes",
    evidence_against="one AutoscalingListener",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_orphan_listener,
    hints=(
        DELETE_ORPHAN,
        "kubectl --context {context} -n {orphan_namespace} delete autoscalinglistener {orphan}",
        "kubectl --context {context} -n {listener_namespace} get autoscalinglisteners",
        "Do not change spec.runnerGroup of a live AutoscalingRunnerSet: from 0.13.1 on that is what makes orphans.",
    ),
    sources=(
        "ARC#4629",
        "ARC#4346",
        "ARC PR#4657",
    ),
    runbook="orphan-listener",
    alert="ArcMonitorSessionConflict",
    traits=Trait.LOCAL,
)


def _stale_session(view: View) -> Iterator[Finding]:
    """Report a session conflict within the grace period; an earlier session may not have expired yet."""
    for member in view.members:
        since = unexplained_conflict_since(view, member)
        listener = member.listener
        if since is None or listener is None or member.at - since >= view.thresholds.session_grace:
            continue
        ended, lasted = left_open(member), member.at - since
        left = span(max(0.0, view.thresholds.session_grace - lasted))
        earlier = f"the session of a listener that ended ({ended.cause.value})" if ended else "an earlier session"
        sentence = (
            f"GitHub has refused {member.name}'s listener a session for {span(lasted)}. Either {earlier} has not "
            f"expired yet, which should take at most {left} more, or a cluster that is not watched has the same scale "
            "set and holds its session."
        )
        yield STALE_SESSION.finding(
            member.name,
            sentence,
            tuple(_refusals(member, listener)),
            health=Health.DEGRADED,
            # Another exit begins the wait anew, and users have waited through all of it.
            reaction=Reaction.ALERT if view.flows[member.name].overdue else None,
            names=member.names,
            since=since,
        )


def _refusals(member: MemberView, listener: ListenerView) -> Iterator[Evidence]:
    """Yield evidence that a listener is refused its session, and of who may hold it."""
    if conflict := listener.memory.newest_exit(ExitCause.CONFLICT):
        yield exit_evidence(member, conflict)
    yield restarts(member, listener)
    if ended := left_open(member):
        yield exit_evidence(member, ended)
    if served := served_without_session(member):
        yield served


STALE_SESSION = Rule(
    code="StaleSession",
    catalogue=("A3", "A7"),
    title="GitHub refuses the listener a session",
    looks_for="session conflicts for less than the grace, one listener, no second installation of the scale set in "
    "a watched cluster; an earlier session may not have expired yet, or a cluster that is not watched holds it",
    evidence_against="a listener that keeps its session, a second installation or an orphan, or conflicts past the "
    "grace",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.MEMBER,
    find=_stale_session,
    hints=(
        (
            "If an earlier listener could not close its session, wait: it expires by itself, usually within minutes. "
            "To watch the present one's pod:"
        ),
        "kubectl --context {context} -n {listener_namespace} get pod {listener} -w",
        (
            "If jobs for {label} start in runner group {group} meanwhile, another listener holds the session. To find "
            "it, inspect the clusters of all contexts of your kubeconfig:"
        ),
        COMPARE_CLUSTERS,
    ),
    sources=(
        "ARC#4285",
        "cloudbase/garm#700",
    ),
    runbook="stale-session",
    alert="ArcMonitorSessionConflict",
    family="conflict",
)


def _session_stuck(view: View) -> Iterator[Finding]:
    """Report that a session conflict outlasts the grace period, without a known second installation."""
    for member in view.members:
        since = unexplained_conflict_since(view, member)
        listener = member.listener
        if since is None or listener is None or member.at - since < view.thresholds.session_grace:
            continue
        # With a single watched cluster nothing rules out that an unwatched one runs the jobs.
        certain = served_without_session(member) is None and len(view.clusters) > 1
        sentence = (
            f"GitHub has refused {member.name}'s listener a session for {span(member.at - since)}. A session that was "
            f"left behind should have expired within {span(view.thresholds.session_grace)}. Either a cluster that is "
            "not watched has the same scale set and holds its session, or GitHub does not release the old one."
        )
        yield SESSION_STUCK.finding(
            member.name,
            sentence,
            tuple(_refusals(member, listener)),
            health=Health.FAILED if certain else Health.DEGRADED,
            names=member.names,
            since=since,
        )


SESSION_STUCK = Rule(
    code="SessionStuck",
    catalogue=("A4",),
    title="GitHub keeps refusing the listener a session",
    looks_for="session conflicts for longer than the grace, one listener, no second installation of the scale set in "
    "a watched cluster; it asks for no switch while jobs start that only another installation can run",
    evidence_against="a listener that keeps its session, a second installation or an orphan, or the same in the "
    "other clusters",
    reaction=Reaction.SWITCH_MEMBER,
    severity=Severity.PAGE,
    kind=SubjectKind.MEMBER,
    find=_session_stuck,
    hints=(
        (
            "Find out whether another cluster has the same scale set. If jobs for {label} start in runner group "
            "{group} meanwhile, one has. To inspect the clusters of all contexts of your kubeconfig:"
        ),
        COMPARE_CLUSTERS,
        KEEP_SCALE_SET,
        *RESTART_LISTENER,
        (
            "To run its jobs here again, whatever the cause: install the scale set under the same name in another "
            "namespace of this cluster, with runnerGroup set to a group that no other cluster uses."
        ),
        "If the old session stays, ask GitHub's support to end it; the scale set has id {scale_set_id}.",
    ),
    sources=("ARC#4285", "ARC#3210"),
    runbook="session-stuck",
    alert="ArcMonitorSessionConflict",
    traits=Trait.MAYBE_GITHUB,
    family="conflict",
    repairable=True,
)


def _conflict_everywhere(view: View) -> Iterator[Finding]:
    """Report session conflicts in all clusters at once, without a second installation or listener."""
    for pool in sorted(view.pools):
        for common in common_faults(view, pool, SESSION_STUCK.family):
            sentence = (
                f"The listeners of {pool} are refused a session in {listed(common.clusters)} at about the same time. "
                "Probably GitHub keeps old sessions, so moving jobs between these clusters would not help."
            )
            yield CONFLICT_EVERYWHERE.finding(
                pool,
                sentence,
                common.evidence,
                health=Health.DEGRADED,
                names={"pool": pool},
                since=common.since,
                impact=common.impact,
            )


CONFLICT_EVERYWHERE = Rule(
    code="ConflictEverywhere",
    catalogue=("A5",),
    title="Session conflicts in every cluster at once",
    looks_for="session conflicts that began within the correlation window in all of two, or half of three or more, "
    "members, each with one listener and no second installation",
    evidence_against="a member whose listener keeps its session",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.POOL,
    find=_conflict_everywhere,
    hints=(
        "Wait, and do not restart every listener: GitHub has to release the sessions.",
        "curl -s https://www.githubstatus.com/api/v2/summary.json",
        "arc-monitor explain {pool}",
        (
            "If it lasts although GitHub is well, copies of these clusters, such as those of a migration, may hold the "
            "sessions. To find them, inspect the clusters of all contexts of your kubeconfig:"
        ),
        COMPARE_CLUSTERS,
    ),
    sources=("ARC#3922",),
    runbook="conflict-everywhere",
    alert="ArcMonitorSameFaultEverywhere",
    traits=Trait.COMMON,
    second_look=True,
)
