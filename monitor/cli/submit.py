"""Send a request to the leader through the store: show the plan, wait for the answer, and exit with its status."""

import json
import os
import sys
import time
from pathlib import Path
from typing import TYPE_CHECKING

import typer

from monitor.cli.options import BY_CODE, Exit, Output, UsageError, load_settings, print_data
from monitor.model.errors import Refused
from monitor.model.request import Request, RequestState, Verb
from monitor.system.paths import daemon_config

if TYPE_CHECKING:
    from monitor.model.ports import Store
    from monitor.model.settings import Settings

_POLL_INTERVAL = 0.2

TAKEN_UP_WITHIN = 10.0
"""Seconds to wait for a request to be processed if no daemon seems to be running."""

ALIVE = 30.0
"""Maximum age in seconds of the status of a running daemon, which writes it every few seconds."""


LONGEST_ARGUMENT = 2000
"""Longest reason or name in characters, as the store keeps them; a store in Kubernetes has 1 MiB for all requests."""


def duration(text: str, option: str) -> float:
    """Return the seconds in the text of ``option``; raise UsageError if it is not a duration above zero."""
    from monitor.config import parse_duration

    try:
        seconds = parse_duration(text)
    except ValueError as error:
        raise UsageError(f"{option}: {error}") from error
    if seconds <= 0:
        raise UsageError(f"{option}: expected a duration greater than zero, such as 30m or 2h, found {text}")
    return seconds


def act(
    config: Path | None,
    verb: Verb,
    target: str,
    arguments: dict[str, str],
    *,
    yes: bool,
    dry_run: bool,
    output: Output,
    timeout: float,
    by: str = "",
) -> None:
    """Show the plan, ask for confirmation, then send the request."""
    if not dry_run and not yes:
        plan = _wait_for(config, _request(verb, target, arguments, by, dry_run=True), timeout)
        if plan.state is not RequestState.DONE:
            _answer(plan, output)
        typer.echo(plan.answer, err=output is not Output.TABLE)
        confirm()
    ask(config, verb, target, arguments, dry_run=dry_run, output=output, timeout=timeout, by=by)


def ask(
    config: Path | None,
    verb: Verb,
    target: str,
    arguments: dict[str, str],
    *,
    output: Output,
    timeout: float,
    dry_run: bool = False,
    by: str = "",
) -> None:
    """Send the request, wait, print the answer, and exit with its status."""
    request = _request(verb, target, arguments, by, dry_run=dry_run)
    _answer(_wait_for(config, request, timeout), output)


def confirm() -> None:
    """Ask for confirmation on standard error, so that standard output contains only the result.

    Raises:
        Refused: the answer is no, or there is no input.
    """
    typer.echo("Continue? [y/N]: ", nl=False, err=True)
    try:
        answer = sys.stdin.readline() if sys.stdin else ""
    except KeyboardInterrupt:
        typer.echo("\narc-monitor: nothing was changed", err=True)
        raise
    if not answer:
        typer.echo(err=True)
        raise Refused("not-confirmed", "no confirmation received, so nothing was changed. Use --yes to skip the prompt")
    if answer.strip().lower() not in {"y", "yes"}:
        raise Refused("not-confirmed", "nothing was changed")


def _wait_for(config: Path | None, request: Request, timeout: float) -> Request:
    """Submit the request and wait; after an interrupt, report what happens to the request."""
    import asyncio

    settings = load_settings(daemon_config(config))
    try:
        return asyncio.run(_submit(settings, request, timeout))
    except KeyboardInterrupt:
        typer.echo(f"\narc-monitor: stopped waiting. {_pending_note(request)}", err=True)
        raise typer.Exit(Exit.NO_ANSWER) from None


def _pending_note(request: Request) -> str:
    """Describe what happens to a stored request without an answer."""
    if request.dry_run:
        return f"Request {request.id} is a dry run and won't change anything."
    return f"Request {request.id} is still in the store, and the leader will process it. See arc-monitor history."


def operator(given: str = "") -> str:
    """Return the requester: the ``given`` name, the user of ``sudo``, the current user, or ``uid N on HOST``.

    Container images often run with a user id that is not in the passwd file; ``getuser`` raises KeyError then, and
    OSError from Python 3.13 on.

    Raises:
        UsageError: the given name is not a printable line.
    """
    if given:
        if not given.strip() or not given.isprintable():
            raise UsageError(f"--as: expected a name, found {given!r}")
        return given.strip()
    if sudo_user := os.environ.get("SUDO_USER"):
        return sudo_user
    import getpass
    import socket

    try:
        return getpass.getuser()
    except (KeyError, OSError, ImportError):  # ImportError on Windows without USERNAME
        user = f"uid {os.getuid()}" if hasattr(os, "getuid") else "unknown user"
        return f"{user} on {socket.gethostname()}"


def _request(verb: Verb, target: str, arguments: dict[str, str], by: str, *, dry_run: bool) -> Request:
    import secrets

    from monitor.system.log import redact

    for name, text in ({"target": target} | arguments).items():
        if len(text) > LONGEST_ARGUMENT:
            raise UsageError(f"{name}: expected at most {LONGEST_ARGUMENT:,} characters, found {len(text):,}")
    return Request(
        id=f"r-{secrets.token_hex(4)}",
        verb=verb,
        by=redact(operator(by)),
        at=time.time(),
        target=target,
        arguments=arguments | ({"reason": redact(arguments["reason"])} if "reason" in arguments else {}),
        dry_run=dry_run,
    )


async def _submit(settings: "Settings", request: Request, limit: float) -> Request:
    """Store the request and wait for its answer; return its last state after a timeout."""
    from monitor.cli.status_source import open_store

    store = open_store(settings)
    try:
        await store.submit(request)
        return await _wait(store, request, time.monotonic() + limit)
    finally:
        await store.close()


async def _wait(store: "Store", request: Request, deadline: float) -> Request:
    import asyncio

    printed, began = "", time.monotonic()
    while True:
        found = await store.request(request.id) or request
        if found.state in {RequestState.DONE, RequestState.REFUSED} or _scheduled(found) or time.monotonic() > deadline:
            return found
        if found.state is RequestState.NEW and time.monotonic() > began + TAKEN_UP_WITHIN and not await _alive(store):
            return found
        if found.answer and found.answer != printed:
            printed = found.answer
            typer.echo(printed, err=True)
        await asyncio.sleep(_POLL_INTERVAL)


def _found(request: Request) -> dict[str, object]:
    """Return the results of a search as data."""
    names = ("jobs", "sources")
    return {name: json.loads(request.arguments[name]) for name in names if name in request.arguments}


def _scheduled(request: Request) -> bool:
    """Return whether the leader keeps the request until its time; the command does not wait for that."""
    return request.state is RequestState.RUNNING and not request.intent and "at" in request.arguments


async def _alive(store: "Store") -> bool:
    published = await store.published()
    return published is not None and time.time() - published[0] < ALIVE


def _answer(request: Request, output: Output) -> None:
    """Print the answer and exit with its status."""
    if request.state in {RequestState.NEW, RequestState.RUNNING} and not _scheduled(request):
        typer.echo(
            "arc-monitor: timed out waiting for the daemon. Check that it is running and is the leader."
            f" {_pending_note(request)}",
            err=True,
        )
        raise typer.Exit(Exit.NO_ANSWER)
    code = Exit.OK if _scheduled(request) else BY_CODE.get(request.code, Exit.REFUSED)
    if output is Output.TABLE:
        lead = f"arc-monitor: refused ({request.code}): " if request.state is RequestState.REFUSED else ""
        typer.echo(f"{lead}{request.answer}", err=request.state is RequestState.REFUSED)
    else:
        print_data(
            {"request": request.id, "state": request.state, "code": request.code, "answer": request.answer,
             "switches": request.intent.split(), **_found(request)},
            output,
        )  # fmt: skip
    raise typer.Exit(code)
