"""Add the discovered pools to the settings of the file."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import replace

from monitor.assess.rules.sessions import DUPLICATE_SCALE_SET
from monitor.discover.grouping import account, connection_names, members_of
from monitor.discover.inventory import Inventory, reserved_names, unlisted, updated
from monitor.model.coverage import Installation
from monitor.model.fleet import GateRef, GateStrategy, Member, Mode, Pool, Serve
from monitor.model.github import FurtherLabels, folded
from monitor.model.kubernetes import ClusterObservation
from monitor.model.member_name import member_name, pool_of
from monitor.model.session import SessionState
from monitor.model.settings import GitHubAccess, Settings
from monitor.model.status import Status
from monitor.model.urls import GitHubUrl, Scope


def with_pools(settings: Settings, inventory: Inventory) -> Settings:
    """Return the settings of a file with the inventory's pools, and with the connections that they need.

    A new connection has no credentials, because its address comes from a cluster. No request is sent there.
    """
    reserved = reserved_names(settings)
    pooled = [found for found in unlisted(inventory, settings) if found.pool and found.pool.casefold() not in reserved]
    if not settings.discovery.enabled or not pooled:
        return settings
    urls = sorted({scale_set.url for scale_set in pooled})
    names = connection_names(urls, {name: access.url for name, access in settings.connections.items()})
    connections = dict(settings.connections)
    for url in urls:
        connections.setdefault(names[account(url)], GitHubAccess(names[account(url)], GitHubUrl.parse(url)))
    by_url = {url: connections[names[account(url)]] for url in urls}
    monitored = _pools((found for found in pooled if found.removed_at is None or found.requested), by_url, settings)
    fleet = replace(settings.fleet, pools={**settings.fleet.pools, **{pool.name: pool for pool in monitored}})
    served = {(member.gate.connection, member.at_github[2]) for member in fleet.members}
    dormant = (found for found in pooled if (by_url[found.url].name, found.identity[2]) not in served)
    page = settings.status_page
    if any(access.url.hosted for access in connections.values()):
        page = replace(page, url=settings.discovery.status_url)
    removed = _pools(dormant, by_url, settings)
    return replace(settings, fleet=fleet, connections=connections, status_page=page, removed=removed)


def after_one_poll(settings: Settings, clusters: Mapping[str, ClusterObservation]) -> Settings:
    """Return the settings with the pools that a daemon would discover in these polls."""
    return with_pools(settings, updated((), settings, clusters, 0.0))


def session_moved(status: Status) -> bool:
    """Return whether a duplicate has taken the session from a discovered member, and so should take its place.

    No list of scale sets changes then, but the jobs run in the duplicate's cluster, and the pool would not see them.
    """
    for finding in status.assessment.findings:
        if finding.code != DUPLICATE_SCALE_SET.code or finding.conflict is None:
            continue
        pool, first = status.fleet.pools[pool_of(finding.subject.name)], finding.conflict.contenders[0]
        places = {"", *(member.cluster for member in pool.members)}
        if pool.discovered and first.state is SessionState.HOLDS and first.cluster not in places:
            return True
    return False


def removed_labels(inventory: Inventory, offered: FurtherLabels) -> FurtherLabels:
    """Return the labels of the removed scale sets by member name, without those that installed ones have too."""
    removed = {member_name(old.pool, old.cluster): old for old in inventory if old.removed_at is not None}
    if not removed:
        return {}
    served = {label for name, labels in offered.items() if name not in removed for label in labels or ()}
    return {name: folded(old.labels) - served for name, old in removed.items()}


def _pools(
    scale_sets: Iterable[Installation], connections: Mapping[str, GitHubAccess], settings: Settings
) -> tuple[Pool, ...]:
    """Return the pools of scale sets, sorted by name; ``connections`` are by URL."""
    by_pool: dict[str, list[Installation]] = defaultdict(list)
    for scale_set in scale_sets:
        by_pool[scale_set.pool].append(scale_set)
    # No operator has said which cluster is a standby, so any number of them may be open.
    policy = replace(settings.discovery.policy, mode=Mode.OBSERVE, serve=Serve.ALL)
    pools = []
    queues = {(member.gate.connection, member.at_github[2]) for member in settings.fleet.members}
    for name, own in sorted(by_pool.items()):
        access = connections[own[0].url]
        members = tuple(_member(scale_set, access, queues) for scale_set in members_of(own)[0])
        queues.update((access.name, member.at_github[2]) for member in members)
        pools.append(Pool(name, access.name, access.url.owner, members, policy, discovered=True))
    return tuple(pools)


def _member(scale_set: Installation, access: GitHubAccess, queues: set[tuple[str, str]]) -> Member:
    """Return the member; ``queues`` has the connections and scale set names of the other pools."""
    gate = GateRef(
        GateStrategy.RUNNER_GROUP_ACCESS,
        access.name,
        access.url.owner,
        scale_set.group,
        repository=access.url.repository,
        enterprise=access.url.scope is Scope.ENTERPRISE,
    )
    namesake = (access.name, scale_set.scale_set_name.casefold()) in queues
    return Member(scale_set.pool, scale_set.cluster, scale_set.scale_set_name, gate, namesake=namesake)
