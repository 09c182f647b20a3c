"""Checks of pools, their canaries, and their scale sets across all clusters."""

from collections import defaultdict
from collections.abc import Iterator, Mapping, Sequence

from monitor.assess.checks import capacity, difference, listening, registered, regrouped
from monitor.assess.gates import find_group, lets_in, serving, variable_of, variable_proof
from monitor.assess.matching import Holder, group_of, release
from monitor.assess.rules.clusters import ONE_CLUSTER_TWICE
from monitor.assess.rules.sessions import duplicate_repair, shared_id_repair
from monitor.assess.rules.versions import WARN_BEFORE, odd_releases
from monitor.assess.runner_versions import until
from monitor.assess.view import MemberView, View
from monitor.model.fleet import GateStrategy, Member, Pool, Serve
from monitor.model.github import GitHubObservation, RunnerGroup, Visibility, folded
from monitor.model.kubernetes import NEWEST_ARC, ScaleSet
from monitor.model.runner_versions import enforced, estimated_end, oldest_accepted, version_key, version_of
from monitor.model.signal import UnknownCause
from monitor.model.text import DAY, duration, quoted
from monitor.model.urls import GitHubUrl, Scope, gh
from monitor.model.verdict import GateState
from monitor.report.preflight.results import Area, CanaryFacts, ConnectionFacts, Facts, Row, Tried

_FLEET = Area("fleet")
YEAR = 365 * DAY
_RELEASES = "gh release list --repo actions/runner --limit 3"
_REGISTERED_ONCE = (
    "ARC registers labels only when it creates the scale set (ARC#4424): uninstall it and install it again; GHES "
    "3.18 to 3.20 accepts them only with the feature flag DistributedTask.AllowRunnerScaleSetCustomLabels"
)
_SHARED = "follow these steps; just deleting an AutoscalingRunnerSet deletes the scale set at GitHub for both"
_OWN_GROUP = (
    "create a runner group for this cluster, then uninstall the scale set and install it again in that group. Do not"
    " edit spec.runnerGroup of a live set. If it is installed twice, follow the steps of 'one set, one cluster' first"
)


def scale_set_rows(facts: Facts, view: View) -> Iterator[Row]:
    """Return all checks of the fleet's scale sets."""
    for finding in ONE_CLUSTER_TWICE.find(view):
        yield _FLEET.failed("different clusters", finding.sentence, "kubectl config get-contexts")
    yield from _twice(view)
    yield from _versions(facts)
    listed, members = _listed_versions(view), {member.name: member for member in view.members}
    for name in (member.name for member in facts.settings.fleet.members):
        yield from _member(members[name], view, facts, listed)


def _where(places: Sequence[Holder]) -> str:
    return " and ".join(f"{one.scale_set.namespace}/{one.scale_set.name} in {one.cluster}" for one in places)


def _twice(view: View) -> Iterator[Row]:
    """Find scale sets that are one and the same to GitHub, of pools or not: only one of them can have the session."""
    for places in view.by_identity.values():
        first = places[0].scale_set
        text = f"{first.scale_set_name} in runner group {group_of(first)} is installed twice: {_where(places)}"
        yield _FLEET.failed("one set, one cluster", text, _SHARED, duplicate_repair(view, places))
    for (_, number), places in view.by_id.items():
        if len({one.identity for one in places}) > 1:
            text = f"two scale sets hold id {number} at GitHub: {_where(places)}"
            yield _FLEET.failed("one set, one cluster", text, _SHARED, shared_id_repair(view, places))
    installed = sum(len(cluster.memory.inventory) for cluster in view.clusters.values())
    if installed and not view.by_identity:
        yield _FLEET.passed("one set, one cluster", f"{installed} scale sets, no name and group twice")


def _versions(facts: Facts) -> Iterator[Row]:
    versions: dict[str, list[str]] = defaultdict(list)
    for cluster in facts.clusters.values():
        controllers = cluster.observation.controllers if cluster.observation else None
        for one in controllers or ():
            if one.version:
                versions[one.version].append(cluster.name)
    if len(versions) > 1:
        text = "; ".join(f"{version} in {', '.join(sorted(set(names)))}" for version, names in sorted(versions.items()))
        yield _FLEET.warned(
            "ARC versions", f"they differ: {text}", "a standby of another version may behave differently"
        )
    elif versions:
        yield _FLEET.passed("ARC versions", next(iter(versions)))
    newer = sorted(version for version in versions if (release(version) or (0, 0)) > NEWEST_ARC)
    if newer:
        tested = ".".join(map(str, NEWEST_ARC))
        text = f"{', '.join(newer)} is newer than {tested}, up to which this arc-monitor was tested"
        yield _FLEET.passed("tested with ARC", text)


def _member(member: MemberView, view: View, facts: Facts, listed: Mapping[str, str]) -> Iterator[Row]:
    area, own, found = Area(f"member {member.name}"), member.scale_set, registered(member)
    if own is None:
        hint = "kubectl get autoscalingrunnersets.actions.github.com -A, and compare with pools in the configuration"
        yield area.of("scale set", Tried(found.passed, found.text), "" if found.passed is None else hint)
        return
    if found.passed and (difference := regrouped(member)):
        yield area.warned("scale set", f"{own.name}: {difference}", "the controller moves it when it next reconciles")
    else:
        text = f"{found.text}, in {group_of(own)}" if found.passed else found.text
        yield area.of("scale set", Tried(found.passed, text), "the controller's log shows why")
    yield from _scope(area, own)
    if (own.namespace, own.name, own.version) in odd_releases(member.cluster):
        served = ", ".join(sorted({one.version for one in member.cluster.controllers or ()}))
        text = f"the chart of {own.name} is {own.version}, the controller's {served}"
        yield area.failed("version", text, "install both charts in the same version: helm list -A")
    yield from _limits(area, member, own)
    yield from _labels(area, member, own, view.pools[member.pool.name])
    yield from _runner_version(area, member.member, own, facts, listed)
    yield _session(area, member, own, facts.at)


def _scope(area: Area, one: ScaleSet) -> Iterator[Row]:
    try:
        url = GitHubUrl.parse(one.config_url)
    except ValueError:
        yield area.unknown("scope", f"githubConfigUrl {one.config_url!r} can't be read")
        return
    if url.scope is Scope.REPOSITORY:
        text = f"{one.name} belongs to repository {url.owner}/{url.repository}: repositories have no runner groups"
        yield area.failed("scope", text, "install it for the organisation, or use the gate runs-on-variable")


def _limits(area: Area, member: MemberView, one: ScaleSet) -> Iterator[Row]:
    found = capacity(member)
    if one.max_runners is None:
        text = f"{one.name} has no maxRunners: it takes every job that is offered, whether it can run it or not"
        yield area.warned("maxRunners", text, "set maxRunners in its Helm values to what the cluster can run")
    elif not found.passed and member.member.eligible:
        hint = "raise maxRunners, or set eligible: false for this member"
        yield area.failed("maxRunners", f"{found.text}; a switch to it would strand jobs", hint)
    else:
        yield area.passed("maxRunners", f"{one.max_runners}, minRunners {one.min_runners}")
    if one.min_runners and member.gate is GateState.SHUT:
        text = f"{one.name} keeps {one.min_runners} runners ready behind a shut gate"
        yield area.warned("minRunners", text, "set minRunners to 0, unless the idle runners are worth their cost")


def _labels(area: Area, member: MemberView, one: ScaleSet, pool: Sequence[MemberView]) -> Iterator[Row]:
    """Check labels that jobs may request instead of the name: the pool's scale sets and GitHub must agree on them."""
    own = folded(one.labels)
    missing = sorted(frozenset[str]().union(*(folded(each.scale_set.labels) for each in pool if each.scale_set)) - own)
    if missing:
        names = ", ".join(missing)
        text = f"{one.name} has no label {names}, as others of the pool have: jobs that ask for it can't run there"
        yield area.warned("labels", text, "give every scale set of the pool the same scaleSetLabels in its Helm values")
    known = member.service.found.labels if member.service and member.service.found else None
    unknown = sorted(own - folded(known)) if known is not None else []
    if unknown:
        text = f"GitHub does not know the label {', '.join(unknown)} of {one.name}: jobs that ask for it wait forever"
        yield area.failed("labels", text, _REGISTERED_ONCE)


def _runner_version(
    area: Area, member: Member, one: ScaleSet, facts: Facts, listed: Mapping[str, str]
) -> Iterator[Row]:
    """Check until when GitHub accepts the runners that this scale set would start."""
    connection = facts.connections.get(member.gate.connection)
    if not one.runner_image or connection is None:
        return
    check, image = "runner version", one.runner_image
    version = version_of(image) or listed.get(image, "")
    if not enforced(one.config_url):
        needed = oldest_accepted(connection.observation.version) if connection.observation else ""
        if version and needed and version_key(version) < version_key(needed):
            text = f"{image} has version {version}, and this GitHub Enterprise Server needs {needed} or later"
            yield area.failed(check, text, f"set a newer runner image: {_RELEASES}")
        return
    if not version:
        text = f"not known: image {image} does not name it, and GitHub lists no runner that has it"
        yield area.warned(check, text, "GitHub refuses old versions: use a tag such as 2.338.2, and renew it monthly")
        return
    end = connection.runner_version_ends.get(version) or estimated_end(version)
    text, hint = f"{image} has version {version}, {until(end)}", f"set a newer runner image: {_RELEASES}"
    if end is None or end.at is None or end.at - facts.at > WARN_BEFORE:
        yield area.passed(check, text)
    elif end.passed(facts.at):
        yield area.failed(check, f"GitHub refuses its runners since {end.day}: {image} has version {version}", hint)
    else:
        yield area.warned(check, text, hint)


def _listed_versions(view: View) -> dict[str, str]:
    """Return runner versions by image, from the runners that GitHub lists; a standby without runners has the same."""
    found: dict[str, str] = {}
    for member in view.members:
        versions = member.counts.versions if member.counts else {}
        image = member.scale_set.runner_image if member.scale_set else ""
        for version in (versions[each.name] for each in member.runner_sets or () if each.name in versions):
            found[image] = max(found.get(image, version), version, key=version_key)
    return found


def _session(area: Area, member: MemberView, one: ScaleSet, now: float) -> Row:
    """Return whether a listener keeps the scale set connected to GitHub."""
    found, listeners = listening(member), member.listeners or ()
    if found.passed is not False:
        return area.of("listener", Tried(found.passed, found.text))
    if len(listeners) > 1:
        hint = f"arc-monitor explain {member.pool.name} shows which one is left over"
        return area.failed("listener", f"{found.text}; only one can have the session", hint)
    exits = [exit_info.at for each in listeners for pod in each.pods or () for exit_info in pod.exits]
    text = f"{found.text}; {_removal(one, max(exits, default=None), now)}"
    return area.failed("listener", text, f"arc-monitor explain {member.name}")


def _removal(one: ScaleSet, dead: float | None, now: float) -> str:
    """Return when GitHub removes a scale set without a connected listener.

    This happens after seven days (ARC ADR 2022-10-27), or after one day if it is over a year old (ARC#3935, according
    to GitHub's support).
    """
    old = now - one.created_at > YEAR
    lasted = "" if dead is None else f" for {duration(now - dead)}"
    after = "one day, because it is over a year old" if old else "7 days"
    text = f"{one.name} has had no running listener{lasted}; GitHub removes a scale set without one after {after}"
    if dead is None:
        return text
    left = dead + (DAY if old else 7 * DAY) - now
    return (
        f"{text}: in {duration(left)}"
        if left > 0
        else f"{text}: it may be removed already, under the id that the cluster still uses"
    )


def canary_rows(area: Area, pool: Pool, connection: ConnectionFacts | None) -> Iterator[Row]:
    """Return the checks of a pool's canary workflow; nothing if it has none."""
    workflow = pool.canary_workflow
    if workflow is None:
        return
    found = connection.canaries.get(pool.name, CanaryFacts()) if connection is not None else CanaryFacts()
    repository, file = workflow.repository, workflow.file
    tool = gh(connection.access.url.host if connection else "")
    there = f"{tool} workflow list --all --repo {repository}; {tool} workflow enable {file} --repo {repository}"
    yield area.of("canary workflow", found.active, there)
    inputs = (
        f"{tool} workflow view {file} --repo {repository} --ref {workflow.ref} --yaml shows it; it needs"
        " 'on: workflow_dispatch: inputs:' with runner_group and runs_on; reading it needs 'Contents: read'"
    )
    yield area.of("canary inputs", found.inputs, inputs)
    right = f"its credentials need 'Actions: write' for {repository}; a classic token the scope repo"
    yield area.of("canary permission", found.right, right)


_NAMED = 5
"""Names that a line lists; the others are only counted."""
_REFUSED = UnknownCause.UNAUTHORISED


def pool_rows(pool: Pool, facts: Facts) -> Iterator[Row]:
    """Return all checks of a pool's runner groups."""
    area = Area(f"pool {pool.name}")
    connection = facts.connections.get(pool.connection)
    seen = connection.observation if connection else None
    yield from canary_rows(area, pool, connection)
    if connection is not None and connection.access.url.scope is Scope.REPOSITORY:
        yield area.passed("runner groups", "a repository has none; the gate is a variable")
        yield from _variables(area, pool, seen, connection.access.url)
        return
    if connection is None or seen is None or seen.groups is None:
        yield area.unknown("runner groups", f"those of {pool.organization} could not be read")
        return
    found: dict[str, RunnerGroup] = {}
    for member in pool.members:
        group = find_group(seen.groups, member.gate.group)
        yield _exists(area, member, group, connection.access.url)
        if group is not None:
            found[member.name] = group
    yield from _policy(area, list(found.values()))
    yield from _lists(area, pool, found)
    yield from _canaries(area, pool, found)
    yield from _public(area, connection, found)
    yield from _pinned(area, pool, connection)
    yield from _parking(area, pool, seen)
    yield from _variables(area, pool, seen, connection.access.url)


def _exists(area: Area, member: Member, group: RunnerGroup | None, url: GitHubUrl) -> Row:
    gate, check = member.gate, f"group {member.gate.group}"
    if group is None:
        ask = f"{gh(url.host)} api {url.path}/actions/runner-groups --jq '.runner_groups[].name'"
        return area.failed(check, f"{member.name}: there is no such runner group", f"{ask} lists the existing ones")
    if gate.strategy is not GateStrategy.RUNNER_GROUP_ACCESS:
        return area.passed(check, f"{member.name}: id {group.id}, {group.visibility}")
    if group.inherited:
        text = f"{member.name}: it belongs to the enterprise, and this connection can't change it"
        return area.failed(check, text, "create a group of the organisation, or connect to the enterprise")
    if group.default:
        text = f"{member.name}: it is the default group, which every new runner and repository is in"
        return area.warned(check, text, _OWN_GROUP)
    if group.visibility is not Visibility.SELECTED:
        what = f"{group.visibility} repositories may use it; a switch must change its visibility as well"
        text = f"{member.name}: {what}{_fixed(group)}"
        hint = f"if Terraform or another tool manages group {group.name}, let it ignore visibility (docs/gitops.md)"
        return area.warned(check, text, hint)
    if group.repositories is None:
        return area.unknown(check, f"{member.name}: its access list could not be read")
    return area.passed(check, f"{member.name}: id {group.id}, {len(group.repositories)} repositories{_fixed(group)}")


def _fixed(group: RunnerGroup) -> str:
    """Return what read-only workflow restrictions mean for the gate; empty if the group has none."""
    if not group.workflow_restrictions_read_only:
        return ""
    return "; which workflows may use it can't be changed here, and a switch leaves that as it is"


def _policy(area: Area, groups: list[RunnerGroup]) -> Iterator[Row]:
    """Compare the groups' rules: after a switch, jobs that only the old group accepts wait without an error."""
    if len({group.id for group in groups}) < 2:
        return
    differences = [text for other in groups[1:] if (text := difference(groups[0], other))]
    if differences:
        hint = "give every group of the pool the same settings: Organisation settings, Actions, Runner groups"
        fixed = [group.name for group in groups if group.workflow_restrictions_read_only]
        hint += f"; the workflows of {_names(fixed)} can't be changed there" if fixed else ""
        yield area.failed("same rules", "; ".join(differences), hint)
    else:
        yield area.passed("same rules", "its groups agree on public repositories and workflows")


def _lists(area: Area, pool: Pool, found: dict[str, RunnerGroup]) -> Iterator[Row]:
    """Compare the repositories that open members serve. The group of a shut member lists only canaries."""
    check = "same repositories"
    if len({group.id for group in found.values()}) < 2:
        return
    canaries = frozenset(name.casefold() for name in pool.canary_repositories)
    # A switch copies a group's access list; with the other gates the list stays unchanged.
    shut_too = pool.policy.serve is Serve.ALL or any(
        member.gate.strategy is not GateStrategy.RUNNER_GROUP_ACCESS for member in pool.members
    )
    if any(group.visibility is not Visibility.SELECTED for group in found.values()):
        kinds = {group.visibility for group in found.values() if shut_too or not _is_closed(group, canaries)}
        if len(kinds) > 1:
            yield area.warned(check, f"its groups serve {' and '.join(sorted(kinds))} repositories")
        return
    if any(group.repositories is None for group in found.values()):
        yield area.unknown(check, "an access list could not be read")
        return
    served = {
        name: {one.full_name for one in group.repositories or () if one.full_name.casefold() not in canaries}
        for name, group in found.items()
    }
    judged = {name: names for name, names in served.items() if names or shut_too}
    union = set().union(*judged.values())
    short = {name: union - names for name, names in judged.items() if union - names}
    if short:
        text = "; ".join(f"{name} lacks {_names(sorted(missing))}" for name, missing in sorted(short.items()))
        yield area.failed(check, f"its open groups differ: {text}", f"arc-monitor explain {pool.name}; then put the"
                          " same repositories on every open group's list")  # fmt: skip
        return
    if not union:
        yield area.failed(
            check, "no group of the pool serves any repository", "open one: arc-monitor status shows which"
        )
        return
    text = f"{len(judged)} of {len(found)} groups are open, with {len(union)} repositories"
    yield area.passed(check, text if not shut_too else f"every group has the same {len(union)} repositories")


def _is_closed(group: RunnerGroup, canaries: frozenset[str]) -> bool:
    return group.visibility is Visibility.SELECTED and serving(group, canaries) == frozenset()


def _canaries(area: Area, pool: Pool, found: dict[str, RunnerGroup]) -> Iterator[Row]:
    wanted = {name.casefold(): name for name in pool.canary_repositories}
    for name, group in found.items():
        if not wanted or group.visibility is not Visibility.SELECTED or group.repositories is None:
            continue
        missing = set(wanted) - {one.full_name.casefold() for one in group.repositories}
        if missing:
            text = _names(sorted(wanted[one] for one in missing))
            hint = f"add it to runner group {group.name}, so that the member can be tested while it is shut"
            yield area.warned("canary repositories", f"{name}: {text} may not use group {group.name}", hint)


def _public(area: Area, connection: ConnectionFacts, found: dict[str, RunnerGroup]) -> Iterator[Row]:
    """Find public repositories listed in a group that takes none: their jobs wait for ever, without an error."""
    for group in {group.id: group for group in found.values()}.values():
        public = connection.public.get(group.name.casefold(), ())
        if public and not group.allows_public_repositories:
            text = f"group {group.name} lists {_names(list(public))}, and takes no jobs of public repositories"
            hint = f"allow public repositories in group {group.name}, or take them off its list"
            yield area.failed("public repositories", text, hint)


def _pinned(area: Area, pool: Pool, connection: ConnectionFacts) -> Iterator[Row]:
    """Find workflows that request a group by name: they wait once it is shut (llvm/llvm-project#161535)."""
    if not connection.workflows_of:
        return
    check, asked = "pinned workflows", {name: connection.pinned.get(name.casefold(), ()) for name in _groups_of(pool)}
    pinned = {name: files for name, files in asked.items() if files}
    for name, files in pinned.items():
        text = f"{_names(list(files))} asks for group {name} by name: its jobs wait forever once that is shut"
        hint = f"ask only for the scale set there: runs-on: {pool.members[0].scale_set}"
        yield area.warned(check, text, hint)
    if not pinned:
        yield area.passed(check, f"none in {_names(list(connection.workflows_of))} asks for one of its groups")


def _groups_of(pool: Pool) -> list[str]:
    return list(dict.fromkeys(member.gate.group for member in pool.members))


def _parking(area: Area, pool: Pool, seen: GitHubObservation) -> Iterator[Row]:
    """Check the groups to which scale sets are moved when they are shut: they must serve no repositories."""
    for name in sorted({member.gate.parking_group for member in pool.members if member.gate.parking_group}):
        check, group = f"group {name}", find_group(seen.groups, name)
        if group is None:
            yield area.failed(check, "the parking group does not exist", "create it, without repositories")
        elif lets_in(group, pool.canary_repositories):
            text = "it gives repositories access, so a parked scale set still gets jobs"
            yield area.failed(check, text, "take them off its list")
        elif group.repositories is None:
            yield area.unknown(check, "its access list was not read")
        else:
            yield area.passed(check, "serves no repository, so scale sets can be parked there")


def _variables(area: Area, pool: Pool, seen: GitHubObservation | None, url: GitHubUrl) -> Iterator[Row]:
    """Check the variables that workflows use. A repository's variable of the same name hides one from its jobs."""
    tool = f"{gh(url.host)} variable"
    for member in {member.gate.variable: member for member in pool.members if member.gate.variable}.values():
        gate, variable = member.gate, variable_of(member, seen)
        refused = [gap for gap in (seen.gaps if seen else ()) if gap.part == "variables" and gap.cause is _REFUSED]
        if variable is None and refused:
            hint = "give the App or the token the permission 'Variables: read'"
            yield area.failed(f"variable {gate.variable}", refused[0].reason, hint)
            continue
        if variable is not None and variable.hidden_in:
            hint = f"{tool} delete {gate.variable} --repo {variable.hidden_in[0]}"
        else:
            option = f"--repo {gate.holder}" if gate.repository else f"--org {gate.organization}"
            hint = f"{tool} set {gate.variable} {option} --body {quoted(pool.members[0].scale_set)}"
        yield area.of(f"variable {gate.variable}", Tried(*variable_proof(member, pool, seen)), hint)
    if pool.last_resort is not None:
        label = pool.last_resort.scale_set
        text = f"{pool.hosted}; a workflow with runs-on: {label} shows whether they can run the pool's jobs"
        yield area.passed("last resort", text)


def _names(names: list[str]) -> str:
    text = ", ".join(names[:_NAMED])
    return text if len(names) <= _NAMED else f"{text} and {len(names) - _NAMED} more"
