"""Permissions that a connection needs for each feature; tests/e2e/onboard verifies them end to end."""

from typing import Any

import pytest

from monitor.model.settings import GitHubAccess
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api.auth import needed

RUNNERS = "organization_self_hosted_runners"


@pytest.mark.parametrize(
    ("asked", "switching", "given"),
    [
        ({}, False, {RUNNERS: "read"}),
        ({}, True, {RUNNERS: "write"}),
        ({"sentinel_repositories": ("web",)}, False, {RUNNERS: "read", "actions": "read", "metadata": "read"}),
        ({"actions_service": True}, False, {RUNNERS: "write"}),
        ({"runs": True}, False, {RUNNERS: "read"}),
        ({"runs": True}, True, {RUNNERS: "write", "actions": "write", "metadata": "read"}),
        ({"runs": True, "webhook": True}, True, {RUNNERS: "write", "actions": "write", "metadata": "read"}),
        ({"variables": True}, True, {RUNNERS: "read", "organization_actions_variables": "write"}),
    ],
)
def test_needed_permissions_follow_from_the_enabled_features(
    asked: dict[str, Any], switching: bool, given: dict[str, str]
) -> None:
    access = GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_env="T", **asked)
    assert needed(access, switching=switching) == given
