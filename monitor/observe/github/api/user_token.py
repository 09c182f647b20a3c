"""Find the token of the person who runs a command: that of ``gh``, or one in the environment."""

import os
from urllib.parse import urlsplit

from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.auth import GhToken

LOOPBACK = ("127.0.0.1", "localhost", "::1")

_VARIABLES = ("GH_TOKEN", "GITHUB_TOKEN")
_SERVER_VARIABLES = ("GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN")


class EnvironmentToken(GhToken):
    """A token from an environment variable, on a machine where ``gh`` has none."""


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
