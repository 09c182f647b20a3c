"""The name of a member, ``pool@cluster``. It is stored and shown as a string; only this module builds or splits it."""

from typing import NamedTuple, Self


class MemberName(NamedTuple):
    """The two parts of a member's name."""

    pool: str
    cluster: str

    @classmethod
    def parse(cls, name: str) -> Self:
        """Split a name. One without ``@`` has no pool, and is returned as the cluster."""
        pool, _, cluster = name.rpartition("@")
        return cls(pool, cluster)


def member_name(pool: str, cluster: str) -> str:
    """Return the name of a pool's member in a cluster."""
    return f"{pool}@{cluster}"


def pool_of(member: str) -> str:
    """Return the pool in a member's name; empty for any other name."""
    return MemberName.parse(member).pool


def cluster_of(member: str) -> str:
    """Return the cluster in a member's name; any other name is returned as it is."""
    return MemberName.parse(member).cluster
