"""Tokens from a file, the environment or gh; what they may do, and why GitHub refuses them."""

import os
from pathlib import Path

import pytest
from support.github.scripted import bench, reply

from monitor.model.errors import Unauthorised
from monitor.model.settings import GitHubAccess
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api import auth
from monitor.observe.github.api.auth import GhToken, Rights

pytestmark = pytest.mark.anyio


async def test_a_token_file_is_read_again_when_it_changes(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("monitor.observe.github.api.auth.RELOAD_EVERY", 0.0)
    path = tmp_path / "token"
    path.write_text("  ghp_one\n")
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    scene.github.on("GET /meta", reply({}))
    await scene.client.get("/meta")
    path.write_text("ghp_two")
    os.utime(path, (1, 1))
    await scene.client.get("/meta")
    assert [seen.token for seen in scene.github.seen] == ["ghp_one", "ghp_two"]


@pytest.mark.parametrize("text", ["", "  \n", "two words", "tab\there", "non-ascii-é", "“ghp_1”"])
async def test_file_without_a_token_is_a_local_problem(tmp_path: Path, text: str) -> None:
    path = tmp_path / "token"
    path.write_text(text)
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    with pytest.raises(Unauthorised, match="has no valid token") as caught:
        await scene.client.get("/meta")
    assert str(path) in str(caught.value)


async def test_binary_token_file_is_a_local_problem(tmp_path: Path) -> None:
    path = tmp_path / "token"
    path.write_bytes(b"\xff\xfe\x00")
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    with pytest.raises(Unauthorised, match="has no valid token"):
        await scene.client.get("/meta")


async def test_missing_token_file_is_a_local_problem(tmp_path: Path) -> None:
    path = tmp_path / "absent"
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    with pytest.raises(Unauthorised, match=r"can't read token file .*: No such file"):
        await scene.client.get("/meta")
    path.write_text("ghp_now_there")
    scene.github.on("GET /meta", reply({}))
    await scene.client.get("/meta")


async def test_unset_variable_is_a_local_problem(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.delenv("ARC_TEST_TOKEN")
    with pytest.raises(Unauthorised, match="ARC_TEST_TOKEN has no valid token"):
        await bench().client.get("/meta")


@pytest.mark.parametrize(
    ("text", "why"),
    [
        ("", "it is empty"),
        ("# of the platform team\nghp_1", "the first line is a comment"),
        ("Bearer ghp_1", "a prefix such as Bearer"),
        ("Authorization: token ghp_1", "a prefix such as Bearer"),
        ("ghp_1\nghp_2", "it has 2 lines"),
        ("\u201cghp_1\u201d", "a left double quotation mark|a right double quotation mark"),
    ],
)
async def test_invalid_token_file_error_gives_the_reason_without_the_token(tmp_path: Path, text: str, why: str) -> None:
    path = tmp_path / "token"
    path.write_text(text)
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    with pytest.raises(Unauthorised, match=f"has no valid token: .*({why})") as caught:
        await scene.client.get("/meta")
    assert "ghp" not in str(caught.value)


# GitHub's command line tool

GH = """#!/bin/sh
[ "$*" = "auth token --hostname $GH_KNOWS" ] && { echo gho_1; exit 0; }
[ "$GH_KNOWS" = any ] && [ -n "$GH_ENTERPRISE_TOKEN" ] && { echo "$GH_ENTERPRISE_TOKEN"; exit 0; }
echo "no oauth token" >&2; exit 1
"""


@pytest.mark.parametrize(
    ("url", "knows", "more", "token"),
    [
        ("https://github.com/acme", "github.com", {}, "gho_1"),
        ("https://github.com/acme", "git.corp", {}, None),
        ("https://git.corp/acme", "any", {"GH_ENTERPRISE_TOKEN": "ghp_2"}, None),
        ("https://git.corp/acme", "any", {"GH_ENTERPRISE_TOKEN": "ghp_2", "GH_HOST": "git.corp"}, "ghp_2"),
        ("http://git.corp/acme", "git.corp", {}, None),
    ],
    ids=["logged in", "logged in elsewhere", "a token of another server", "the token of this server", "no TLS"],
)
async def test_the_login_of_gh_is_used_for_its_own_host(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, url: str, knows: str, more: dict[str, str], token: str | None
) -> None:
    program = tmp_path / "gh"
    program.write_text(GH)
    program.chmod(0o700)
    for name in ("GH_HOST", "GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN"):
        monkeypatch.delenv(name, raising=False)
    for name, value in {"PATH": str(tmp_path), "GH_KNOWS": knows, **more}.items():
        monkeypatch.setenv(name, value)
    found = await GhToken.of(GitHubUrl.parse(url))
    assert (found and await found.token(Rights.READ)) == token
    assert "gho_1" not in repr(found)
    monkeypatch.setenv("PATH", str(tmp_path / "none"))
    assert await GhToken.of(GitHubUrl.parse(url)) is None


@pytest.mark.parametrize(
    ("url", "more", "read", "write"),
    [
        ("https://github.com/acme", {}, {"organization_self_hosted_runners": "read"},
         {"organization_self_hosted_runners": "write"}),
        ("https://github.com/acme", {"webhook": True},
         {"organization_self_hosted_runners": "read", "actions": "read", "metadata": "read"},
         {"organization_self_hosted_runners": "write"}),
        ("https://github.com/acme", {"runs": True},
         {"organization_self_hosted_runners": "read", "actions": "read", "metadata": "read"},
         {"organization_self_hosted_runners": "write", "actions": "write", "metadata": "read"}),
        ("https://github.com/acme/web", {}, {"administration": "read"}, {"administration": "write"}),
        ("https://github.com/acme", {"variables": True}, None, None),
    ],
)  # fmt: skip
def test_token_is_requested_with_minimal_permissions(
    url: str, more: dict[str, bool], read: object, write: object
) -> None:
    access = GitHubAccess("main", GitHubUrl.parse(url), token_env="T", **more)  # type: ignore[arg-type]
    assert (auth.reading(access), auth.writing(access)) == (read, write)


@pytest.mark.parametrize(
    ("headers", "message", "words"),
    [
        ({"x_github_sso": "required; url=https://github.com/orgs/acme/sso?authorization_request=AZSECRET"},
         "Resource protected by organization SAML enforcement.", "authorize the token for single sign-on"),
        ({}, "Although you appear to have correct credentials, the `acme` organization has an IP allow list enabled",
         "IP address to the organization's IP allow list"),
        ({"x_accepted_github_permissions": "organization_self_hosted_runners=read"},
         "Resource not accessible by integration", "requires organization_self_hosted_runners=read"),
    ],
)  # fmt: skip
async def test_denied_request_reports_the_reason(headers: dict[str, str], message: str, words: str) -> None:
    scene = bench()
    scene.github.on("GET /meta", reply({"message": message}, 403, **headers))
    with pytest.raises(Unauthorised, match=words) as caught:
        await scene.client.get("/meta")
    assert "AZSECRET" not in str(caught.value)
    assert "(request REQ:1)" in str(caught.value)
