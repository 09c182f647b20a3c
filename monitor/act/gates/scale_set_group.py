"""Gate strategy ``scale-set-group``: move one scale set between its home runner group and a parking group.

In the home group it is open; in the parking group, which serves no repository, it is closed. Only this scale set moves,
not others in its group, and its listener keeps its session. A scale set that is gone at GitHub gets no jobs, so it
counts as parked and does not block a failover. The move is one PATCH to the Actions service, which works
while the cluster is unreachable; there is no state in between. ARC does not move the scale set back: it compares
``spec.runnerGroup`` with its own annotation, never with GitHub (autoscalingrunnerset_controller.go). If a parked scale
set is reinstalled, ARC creates a second one in the home group.

The REST API has no scale sets, so the connection must use the Actions service.
"""

from monitor.act.gates.base import GateBase, bare_image, no_edits, read_groups
from monitor.assess.gates import serving_ids, state_in_group
from monitor.model.errors import Permanent, Refused
from monitor.model.fleet import GateRef
from monitor.model.ports import Call
from monitor.model.switch import Access, GateImage, Placement
from monitor.model.text import count
from monitor.model.verdict import GateState
from monitor.observe.github.api.actions_service import ActionsService

PATH = "/_apis/runtime/runnerscalesets/"
"""Path of scale sets at the Actions service."""


def state_of(image: GateImage, access: Access, canary: frozenset[str]) -> GateState:
    """Return the scale set's state, by the same function as ``assess`` uses."""
    return state_in_group(at_home=not _placement(image).parked, parked=_placement(image).parked)


def open_calls(image: GateImage, access: Access) -> tuple[Call, ...]:
    """Return the request that moves the scale set home; () if it is there already.

    Raises:
        Refused: ``gate-unknown`` if the scale set is gone.
    """
    place, gate = _placement(image), image.gate
    if place.gone:
        raise _missing(gate)
    return (_move(image, place.home_id, f"to its home group {image.gate.group}"),) if place.parked else ()


def shut_calls(image: GateImage, access: Access, canary: frozenset[str]) -> tuple[Call, ...]:
    """Return the request that parks the scale set; () if it is parked already.

    Raises:
        Refused: ``parking-serves`` if the parking group serves a repository that is not a canary; ``parking-taken`` if
            it has a scale set with this name.
    """
    gate, place = image.gate, _placement(image)
    let_in = serving_ids(place.parking_visibility, place.parking_repositories, canary)
    if let_in is None or let_in:
        who = (
            f"{place.parking_visibility} repositories"
            if let_in is None
            else count(len(let_in), "repository", "repositories")
        )
        raise Refused(
            "parking-serves",
            f"Parking group {gate.parking_group} is open to {who}. Only canary repositories may have access.",
        )
    if place.parked:
        return ()
    if place.twin is not None:
        raise Refused(
            "parking-taken",
            f"Parking group {gate.parking_group} already has a scale set named {gate.scale_set} (ID"
            f" {place.twin}). Names must be unique in a group, so delete that one if it is unused.",
        )
    return (_move(image, place.parking_id, f"to the parking group {gate.parking_group}"),)


def restore_calls(image: GateImage, before: GateImage, access: Access | None = None) -> tuple[Call, ...]:
    """Return the request that moves the scale set back to its previous group; () if it is there already or gone.

    ARC registers a scale set that was gone in its home group, where it was before.
    """
    place, then = _placement(image), _placement(before)
    parked = then.parked and not then.gone
    if place.gone or place.parked == parked:
        return ()
    target = place.parking_id if parked else place.home_id
    return (_move(image, target, f"back to {image.gate.parking_group if parked else image.gate.group}"),)


class ScaleSetGroup(GateBase):
    """Implements ``ports.Gate``."""

    state = staticmethod(state_of)
    open_calls = staticmethod(open_calls)
    shut_calls = staticmethod(shut_calls)
    restore_calls = staticmethod(restore_calls)
    edits = staticmethod(no_edits)

    async def read(self, gate: GateRef) -> GateImage:
        """Find the scale set and both its groups, without any cache. Ids are looked up by name each time.

        The parking group's access list comes from the REST API, as the Actions service does not have it.

        Raises:
            Refused: ``gate-unknown`` if a group is missing, or the scale set is in neither and not known to be deleted.
            MonitorError: one can't be read completely, or the connection does not use the Actions service.
        """
        client = self._client(gate)
        at = self._clock.now()
        (parking,) = await read_groups(client, gate, self._clock, gate.parking_group)
        home_id = await _group_id(client.service, gate.group)
        parking_id = await _group_id(client.service, gate.parking_group)
        parked = await client.service.find(parking_id, gate.scale_set, fresh=True)
        at_home = await client.service.find(home_id, gate.scale_set, fresh=True)
        found = at_home or parked
        if found is None and not await self._deleted(client.service, gate, home_id, parking_id):
            raise _missing(gate)
        place = Placement(
            scale_set_id=found.id if found else 0,
            home_id=home_id,
            parking_id=parking_id,
            parked=at_home is None,
            parking_visibility=parking.visibility,
            parking_repositories=parking.repositories or (),
            twin=parked.id if at_home is not None and parked is not None else None,
        )
        return bare_image(gate, at, placement=place)

    async def _deleted(self, service: ActionsService, gate: GateRef, *groups: int) -> bool:
        """Return whether GitHub has deleted the scale set; one that is in a third group still gets jobs there."""
        return {await service.deleted(group, gate.scale_set) for group in groups} - {None} == {True}

    async def send(self, gate: GateRef, call: Call) -> str:
        """Send one move without retries; return the service's ActivityId. Raises as ``ActionsService.move``."""
        scale_set, _, tail = call.path.removeprefix(PATH).partition("/")
        group = (call.body or {}).get("runnerGroupId")
        if call.method != "PATCH" or tail or not scale_set.isdigit() or not isinstance(group, int):
            raise Permanent(f"{call} is not a valid request to move a scale set.")
        return await self._client(gate).service.move(int(scale_set), group)


def _missing(gate: GateRef) -> Refused:
    return Refused(
        "gate-unknown",
        f"Scale set {gate.scale_set} not found in runner group {gate.group} or {gate.parking_group}."
        " It was deleted or moved to another group.",
    )


async def _group_id(service: ActionsService, name: str) -> int:
    group = await service.group(name, fresh=True)
    if group is None:
        raise Refused("gate-unknown", f"Runner group {name} not found in the Actions service.")
    return group.id


def _placement(image: GateImage) -> Placement:
    if image.placement is None:
        raise Refused("gate-unknown", f"The runner group of {image.gate} hasn't been read.")
    return image.placement


def _move(image: GateImage, group_id: int, where: str) -> Call:
    place, gate = _placement(image), image.gate
    return Call(
        "PATCH",
        f"{PATH}{place.scale_set_id}",
        {"runnerGroupId": group_id},
        f"Actions service: move scale set {gate.scale_set} {where}",
    )
