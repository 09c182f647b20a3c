"""The fleets of the samples."""

from collections.abc import Mapping

from monitor.model.fleet import Cluster, Fleet, GateRef, GateStrategy, Member, Mode, Policy, Pool, Serve
from monitor.model.github import Repository

NOW = 1_790_000_000.0
ORGANIZATION = "acme"
CONNECTION = "acme"
REPOSITORIES = tuple(Repository(number, f"acme/service-{number}") for number in range(1, 43))
CLUSTERS = {"east-1": "us-east", "west-1": "us-west", "north-1": "eu-north"}


def fleet(clusters: Mapping[str, str] = CLUSTERS) -> Fleet:
    """Three regions; an active/standby pool on auto, an active/active one, and one that proposes."""
    names = list(clusters)
    pools = (
        pool_of("linux-x64", names, Policy(mode=Mode.AUTO), never=frozenset(names[2:])),
        pool_of("linux-arm64", names[:2], Policy(mode=Mode.AUTO, serve=Serve.ALL)),
        pool_of("gpu-a100", list(reversed(names[1:])), Policy(mode=Mode.PROPOSE)),
    )
    return Fleet(
        clusters={name: Cluster(name, region) for name, region in clusters.items()},
        pools={pool.name: pool for pool in pools},
        connections=(CONNECTION,),
    )


def pool_of(name: str, clusters: list[str], policy: Policy, never: frozenset[str] = frozenset()) -> Pool:
    """A pool with a member and a runner group for each cluster."""
    members = tuple(
        Member(name, cluster, name, gate_of(cluster), eligible=cluster not in never) for cluster in clusters
    )
    return Pool(name, CONNECTION, ORGANIZATION, members, policy)


def gate_of(group: str) -> GateRef:
    """The gate of a runner group."""
    return GateRef(GateStrategy.RUNNER_GROUP_ACCESS, CONNECTION, ORGANIZATION, group)
