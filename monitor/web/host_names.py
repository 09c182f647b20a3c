"""Find the names of this machine. A website can't use them, so requests for them are not DNS rebinding."""

import asyncio
import socket
from collections.abc import Callable
from ipaddress import ip_address
from pathlib import Path

from monitor.model.ports import Clock
from monitor.system.files import read_text

HOSTS_FILE = Path("/etc/hosts")

KEEP_FOR = 60.0
"""Seconds before the names are looked up again, because any local client can ask for them."""


def machine_names(hosts_file: Path = HOSTS_FILE) -> frozenset[str]:
    """Return the host name, its fully qualified form, and the names of loopback addresses in the hosts file.

    This may wait for a name server. The name in a request is never resolved: its owner would choose the answer.
    """
    names = {socket.gethostname(), socket.getfqdn()}
    try:
        lines = read_text(hosts_file).splitlines()
    except OSError:
        lines = []
    for line in lines:
        fields = line.partition("#")[0].split()
        if fields and _is_loopback(fields[0]):
            names.update(fields[1:])
    return frozenset(name.lower().rstrip(".") for name in names)


def _is_loopback(address: str) -> bool:
    try:
        return ip_address(address).is_loopback
    except ValueError:
        return False


class OwnNames:
    """A cache of the machine's names that does not block the event loop."""

    def __init__(self, clock: Clock, look_up: Callable[[], frozenset[str]]) -> None:
        self._clock = clock
        self._look_up = look_up
        self._lock = asyncio.Lock()
        self._names = frozenset[str]()
        self._read_at: float | None = None

    async def get(self) -> frozenset[str]:
        """Return the names, in lower case."""
        async with self._lock:
            if self._read_at is None or self._clock.now() - self._read_at >= KEEP_FOR:
                self._names = await asyncio.to_thread(self._look_up)
                self._read_at = self._clock.now()
            return self._names
