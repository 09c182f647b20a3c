"""Steps in the clusters: give each its own scale sets, without losing a job and without a session conflict.

The order follows ARC's ``AutoscalingRunnerSetReconciler``:

- With the annotation ``runner-scale-set-id``, a new ``runnerGroup`` moves that scale set at GitHub, and deleting the
  object deletes it. For a duplicate, that is the scale set that another cluster uses. Without the annotation, ARC
  registers the scale set by group and name. It restores the annotation at once, unless its controller is stopped.
- A moved scale set keeps its id. Reinstalling would delete it, with the jobs that are assigned to it.
- Since 0.13.1 a listener's name depends on the group, and ARC leaves the old listener running. So it is deleted first.
"""

from collections.abc import Iterator, Sequence

from monitor.config.rendering import flow
from monitor.model.errors import Permanent
from monitor.model.kubernetes import Controller, ScaleSet
from monitor.model.text import inline, listed, plain, quoted
from monitor.model.urls import gh
from monitor.onboard.setup.step import Block, PlanStep, commands
from monitor.onboard.setup.survey import Cluster, Layout, Survey
from monitor.onboard.setup.target import Installation, Member, Target

_CHARTS = "oci://ghcr.io/actions/actions-runner-controller-charts"
_SCALE_SET_CHART = '"$charts/gha-runner-scale-set"'
_CONTROLLER_CHART = '"$charts/gha-runner-scale-set-controller"'
_CONTROLLER_PODS = "app.kubernetes.io/part-of=gha-rs-controller"


def cluster_step(survey: Survey, target: Target, cluster: Cluster) -> PlanStep:
    """Return the step that installs or changes the scale sets of one cluster."""
    title = f"Set up the scale sets in {cluster.name}"
    members = [member for member in target.members_in(cluster) if member.missing or member.changes]
    if not members:
        return PlanStep(title, True, ())
    script = f"arc/{cluster.name}.sh"
    files = {_values_file(member): _values(target, member) for member in members}
    blocks = ("\n".join(f"- {_describe(target, member)}" for member in members), *_advice(members))
    releases = [member.source.scale_set.release for member in members]
    if not all([*releases, *(controller.release for controller in _controllers_to_copy(cluster, members))]):
        return PlanStep(title, False, (*blocks, *_without_helm(cluster, members)), files)
    body = _install(cluster, members) if members[0].missing else _change(cluster, members)
    files[script] = "\n".join([*_preamble(survey, target, cluster, members), *body]).rstrip() + "\n"
    keep = f"Add the keys in `arc/{cluster.name}/` to your own Helm values, or your next upgrade will undo this step."
    return PlanStep(title, False, (*blocks, commands(f"sh {script}"), keep), files)


def _describe(target: Target, member: Member) -> str:
    name, group = inline(member.source.scale_set.scale_set_name), inline(member.group)
    place = f"named `{inline(member.name)}`" if target.layout is Layout.VARIABLE else f"in the runner group `{group}`"
    if member.label:
        place = f"named `{inline(member.name)}`, with the label `{inline(member.label)}`, {place}"
    if member.missing:
        return f"`{name}` is copied from {member.source.cluster.name}. The copy is {place}."
    if member.duplicate:
        return f"`{name}` shares its scale set with another cluster, which causes the 409. It gets a new one, {place}."
    return f"`{name}` moves from `{inline(member.source.group)}` to `{group}`. It keeps its GitHub ID."


def _advice(members: Sequence[Member]) -> Iterator[str]:
    if members[0].missing:
        yield (
            "The script copies the Helm values. First create anything they reference in the new cluster, such as "
            "the Secret named in `githubConfigSecret`. Check that node selectors and images work there. If ARC's "
            "controller is already installed there, check that `controllerServiceAccount` names its account."
        )
        return
    yield (
        "ARC's controller is stopped during the change, so that it never sees a partial update. Running jobs continue. "
        "No new runners start in this cluster until the controller is back. If Argo CD or Flux manages ARC, suspend it."
    )
    if any(controller.update_strategy == "eventual" for controller in _controllers(members)):
        yield (
            "**Do this outside peak hours.** With `updateStrategy: eventual`, new jobs stay queued until this "
            "cluster's running jobs finish. If no listener starts after that, `arc-monitor check` prints the fix."
        )


def _values_file(member: Member) -> str:
    return f"arc/{member.cluster.name}/{member.file_name}.yaml"


def _values(target: Target, member: Member) -> str:
    values: dict[str, object] = {}
    if target.layout is not Layout.VARIABLE:
        values["runnerGroup"] = member.group
    if target.layout is Layout.VARIABLE or member.label:
        values["runnerScaleSetName"] = member.name
    if member.label:
        values["scaleSetLabels"] = list(member.labels[1:])
    header = f"# gha-runner-scale-set values for {member.cluster.name}, to apply on top of yours.\n"
    return header + "".join(f"{key}: {flow(value)}\n" for key, value in values.items())


def _preamble(survey: Survey, target: Target, cluster: Cluster, members: Sequence[Member]) -> Iterator[str]:
    yield "#!/bin/sh"
    yield f"# Set up the scale sets in {cluster.name}; see PLAN.md. Set CHARTS to use a mirror of ARC's charts."
    yield "set -eu"
    yield 'cd "$(dirname "$0")/.."'
    yield f"charts=${{CHARTS:-{_CHARTS}}}"
    if survey.kubeconfig:
        yield f"export KUBECONFIG={quoted(survey.kubeconfig)}"
    if target.layout is not Layout.VARIABLE:
        path = quoted(f"{survey.url.path}/actions/runner-groups".lstrip("/"))
        yield ""
        yield "# ARC can't start a listener if the runner group does not exist."
        yield f"groups=$({gh(survey.url.host)} api --method GET {path} --paginate --jq '.runner_groups[].name')"
        for group in dict.fromkeys(member.group for member in members):
            error = quoted(f"The runner group {plain(group)} does not exist. Create it first.")
            yield f"printf '%s\\n' \"$groups\" | grep -Fqix -- {quoted(group)} || {{ echo {error} >&2; exit 1; }}"


def _controller(installation: Installation) -> Controller:
    """Return the controller of a scale set: the only one in its cluster, or the one beside its listener."""
    cluster, scale_set = installation.cluster, installation.scale_set
    controllers = _present_controllers(cluster)
    if len(controllers) > 1 and cluster.seen:
        namespaces = {
            listener.namespace
            for listener in cluster.seen.listeners or ()
            if (listener.scale_set_namespace, listener.scale_set_name) == (scale_set.namespace, scale_set.name)
        }
        controllers = tuple(controller for controller in controllers if controller.namespace in namespaces)
    if len(controllers) != 1:
        raise Permanent(
            f"the ARC controller for {plain(scale_set.name)} in {cluster.name} was not found; "
            f"run arc-monitor check --context {quoted(cluster.context)}"
        )
    return controllers[0]


def _controllers(members: Sequence[Member]) -> list[Controller]:
    return list(dict.fromkeys(_controller(member.source) for member in members))


def _kubectl(cluster: Cluster, namespace: str) -> str:
    return f"kubectl --context {quoted(cluster.context)} -n {quoted(namespace)}"


def _helm(cluster: Cluster, namespace: str) -> str:
    return f"helm --kube-context {quoted(cluster.context)} -n {quoted(namespace)}"


def _upgrade(member: Member) -> str:
    scale_set = member.source.scale_set
    return (
        f"{_helm(member.cluster, scale_set.namespace)} upgrade {quoted(scale_set.release)} {_SCALE_SET_CHART}"
        f" --version {quoted(scale_set.version)} --reuse-values --values {_values_file(member)}"
    )


def _scale(cluster: Cluster, controller: Controller, replicas: int) -> str:
    return f"{_kubectl(cluster, controller.namespace)} scale deployment {quoted(controller.name)} --replicas={replicas}"


def _start(cluster: Cluster, members: Sequence[Member]) -> list[str]:
    return [_scale(cluster, controller, controller.wanted or 1) for controller in _controllers(members)]


def _stop(cluster: Cluster, members: Sequence[Member]) -> Iterator[str]:
    for controller in _controllers(members):
        yield _scale(cluster, controller, 0)
        yield f"{_kubectl(cluster, controller.namespace)} wait --for=delete pod -l {_CONTROLLER_PODS} --timeout=2m"


def _detach(member: Member) -> Iterator[str]:
    """Yield the commands that must run before the values change, while the controller is stopped."""
    scale_set, kubectl = member.source.scale_set, _kubectl(member.cluster, _controller(member.source).namespace)
    if member.duplicate:
        yield "# Without the ID, ARC registers a new scale set and leaves the shared one alone."
        yield (
            f"{_kubectl(member.cluster, scale_set.namespace)} annotate autoscalingrunnerset {quoted(scale_set.name)} "
            "runner-scale-set-id-"
        )
    listener = quoted(
        "app.kubernetes.io/component=runner-scale-set-listener,"
        f"actions.github.com/scale-set-namespace={scale_set.namespace},actions.github.com/scale-set-name={scale_set.name}"
    )
    yield "# The old listener closes its session, so that the new one doesn't get a 409."
    yield f"{kubectl} delete autoscalinglistener -l {listener} --wait=false"
    yield f"{kubectl} delete pod -l {listener} --timeout=2m"


def _change(cluster: Cluster, members: Sequence[Member]) -> Iterator[str]:
    yield ""
    yield "# Stop here if Helm would fail."
    yield from (f"{_upgrade(member)} --dry-run=server > /dev/null" for member in members)
    yield ""
    yield "# Restart the controller even if the script fails."
    yield "start_controller() {"
    yield from (f"  {line}" for line in _start(cluster, members))
    yield "}"
    yield "trap start_controller EXIT"
    yield "trap 'exit 1' HUP INT TERM"
    yield from _stop(cluster, members)
    for member in members:
        yield ""
        yield from _detach(member)
        yield _upgrade(member)


def _present_controllers(cluster: Cluster) -> Sequence[Controller]:
    return (cluster.seen.controllers if cluster.seen else None) or ()


def _controllers_to_copy(cluster: Cluster, members: Sequence[Member]) -> list[Controller]:
    return _controllers(members) if members[0].missing and not _present_controllers(cluster) else []


def _install(cluster: Cluster, members: Sequence[Member]) -> Iterator[str]:
    """Yield the commands that copy scale sets into a cluster without any, and ARC's controller if it has none.

    Releases keep their names, because the controller's service account is named after its release.
    """
    present, sources = _present_controllers(cluster), {_controller(each.source): each.source for each in members}
    yield ""
    yield "# The values may contain credentials, so they are not written to a file."
    copied: set[tuple[str, str]] = set()
    for model in _controllers_to_copy(cluster, members):
        if (model.namespace, model.release) in copied:
            continue
        copied.add((model.namespace, model.release))
        if model.watch_namespace:  # the chart creates a Role there
            kubectl = f"kubectl --context {quoted(cluster.context)}"
            namespace = f"namespace {quoted(model.watch_namespace)}"
            yield f"{kubectl} get {namespace} > /dev/null 2>&1 || {kubectl} create {namespace}"
        options = f"{_CONTROLLER_CHART} --version {quoted(model.version)} --wait"
        yield from _copy(model, sources[model].cluster, cluster, options)
    for member in members:
        # A controller deletes scale sets of another version.
        version = quoted((present[0] if present else _controller(member.source)).version)
        options = f"{_SCALE_SET_CHART} --version {version}"
        yield from _copy(member.source.scale_set, member.source.cluster, cluster, options, _values_file(member))


def _copy(model: Controller | ScaleSet, source: Cluster, cluster: Cluster, chart: str, more: str = "") -> Iterator[str]:
    """Yield the commands that install a Helm release with the values of its model, and those in the file ``more``."""
    release = quoted(model.release)
    yield f"values=$({_helm(source, model.namespace)} get values {release} --output yaml)"
    yield (
        f"printf '%s\\n' \"$values\" | {_helm(cluster, model.namespace)} upgrade --install {release} {chart}"
        f" --create-namespace --values -{f' --values {more}' if more else ''}"
    )
    yield ""


def _without_helm(cluster: Cluster, members: Sequence[Member]) -> Iterator[Block]:
    """Yield the instructions for scale sets that are not Helm releases, as with Argo CD."""
    files = listed([f"`{_values_file(member)}`" for member in members])
    if members[0].missing:
        yield f"Helm did not install all of ARC. Deploy it to {cluster.name} with your own tool, adding {files}."
        return
    yield "Helm did not install these scale sets. Stop if one of these commands fails, and start the controller again:"
    yield commands(*_stop(cluster, members), *(line for member in members for line in _detach(member)))
    yield f"Add {files} to their values, and sync the scale sets with your own tool. Then start the controller:"
    yield commands(*_start(cluster, members))
