"""Client access and runner group reading that the gate strategies share."""

from collections.abc import Callable, Iterable, Mapping, Sequence
from typing import TypeAlias
from urllib.parse import quote

from monitor.model.errors import Refused
from monitor.model.fleet import GateRef
from monitor.model.github import Repository, RunnerGroup, Variable, Visibility
from monitor.model.ports import Call, Clock
from monitor.model.switch import Access, GateImage, Placement
from monitor.observe.github.api.client import GitHubClient
from monitor.observe.github.api.schemas import GroupShape
from monitor.observe.github.groups.access_lists import pager, read_fresh

Canaries: TypeAlias = Callable[[GateRef], frozenset[str]]
"""Returns the full names of the repositories that have access while a gate is closed."""


def no_canaries(_gate: GateRef) -> frozenset[str]:
    """Return no names."""
    return frozenset()


def bare_image(
    gate: GateRef, at: float, *, placement: Placement | None = None, variable: Variable | None = None
) -> GateImage:
    """Return the image of a gate that is not a runner group's access list.

    Group settings get their strictest values.
    """
    return GateImage(
        gate=gate,
        group_id=placement.home_id if placement else 0,
        visibility=Visibility.SELECTED,
        allows_public_repositories=False,
        restricted_to_workflows=False,
        selected_workflows=(),
        repositories=(),
        at=at,
        placement=placement,
        variable=variable,
    )


def groups_path(gate: GateRef) -> str:
    """Return the REST API path of the runner groups of the gate's organisation or enterprise."""
    level = "enterprises" if gate.enterprise else "orgs"
    return f"/{level}/{quote(gate.organization)}/actions/runner-groups"


def list_path(gate: GateRef, group_id: int) -> str:
    """Return the path of a group's access list."""
    return f"{groups_path(gate)}/{group_id}/{'organizations' if gate.enterprise else 'repositories'}"


def single_entry(call: Call) -> bool:
    """Return whether a request adds or removes one entry of a list, and so can't overwrite an external change."""
    return call.body is None and call.method in {"PUT", "DELETE"}


async def read_groups(client: GitHubClient, gate: GateRef, clock: Clock, *names: str) -> tuple[RunnerGroup, ...]:
    """Return runner groups by name, in the given order, each with its access list; see ``read_group``."""
    shapes = await client.pages(groups_path(gate), "runner_groups", fresh=True, shape=GroupShape)
    return tuple([(await _whole(client, gate, named(gate, name, shapes), clock))[0] for name in names])


async def read_group(client: GitHubClient, gate: GateRef, clock: Clock) -> tuple[RunnerGroup, frozenset[int]]:
    """Return the gate's runner group with its access list, and the ids of its private entries, without any cache.

    Raises:
        Refused: ``gate-unknown`` if a group does not exist, ``gate-inherited`` if it belongs to the enterprise.
        MonitorError: it can't be read completely.
    """
    shapes = await client.pages(groups_path(gate), "runner_groups", fresh=True, shape=GroupShape)
    return await _whole(client, gate, named(gate, gate.group, shapes), clock)


def named(gate: GateRef, name: str, shapes: Iterable[GroupShape]) -> GroupShape:
    """Return the organisation's own group with that name; an enterprise group may have the same, but is read-only here.

    GitHub ignores case in names. We do not: PATCH includes the name, and would rename the group.
    """
    alike = [shape for shape in shapes if shape.name.casefold() == name.casefold()]
    found = sorted((shape for shape in alike if shape.name == name), key=lambda shape: shape.inherited)
    if not found:
        hint = f" Names are case-sensitive here. Did you mean {alike[0].name}?" if alike else ""
        raise Refused("gate-unknown", f"Runner group {name} not found in {gate.organization}.{hint}")
    if found[0].inherited:
        whose = f"{gate.organization}/{name}"
        raise Refused("gate-inherited", f"Runner group {whose} is managed by the enterprise and can't be changed here.")
    return found[0]


async def _whole(
    client: GitHubClient, gate: GateRef, shape: GroupShape, clock: Clock
) -> tuple[RunnerGroup, frozenset[int]]:
    try:
        group = shape.value()
    except ValueError:
        whose = f"{gate.organization}/{shape.name}"
        raise Refused("gate-unknown", f"Runner group {whose} has an unsupported visibility setting.") from None
    if group.visibility is not Visibility.SELECTED:
        return group, frozenset()
    # Read the list last: the write that replaces it follows at once, leaving little time for external changes.
    pages = pager(client, f"{groups_path(gate)}/{group.id}", enterprise=gate.enterprise, fresh=True)
    whole = await read_fresh(pages, group.id, clock)
    return shape.value(whole.entries), whole.private


class GateBase:
    """Requests of a gate strategy. Its decisions are pure functions that the class only refers to.

    Args:
        clients: by connection name.
        clock: time of the readings.
        canaries: of each gate.
    """

    def __init__(self, clients: Mapping[str, GitHubClient], clock: Clock, canaries: Canaries = no_canaries) -> None:
        self._canaries = canaries
        self._clients = clients
        self._clock = clock

    async def send(self, gate: GateRef, call: Call) -> str:
        """Send one request without retries; return GitHub's request id. Raises as ``GitHubClient.send``."""
        return await self._client(gate).send(call.method, call.path, call.body)

    async def gone(self, _gate: GateRef, _repositories: Sequence[Repository]) -> tuple[Repository, ...]:
        """Return (), as this gate has no list."""
        return ()

    def _client(self, gate: GateRef) -> GitHubClient:
        """Return the client of the gate's connection; raise Refused ``gate-unknown`` if it does not exist."""
        try:
            return self._clients[gate.connection]
        except KeyError:
            raise Refused(
                "gate-unknown", f"GitHub connection {gate.connection} is not configured, but {gate} needs it."
            ) from None


def no_edits(before: GateImage, after: GateImage, access: Access) -> tuple[str, ...]:
    """Return (), as this gate has no list: a change of its single value is detected when it is read back."""
    return ()
