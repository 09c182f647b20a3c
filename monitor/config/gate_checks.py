"""Rules for gates: the kind of URL, required and unused keys, and conflicting names."""

from collections.abc import Iterator
from dataclasses import dataclass

from monitor.config.problems import dotted
from monitor.config.schema import GitHubSection, PoolSection, Root
from monitor.config.settings import (
    DEFAULT_GROUP,
    can_fail_over,
    connection_of,
    github_url,
    group_name_of,
    loopback,
    merged_policy,
    parking_group_of,
    scale_set_of,
)
from monitor.config.yaml_positions import Document, Flaw, Loc
from monitor.model.fleet import HOSTED, GateStrategy, Order, Serve
from monitor.model.urls import GitHubUrl, Scope

_VARIABLE, _MOVE = GateStrategy.RUNS_ON_VARIABLE, GateStrategy.SCALE_SET_GROUP

_WHY_ORGANISATION = (
    "Repositories don't have runner groups. Register the scale sets with the organization and use its URL"
    " (https://{host}/{owner}), or set gate: runs-on-variable"
)


def gate_flaws(root: Root, document: Document) -> Iterator[Flaw]:
    """Yield a flaw for every rule about gates that ``root`` violates."""
    check = _Gates(root, document)
    yield from check.connections()
    yield from check.pools()
    yield from check.parking()
    yield from check.variables()


@dataclass(frozen=True, slots=True)
class _Gates:
    root: Root
    document: Document

    def flaw(self, loc: Loc, message: str, *, key: bool = False) -> Flaw:
        return Flaw(self.document.place(loc, key=key), loc, message)

    def known(self) -> Iterator[tuple[str, PoolSection, str, GitHubSection, GitHubUrl]]:
        """Yield the pools with a valid connection and URL; the others have flaws already."""
        for name, pool in self.root.pools.items():
            try:
                connection, section = connection_of(self.root, pool)
                yield name, pool, connection, section, github_url(section.url)
            except (KeyError, ValueError):
                continue

    def connections(self) -> Iterator[Flaw]:
        """Check the URLs.

        Organizations and enterprises have runner groups, organizations and repositories variables.
        """
        reported: set[str] = set()
        for name, pool, connection, _, url in self.known():
            # A pool with one cluster needs no gate, so it may belong to a repository without naming a variable.
            needs_group = pool.gate is _MOVE or (pool.gate is not _VARIABLE and can_fail_over(pool))
            if needs_group and url.scope is Scope.REPOSITORY and connection not in reported:
                reported.add(connection)
                why = _WHY_ORGANISATION.format(host=url.host, owner=url.owner)
                yield self.flaw(
                    ("github", connection, "url"),
                    f"this is a repository URL ({url.owner}/{url.repository}). {why}",
                )
            if pool.gate is _VARIABLE and url.scope is Scope.ENTERPRISE:
                yield self.flaw(
                    ("pools", name, "gate"),
                    "enterprises don't have Actions variables; use an organization or repository connection",
                )

    def pools(self) -> Iterator[Flaw]:
        """Check for missing and unused keys of each gate."""
        for name, pool, connection, section, url in self.known():
            loc: Loc = ("pools", name)
            if pool.gate is _MOVE and not section.actions_service:
                yield self.flaw(
                    (*loc, "gate"),
                    f"scale-set-group requires the Actions service; set github.{connection}.actions_service: true",
                )
            if pool.gate is _VARIABLE:
                yield from self._variable_pool(loc, name, pool)
            elif pool.variable is not None:
                yield self.flaw(
                    (*loc, "variable"),
                    f"only valid with gate: runs-on-variable, but this pool uses {pool.gate}",
                    key=True,
                )
            yield from self._last_resort(loc, name, pool, url)
            yield from self._members(loc, pool, url)
            yield from self._canaries(loc, pool, url)

    def _variable_pool(self, loc: Loc, name: str, pool: PoolSection) -> Iterator[Flaw]:
        if pool.variable is None:
            yield self.flaw(
                loc,
                "gate: runs-on-variable requires the 'variable' key; set it to the variable that workflows use in"
                " runs-on",
                key=True,
            )
        policy = merged_policy(self.root, pool)
        if policy["serve"] is Serve.ALL:
            yield self.flaw((*loc, "gate"), "a variable can only point to one scale set at a time; set serve: one")
        if policy["order"] is Order.FENCE_FIRST:
            yield self.flaw(
                (*loc, "gate"),
                "fence-first is not possible, because a single variable update opens one member and closes the other;"
                " set order: make-before-break",
            )
        seen: dict[str, Loc] = {}
        for index, member in enumerate(pool.members):
            where = (*loc, "members", index)
            other = seen.setdefault(scale_set_of(name, member).casefold(), where)
            if other != where:
                yield self.flaw(
                    where,
                    f"scale set '{scale_set_of(name, member)}' is already used by {dotted(other)}, so the variable"
                    " can't distinguish them; give each member a different scale_set",
                    key=True,
                )

    def _last_resort(self, loc: Loc, name: str, pool: PoolSection, url: GitHubUrl) -> Iterator[Flaw]:
        if pool.last_resort is None:
            if pool.last_resort_cost is not None:
                yield self.flaw((*loc, "last_resort_cost"), "only valid together with last_resort", key=True)
            return
        where: Loc = (*loc, "last_resort")
        if pool.gate is not _VARIABLE:
            yield self.flaw(
                where,
                f"only valid with gate: runs-on-variable. With {pool.gate}, runs-on names the scale set directly, so"
                " its jobs can't be redirected to other runners",
                key=True,
            )
        elif not url.hosted and not loopback(url.host):
            yield self.flaw(where, f"{url.host} is a GitHub Enterprise Server, which has no GitHub-hosted runners")
        if pool.last_resort.casefold() in {scale_set_of(name, one).casefold() for one in pool.members}:
            yield self.flaw(
                where, f"'{pool.last_resort}' is one of the pool's scale sets; expected a GitHub-hosted runner label"
            )
        if HOSTED in self.root.clusters:
            yield self.flaw(
                ("clusters", HOSTED),
                f"'{HOSTED}' is reserved for the last_resort of pool '{name}'; rename the cluster",
                key=True,
            )

    def _members(self, loc: Loc, pool: PoolSection, url: GitHubUrl) -> Iterator[Flaw]:
        if pool.gate is not _MOVE and pool.parking_group is not None:
            yield self.flaw(
                (*loc, "parking_group"),
                f"only valid with gate: scale-set-group, but this pool uses {pool.gate}",
                key=True,
            )
        for index, member in enumerate(pool.members):
            where = (*loc, "members", index)
            if member.runner_group is None and pool.gate is not _VARIABLE and url.scope is not Scope.REPOSITORY:
                yield self.flaw(
                    (*where, "runner_group"),
                    "missing key; expected the scale set's runner group (one per cluster)",
                    key=True,
                )
            grouped = member.runner_group not in {None, DEFAULT_GROUP}
            if grouped and url.scope is Scope.REPOSITORY and (pool.gate is _VARIABLE or not can_fail_over(pool)):
                yield self.flaw(
                    (*where, "runner_group"),
                    "repository scale sets don't have runner groups; remove this key",
                )
            if pool.gate is _MOVE and not parking_group_of(pool, member):
                yield self.flaw(
                    where,
                    "gate: scale-set-group requires a parking_group on the member or the pool; use a runner group with"
                    " no repository access",
                    key=True,
                )
            if pool.gate is not _MOVE and member.parking_group is not None:
                yield self.flaw(
                    (*where, "parking_group"),
                    f"only valid with gate: scale-set-group, but this pool uses {pool.gate}",
                    key=True,
                )

    def _canaries(self, loc: Loc, pool: PoolSection, url: GitHubUrl) -> Iterator[Flaw]:
        enterprise = url.scope is Scope.ENTERPRISE
        if pool.gate is _VARIABLE and (pool.canary_repositories or pool.canary_organizations):
            key = "canary_repositories" if pool.canary_repositories else "canary_organizations"
            yield self.flaw(
                (*loc, key),
                "not needed with gate: runs-on-variable, because a workflow can name the standby's scale set in"
                " runs-on; remove this key",
                key=True,
            )
        elif enterprise and pool.canary_repositories:
            yield self.flaw(
                (*loc, "canary_repositories"),
                "enterprise runner groups grant access to organizations; use canary_organizations instead",
                key=True,
            )
        elif pool.canary_organizations and not enterprise:
            yield self.flaw(
                (*loc, "canary_organizations"),
                "only valid with an enterprise URL; use canary_repositories instead",
                key=True,
            )

    def parking(self) -> Iterator[Flaw]:
        """Check that a parking group is no member's home group, and gets each scale set name only once."""
        homes: dict[tuple[str, str], Loc] = {}
        for name, pool, connection, _, _ in self.known():
            for index, member in enumerate(pool.members):
                homes.setdefault((connection, group_name_of(member).casefold()), ("pools", name, "members", index))
        parked: dict[tuple[str, str, str], Loc] = {}
        for name, pool, connection, _, _ in self.known():
            for index, member in enumerate(pool.members if pool.gate is _MOVE else ()):
                loc: Loc = ("pools", name, "members", index)
                group, scale_set = parking_group_of(pool, member), scale_set_of(name, member)
                if not group:
                    continue
                where = (*loc, "parking_group") if member.parking_group else loc
                home = homes.get((connection, group.casefold()))
                if home is not None:
                    yield self.flaw(
                        where,
                        f"parking group '{group}' is already the runner group of {dotted(home)}; use a group with no"
                        " repository access",
                        key=where is loc,
                    )
                other = parked.setdefault((connection, group.casefold(), scale_set.casefold()), loc)
                if other != loc:
                    yield self.flaw(
                        where,
                        f"{dotted(other)} also parks '{scale_set}' in '{group}', but scale set names must be unique"
                        " within a group; use a different parking_group for each cluster",
                        key=where is loc,
                    )

    def variables(self) -> Iterator[Flaw]:
        """Check that each variable is the gate of one pool."""
        seen: dict[tuple[str, str], str] = {}
        for name, pool, connection, _, _ in self.known():
            if pool.gate is not _VARIABLE or pool.variable is None:
                continue
            other = seen.setdefault((connection, pool.variable), name)
            if other != name:
                yield self.flaw(
                    ("pools", name, "variable"),
                    f"'{pool.variable}' is already used by pool '{other}'; each pool needs its own variable",
                )
