"""Find the token of the person who runs a command: in a file that they name, that of ``gh``, or in the environment."""

import os
from dataclasses import dataclass
from urllib.parse import urlsplit

from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.auth import GhToken

LOOPBACK = ("127.0.0.1", "localhost", "::1")

_VARIABLES = ("GH_TOKEN", "GITHUB_TOKEN")
_SERVER_VARIABLES = ("GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN")


class EnvironmentToken(GhToken):
    """A token from an environment variable, on a machine where ``gh`` has none."""


@dataclass(frozen=True, slots=True)
class GivenToken:
    """The file of ``--github-token-file``, and the one server that it is for, as ``GitHubUrl.server``."""

    path: str
    server: str


Login = GhToken | GivenToken
"""Credentials of the person who runs a command."""


def is_for(login: Login, url: GitHubUrl) -> bool:
    """Return whether a login may be sent to the server of ``url``."""
    return login.server == url.server if isinstance(login, GivenToken) else login.host == url.host


async def login_for(url: GitHubUrl, given: GivenToken | None) -> Login | None:
    """Return the given token if it is for the server of ``url``, or else the user's own for that server, if any."""
    return given if given is not None and is_for(given, url) else await user_token(url)


async def user_token(url: GitHubUrl) -> GhToken | None:
    """Return the user's token for the host of ``url``; None if there is none."""
    login = await GhToken.of(url)
    variable = token_variable(url)
    return login or (EnvironmentToken(url.host, os.environ[variable].strip()) if variable else None)


def token_variable(url: GitHubUrl) -> str:
    """Return the name of the environment variable with a token for the host of ``url``; empty if there is none.

    The address is untrusted input, so a GitHub Enterprise Server gets a token only if ``GH_HOST`` names it.
    """
    parts, local = urlsplit(url.url), url.host in LOOPBACK
    if parts.scheme != "https" and not local:
        return ""
    named = os.environ.get("GH_HOST", "").lower() in {url.host, parts.netloc.lower()}
    names = _VARIABLES if url.hosted else (*_SERVER_VARIABLES, *_VARIABLES) if named else _VARIABLES if local else ()
    return next((name for name in names if _is_token(os.environ.get(name, "").strip())), "")


def _is_token(text: str) -> bool:
    """Return whether a text can be sent in a header; the error for an invalid header would leak it."""
    return bool(text) and text.isascii() and text.isprintable() and " " not in text
