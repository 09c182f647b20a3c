"""The settings for re-running stranded jobs."""

import json

import pytest

from monitor.config import parse
from monitor.model.errors import ConfigError
from monitor.model.fleet import RescueMode


def settings(rescue="manual", **automation):
    members = [{"cluster": name, "runner_group": name} for name in ("eu", "us")]
    document = {
        "github": {"acme": {"url": "https://github.com/acme", "token_env": "TOKEN"}},
        "clusters": {name: {"context": name} for name in ("eu", "us")},
        "defaults": {"rescue": rescue},
        "pools": {"linux": {"members": members}},
        "automation": automation,
    }
    return parse(json.dumps(document), "config.yaml")


@pytest.mark.parametrize(
    ("written", "mode", "repository", "allowed"),
    [
        ([], RescueMode.MANUAL, "acme/web", False),
        ([], RescueMode.AUTO, "acme/web", True),
        (["web"], RescueMode.MANUAL, "Acme/Web", True),
        (["web"], RescueMode.AUTO, "acme/web-2", False),
        (["*"], RescueMode.MANUAL, "acme/web", True),
        (["*"], RescueMode.MANUAL, "other/web", False),
        (["*/service-*"], RescueMode.MANUAL, "other/service-a", True),
    ],
)
def test_repositories_are_allowed_by_name_or_pattern(written, mode, repository, allowed) -> None:
    assert settings(rescue_repositories=written).rescue.allows(repository, mode) is allowed


@pytest.mark.parametrize("pattern", ["acme/[a-z]", "a/b/*", "acme/"])
def test_invalid_pattern_is_refused(pattern: str) -> None:
    with pytest.raises(ConfigError, match="a pattern such as acme/"):
        settings(rescue_repositories=[pattern])


@pytest.mark.parametrize(("automation", "limits"), [({}, (20, 150)), ({"rescue_max_runs": 5}, (5, 5))])
def test_limit_of_runs_has_a_default_for_commands_and_one_for_switches(automation, limits) -> None:
    rescue = settings(**automation).rescue
    assert (rescue.runs_per_command, rescue.runs_per_switch) == limits


@pytest.mark.parametrize(("rescue", "writes"), [("manual", False), ("auto", True)])
def test_automatic_rescue_asks_for_the_permission_to_re_run(rescue: str, writes: bool) -> None:
    assert settings(rescue).connections["acme"].runs is writes
