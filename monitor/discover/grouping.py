"""Group scale sets into connections and pools, and name them."""

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from functools import lru_cache
from itertools import chain, count
from urllib.parse import urlsplit

from monitor.assess.matching import DEFAULT_GROUP, group_of
from monitor.discover.label_pools import pool_labels
from monitor.model.coverage import Installation
from monitor.model.kubernetes import ClusterObservation, ScaleSet
from monitor.model.session import listening_since
from monitor.model.urls import GitHubUrl, Scope

LONGEST_NAME = 63

_SERVER = re.compile(r"([a-z0-9_.-]{1,253}|\[[0-9a-f:.]+\])(:\d+)?")

Rank = tuple[float, float]
"""Of several installations of one scale set, the one with the lowest rank holds the session."""


def valid_name(text: str) -> str:
    """Return ``text`` as a valid name for the configuration."""
    return re.sub(r"[^A-Za-z0-9._-]+", "-", text).strip("-._")[:LONGEST_NAME] or "cluster"


def free_name(wanted: Sequence[str], taken: set[str]) -> str:
    """Return the first of these names that is not in ``taken``, or else a numbered one, and add it in lower case."""
    names = [valid_name(name) for name in wanted]
    numbered = (f"{names[0][: LONGEST_NAME - 6]}-{number}" for number in count(2))
    name = next(name for name in chain(names, numbered) if name.casefold() not in taken)
    taken.add(name.casefold())
    return name


def pool_name(label: str, connection: str, taken: set[str]) -> str:
    """Return the label, or a longer name if a cluster, region or other pool has it, as commands accept all of them."""
    return free_name((label, f"{label}-runners", f"{connection}-{label}"), taken)


@lru_cache(maxsize=4096)
def plain_url(config_url: str) -> GitHubUrl | None:
    """Return a ``githubConfigUrl`` in its shortest form, without a user name or password; None if it is invalid."""
    try:
        url, parts = GitHubUrl.parse(config_url), urlsplit(config_url.strip())
        server = parts.netloc.rpartition("@")[2].lower()
        if not _SERVER.fullmatch(server) or parts.port == 0:  # reading the port also checks its range
            return None
        path = url.path if url.scope is Scope.ENTERPRISE else f"/{url.owner}/{url.repository}".rstrip("/")
        return GitHubUrl.parse(f"{parts.scheme}://{server.removeprefix('www.') if url.hosted else server}{path}")
    except ValueError:
        return None


@lru_cache(maxsize=4096)
def account(config_url: str) -> tuple[str, str]:
    """Return what is equal for all URLs of one organization, enterprise or repository."""
    url = plain_url(config_url)
    return (url.host, url.path.casefold()) if url else ("", "")


def installation(cluster: str, scale_set: ScaleSet) -> Installation:
    """Return what pools are made of."""
    url = plain_url(scale_set.config_url)
    group = DEFAULT_GROUP if url and url.scope is Scope.REPOSITORY else group_of(scale_set)
    return Installation(cluster, url.url if url else "", group, scale_set.scale_set_name, scale_set.labels)


def session_rank(seen: ClusterObservation | None, scale_set: ScaleSet) -> Rank:
    """Return the rank of an installation, from a poll of its cluster."""
    return listening_since(seen, scale_set), scale_set.created_at


def connection_names(urls: Iterable[str], configured: Mapping[str, GitHubUrl]) -> dict[tuple[str, str], str]:
    """Return the name of each valid URL's connection, by ``account``. Configured connections keep theirs."""
    names = {account(url.url): name for name, url in configured.items()}
    taken = {name.casefold() for name in configured}
    for text in urls:
        if account(text) not in names and (url := plain_url(text)) is not None:
            wanted = f"{url.owner}-{url.repository}" if url.repository else url.owner
            names[account(text)] = free_name((wanted, f"{wanted}-{url.host}"), taken)
    return names


def families(installed: Iterable[tuple[Installation, Rank]]) -> list[tuple[str, list[Installation]]]:
    """Return the scale sets of one account that have the same name or a common label, each family with that label.

    A family is ordered by runner group, as the groups were found. In each group, the session's holder is first.
    """
    by_account: dict[tuple[str, str], list[tuple[Installation, Rank]]] = defaultdict(list)
    for scale_set, rank in installed:
        if scale_set.url:
            by_account[account(scale_set.url)].append((scale_set, rank))
    found: dict[tuple[str, ...], tuple[str, list[tuple[Installation, Rank]]]] = {}
    for owner, own in by_account.items():
        labels = pool_labels([(scale_set.cluster, scale_set) for scale_set, _ in own])
        for label, ranked in zip(labels, own, strict=True):
            found.setdefault((*owner, label.casefold()), (label, []))[1].append(ranked)
    return [(label, _holders_first(family)) for label, family in found.values()]


def _holders_first(family: Sequence[tuple[Installation, Rank]]) -> list[Installation]:
    groups: dict[str, list[tuple[Installation, Rank]]] = defaultdict(list)
    for scale_set, rank in family:
        groups[scale_set.group.casefold()].append((scale_set, rank))
    return [scale_set for group in groups.values() for scale_set, _ in sorted(group, key=lambda pair: pair[1])]


def members_of(family: Iterable[Installation]) -> tuple[list[Installation], list[Installation]]:
    """Return the members of a family's pool, and the rest: a pool has each cluster and each scale set only once."""
    members, rest = list[Installation](), list[Installation]()
    clusters, identities = set[str](), set[tuple[str, str, str]]()
    for scale_set in family:
        if scale_set.cluster in clusters or scale_set.identity in identities:
            rest.append(scale_set)
        else:
            members.append(scale_set)
            clusters.add(scale_set.cluster)
            identities.add(scale_set.identity)
    return members, rest
