"""Rules about whole clusters: their API, and the ARC controller."""

from collections.abc import Iterator, Mapping, Sequence

from monitor.assess.checks import controller, replicas
from monitor.assess.outages import darkness, overload, signs_of_life, still_online
from monitor.assess.rule import CONTROLLER_LOG, RESTART_CONTROLLER, Rule
from monitor.assess.view import ClusterView, View
from monitor.model.kubernetes import Controller
from monitor.model.signal import Answer, Path, UnknownCause
from monitor.model.text import name_list, span
from monitor.model.verdict import Evidence, Finding, Health, Reaction, Severity, SubjectKind, Trait


def _region_dark(view: View) -> Iterator[Finding]:
    """Report that a cluster's API does not respond, and GitHub confirms that nothing works there."""
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        confirmed = darkness(view, cluster)
        if not confirmed:
            continue
        since = cluster.memory.dark.since if cluster.memory.dark else cluster.at
        silent = f"its API has not answered for {span(cluster.at - since)} ({cluster.signal.detail or 'no answer'})"
        sentence = f"Cluster {name} in region {cluster.region} is down: {silent}, and {confirmed[0].text}."
        evidence = (Evidence(cluster.at, Path.KUBERNETES, silent), *confirmed)
        yield REGION_DARK.finding(
            name, sentence, evidence, health=Health.FAILED, names=cluster.names, since=since, impact=True
        )


REGION_DARK = Rule(
    code="RegionDark",
    catalogue=("F1",),
    title="A cluster is down",
    looks_for="an API that does not answer at two polls or more, or only with errors, together with confirmation by "
    "GitHub: runners of its group that were online went offline and none is left; or, where none was online "
    "since, jobs that wait while none has started in its group for a serving window, or that are assigned to its "
    "scale set while no runner of it is registered",
    evidence_against="a job that starts in one of its runner groups, or an API that answers",
    reaction=Reaction.SWITCH_CLUSTER,
    severity=Severity.PAGE,
    kind=SubjectKind.CLUSTER,
    find=_region_dark,
    hints=(
        "kubectl --context {context} get --raw /readyz",
        "Keep it shut when it comes back. This command shows how to fail back:",
        "arc-monitor explain {cluster}",
    ),
    sources=(
        "ARC#4283",
        "pytorch/pytorch#69543",
    ),
    runbook="region-dark",
    alert="ArcMonitorRegionFailed",
    traits=Trait.TOTAL_LOSS,
)


def _control_plane_overloaded(view: View) -> Iterator[Finding]:
    """Report that a cluster's API does not respond and no job starts, but its runners keep running.

    If a region fails, its runners go offline together with its API. If they stay online, the nodes work and only the
    control plane has failed. Moving jobs away may relieve it, and so may waiting, so an operator decides. Once the last
    runner has ended, no job can start there until the control plane is back, so the daemon switches away by itself.
    """
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        reported = overload(view, cluster)
        if not reported:
            continue
        since = cluster.memory.dark.since if cluster.memory.dark else cluster.at
        silent = f"its API has given no valid answer for {span(cluster.at - since)} ({cluster.signal.detail or 'none'})"
        slowly = bool(signs_of_life(view, cluster))
        alive = slowly or any(still_online(member) for member in view.by_cluster.get(name, ()))
        state = "has running runners but starts none" if alive else "starts no runner and has none left"
        state = "starts jobs too slowly" if slowly else state
        sentence = (
            f"Cluster {name} {state}: {silent}, {reported[0].text}, and {reported[1].text}; its "
            "control plane may be overloaded."
        )
        evidence = (Evidence(cluster.at, Path.KUBERNETES, silent), *reported)
        yield CONTROL_PLANE_OVERLOADED.finding(
            name,
            sentence,
            evidence,
            health=Health.FAILED,
            names=cluster.names,
            since=since,
            impact=True,
            reaction=Reaction.PROPOSE if alive else None,
        )


CONTROL_PLANE_OVERLOADED = Rule(
    code="ControlPlaneOverloaded",
    catalogue=("D12",),
    title="A cluster's control plane does not answer, and its runners keep running",
    looks_for="an API that does not answer at two polls or more, or only with errors, and jobs that wait while none "
    "has started in the runner group for a serving window, or too few start, although runners of that cluster are "
    "still online, or were for a while and ended with their jobs; while one is online an operator decides, unless "
    "another member starts jobs",
    evidence_against="an API that answers, a job that starts; or, if the cluster has failed, runners that go offline "
    "(RegionDark)",
    reaction=Reaction.SWITCH_CLUSTER,
    severity=Severity.PAGE,
    kind=SubjectKind.CLUSTER,
    find=_control_plane_overloaded,
    hints=(
        "kubectl --context {context} get --raw '/readyz?verbose'",
        "kubectl --context {context} get --raw /metrics | grep apiserver_flowcontrol_rejected_requests_total",
        "On a control plane node, check disk and memory of etcd and kube-apiserver.",
        "arc-monitor explain {cluster}",
    ),
    sources=("KBVE/kbve#13234",),
    runbook="control-plane-overloaded",
    alert="ArcMonitorRegionFailed",
)


def _cluster_unreachable(view: View) -> Iterator[Finding]:
    """Report that a cluster's API does not respond, and nothing confirms that the cluster has failed."""
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        if not cluster.silent or darkness(view, cluster) or overload(view, cluster):
            continue
        since = cluster.memory.dark.since if cluster.memory.dark else cluster.at
        text = f"its API gives no valid answer ({cluster.signal.detail or cluster.signal.answer.value})"
        # A start is dated by the poll that sees it, so one from before the cluster went silent may look later.
        life = tuple(fact for fact in signs_of_life(view, cluster) if fact.at > since + view.fleet.timing.poll)
        if life:
            ago = span(max(0.0, view.now - max(fact.at for fact in life)))
            why = (
                f"but jobs keep starting in its runner groups (the last {ago} ago): the fault lies between the daemon "
                "and the cluster"
            )
        else:
            why = "and GitHub does not show yet whether it works"
        sentence = f"Cluster {name}: {text}, {why}. That alone is no reason to move its jobs."
        evidence = (Evidence(cluster.at, Path.KUBERNETES, text), *life)
        yield CLUSTER_UNREACHABLE.finding(
            name, sentence, evidence, health=Health.BLIND, names=cluster.names, since=since
        )


CLUSTER_UNREACHABLE = Rule(
    code="ClusterUnreachable",
    catalogue=("F2",),
    title="The daemon can't reach a cluster",
    looks_for="an API that refuses the connection, times out or answers only with errors, without confirmation by "
    "GitHub",
    evidence_against="an API that answers; or, if the cluster has failed, its runners offline or jobs that wait and "
    "never start",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.CLUSTER,
    find=_cluster_unreachable,
    hints=(
        "kubectl --context {context} get --raw /readyz",
        "Check the network path from arc-monitor to the API: VPN, proxy, firewall, DNS name.",
        "arc-monitor explain {cluster}",
    ),
    sources=(
        "orchestrator: UnreachableMaster is no failure",
        "repmgr: primary_visibility_consensus",
    ),
    runbook="cluster-unreachable",
    alert="ArcMonitorClusterUnreachable",
)


def _cluster_access_denied(view: View) -> Iterator[Finding]:
    """Report that a cluster's API refuses the daemon's credentials, so the cluster's state is unknown."""
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        signal = cluster.signal
        if signal.answer is not Answer.UNKNOWN or signal.cause is not UnknownCause.UNAUTHORISED:
            yield from _denied_in_part(cluster)
            continue
        text = signal.detail or "401 or 403"
        sentence = (
            f"Cluster {name} refuses the daemon's credentials ({text}). This does not say whether the cluster works."
        )
        evidence = (Evidence(cluster.at, Path.KUBERNETES, text), *signs_of_life(view, cluster))
        yield CLUSTER_ACCESS_DENIED.finding(name, sentence, evidence, health=Health.BLIND, names=cluster.names)


def _denied_in_part(cluster: ClusterView) -> Iterator[Finding]:
    """Yield a finding if the credentials lack a permission for some kinds of objects; the others are still read."""
    gaps = cluster.observation.gaps if cluster.observation else ()
    refused = [gap for gap in gaps if gap.cause is UnknownCause.UNAUTHORISED]
    if not refused:
        return
    reasons = "; ".join(f"{gap.part}: {gap.reason}" for gap in refused)
    sentence = (
        f"The daemon may not read everything in cluster {cluster.name} ({reasons}); what it can't read is not judged."
    )
    evidence = tuple(Evidence(cluster.at, Path.KUBERNETES, f"{gap.part}: {gap.reason}") for gap in refused)
    yield CLUSTER_ACCESS_DENIED.finding(
        cluster.name, sentence, evidence, health=Health.HEALTHY, names=cluster.names, reaction=Reaction.ALERT
    )


CLUSTER_ACCESS_DENIED = Rule(
    code="ClusterAccessDenied",
    catalogue=("F3",),
    title="A cluster refuses the daemon's credentials",
    looks_for="401 or 403 from the cluster's API",
    evidence_against="the API accepts the credentials",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.CLUSTER,
    find=_cluster_access_denied,
    hints=(
        "kubectl --context {context} auth whoami",
        "kubectl --context {context} auth can-i list autoscalingrunnersets.actions.github.com -A",
        "Renew the kubeconfig or token, or apply the read-only ClusterRole again.",
    ),
    sources=("VTOrc: break a tie only on positive evidence",),
    runbook="cluster-access-denied",
    alert="ArcMonitorAccessDenied",
)


def _one_cluster_twice(view: View) -> Iterator[Finding]:
    """Report that two configured clusters are the same, by an empty ``context`` or a copied kubeconfig."""
    first: dict[str, str] = {}
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        for one in (holder.scale_set for holder in cluster.memory.inventory if holder.scale_set.uid):
            other = first.setdefault(one.uid, name)
            if other == name:
                continue
            text = f"AutoscalingRunnerSet {one.namespace}/{one.name} has uid {one.uid} in {other} and in {name}"
            yield ONE_CLUSTER_TWICE.finding(
                name,
                f"Clusters {other} and {name} of the configuration are the same cluster: set clusters.{name}.context, "
                "or its kubeconfig, to the right one.",
                (Evidence(cluster.at, Path.KUBERNETES, text),),
                health=Health.DEGRADED,
                names=cluster.names,
            )
            break


ONE_CLUSTER_TWICE = Rule(
    code="OneClusterTwice",
    catalogue=("A1",),
    title="Two configured clusters are the same cluster",
    looks_for="an AutoscalingRunnerSet with the same metadata.uid in two clusters",
    evidence_against="different objects in the two clusters",
    reaction=Reaction.HOLD,
    severity=Severity.TICKET,
    kind=SubjectKind.CLUSTER,
    find=_one_cluster_twice,
    hints=(
        "The contexts of a kubeconfig, and the clusters that they lead to:",
        "kubectl config get-contexts",
        "Uninstall nothing: there is only one installation.",
    ),
    sources=("Kubernetes: Object Names and IDs",),
    runbook="one-cluster-twice",
    alert="ArcMonitorFinding",
)


_SCALED = (
    "If it was scaled to 0, a restart starts nothing. Scale it up again:",
    "kubectl --context {context} -n {controller_namespace} scale deployment {controller} --replicas=1",
)
_REMOVED = (
    "If its Deployment is gone, install the controller's chart again, in the release of the scale sets:",
    "kubectl --context {context} get autoscalingrunnersets.actions.github.com -A -L app.kubernetes.io/version",
)
_NODE_LOST = (
    "Whether its pod starts, and whether its node answers; the pods of a lost node are replaced after five minutes:",
    "kubectl --context {context} get nodes",
    "kubectl --context {context} -n {controller_namespace} get pods -o wide",
)


def _controller_down(view: View) -> Iterator[Finding]:
    """Report that an ARC controller is down while its listeners still accept jobs, so they get no runners.

    In a cluster with several controllers, it only concerns the members in the namespace that it watches.
    """
    for name in sorted(view.clusters):
        cluster = view.clusters[name]
        found = controller(cluster)
        if found.passed is not False:
            continue
        if not any(one.ready for one in cluster.controllers or ()):
            yield _no_controller(cluster, name, found.text, cluster.controllers, cluster.names)
            continue
        for member in view.by_cluster.get(name, ()):
            if member.controller_down and member.controllers:
                yield _no_controller(
                    cluster, member.name, replicas(member.controllers[0]), member.controllers, member.names
                )


def _controller_hints(cluster: ClusterView, controllers: Sequence[Controller] | None) -> tuple[str, ...] | None:
    """Return how to start a controller where a restart has no effect: scaled to 0, removed, or node lost; else None."""
    if not controllers:
        return _REMOVED
    if all(one.wanted == 0 for one in controllers):
        return _SCALED
    return _NODE_LOST if _lost_nodes(cluster) else None


def _lost_nodes(cluster: ClusterView) -> str:
    """Return as text which nodes of listeners do not answer, if any; the controller's own pods are not read."""
    pods = cluster.observation.listener_pods if cluster.observation else None
    nodes = sorted({pod.node for pod in pods or () if pod.node_lost and pod.node})
    if not nodes:
        return ""
    few = len(nodes) == 1
    return f"{'node' if few else 'nodes'} {name_list(nodes)} {'does' if few else 'do'} not answer"


def _no_controller(
    cluster: ClusterView, subject: str, text: str, controllers: Sequence[Controller] | None, names: Mapping[str, str]
) -> Finding:
    facts = [text]
    sentence = f"In cluster {cluster.name} {text}: its listeners still take jobs that can't run there."
    if lost := _lost_nodes(cluster):
        facts, sentence = [lost, text], f"In cluster {cluster.name} {lost}, and {text}."
    return CONTROLLER_DOWN.finding(
        subject,
        sentence,
        tuple(Evidence(cluster.at, Path.KUBERNETES, fact) for fact in facts),
        health=Health.FAILED,
        names=names,
        hints=_controller_hints(cluster, controllers),
        reaction=None if subject == cluster.name else Reaction.SWITCH_MEMBER,
        kind=SubjectKind.CLUSTER if subject == cluster.name else SubjectKind.MEMBER,
    )


CONTROLLER_DOWN = Rule(
    code="ControllerDown",
    catalogue=("D7",),
    title="The ARC controller is down",
    looks_for="a controller Deployment without a ready replica, and no other one for the scale set's namespace",
    evidence_against="a ready replica",
    reaction=Reaction.SWITCH_CLUSTER,
    severity=Severity.PAGE,
    kind=SubjectKind.CLUSTER,
    find=_controller_down,
    hints=(
        "kubectl --context {context} -n {controller_namespace} describe deployment {controller}",
        *_NODE_LOST,
        CONTROLLER_LOG,
        *RESTART_CONTROLLER,
        *_SCALED,
        *_REMOVED,
    ),
    sources=("pytorch/ci-infra heal-arc category 1", "ARC#4470"),
    runbook="controller-down",
    alert="ArcMonitorRegionFailed",
)
