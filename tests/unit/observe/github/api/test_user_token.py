"""A token from the environment goes only to the host that it is meant for."""

import pytest

from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.user_token import user_token

pytestmark = pytest.mark.anyio

VARIABLES = ("GH_TOKEN", "GITHUB_TOKEN", "GH_ENTERPRISE_TOKEN", "GITHUB_ENTERPRISE_TOKEN", "GH_HOST")


@pytest.mark.parametrize(
    ("origin", "environment", "token"),
    [
        ("https://github.com", {"GH_TOKEN": "a", "GITHUB_TOKEN": "b"}, "a"),
        ("https://github.com", {"GITHUB_TOKEN": "b\n"}, "b"),
        ("https://github.com", {"GH_ENTERPRISE_TOKEN": "e"}, None),
        ("https://github.com", {"GH_TOKEN": "two\nlines"}, None),
        ("http://127.0.0.1:8080", {"GH_TOKEN": "a"}, "a"),
        ("https://ghe.example", {"GH_TOKEN": "a", "GH_ENTERPRISE_TOKEN": "e"}, None),
        ("https://ghe.example", {"GH_TOKEN": "a", "GH_HOST": "ghe.example"}, "a"),
        ("https://ghe.example", {"GH_TOKEN": "a", "GH_ENTERPRISE_TOKEN": "e", "GH_HOST": "ghe.example"}, "e"),
        ("http://ghe.example", {"GH_TOKEN": "a", "GH_HOST": "ghe.example"}, None),
    ],
)
async def test_token_is_read_from_the_environment_without_gh(origin, environment, token, monkeypatch):
    for name in VARIABLES:
        monkeypatch.delenv(name, raising=False)
    for name, value in {"PATH": "", **environment}.items():
        monkeypatch.setenv(name, value)
    found = await user_token(GitHubUrl.parse(f"{origin}/acme"))
    assert (found and await found.token(None)) == token
