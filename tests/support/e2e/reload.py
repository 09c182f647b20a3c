"""Changed settings for a reload."""

import json
from typing import Any

from support.e2e.rig import Rig

from monitor.config import parse


def without(rig: Rig, cluster: str) -> dict[str, Any]:
    """The sections of a fleet that lost a cluster."""
    document: Any = rig.document()
    clusters = {name: value for name, value in document["clusters"].items() if name != cluster}
    pools = {
        name: {**pool, "members": [member for member in pool["members"] if member["cluster"] != cluster]}
        for name, pool in document["pools"].items()
    }
    return {"clusters": clusters, "pools": pools, "defaults": {"mode": "observe"}}


def replaced(rig: Rig, **sections: Any) -> None:
    """Request a reload with these sections in place of the rig's own."""
    document = {**rig.document(), **sections}
    rig.daemon.apply_settings(parse(json.dumps(document), str(rig.folder / "config.yaml")))
