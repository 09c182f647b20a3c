"""Read a configuration file, report all of its errors at once, and apply a changed one at run time."""

import copy
import hashlib
import json
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

from pydantic import ValidationError

from monitor.config.checks import broken, empty_keys, fractions, variables
from monitor.config.problems import flaw_of, printed
from monitor.config.schema import Root
from monitor.config.settings import settings_of
from monitor.config.units import format_duration
from monitor.config.yaml_positions import Document, Flaw, Loc, Place, read
from monitor.model.errors import ConfigError, Permanent
from monitor.model.fleet import Pool
from monitor.model.settings import Settings
from monitor.model.switch import Intent, Phase
from monitor.system.yaml_text import MAX_BYTES

_ROUNDS = 10

_OWN = "x-"
"""Prefix of top-level keys that are reserved for the operator."""


def load(path: str | Path) -> Settings:
    """Return the configuration in the file at ``path``. Files that it names (tokens, keys, kubeconfigs) are not opened.

    Raises:
        ConfigError: the file can't be read or has errors; contains all of them.
    """
    source = str(path)
    try:
        with Path(path).open("rb") as file:
            content = file.read(MAX_BYTES + 1)
    except OSError as error:
        raise _error(source, [Flaw(Place(1, 1), (), f"can't read the file: {error.strerror or error}")]) from None
    return replace(parse(content, source), digest=digest_of(content))


def parse(text: str | bytes, source: str) -> Settings:
    """Return the configuration in ``text``; ``source`` is its path, for messages and relative paths.

    Raises:
        ConfigError: the text has errors; contains all of them in file order.
    """
    document = read(text)
    flaws = list(document.flaws)
    root: Root | None = None
    if document.value is None and not flaws:
        flaws.append(Flaw(Place(1, 1), (), "the file is empty; run 'arc-monitor config example' for a starting point"))
    elif isinstance(document.value, dict):
        # As in Compose files, these hold anchors for other sections.
        document.value = {key: value for key, value in document.value.items() if not key.startswith(_OWN)}
        root, more = _validate(document)
        flaws += [*variables(document), *more]
    elif not flaws:
        flaws.append(Flaw(Place(1, 1), (), "expected a mapping with the keys github, clusters and pools"))
    if flaws or root is None:
        raise _error(source, flaws)
    return replace(settings_of(root, source), parts=parts_of(root), warnings=(*empty_keys(document), *fractions(root)))


def json_schema() -> dict[str, Any]:
    """Return the JSON schema of the file, for editors and checks before a rollout."""
    schema = Root.model_json_schema()
    for name, section in schema["properties"].items():
        if "$ref" in section:
            words = ["off", False, None] if name == "status_page" else [None]
            section["anyOf"] = [{"$ref": section.pop("$ref")}, {"enum": words}]
    schema["patternProperties"] = {f"^{_OWN}": {}}
    return {"$schema": "https://json-schema.org/draft/2020-12/schema", "title": "arc-monitor configuration"} | {
        key: value for key, value in schema.items() if key != "title"
    }


def _validate(document: Document) -> tuple[Root | None, list[Flaw]]:
    """Return the validated sections, and all errors.

    If some keys are invalid, the rules across sections are applied to the rest, so that one run reports everything.
    Errors in parts from which something was removed are ignored, as they may be consequences.
    """
    try:
        root = Root.model_validate(document.value)
    except ValidationError as error:
        flaws = [flaw for each in error.errors() if (flaw := flaw_of(each, document))]
        rest, taken = _usable(document.value, error)
        if rest:
            above = {loc[:length] for loc in taken for length in range(len(loc))}
            flaws += [flaw for flaw in broken(rest, document) if flaw.loc not in above and not _within(flaw.loc, taken)]
        return None, flaws
    flaws = list(broken(root, document))
    return (None if flaws else root), flaws


def _usable(value: Any, error: ValidationError) -> tuple[Root | None, set[Loc]]:
    """Return what is valid after the invalid parts were removed, and their locations."""
    rest, taken = copy.deepcopy(value), set[Loc]()
    for _ in range(_ROUNDS):
        for each in error.errors():
            cut = _cut(each["loc"], missing=each["type"] == "missing")
            if not cut:
                return None, taken
            taken.add(cut)
            _remove(rest, cut)
        try:
            return Root.model_validate(rest), taken
        except ValidationError as again:
            error = again
    return None, taken


def _cut(loc: Loc, *, missing: bool) -> Loc:
    """Return what to remove for an error at ``loc``.

    That is the key itself, the section that lacks a required key, or the list that contains an invalid item.
    """
    cut = tuple(part for part in loc if part != "[key]")
    cut = cut[:-1] if missing else cut
    while cut and isinstance(cut[-1], int):
        cut = cut[:-1]
    return cut


def _remove(value: Any, loc: Loc) -> None:
    for part in loc[:-1]:
        match value:
            case dict() if part in value:
                value = value[part]
            case list() if isinstance(part, int) and part < len(value):
                value = value[part]
            case _:
                return
    if isinstance(value, dict):
        value.pop(loc[-1], None)


def _within(loc: Loc, taken: set[Loc]) -> bool:
    return any(loc[:length] in taken for length in range(1, len(loc) + 1))


def _error(source: str, flaws: list[Flaw]) -> ConfigError:
    return ConfigError(printed(source, flaws))


OPENED_ONCE = ("store", "web", "webhook", "recording", "tracing")
"""Sections that keep their values until a restart."""


class ConfigFile:
    """Detects changes of the file at ``path``; in a mounted ConfigMap the link changes.

    A change counts once two checks in a row find the same content, as the file may be half written.

    Args:
        path: of the file.
        taken: digest of the content that was read (``Settings.digest``); the file may have changed since.
    """

    def __init__(self, path: str, taken: bytes) -> None:
        self._path = Path(path)
        self._taken = self._seen = taken

    def changed(self) -> bool:
        """Return whether there is complete new content; each change is reported once."""
        before, self._seen = self._seen, self._digest()
        if self._seen == self._taken or self._seen != before:
            return False
        self._taken = self._seen
        return True

    def taken(self) -> None:
        """Mark the current content as read."""
        self._taken = self._seen = self._digest()

    def _digest(self) -> bytes:
        try:
            return digest_of(self._path.read_bytes())
        except OSError:
            return b""


def digest_of(content: bytes) -> bytes:
    """Return the digest that identifies a configuration file's content."""
    return hashlib.sha256(content).digest()


SHARED = frozenset({"github", "clusters", "pools", "discovery", "defaults", "timing", "thresholds", "automation"})
"""Sections that must be the same in all replicas."""

_BY_NAME = ("github", "clusters", "pools")
_OF_THE_MACHINE = ("_file", "_files", "kubeconfig", "context", "in_cluster")


def parts_of(root: Root) -> Mapping[str, str]:
    """Return a short digest of each shared part, by key (``pools.linux``, ``timing``), without default values.

    Paths and access to clusters are left out, as each machine may have its own.
    """
    parts: dict[str, object] = {}
    for section, value in root.model_dump(mode="json", include=set(SHARED), exclude_defaults=True).items():
        if section in _BY_NAME:
            parts |= {f"{section}.{name}": _portable(part) for name, part in value.items()}
        elif part := _portable(value):
            parts[section] = part
    return {key: digest_of(json.dumps(part, sort_keys=True).encode()).hex()[:8] for key, part in parts.items()}


def _portable(value: Any) -> Any:
    match value:
        case dict():
            return {key: _portable(one) for key, one in value.items() if not key.endswith(_OF_THE_MACHINE)}
        case list():
            return [_portable(one) for one in value]
        case _:
            return value


def differences(own: Mapping[str, str], leaders: Mapping[str, str]) -> tuple[str, ...]:
    """Return how a replica's configuration differs from the leader's, given the parts of both."""
    return (
        *(f"{key} is only configured on the leader" for key in sorted(leaders.keys() - own.keys())),
        *(f"{key} is not configured on the leader" for key in sorted(own.keys() - leaders.keys())),
        *(f"{key} is different" for key in sorted(own.keys() & leaders.keys()) if own[key] != leaders[key]),
    )


def applicable(running: Settings, wanted: Settings) -> tuple[Settings, tuple[str, ...]]:
    """Return the part of ``wanted`` that can be applied now, and the keys that need a restart.

    The store, tracing and server sockets are opened once. ``timing.lease`` must be the same in all replicas.

    Raises:
        Permanent: the keys that need a restart do not match the new ones.
    """
    kept = [key for key in OPENED_ONCE if getattr(running, key) != getattr(wanted, key)]
    timing, now = wanted.fleet.timing, running.fleet.timing
    if timing.lease != now.lease:
        kept.append("timing.lease")
        if timing.poll + 2 * timing.request_timeout > now.lease:
            raise Permanent(
                f"{wanted.source}: poll + 2 x request_timeout exceeds the current timing.lease"
                f" ({format_duration(now.lease)}), which only changes on restart. Restart the daemon, or revert the"
                " change"
            )
        timing = replace(timing, lease=now.lease, quiet_start=now.quiet_start)  # quiet_start depends on lease
    return replace(
        wanted,
        store=running.store,
        web=running.web,
        webhook=running.webhook,
        recording=running.recording,
        tracing=running.tracing,
        fleet=replace(wanted.fleet, timing=timing),
        connections={
            name: replace(access, webhook=bool(running.webhook.secret_file))
            for name, access in wanted.connections.items()
        },
    ), tuple(kept)


def awaited(running: Settings, wanted: Settings, switches: tuple[Intent, ...]) -> str:
    """Return why ``wanted`` has to wait: it would remove or change the pools of a running switch; empty if it need not.

    Policies may change during a switch, but not the clusters, gates and connections of its pools.
    """
    # A switch that waits for an operator, or can't be rolled back, ends only when its member is removed.
    for switch in (one for one in switches if one.phase not in {Phase.NEEDS_HUMAN, Phase.ROLLING_BACK}):
        for name in switch.pools:
            pool, other = running.fleet.pools.get(name), wanted.fleet.pools.get(name)
            if pool is not None and (other is None or _place(pool, running) != _place(other, wanted)):
                return f"switch {switch.id} is in progress for pool {name}"
    return ""


def _place(pool: Pool, settings: Settings) -> tuple[object, ...]:
    access = settings.connections.get(pool.connection)
    return pool.connection, pool.organization, pool.members, pool.canary_repositories, access
