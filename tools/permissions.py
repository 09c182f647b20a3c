"""Generate the page with the minimum GitHub permissions for each use, from the code that requests them."""

from dataclasses import dataclass, replace

from monitor.model.settings import GitHubAccess
from monitor.model.urls import GitHubUrl
from monitor.observe.github.auth import needed

HEAD = """\
# Permissions at GitHub, by use

The minimum permissions of a GitHub App's installation, or of a fine-grained token, for each use: the name in GitHub's
API and, in brackets, on its pages. The daemon itself requests even narrower tokens: it reads with a token that can't
write ([requests to GitHub](github.md)).

A test runs each use of an organisation with a simulated GitHub that checks permissions as GitHub does: with these
permissions it works, and without any one of them a check of `arc-monitor check` fails and names it
(`tests/e2e/test_permissions.py`).

| use | mode | permissions | check that fails without the first |
|---|---|---|---|
"""
END = """
`actions` and `metadata` are needed only with `sentinel_repositories` or webhooks. Give them for all repositories:
credentials for selected ones [may see only a part of a group's list](github.md#permissions). In addition:

| for | permission |
|---|---|
| a pool's `canary_workflow` | `actions=write` on its repository |
| `rescue: auto`, and `arc-monitor stranded --rescue` | `actions=write` on the repositories whose jobs are re-run |
| an enterprise's runner groups | `manage_runners:enterprise` of a classic token; GitHub accepts no other kind |
| a classic token instead | `admin:org` for an organisation; `repo` for a repository and private sentinels |

GitHub has no API for the permissions of a fine-grained token. Whether it may write variables stays `unknown` in
`arc-monitor check`, because only a write would show it. For runner groups the check creates a registration token and
does not use it."""
NAMES = {
    "organization_self_hosted_runners": "organisation, Self-hosted runners",
    "administration": "repository, Administration",
    "organization_actions_variables": "organisation, Variables",
    "actions_variables": "repository, Variables",
    "actions": "repository, Actions",
    "metadata": "repository, Metadata",
}


@dataclass(frozen=True)
class _Use:
    text: str
    access: GitHubAccess
    switching: bool
    check: str


_ORGANISATION = GitHubAccess("acme", GitHubUrl.parse("https://github.com/acme"), sentinel_repositories=("web",))
_REPOSITORY = replace(_ORGANISATION, url=GitHubUrl.parse("https://github.com/acme/web"), variables=True)
_MOVED = replace(_ORGANISATION, actions_service=True)
_VARIABLE = replace(_ORGANISATION, variables=True)
_USES = (
    _Use("look at runner groups, runners and queues", _ORGANISATION, False, "`sign-in`"),
    _Use("the same, and the Actions service", _MOVED, False, "`Actions service`"),
    _Use("gate `runner-group-access`", _ORGANISATION, True, "`may write`"),
    _Use("gate `scale-set-group`", _MOVED, True, "`may write`, `Actions service`"),
    _Use("gate `runs-on-variable`, an organisation's", _VARIABLE, False, "`sign-in`"),
    _Use("gate `runs-on-variable`, an organisation's", _VARIABLE, True, "`sign-in`; of variables `may write`"),
    _Use("gate `runs-on-variable`, a repository's", _REPOSITORY, True, "`sign-in`; of variables `may write`"),
)


def permissions_page() -> str:
    """Return the page."""
    return HEAD + "\n".join(map(_row, _USES)) + "\n" + END


def _row(use: _Use) -> str:
    given = needed(use.access, switching=use.switching)
    permissions = "<br>".join(f"`{name}={level}` ({NAMES[name]})" for name, level in given.items())
    return f"| {use.text} | {'`propose`, `auto`' if use.switching else '`observe`'} | {permissions} | {use.check} |"
