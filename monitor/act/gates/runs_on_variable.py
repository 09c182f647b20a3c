"""Gate strategy ``runs-on-variable``: an Actions variable that workflows use in ``runs-on: ${{ vars.NAME }}``.

Its value is the name of the active scale set. One write opens a member and closes the previous one; there is no state
in between, and the last member can't be closed. It needs no runner groups, so it also works for scale sets that are
registered at a repository. It affects only jobs that are queued later: GitHub evaluates ``runs-on`` when it queues a
job, so waiting jobs keep their scale set.

GitHub offers no compare-and-set here either: the value is read right before it is written, and read back.
"""

from urllib.parse import quote

from monitor.act.gates.base import GateBase, bare_image, no_edits
from monitor.assess.gates import names_scale_set, one_label
from monitor.model.errors import Refused
from monitor.model.fleet import GateRef
from monitor.model.github import Variable
from monitor.model.ports import Call
from monitor.model.switch import Access, GateImage
from monitor.model.verdict import GateState
from monitor.observe.github.api.schemas import VariableShape


def state_of(image: GateImage, access: Access, canary: frozenset[str]) -> GateState:
    """Return OPEN if the variable names the gate's scale set, SHUT if it names another one, else UNKNOWN."""
    if _names_it(image):
        return GateState.OPEN
    return GateState.SHUT if one_label(_variable(image).value) else GateState.UNKNOWN


def open_calls(image: GateImage, access: Access) -> tuple[Call, ...]:
    """Return the request that sets the variable to the gate's scale set; () if it has that value already."""
    gate = image.gate
    if _names_it(image):
        return ()
    return (_write(image, gate.scale_set, f"set {gate.variable} to {gate.scale_set}"),)


def shut_calls(image: GateImage, access: Access, canary: frozenset[str]) -> tuple[Call, ...]:
    """Return (), as the variable names another scale set.

    Raises:
        Refused: ``last-open`` if it names this one: it can't be empty, so open another member instead.
    """
    gate = image.gate
    if not _names_it(image):
        return ()
    raise Refused(
        "last-open",
        f"Variable {gate.variable} in {gate.holder} is set to {gate.scale_set} and can't be empty."
        " Switch the pool to another cluster instead.",
    )


def restore_calls(image: GateImage, before: GateImage, access: Access | None = None) -> tuple[Call, ...]:
    """Return the request that restores the previous value; () if it is set already."""
    value = _variable(before).value
    if _variable(image).value == value:
        return ()
    return (_write(image, value, f"set {image.gate.variable} back to {value}"),)


class RunsOnVariable(GateBase):
    """Implements ``ports.Gate``."""

    state = staticmethod(state_of)
    open_calls = staticmethod(open_calls)
    shut_calls = staticmethod(shut_calls)
    restore_calls = staticmethod(restore_calls)
    edits = staticmethod(no_edits)

    async def read(self, gate: GateRef) -> GateImage:
        """Read the variable without any cache.

        Raises:
            Refused: ``gate-unknown`` if its visibility is unknown.
            Unauthorised: the variable does not exist, or these credentials may not read it; GitHub does not say which.
            MonitorError: it can't be read.
        """
        at = self._clock.now()
        reply = await self._client(gate).get(_path(gate), fresh=True, shape=VariableShape)
        try:
            variable = reply.data.variable()
        except ValueError:
            raise Refused("gate-unknown", f"{gate} has an unsupported visibility setting.") from None
        return bare_image(gate, at, variable=variable)


def _names_it(image: GateImage) -> bool:
    """Return whether the variable names the gate's scale set."""
    return names_scale_set(_variable(image).value, image.gate.scale_set)


def _variable(image: GateImage) -> Variable:
    if image.variable is None:
        raise Refused("gate-unknown", f"The value of {image.gate} hasn't been read.")
    return image.variable


def _path(gate: GateRef) -> str:
    where = (
        f"/repos/{quote(gate.organization)}/{quote(gate.repository)}"
        if gate.repository
        else f"/orgs/{quote(gate.organization)}"
    )
    return f"{where}/actions/variables/{quote(gate.variable)}"


def _write(image: GateImage, value: str, why: str) -> Call:
    # Only the value: omitted fields (visibility, selected repositories) stay as they are.
    return Call("PATCH", _path(image.gate), {"value": value}, why)
