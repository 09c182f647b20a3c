"""Write a first configuration in mode ``observe`` for scale sets that were found in clusters.

Missing information is marked in the text by comments that start with a question mark.
"""

import re
from collections import Counter, defaultdict
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from itertools import count
from urllib.parse import urlsplit

from monitor.config.recommended import OVERFLOW, RESCUE
from monitor.config.rendering import flow
from monitor.config.settings import github_url
from monitor.model.github import RunnerGroup, Visibility
from monitor.model.kubernetes import ClusterObservation, ScaleSet
from monitor.model.session import listening_since
from monitor.model.text import listed, plain
from monitor.model.urls import GitHubUrl, Scope
from monitor.onboard.label_pools import pool_labels

TOKEN_FILE = "/etc/arc-monitor/token"  # noqa: S105 - a path
"""Default if the operator has not named a token file."""

STORE = "arc-monitor.db"
"""The store is beside the configuration, so that a first run needs no write permission elsewhere."""

SENTINELS = 3
"""Watched repositories if so many use the pools; each costs a few requests in every poll."""

MOST_SENTINELS = 5
"""Watched repositories if fewer would leave a pool without one."""

MOST_CANARIES = 5
"""A runner group that lists more repositories is in real use, so it is not taken for a standby."""

_LONGEST_NAME = 63
_REGIONS = (
    re.compile(r"^arn:[\w-]+:eks:([a-z0-9-]+):"),
    re.compile(r"\.([a-z0-9-]+)\.(?:eksctl\.io|eks\.amazonaws\.com)\b"),
    re.compile(r"^gke_[^_]+_([a-z]+-[a-z]+\d+)(?:-[a-z])?_"),  # a zone's letter is dropped
    re.compile(r"\.([a-z0-9]+)\.azmk8s\.io\b"),  # AKS names a context after the cluster alone
)
_HEADER = """\
# arc-monitor configuration, generated from your clusters. Pools start in observe mode (monitoring only).
#
# 'arc-monitor check' tests connections and permissions.
# 'arc-monitor run' starts the daemon.
# 'arc-monitor config example' documents every key."""
_QUESTIONS = "#\n# Lines that begin with '# ?' need your input."


@dataclass(frozen=True, slots=True)
class FoundCluster:
    """A cluster with ARC, and the access to it.

    Attributes:
        name: for the configuration; see ``short_names``.
        kubeconfig: path as given; empty for the default places.
        metrics: whether its listeners show their metrics.
        server: URL of its API server; empty if unknown.
        seen: shows which installation of a scale set holds the session; None if the cluster was not read.
    """

    name: str
    context: str
    scale_sets: tuple[ScaleSet, ...]
    kubeconfig: str = ""
    metrics: bool = False
    seen: ClusterObservation | None = None
    server: str = ""


@dataclass(frozen=True, slots=True)
class GitHubAnswers:
    """Information from GitHub.

    Attributes:
        groups: by connection, runner groups by name; connections that could not be read are missing.
        users: by connection, the repositories whose jobs use each pool, with their number of jobs an hour; connections
            whose workflow runs could not be read are missing.
        token_files: by connection, a file that ``gh auth token`` can fill, if no other token was given.
    """

    groups: Mapping[str, Mapping[str, RunnerGroup]] = field(default_factory=dict)
    users: Mapping[str, Mapping[str, Mapping[str, float]]] = field(default_factory=dict)
    token_files: Mapping[str, str] = field(default_factory=dict)

    def plus(
        self,
        connection: str,
        groups: Mapping[str, RunnerGroup] | None,
        users: Mapping[str, Mapping[str, float]] | None,
    ) -> "GitHubAnswers":
        """Return the answers with those of one more connection; None for what could not be read."""
        return replace(
            self,
            groups=self.groups if groups is None else {**self.groups, connection: groups},
            users=self.users if users is None else {**self.users, connection: users},
        )


@dataclass(frozen=True, slots=True)
class _Member:
    cluster: str
    group: str
    scale_set: str
    rank: tuple[float, float]
    """Of several installations of one scale set, the one with the lowest rank holds the session."""

    @property
    def identity(self) -> tuple[str, str]:
        """What makes two installations the same scale set at GitHub."""
        return self.group.casefold(), self.scale_set.casefold()


@dataclass(frozen=True, slots=True)
class _Reach:
    """What a runner group serves; ``names`` is its access list, and empty unless the visibility is ``selected``."""

    visibility: Visibility
    names: frozenset[str] = frozenset()

    @property
    def width(self) -> tuple[bool, bool, int]:
        """A sort key: the more the group serves, the greater."""
        return self.visibility is Visibility.ALL, self.visibility is Visibility.PRIVATE, len(self.names)


@dataclass(slots=True)
class _Pool:
    connection: str
    name: str
    members: list[_Member] = field(default_factory=list)
    questions: list[str] = field(default_factory=list)


def short_names(contexts: Sequence[str]) -> dict[str, str]:
    """Return a name for each context's cluster, shortened if it was generated by a cloud's tools.

    ``arn:aws:eks:eu-west-1:1234:cluster/prod`` becomes ``prod``, as do ``gke_project_zone_prod`` and ``admin@prod``.
    Equal names get their cloud region as a suffix; if they are still equal, both keep the whole context.
    """
    short = {context: valid_name(_cluster_part(context)) for context in contexts}
    alike = _repeated(short.values())
    short = {
        context: valid_name(f"{name}-{region_of(context)}") if name in alike else name
        for context, name in short.items()
    }
    alike = _repeated(short.values())
    found: dict[str, str] = {}
    for context, name in short.items():
        chosen = wanted = valid_name(context) if name in alike else name
        number = 2
        while chosen in found.values():
            chosen, number = f"{wanted[: _LONGEST_NAME - 4]}-{number}", number + 1
        found[context] = chosen
    return found


def _repeated(names: Iterable[str]) -> set[str]:
    return {name for name, number in Counter(names).items() if number > 1}


def region_of(context: str, server: str = "") -> str:
    """Return a cluster's cloud region, by its context's name or its API server's URL; empty if neither shows it."""
    found = (pattern.search(text) for pattern in _REGIONS for text in (context, server))
    return next((match[1] for match in found if match), "")


def _cluster_part(context: str) -> str:
    """Return the cluster's part of a context name, in the formats of EKS, eksctl, GKE, OpenShift and kubeadm."""
    if context.endswith(".eksctl.io"):
        return context.rpartition("@")[2].partition(".")[0]
    if context.startswith("arn:"):
        return context.rpartition("/")[2]
    if context.startswith("gke_"):
        return context.rpartition("_")[2]
    if (openshift := re.fullmatch(r"[^/]*/([^/:]+):\d+/[^/]+", context)) is not None:
        return openshift[1]
    return context.rpartition("@")[2] or context


def valid_name(text: str) -> str:
    """Return ``text`` as a valid name for the configuration."""
    return re.sub(r"[^A-Za-z0-9._-]+", "-", text).strip("-._")[:_LONGEST_NAME] or "cluster"


def distinct(names: Iterable[str], shorten: Callable[[str], str], separator: str = "-") -> dict[str, str]:
    """Return the short form of each name. Of names with the same one, ignoring case, all but one get a number.

    A name that is its own short form keeps it. The result does not depend on the order of the names.
    """
    short = {name: shorten(name) for name in sorted(names, key=lambda name: (shorten(name) != name, name))}
    reserved, taken = {wanted.casefold() for wanted in short.values()}, set[str]()
    for name, wanted in short.items():
        if wanted.casefold() in taken:
            numbered = (f"{wanted[: _LONGEST_NAME - 4]}{separator}{number}" for number in count(2))
            short[name] = next(each for each in numbered if each.casefold() not in reserved | taken)
        taken.add(short[name].casefold())
    return short


def variable_name(pool: str) -> str:
    """Return the name of a pool's Actions variable."""
    name = f"{re.sub(r'[^A-Z0-9]+', '_', pool.upper()).strip('_')}_RUNNER"
    return f"ARC_{name}" if name[0].isdigit() or name.startswith("GITHUB_") else name


def draft(
    clusters: Sequence[FoundCluster],
    token_file: str = "",
    answers: GitHubAnswers | None = None,
    missing: Mapping[str, str] | None = None,
) -> str:
    """Return the text of a configuration file.

    Args:
        clusters: with their scale sets; clusters without one are included.
        token_file: as given by the operator; empty for none.
        answers: what GitHub knows; None if it was not read.
        missing: why the clusters of further contexts are not among ``clusters``, by context.
    """
    answers = answers or GitHubAnswers()
    urls = _connections(clusters)
    pools = _pools(clusters, urls)
    variables = distinct((pool.name for pool in pools), variable_name, "_")
    lines = [
        "github:",
        *_github(urls, pools, token_file, answers),
        "",
        "clusters:",
        *_clusters(clusters),
        *_missing(missing or {}),
        "",
        *_recommended(),
        "",
        "pools:",
        *(line for pool in pools for line in _pool(pool, urls, answers, variables[pool.name])),
        "",
        f"store: {{sqlite: {STORE}}}",
    ]
    asked = any(line.lstrip().startswith("# ?") for line in lines)
    return "\n".join([_HEADER, *([_QUESTIONS] if asked else []), "", *lines]) + "\n"


def _connections(clusters: Iterable[FoundCluster]) -> dict[str, GitHubUrl]:
    """Return the organizations, enterprises and repositories of the scale sets, each with a name."""
    found: dict[tuple[str, str], GitHubUrl] = {}
    for cluster in clusters:
        for one in cluster.scale_sets:
            url = _url(one)
            if url is not None:
                found.setdefault((url.host, url.path.casefold()), url)
    named: dict[str, GitHubUrl] = {}
    for url in found.values():
        wanted = valid_name(f"{url.owner}-{url.repository}" if url.repository else url.owner)
        named[wanted if wanted not in named else valid_name(f"{wanted}-{url.host}")] = url
    return named


def _url(one: ScaleSet) -> GitHubUrl | None:
    try:
        return GitHubUrl.parse(one.config_url)
    except ValueError:
        return None


def _pools(clusters: Sequence[FoundCluster], urls: Mapping[str, GitHubUrl]) -> list[_Pool]:
    """Return the pools: scale sets of one connection with the same name or a common label."""
    places = {(url.host, url.path.casefold()): name for name, url in urls.items()}
    installed: dict[str, list[tuple[FoundCluster, ScaleSet]]] = defaultdict(list)
    for cluster in clusters:
        for scale_set in cluster.scale_sets:
            if (url := _url(scale_set)) is not None:
                installed[places[url.host, url.path.casefold()]].append((cluster, scale_set))
    taken = {cluster.name.casefold() for cluster in clusters}
    return [pool for name, own in installed.items() for pool in _pools_of(name, urls[name], own, taken)]


def _pools_of(
    connection: str, url: GitHubUrl, installed: Sequence[tuple[FoundCluster, ScaleSet]], taken: set[str]
) -> Iterator[_Pool]:
    """Yield the pools of one connection, and add their names to ``taken``."""
    labels = pool_labels([(cluster.name, scale_set) for cluster, scale_set in installed])
    families: dict[str, tuple[str, list[_Member]]] = {}
    for label, (cluster, scale_set) in zip(labels, installed, strict=True):
        rank = listening_since(cluster.seen, scale_set), scale_set.created_at
        member = _Member(cluster.name, _group(scale_set, url), scale_set.scale_set_name, rank)
        families.setdefault(label.casefold(), (label, []))[1].append(member)
    for label, members in families.values():
        pool = _Pool(connection, _free(valid_name(label), connection, taken))
        for member in _holders_first(members):
            _join(pool, member)
        yield pool


def _holders_first(members: Sequence[_Member]) -> list[_Member]:
    """Return the installations by runner group, in the order found; in each group the session's holder is first."""
    groups = list(dict.fromkeys(member.group.casefold() for member in members))
    return sorted(members, key=lambda member: (groups.index(member.group.casefold()), member.rank))


def _free(name: str, connection: str, taken: set[str]) -> str:
    """Return the name, or a longer one if a cluster or another pool has it, as commands accept all of them."""
    for one in (name, f"{name}-runners", valid_name(f"{connection}-{name}")):
        if one.casefold() not in taken:
            break
    taken.add(one.casefold())
    return one


def _group(one: ScaleSet, url: GitHubUrl) -> str:
    """Return the runner group of a scale set; empty for a repository, which has none."""
    return "" if url.scope is Scope.REPOSITORY else one.registered_group or one.runner_group or "Default"


def _join(pool: _Pool, member: _Member) -> None:
    """Add a member, or a comment on why it can't be one."""
    here = next((one for one in pool.members if one.cluster == member.cluster), None)
    twin = next((one for one in pool.members if one.identity == member.identity), None)
    group = f"the same runner group ({member.group})" if member.group else "the same repository"
    if twin is not None:
        where = "twice in" if twin is here else f"in both {twin.cluster} and"
        pool.questions.append(
            f"{member.scale_set} is installed {where} {member.cluster} with {group}, so only one listener can connect."
            " Don't edit spec.runnerGroup. Run 'arc-monitor setup', which gives each cluster its own runner group and"
            " writes the configuration to use instead of this one."
        )
    elif here is not None:
        pool.questions.append(f"{member.cluster} also has {member.scale_set} in runner group {member.group}.")
    else:
        pool.members.append(member)


def _github(
    urls: Mapping[str, GitHubUrl], pools: Sequence[_Pool], token_file: str, answers: GitHubAnswers
) -> Iterator[str]:
    for name, url in urls.items():
        yield f"  {name}:"
        yield from _address(url)
        if file := answers.token_files.get(name):
            yield f"    # ? Create this file: gh auth token --hostname {url.host} > {file}"
            yield "    # For a long-running daemon, use a dedicated GitHub App instead."
            yield f"    token_file: {flow(file)}"
        else:
            if not token_file:
                yield (
                    "    # ? Set this to a file containing a token with read access to self-hosted runners and Actions."
                )
            yield f"    token_file: {flow(token_file or TOKEN_FILE)}"
        yield from _watched(url, [pool.name for pool in pools if pool.connection == name], answers.users.get(name))


def _address(url: GitHubUrl) -> Iterator[str]:
    """Return the lines with the URL: that of the scale sets, or one with https that sends no token unencrypted."""
    try:
        github_url(url.url)
    except ValueError as error:
        parts = urlsplit(url.url)
        host = parts.netloc.rpartition("@")[2]
        yield f"    # ? This differs from the URL that the scale sets use, which is invalid here: {error}"
        yield f"    url: {flow(f'https://{host}{parts.path}')}"
    else:
        yield f"    url: {flow(url.url)}"


def _watched(url: GitHubUrl, pools: Sequence[str], users: Mapping[str, Mapping[str, float]] | None) -> Iterator[str]:
    """Return the lines on sentinel repositories."""
    chosen = sentinels(users or {}, pools)
    if not chosen:
        yield "    # ? List one to three busy repositories that use these pools. Their queued jobs show user impact."
        yield "    #sentinel_repositories: [web, api]"
        return
    owner = f"{url.owner}/" if url.scope is not Scope.ENTERPRISE else ""
    yield "    # The busiest repositories that use these pools. Their queued jobs show user impact."
    yield f"    sentinel_repositories: {flow([one.removeprefix(owner) for one in chosen])}"
    if unused := [pool for pool in pools if not set(chosen) & set((users or {}).get(pool, ()))]:
        yield f"    # ? No recent jobs found for {listed(unused)}. Add a repository that runs jobs there."


def sentinels(users: Mapping[str, Mapping[str, float]], pools: Iterable[str]) -> tuple[str, ...]:
    """Return the repositories to watch: at least one for each pool if possible, the busiest ones first.

    Args:
        users: by pool, repositories whose jobs use it, with their number of jobs an hour.
        pools: names of the pools.
    """
    open_pools = {pool for pool in pools if users.get(pool)}
    jobs: dict[str, float] = defaultdict(float)
    for pool in open_pools:
        for repository, an_hour in users[pool].items():
            jobs[repository] += an_hour
    chosen: list[str] = []
    while len(chosen) < (MOST_SENTINELS if open_pools else SENTINELS) and len(chosen) < len(jobs):
        served = {one: sum(one in users[pool] for pool in open_pools) for one in jobs if one not in chosen}
        best = min(served, key=lambda one: (-served[one], -jobs[one], one))
        chosen.append(best)
        open_pools = {pool for pool in open_pools if best not in users[pool]}
    return tuple(chosen)


def _clusters(clusters: Sequence[FoundCluster]) -> Iterator[str]:
    if any(cluster.metrics for cluster in clusters):
        yield "  # listener_metrics provides queue times and job results. It requires get permission on pods/proxy."
    regions = [region_of(cluster.context, cluster.server) for cluster in clusters]
    for number, (cluster, region) in enumerate(zip(clusters, regions, strict=True)):
        reach = {"region": region} if region else {}
        reach |= {"kubeconfig": cluster.kubeconfig} if cluster.kubeconfig else {}
        metrics = {"listener_metrics": True} if cluster.metrics else {}
        yield f"  {flow(cluster.name)}: {flow(reach | {'context': cluster.context} | metrics)}"
        if not number and len(clusters) > 1 and not all(regions):
            yield "    # ? Add the same 'region: NAME' to clusters that can fail together."


def _missing(reasons: Mapping[str, str]) -> Iterator[str]:
    """Account for each context that has no cluster here; contexts with the same reason share a line."""
    for reason in dict.fromkeys(reasons.values()):
        contexts = ", ".join(plain(context) for context, why in reasons.items() if why == reason)
        yield f"  # ? Skipped {contexts}: {' '.join(plain(reason).split())}"


def _recommended() -> Iterator[str]:
    yield "# Recommended for pools in auto mode. To enable a setting, uncomment it and the 'defaults' line."
    yield "#defaults:"
    for setting in (OVERFLOW, RESCUE):
        yield f"  # Gain: {setting.gain}"
        yield f"  # Cost: {setting.cost}"
        yield f"  #{setting.key}: {setting.value}"


def _pool(pool: _Pool, urls: Mapping[str, GitHubUrl], answers: GitHubAnswers, variable: str) -> Iterator[str]:
    scope = urls[pool.connection].scope
    yield f"  {flow(pool.name)}:"
    if len(urls) > 1:
        yield f"    github: {flow(pool.connection)}"
    if scope is Scope.REPOSITORY:
        yield (
            "    # Repositories don't have runner groups, so workflows select the scale set with a variable in runs-on."
        )
        yield "    gate: runs-on-variable"
        yield f"    variable: {variable}"
    served = _served(pool, answers)
    reaches = [reach for _, reach in served]
    canaries = _canaries(reaches)
    if len(reaches) > 1 and canaries is None:
        if len(set(reaches)) > 1:
            yield (
                "    # ? These runner groups allow different repositories. Check whether their access lists should"
                " match."
            )
        elif reaches[0].visibility is Visibility.ALL:
            yield "    serve: all  # the runner groups allow all repositories"
        else:
            yield "    serve: all  # the runner groups allow the same repositories"
    yield "    members:"
    for member in [member for member, _ in served] or pool.members:
        yield f"      - {flow(_keys(member, pool.name))}"
    yield from (f"    # ? {question}" for question in pool.questions)
    if canaries:
        yield "    # These keep access to every member, so that a standby can be tested."
        yield f"    canary_{'organizations' if scope is Scope.ENTERPRISE else 'repositories'}: {flow(canaries)}"


def _keys(member: _Member, pool: str) -> dict[str, str]:
    keys = {"cluster": member.cluster}
    if member.group:
        keys["runner_group"] = member.group
    return keys | ({"scale_set": member.scale_set} if member.scale_set.casefold() != pool.casefold() else {})


def _served(pool: _Pool, answers: GitHubAnswers) -> list[tuple[_Member, _Reach]]:
    """Return the members with what their groups serve, the widest first; empty unless all are known."""
    groups = {name.casefold(): group for name, group in answers.groups.get(pool.connection, {}).items()}
    found: list[tuple[_Member, _Reach]] = []
    for member in pool.members:
        group = groups.get(member.group.casefold())
        if group is None:
            return []
        if group.visibility is not Visibility.SELECTED:
            found.append((member, _Reach(group.visibility)))
        elif group.repositories is None:
            return []
        else:
            names = frozenset(entry.full_name.rpartition("/")[2] for entry in group.repositories)
            found.append((member, _Reach(group.visibility, names)))
    return sorted(found, key=lambda pair: pair[1].width, reverse=True)


def _canaries(reaches: Sequence[_Reach]) -> list[str] | None:
    """Return the repositories that the standbys share with the active member, which is first; None without a standby.

    A standby's group lists nothing, or only a few of the repositories that the active member serves.
    """
    standbys = [reach for reach in reaches[1:] if reach.width < reaches[0].width]
    if not standbys or any(reach.visibility is not Visibility.SELECTED for reach in standbys):
        return None
    shared = frozenset[str]().union(*(reach.names for reach in standbys))
    covered = reaches[0].visibility is not Visibility.SELECTED or shared < reaches[0].names
    return sorted(shared) if covered and len(shared) <= MOST_CANARIES else None
