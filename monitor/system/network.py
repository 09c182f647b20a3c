"""Resolve host names, and find the proxy for an address.

asyncio resolves names in its default thread pool. With unreachable name servers each lookup hangs for up to half a
minute, so the lookups of one region would fill the pool, and every cycle and all other clusters would wait. Lookups
therefore have threads of their own.

Proxies come from the environment (``HTTPS_PROXY``, ``NO_PROXY`` and others), read as by kubectl and ARC.
"""

import asyncio
import ipaddress
import socket
from concurrent.futures import Future
from typing import Any, Final
from urllib.parse import urlsplit
from urllib.request import getproxies_environment, proxy_bypass

from monitor.system.concurrency import start_thread

LOOKUP_TIMEOUT: Final = 2.0
"""Seconds that a lookup may take before the previous result for the name is used."""

_MOST: Final = 4096
"""Most names that are remembered."""

Addresses = list[tuple[Any, ...]]

_pending: dict[tuple[Any, ...], Future[Addresses]] = {}
_known: dict[tuple[Any, ...], Addresses] = {}


async def resolve(
    host: Any,
    port: Any,
    *,
    family: int = 0,
    type: int = 0,  # noqa: A002 - asyncio passes it by this name
    proto: int = 0,
    flags: int = 0,
) -> Addresses:
    """Return the result of ``socket.getaddrinfo``, or its previous result while the name servers do not respond.

    A name is looked up once at a time, so unreachable name servers occupy at most one thread for each name.

    Raises:
        OSError: the name can't be resolved.
    """
    asked = (host, port, family, type, proto, flags)
    running = _pending.get(asked)
    if running is None:
        running = _pending[asked] = start_thread(socket.getaddrinfo, *asked)
        running.add_done_callback(lambda _: _pending.pop(asked, None))
    known = _known.get(asked)
    try:
        async with asyncio.timeout(None if known is None else LOOKUP_TIMEOUT):
            found = await asyncio.wrap_future(running)
    except (TimeoutError, socket.gaierror) as error:
        if known is None or (isinstance(error, socket.gaierror) and error.errno != socket.EAI_AGAIN):
            raise
        return known
    if len(_known) >= _MOST:
        _known.clear()
    _known[asked] = found
    return found


def isolate_lookups() -> None:
    """Let the running event loop resolve names with ``resolve``, for every library that uses the loop."""
    loop = asyncio.get_running_loop()
    if "getaddrinfo" not in vars(loop):
        vars(loop)["getaddrinfo"] = resolve


def environment_proxy(url: str, *, or_any: bool = False) -> str:
    """Return the URL of the proxy for ``url``; empty for none, and for this machine itself, as in Go.

    Args:
        url: full http or https URL.
        or_any: also use ``ALL_PROXY``, as curl does and kubectl does not.
    """
    parts = urlsplit(url)
    proxies = getproxies_environment()
    host, with_port = parts.hostname or "", parts.netloc.rpartition("@")[2]
    if (
        _is_this_machine(host)
        or proxy_bypass(host)
        or proxy_bypass(with_port)
        or _in_excepted_network(host, proxies.get("no", ""))
    ):
        return ""
    proxy = proxies.get(parts.scheme) or (proxies.get("all", "") if or_any else "")
    return f"http://{proxy}" if proxy and "://" not in proxy else proxy


def _is_this_machine(host: str) -> bool:
    try:
        return ipaddress.ip_address(host).is_loopback
    except ValueError:
        return host == "localhost"


def _in_excepted_network(host: str, excepted: str) -> bool:
    """Return whether ``NO_PROXY`` lists a network that contains ``host``; Python itself only compares names."""
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return False
    for each in excepted.split(","):
        try:
            if "/" in each and address in ipaddress.ip_network(each.strip(), strict=False):
                return True
        except ValueError:
            continue
    return False
