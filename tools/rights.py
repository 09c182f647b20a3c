"""Generate the page on Kubernetes permissions: each one's purpose, and the check that fails without it."""

from monitor.report.preflight.access import check_of
from tools.chart import STATE, WATCHED, rules_of

HEAD = """\
# Rights in Kubernetes

arc-monitor reads the clusters that it watches and writes to none of them. Its own state is the one thing that it may
write, in one namespace of the management cluster, and only when it is kept there. Both sets of rights are shipped,
and both are as small as they can be: a test takes each right away on a real kube-apiserver and looks for the check
that fails (`tests/integration/test_rights.py`).

## In a watched cluster

[`deploy/watched-cluster-rbac.yaml`](../deploy/watched-cluster-rbac.yaml): a service account, a ClusterRole, and their
binding. The Helm chart uses the same rules for the cluster that it is installed in (`rbac.watchThisCluster`).

"""
BETWEEN = """
`get pods/proxy` is a role of its own in that file, for `listener_metrics: true` alone: it reaches every port of every
pod. What ARC's kinds, nodes or secrets hold beside this is never read. No right to write is ever used: the transport
to a watched cluster has no verb but GET.

**Optional: `list namespaces`.** If the credentials have this right, a scale set that is being deleted is reported with
the state of its namespace. The shipped role does not have it, and no check fails without it.

**By namespace instead.** Where a ClusterRole is too much, bind the same rules with Roles in `controller_namespace`
and in each of `runner_namespaces`, and name those in the configuration: a list is then asked for namespace by
namespace. `arc-monitor check` tries each right in each namespace.

## In the management cluster

[`deploy/state-rbac.yaml`](../deploy/state-rbac.yaml), or the chart: a Role in the namespace of `store.kubernetes`.
With `store.sqlite` none of it is needed.

"""
END = """
Secrets are not among them: the kubelet mounts those. A second role, `arc-monitor-operator` (`rbac.operatorRole` in
the chart), is for people who give commands with kubeconfigs of their own: it reads the state and updates the one
ConfigMap that requests are handed in with. The leading replica carries them out.

## What is missing?

```sh
arc-monitor check
```

tries each right once and prints the rule to add for each that is missing. What a running daemon may not read is a gap
in `arc-monitor status` and on its page, and counts as unknown: never as bad, never as zero.
"""
FOR_WATCHING = {
    "autoscalingrunnersets": "scale sets: runner group, id, bounds, phase",
    "autoscalinglisteners": "which listener belongs to which scale set; orphans",
    "ephemeralrunnersets": "pending, running and failed runners, as counts",
    "ephemeralrunners": "why runners do not come up; which of them have a job",
    "deployments": "the controller: its version, and whether it is up",
    "pods": "listeners: running or dying, and how often",
    "events": "how often listeners started in the last hour; what runner pods wait for; where a job ran",
    "pods/log": "why a listener dies, such as a session conflict",
}
WATCH_PODS = "the last words of a listener that dies between two polls"
FOR_STATE = {
    "configmaps": {
        "get": "what is desired, running switches, requests",
        "list": "what has changed since the last look",
        "create": "the first write of each",
        "update": "compare-and-swap of each change",
        "delete": "ended switches that are old",
    },
    "leases": {
        "get": "who leads",
        "create": "the first leader",
        "update": "to take, renew and give up the lead",
    },
}


def rights_page() -> str:
    """Return the page, from the rules in the shipped manifests."""
    watched = [
        _row(group, resource, verb, _watching(resource, verb), check_of(resource, verb))
        for group, resource, verb in _single(WATCHED, "arc-monitor-reader")
    ]
    state = [
        _row(group, resource, verb, FOR_STATE[resource][verb], "store")
        for group, resource, verb in _single(STATE, "arc-monitor-state")
    ]
    head = "| API group | resource | verb | what for | check that fails without it |\n|---|---|---|---|---|\n"
    return HEAD + head + "\n".join(watched) + "\n" + BETWEEN + head + "\n".join(state) + "\n" + END


def _row(group: str, resource: str, verb: str, purpose: str, check: str) -> str:
    return f"| `{group or 'core'}` | `{resource}` | `{verb}` | {purpose} | `{check}` |"


def _watching(resource: str, verb: str) -> str:
    return WATCH_PODS if verb == "watch" else FOR_WATCHING[resource]


def _single(manifest: str, role: str) -> list[tuple[str, str, str]]:
    return [
        (group, resource, verb)
        for rule in rules_of(manifest, role)
        for group in rule["apiGroups"]
        for resource in rule["resources"]
        for verb in rule["verbs"]
    ]
