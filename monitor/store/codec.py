"""Convert model values to JSON and back, and recorded frames to differences.

Unknown fields, written by a newer version, are skipped, and missing fields get their default, so different versions can
run at the same time during a rollout.

A fleet in steady state returns the same values in every poll, with a later time. Each field of each observation is
therefore a separate part: it is written only if its bytes have changed, otherwise only the new time is. A key frame
contains everything, and reading starts at one.
"""

import hashlib
import struct
import zlib
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import fields, replace
from itertools import chain
from sys import intern
from typing import Any, Final, TypeVar, cast, get_type_hints

import msgspec

from monitor.model.board import Frame, ObserverObservation, Snapshot
from monitor.model.errors import Permanent
from monitor.model.flow import NO_LEDGER, Ledger, StartTimes
from monitor.model.github import GitHubObservation, StatusObservation
from monitor.model.kubernetes import OLDER_CAUSE, ClusterObservation, ListenerExit, ListenerPod
from monitor.model.losses import LostJobs
from monitor.model.private_lines import PrivateLines
from monitor.model.signal import Answer, Signal
from monitor.model.status import Status
from monitor.model.switch import Intent, Pause, Phase, PoolState, Routine, SwitchKind
from monitor.model.verdict import Decision
from monitor.store.older_switches import with_values

T = TypeVar("T")

_DECODERS: dict[type[Any], msgspec.json.Decoder[Any]] = {}


def encode(value: Any) -> str:
    """Return ``value``, one of the model's dataclasses, as JSON.

    Raises:
        Permanent: it could not be read back (an infinite time, a value of the wrong type), so it is not stored.
    """
    kind = type(value)
    try:
        data = msgspec.json.encode(_with_older_kind(value), enc_hook=_plain)
        _decoder(kind).decode(data)
    except (TypeError, ValueError) as error:
        raise Permanent(f"can't store {kind.__name__}: {error}") from error
    return data.decode()


def decode(kind: type[T], text: str) -> T:
    """Return the value of type ``kind`` that ``encode`` wrote as ``text``.

    Raises:
        Permanent: the text is invalid.
    """
    try:
        value: T = _decoder(kind).decode(text)
    except ValueError as error:
        raise Permanent(
            f"can't decode a stored {kind.__name__} ({error}); a newer version may have written it"
        ) from error
    return _with_newer_kind(cast("T", with_values(value)) if isinstance(value, Intent) else value)


_ROUTINE_KINDS = {routine.value: routine.kind for routine in Routine}


def _with_older_kind(value: T) -> T:
    """Return a routine switch as a switchover, which versions without overflows can read. Its code identifies it."""
    if not isinstance(value, Intent) or _ROUTINE_KINDS.get(value.code) is not value.kind:
        return value
    return cast("T", replace(value, kind=SwitchKind.SWITCHOVER))


def _with_newer_kind(value: T) -> T:
    """Undo ``_with_older_kind``."""
    if not isinstance(value, Intent) or value.kind is not SwitchKind.SWITCHOVER or value.code not in _ROUTINE_KINDS:
        return value
    return cast("T", replace(value, kind=_ROUTINE_KINDS[value.code]))


def _decoder(kind: type[Any]) -> msgspec.json.Decoder[Any]:
    if kind not in _DECODERS:
        _DECODERS[kind] = msgspec.json.Decoder(kind)
    return _DECODERS[kind]


def _plain(value: Any) -> Any:
    if isinstance(value, Mapping):
        return dict(value)
    if isinstance(value, PrivateLines):
        return None  # recordings are shared, as in a bug report
    raise TypeError(f"{type(value).__name__} is not JSON serialisable")


_KINDS: Mapping[str, type[Any]] = {
    "cluster": ClusterObservation,
    "github": GitHubObservation,
    "status": StatusObservation,
    "pool": PoolState,
    "switch": Intent,
    "pause": Pause,
    "decided": Decision,
}
_NAMES = {kind: tuple(each.name for each in fields(kind) if each.init) for kind in _KINDS.values()}
_FRAME_DECODERS = {
    kind: {name: msgspec.msgpack.Decoder(get_type_hints(kind)[name]) for name in names}
    for kind, names in _NAMES.items()
}
_DERIVED = {Phase.SUSPECT, Phase.CONFIRMED, Phase.PROPOSED}
"""Phases that are shown in a status but not stored, as they follow from the verdicts."""


class _Delta(msgspec.Struct, array_like=True):
    """One stored frame.

    Attributes:
        observer: state of the monitor itself and its clock.
        changed: changed fields, by the value's key (``cluster/eu-west``) and the field's name.
        seen: time of each observation that is newer than in the previous frame.
        gone: keys of values that no longer exist.
    """

    at: float
    observer: ObserverObservation
    changed: dict[str, dict[str, msgspec.Raw]]
    seen: dict[str, float]
    gone: list[str]


_DELTAS = msgspec.msgpack.Decoder(_Delta)
_PODS: Final = "listener_pods"
_DIGEST: Final = 8
_ARRAY_OF_FIVE, _MAP = b"\x95", struct.Struct(">BI")
"""MessagePack headers of the delta, and of a map (0xdf and the number of its entries)."""


class FrameWriter:
    """Encodes statuses as frames. It keeps only a digest of each field."""

    def __init__(self) -> None:
        self._values: dict[str, Any] = {}
        self._digests: dict[str, bytes] = {}
        self._lost_jobs: LostJobs | None = None

    def key_frame(self, status: Status) -> bytes:
        """Return a frame that does not depend on earlier ones."""
        self._values, self._digests, self._lost_jobs = {}, {}, status.snapshot.observer.lost_jobs
        # A replay that begins here continues from these, as a new process does.
        flows = ((name, flow.ledger(status.at)) for name, flow in status.assessment.flows.items())
        ledgers = {name: ledger for name, ledger in flows if ledger != NO_LEDGER}
        return self._frame(status, replace(status.snapshot.observer, ledgers=ledgers))

    def frame(self, status: Status) -> bytes:
        """Return the changes since the last frame of this writer."""
        observer = status.snapshot.observer
        before, self._lost_jobs = self._lost_jobs, observer.lost_jobs
        changed = None if observer.lost_jobs == before else observer.lost_jobs
        # Data inherited from earlier processes never changes; each key frame has it.
        return self._frame(status, replace(observer, starts={}, ledgers={}, lost_jobs=changed))

    def _frame(self, status: Status, observer: ObserverObservation) -> bytes:
        # The digests use the same keys, ten thousand for a large fleet; interning stores each key once.
        before, values = self._values, {intern(key): value for key, value in _values(status, self._values)}
        changed: Iterable[bytes] = self._changed(before, values)
        # A key frame of a large fleet is too large to be in memory uncompressed.
        many = len(values) if not before else len(changed := [*changed])
        packer = zlib.compressobj(1)
        parts = [packer.compress(part) for part in chain(_delta_until_changed(status.at, observer, many), changed)]
        seen = {key: value.at for key, value in values.items() if _seen_again(before.get(key), value)}
        gone = [key for key in before if key not in values]
        for key in gone:
            self._digests.pop(key, None)
        self._values = values
        parts += (packer.compress(_packed(seen)), packer.compress(_packed(gone)), packer.flush())
        return b"".join(parts)

    def _changed(self, before: Mapping[str, Any], values: Mapping[str, Any]) -> Iterator[bytes]:
        """Yield the entries of ``_Delta.changed`` one by one."""
        for key, value in values.items():
            last = before.get(key)
            if value is not last and (found := self._fields(key, last, value)):
                yield _packed(key) + _packed(found)

    def _fields(self, key: str, last: Any, value: Any) -> dict[str, msgspec.Raw]:
        """Return the fields that differ from the last written ones."""
        known, digests, found = self._digests.get(key, b""), bytearray(), {}
        for name in _NAMES[type(value)]:
            if name == "at":
                continue
            field = getattr(value, name)
            digest = was = known[len(digests) : len(digests) + _DIGEST]
            # The same tuple object can't have changed.
            if not (was and isinstance(field, tuple) and field is getattr(last, name, None)):
                data = _packed(_with_older_causes(field) if name == _PODS else _without_times(field))
                digest = hashlib.blake2b(data, digest_size=_DIGEST).digest()
                if digest != was:
                    found[name] = msgspec.Raw(data)
            digests += digest
        self._digests[key] = bytes(digests)
        return found


class FrameReader:
    """Decodes frames; they must come in order, starting with a key frame."""

    def __init__(self) -> None:
        self._fields: dict[str, dict[str, Any]] = {}
        self._values: dict[str, Any] = {}
        self._seen: dict[str, float] = {}
        self._starts: Mapping[str, StartTimes] = {}
        self._ledgers: Mapping[str, Ledger] = {}
        self._lost_jobs: LostJobs | None = None

    def read(self, data: bytes) -> Frame:
        """Return the next frame.

        Raises:
            Permanent: it is damaged, or was written by an unknown version.
        """
        try:
            delta = _DELTAS.decode(zlib.decompress(data))
            for key in delta.gone:
                self._fields.pop(key, None)
                self._values.pop(key, None)
            self._seen.update(delta.seen)
            for key, found in delta.changed.items():
                kind = _KINDS[key.partition("/")[0]]
                decoders = _FRAME_DECODERS[kind]
                known = {name: decoders[name].decode(raw) for name, raw in found.items() if name in decoders}
                if known.get(_PODS):
                    known[_PODS] = _with_newer_causes(known[_PODS])
                self._fields.setdefault(key, {}).update(known)
            for key in {*delta.changed, *delta.seen}:
                self._values[key] = self._build(key)
        except (zlib.error, msgspec.DecodeError, KeyError, TypeError, ValueError) as error:
            raise Permanent(f"can't decode frame: {error}") from error
        self._starts = delta.observer.starts or self._starts
        self._ledgers = delta.observer.ledgers or self._ledgers
        self._lost_jobs = delta.observer.lost_jobs or self._lost_jobs
        observer = replace(delta.observer, starts=self._starts, ledgers=self._ledgers, lost_jobs=self._lost_jobs)
        return replace(self._frame(delta.at, observer), repeats=not delta.changed and not delta.gone)

    def _build(self, key: str) -> Any:
        kind, parts = _KINDS[key.partition("/")[0]], dict(self._fields[key])
        if "at" in _NAMES[kind]:
            parts["at"] = self._seen[key]
            for name, value in parts.items():
                if isinstance(value, Signal):
                    parts[name] = replace(value, at=parts["at"])
        return with_values(Intent(**parts)) if kind is Intent else kind(**parts)

    def _frame(self, at: float, observer: ObserverObservation) -> Frame:
        of: dict[str, dict[str, Any]] = {kind: {} for kind in _KINDS}
        for key, value in self._values.items():
            kind, _, name = key.partition("/")
            of[kind][name] = value
        snapshot = Snapshot(at, observer, of["cluster"], of["github"], of["status"].get(""))
        switches = tuple(sorted(of["switch"].values(), key=lambda intent: (intent.created_at, intent.id)))
        return Frame(snapshot, of["pool"], switches, tuple(of["pause"].values()), of["decided"])


def _values(status: Status, before: Mapping[str, Any]) -> Iterator[tuple[str, Any]]:
    """Yield everything that a frame contains, by key; unchanged values may be the same objects as in ``before``."""
    snapshot = status.snapshot
    yield from ((f"cluster/{name}", value) for name, value in snapshot.clusters.items())
    yield from ((f"github/{name}", value) for name, value in snapshot.github.items())
    if snapshot.status is not None:
        yield "status/", snapshot.status
    yield from ((f"pool/{name}", _stored(state)) for name, state in status.pools.items())
    yield from (
        (f"switch/{intent.id}", intent) for intent in {**_by_id(status.switches), **_by_id(status.running)}.values()
    )
    yield from ((f"pause/{pause.pool}", pause) for pause in status.pauses)
    for name, decision in status.decisions.items():
        key = f"decided/{name}"
        same = key in before and _decision_key(before[key]) == _decision_key(decision)
        yield key, before[key] if same else replace(decision, evidence=(), hints=(), advice="", command="")


def _by_id(intents: tuple[Intent, ...]) -> dict[str, Intent]:
    return {intent.id: intent for intent in intents}


def _stored(state: PoolState) -> PoolState:
    return replace(state, phase=Phase.STABLE) if state.phase in _DERIVED else state


def _decision_key(decision: Decision) -> tuple[object, ...]:
    """Return what makes two decisions differ for a reader; their texts contain counters of seconds."""
    codes = tuple(block.code for block in decision.blocks)
    relief = decision.relief and _decision_key(decision.relief)
    return decision.kind, decision.code, decision.source, decision.target, codes, decision.proposal, relief


def _without_times(value: Any) -> Any:
    """Return a signal without its times; other values unchanged."""
    if not isinstance(value, Signal):
        return value
    return replace(value, at=0.0, took=0.0, detail="" if value.answer is Answer.OK else value.detail)


def _with_older_causes(pods: tuple[ListenerPod, ...] | None) -> tuple[ListenerPod, ...] | None:
    """Return pods in a form that version 1 can read: unknown exit causes are stored next to an older equivalent."""

    def older(exit_info: ListenerExit) -> ListenerExit:
        known = OLDER_CAUSE.get(exit_info.cause)
        return exit_info if known is None else replace(exit_info, cause=known, newer_cause=exit_info.cause)

    return pods and tuple(replace(pod, exits=tuple(map(older, pod.exits))) if pod.exits else pod for pod in pods)


def _with_newer_causes(pods: tuple[ListenerPod, ...]) -> tuple[ListenerPod, ...]:
    """Undo ``_with_older_causes``."""

    def newer(exit_info: ListenerExit) -> ListenerExit:
        return replace(exit_info, cause=exit_info.newer_cause, newer_cause=None) if exit_info.newer_cause else exit_info

    return tuple(replace(pod, exits=tuple(map(newer, pod.exits))) if pod.exits else pod for pod in pods)


def _delta_until_changed(at: float, observer: ObserverObservation, many: int) -> Iterator[bytes]:
    """Yield a ``_Delta`` up to its ``many`` changed values."""
    yield _ARRAY_OF_FIVE
    yield _packed(at)
    yield _packed(observer)
    yield _MAP.pack(0xDF, many)


def _seen_again(before: Any, value: Any) -> bool:
    at = getattr(value, "at", None)
    return value is not before and at is not None and (before is None or at != before.at)


def _packed(value: Any) -> bytes:
    return msgspec.msgpack.encode(value, enc_hook=_plain)
