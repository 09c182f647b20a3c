"""Read the daemon's newest status, from its store or its HTTP API."""

import time
from dataclasses import dataclass
from pathlib import Path
from typing import TYPE_CHECKING

import msgspec

from monitor import __version__
from monitor.cli.options import load_settings
from monitor.model.errors import Permanent, Transient, Unauthorised
from monitor.model.text import plain
from monitor.status.schema import StatusDocument, decode, written_by
from monitor.system.files import read_text
from monitor.system.paths import DEFAULT_FILE, absolute, daemon_config
from monitor.system.yaml_text import YamlError
from monitor.system.yaml_text import load as load_yaml

if TYPE_CHECKING:
    from monitor.model.ports import Store
    from monitor.model.settings import Settings
    from monitor.system.http import HttpResponse
    from monitor.terminal.explain.job_answer import JobAnswer

JOB_TIMEOUT = 60.0
"""Seconds to wait for the answer about a job, for which the daemon asks GitHub."""

_TOKEN = {False: "requires a token; pass one with --token-file", True: "rejected the token in --token-file"}


@dataclass(frozen=True, slots=True)
class Remote:
    """A daemon to read from over HTTP; an empty ``url`` means to read its store.

    Attributes:
        token_file: file with the token; the first line is used.
        ca_file: PEM bundle to trust; None for the system's.
    """

    url: str = ""
    token_file: Path | None = None
    ca_file: Path | None = None

    def headers(self) -> dict[str, str]:
        """Return the headers for every request.

        Raises:
            Permanent: the token can't be read.
        """
        if self.token_file is None:
            return {}
        try:
            lines = read_text(self.token_file).split()
        except OSError as error:
            raise Permanent(f"can't read --token-file {self.token_file}: {error.strerror}") from None
        if not lines or not lines[0].isascii():
            raise Permanent(f"--token-file {self.token_file} doesn't contain a token")
        return {"Authorization": f"Bearer {lines[0]}"}


def newest(config: Path | None, remote: Remote) -> StatusDocument:
    """Return the daemon's newest status document.

    Raises:
        MonitorError: there is none; the message says what to do.
    """
    if remote.url:
        import asyncio

        return asyncio.run(_over_http(remote))
    found, place = _published(daemon_config(config))
    if found is None:
        raise Transient(f"no status in store {place} yet; is the daemon running?")
    return _decoded(found[1], f"the store {place}")


def newest_here(config: Path) -> StatusDocument | None:
    """Return the newest status document in this configuration's SQLite file; None if there is none or another store."""
    path = _state_file(config)
    if not path or not Path(path).exists():
        return None
    from monitor.store.sqlite_file import published

    found = published(path)
    return _decoded(found[1], path) if found else None


def open_store(settings: "Settings") -> "Store":
    """Return the store of this configuration's daemon.

    Raises:
        Permanent: it is a file that does not exist.
    """
    from monitor.store import opening
    from monitor.system.clock import SystemClock

    return opening.open_store(settings.store, settings.fleet.timing, SystemClock(), must_exist=True)


def monitored_settings(config: Path | None) -> "Settings":
    """Return the daemon's configuration with the pools that it has discovered; without them if it has no store yet."""
    settings = load_settings(daemon_config(config))
    if not settings.discovery.enabled or (settings.store.sqlite and not Path(settings.store.sqlite).exists()):
        return settings
    import asyncio

    return asyncio.run(_with_discovered(settings))


async def _with_discovered(settings: "Settings") -> "Settings":
    from monitor.discover.pools import with_pools
    from monitor.store.discovered import read_discovered

    store = open_store(settings)
    try:
        return with_pools(settings, await read_discovered(store))
    finally:
        await store.close()


def age(document: StatusDocument) -> float:
    """Return the age of the document in seconds."""
    return max(0.0, time.time() - document.at)


def _published(config: Path) -> tuple[tuple[float, bytes] | None, str]:
    """Return the newest document with the time when it was written, and the name of its store."""
    path = _state_file(config)
    if path and Path(path).exists():
        from monitor.store.sqlite_file import published

        return published(path), path
    import asyncio

    settings = load_settings(config)
    return asyncio.run(_ask(open_store(settings))), str(settings.store)


def _state_file(config: Path) -> str:
    """Return the SQLite file that a configuration names; empty if that needs ``load_settings``.

    The other sections are not checked: that would take longer than everything else, and the daemon keeps its last valid
        configuration while an operator edits the file.
    """
    try:
        document = load_yaml(config.read_bytes())
    except (OSError, YamlError):
        return ""
    match document:
        case {"clusters": _, "store": {"sqlite": str(written), **others}} if not others:
            return absolute(written, config.absolute().parent)
        case {"clusters": _} if "store" not in document:
            return absolute(DEFAULT_FILE, config.absolute().parent)
    return ""


async def _ask(store: "Store") -> tuple[float, bytes] | None:
    try:
        return await store.published()
    finally:
        await store.close()


async def _over_http(remote: Remote) -> StatusDocument:
    answer = await _get(remote, "/api/v1/status", 10.0)
    if answer.status == 503:
        raise Transient(f"{remote.url} has no status yet: {_reason(answer.body)}")
    if answer.status != 200:
        raise Transient(f"{remote.url} returned HTTP {answer.status}; check that --url points to arc-monitor")
    return _decoded(answer.body, remote.url)


async def ask_about_job(remote: Remote, address: str) -> "JobAnswer":
    """Return a daemon's answer about a job.

    Raises:
        MonitorError: it has none; the message says why.
    """
    from monitor.terminal.explain.job_answer import PATH, JobAnswer

    answer = await _get(remote, PATH, JOB_TIMEOUT, {"job": address})
    if answer.status == 404 and answer.body.strip() == b"Not Found":
        raise Permanent(f"the daemon at {remote.url} is too old to explain jobs; upgrade it")
    if answer.status != 200:
        error = Permanent if answer.status in {400, 404} else Transient
        raise error(f"{remote.url} returned HTTP {answer.status}: {_reason(answer.body)}")
    try:
        return msgspec.json.decode(answer.body, type=JobAnswer)
    except (msgspec.DecodeError, UnicodeDecodeError):
        raise Permanent(f"can't parse the response from {remote.url}; check that --url points to arc-monitor") from None


async def _get(remote: Remote, path: str, seconds: float, params: dict[str, str] | None = None) -> "HttpResponse":
    """Return a daemon's response; raise if it refuses access."""
    from monitor.system.http import HttpClient

    url, headers = remote.url, remote.headers()
    if not url.startswith(("http://", "https://")):
        raise Permanent(f"--url: expected a URL such as http://host:9630, found {url!r}")
    http = HttpClient(url.rstrip("/"), timeout=seconds, ca_file=str(remote.ca_file or ""))
    try:
        answer = await http.request("GET", path, headers=headers, params=params)
    finally:
        await http.close()
    if answer.status == 401:
        raise Unauthorised(f"{url} {_TOKEN[bool(headers)]}")
    if answer.status in {403, 421}:
        raise Unauthorised(f"{url} rejected the request with HTTP {answer.status}: {_reason(answer.body)}")
    return answer


def _reason(body: bytes) -> str:
    """Return the start of an error's body as one line; a proxy may have written it."""
    return " ".join(plain(body[:300].decode(errors="replace")).split()) or "no reason given"


def _decoded(data: bytes, place: str) -> StatusDocument:
    try:
        return decode(data)
    except (msgspec.DecodeError, UnicodeDecodeError):
        by = written_by(data)
        origin = f"It was written by arc-monitor {by}. " if by else ""
        raise Permanent(
            f"this CLI (version {__version__}) can't read the status from {place}. {origin}"
            "Use the same version as the daemon"
        ) from None
