"""The forms of a session conflict, each in a rig whose daemon has watched it for a few minutes."""

from pathlib import Path
from typing import Any, NamedTuple

from support.e2e.installations import QUICK_START
from support.e2e.rig import AWAY, HOME, REGIONS, SETTLED, Rig

from monitor.sim.build import Layout

THIRD = "ap-south"
WATCHED = 300.0


class Form(NamedTuple):
    """How a conflict comes about, and the code and the listeners (place and state) that it should be shown with."""

    code: str
    listeners: list[tuple[str, str]]
    world: dict[str, Any]
    fault: str = ""
    where: dict[str, str] | None = None


_TWO = [(HOME, "holds"), (AWAY, "refused")]
_SHARED = {"layout": Layout.SHARED_GROUP}

FORMS = {
    "one group": Form("DuplicateScaleSet", _TWO, _SHARED),
    "three copies": Form(
        "DuplicateScaleSet",
        [(HOME, "holds"), (THIRD, "refused"), (AWAY, "refused")],
        _SHARED | {"regions": {**REGIONS, "ap": (THIRD,)}},
    ),
    "copy beside the standby": Form(
        "DuplicateScaleSet", _TWO, {}, "session_conflict", {"cluster": AWAY, "victim": HOME}
    ),
    "two namespaces": Form(
        "DuplicateScaleSet",
        [(f"{HOME} (arc-runners/linux)", "holds"), (f"{HOME} (arc-runners-copy/linux)", "refused")],
        {},
        "session_conflict",
        {"cluster": HOME, "victim": HOME},
    ),
    "copied ID": Form("SharedScaleSetId", _TWO, {}, "scale_set_id_copied", {"cluster": AWAY, "victim": HOME}),
    "orphan": Form(
        "OrphanListener",
        [(f"{HOME} (current listener)", "holds"), (f"{HOME} (orphaned listener)", "refused")],
        {},
        "orphan_listener",
        {"cluster": HOME},
    ),
}


async def in_conflict(folder: Path, form: str = "one group", installation: str = QUICK_START, **options: Any) -> Rig:
    """Return a rig with one of ``FORMS``."""
    chosen = FORMS[form]
    rig = Rig(folder, installation=installation, **chosen.world, **options)
    if chosen.fault:
        await rig.run(SETTLED)
        rig.world.faults.start(chosen.fault, scale_set="linux", **(chosen.where or {}))
    await rig.run(WATCHED)
    return rig
