"""Change several ConfigMaps in one transaction, although Kubernetes changes only one object at a time.

The desired state is stored in one ConfigMap per pool, one per switch, and one for history. The start of a switch
changes its own ConfigMap and those of its pools; its end changes history too. Either all of these changes happen or
none, even if a process is killed in between or several processes write at the same time. The rule behind this:

**Every change of these ConfigMaps is first written completely to another one, the journal.** The journal is replaced by
compare-and-swap on its ``resourceVersion``, and the change has happened when that one request succeeds. Copying it to
the other ConfigMaps comes later, and any process may do it.

1. *Read.* One list of names and versions shows all ConfigMaps at one moment, including the journal. A recent list is
reused.
2. *Complete.* If the journal's change has not been copied completely, copy it.
3. *Check* epochs, running switches and ids by the rules of ``store.invariants``.
4. *Commit.* Replace the journal by the new change if its version is still the one that was read. Since every change
goes through the journal, an unchanged journal means that the checks are still valid.
5. *Complete* again.

Each change has a serial number, one more than the previous one, and each ConfigMap carries the serial of the change
that last wrote it. A change has been copied to a ConfigMap if the ConfigMap's serial is not lower.

- **Killed before the commit:** nothing has happened. **Killed after it:** the change is valid. Readers apply the
  journal's change to ConfigMaps that lack it; the next writer completes it first, so there is never more than one
  incomplete change.
- **Two processes write at once:** both read the same journal, one commit succeeds, the other one gets 409 and starts
  again.
- **Two processes complete at once:** each write is compare-and-swap; the slower process reads again and finds the work
  done. A process that was suspended finds another version, or an existing ConfigMap, so it never overwrites newer data.
- **The response to the commit is lost:** the change may have happened, or may still happen. Each change has a token,
  and the journal keeps the newest sixteen. After reading again, either our token is there and the change has happened,
  or the journal is unchanged and the same compare-and-swap is sent again, of which only one can succeed.
- **Another program changes a ConfigMap** (a label, an annotation, a manual edit): the serial stays, the version
  changes, and we read again.
- **The journal is deleted manually:** serials continue from the highest one in any ConfigMap.
- **A backup is applied while a process runs:** the serials are lower than those it has read. It keeps the newer content
  and writes it back; otherwise epochs would go back, and an old switch would run again.
"""

import asyncio
import secrets
from collections.abc import Callable, Mapping
from dataclasses import dataclass
from typing import Final

import structlog

from monitor.model.errors import Conflict, MonitorError, Transient
from monitor.store.kubernetes.configmaps import Content, Lost, Reader, Stored

log = structlog.get_logger(__name__)

JOURNAL: Final = "journal"

_SERIAL = "serial"
_TOKENS = "tokens"
_REMEMBERED = 16
_ATTEMPTS = 20
_UNANSWERED = 1
_SEPARATOR = "."


@dataclass(frozen=True, slots=True)
class JournalView:
    """The desired state at one moment, with the journal's change applied.

    Attributes:
        found: the ConfigMaps as stored.
        set_back: the newest content of those that an older copy has replaced.
        change: the journal's change: the new fields of each ConfigMap.
        serial: of the journal's change; 0 if there is none.
        tokens: of the newest changes.
    """

    found: Mapping[str, Stored]
    set_back: Mapping[str, Content]
    change: Mapping[str, Content]
    serial: int
    tokens: tuple[str, ...]

    @property
    def pending(self) -> Mapping[str, Content]:
        """The content to copy: newer content that was replaced, and the rest of the journal's change."""
        late = {name: content for name, content in self.change.items() if self._serial_of(name) < self.serial}
        return {**self.set_back, **late}

    @property
    def contents(self) -> Mapping[str, Content]:
        """Current fields of every ConfigMap except the journal."""
        lying = {name: stored.content for name, stored in self.found.items() if name != JOURNAL}
        return lying | dict(self.pending)

    @property
    def next_serial(self) -> int:
        """The serial of the next change."""
        return 1 + max([self.serial, *(self._serial_of(name) for name in self.found)])

    def _serial_of(self, name: str) -> int:
        stored = self.found.get(name)
        return _serial(self.set_back.get(name) or (stored.content if stored else {}))


Compute = Callable[[JournalView], Mapping[str, Content]]
"""Computes the fields to write, by ConfigMap, from the current state; raises Conflict if the change is not allowed."""


class Journal:
    """Reads and changes all ConfigMaps whose names are ``desired`` as one unit."""

    def __init__(self, reader: Reader, desired: Callable[[str], bool]) -> None:
        self._reader = reader
        self._desired = lambda name: name == JOURNAL or desired(name)
        self._writing = asyncio.Lock()
        self._newest: dict[str, Stored] = {}
        self._outdated = False
        self._committed_at: float | None = None

    async def view(self, *, fresh: bool = False) -> JournalView:
        """Return the current desired state.

        A successful commit proves that no other process had changed it, so it counts as a reading.
        """
        found = await self._reader.select(self._desired, fresh=fresh, proved_at=self._committed_at)
        return _view(found, self._set_back(found))

    async def repair(self) -> None:
        """Write back newer content if the last read found that an older copy has replaced it; raise as ``change``."""
        if self._outdated:
            await self.change(lambda _: {})

    def _set_back(self, found: Mapping[str, Stored]) -> Mapping[str, Content]:
        """Return the newest content of the ConfigMaps whose serial is lower than the one read before."""
        known, self._newest = self._newest, dict(found)
        older = {
            name: before
            for name, stored in found.items()
            if (before := known.get(name, stored)) is not stored and _serial(before.content) > _serial(stored.content)
        }
        self._newest |= older
        self._outdated = bool(older)
        return {name: before.content for name, before in older.items() if name != JOURNAL}

    async def change(self, compute: Compute) -> None:
        """Write the result of ``compute`` completely or not at all.

        Raises:
            Conflict: raised by ``compute``; nothing has changed.
            Transient: the store is unreachable, or too many write conflicts. Read again to find out
                whether the change has happened; it may still happen while the request is in progress.
            MonitorError: it can't be written; nothing has changed.
        """
        token = secrets.token_hex(8)
        unanswered = 0
        async with self._writing:
            for attempt in range(_ATTEMPTS):
                try:
                    if await self._try(token, compute, fresh=attempt > 0):
                        return await self._carry_over()
                except Transient:
                    unanswered += 1
                    if unanswered > _UNANSWERED:
                        raise
        raise Transient(f"store {self._reader.objects.where}: too many write conflicts")

    async def _try(self, token: str, compute: Compute, *, fresh: bool) -> bool:
        """Try to commit once; return False if another process was faster.

        The first attempt may use cached data, as the commit fails if they are outdated. That saves a slow API server a
        request for each change. A Conflict must be based on current data.
        """
        view = await self.view(fresh=fresh)
        if token in view.tokens:
            return True
        try:
            await self._complete(view)
            await self._commit(view, token, compute(view))
        except Lost:
            return False
        except Conflict:
            if fresh:
                raise
            return False
        return True

    async def _carry_over(self) -> None:
        try:
            await self._complete(await self.view())
        except MonitorError as error:
            self._committed_at = None
            log.info("journal not fully applied; the next write will finish it", reason=str(error))

    async def _commit(self, view: JournalView, token: str, puts: Mapping[str, Content]) -> None:
        serial = str(view.next_serial).encode()
        content: dict[str, bytes] = {_SERIAL: serial, _TOKENS: " ".join((token, *view.tokens)[:_REMEMBERED]).encode()}
        for name, fields in puts.items():
            content |= {f"{name}{_SEPARATOR}{key}": value for key, value in fields.items()}
            content[f"{name}{_SEPARATOR}{_SERIAL}"] = serial
        self._committed_at = None
        await self._reader.write(JOURNAL, view.found.get(JOURNAL), content)
        self._committed_at = self._reader.now()

    async def _complete(self, view: JournalView) -> None:
        if view.set_back:
            log.warning("overwrote an outdated copy of the state; stop all replicas before restoring a backup",
                        objects=sorted(view.set_back))  # fmt: skip
        for name, content in view.pending.items():
            await self._reader.write(name, view.found.get(name), content)


def _view(found: Mapping[str, Stored], set_back: Mapping[str, Content]) -> JournalView:
    journal = found.get(JOURNAL)
    if journal is None:
        return JournalView(found, set_back, {}, 0, ())
    change: dict[str, dict[str, bytes]] = {}
    for key, value in journal.content.items():
        name, parted, field = key.partition(_SEPARATOR)
        if parted:
            change.setdefault(name, {})[field] = value
    return JournalView(found, set_back, change, _number(journal.text(_SERIAL)), tuple(journal.text(_TOKENS).split()))


def _serial(content: Content) -> int:
    return _number(content.get(_SERIAL, b"").decode())


def _number(text: str) -> int:
    return int(text) if text.isascii() and text.isdigit() else 0
