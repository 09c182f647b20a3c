"""The archive in the management cluster: one ConfigMap ``archive-<key>`` for each part.

Older versions ignore these names. Parts are large and seldom read, so they bypass the cache of the other ConfigMaps.
"""

from typing import Final

from monitor.store.kubernetes.configmaps import Objects

PREFIX: Final = "archive-"
_PART: Final = "part.z"


async def read_part(objects: Objects, key: str) -> bytes | None:
    """Return one part; None if there is none."""
    found = await objects.get(PREFIX + key)
    return found.content.get(_PART) if found else None


async def read_parts(objects: Objects) -> dict[str, bytes]:
    """Return all parts by key."""
    keys = sorted(name.removeprefix(PREFIX) for name in await objects.versions() if name.startswith(PREFIX))
    return {key: data for key in keys if (data := await read_part(objects, key)) is not None}


async def write_part(objects: Objects, key: str, data: bytes) -> None:
    """Replace one part; raise ``Lost`` if another process writes it at the same time."""
    before = await objects.get(PREFIX + key)
    await (objects.replace(before, {_PART: data}) if before else objects.create(PREFIX + key, {_PART: data}))
