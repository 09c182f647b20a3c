"""The settings for re-running stranded jobs."""

import json

import pytest

from monitor.config import parse
from monitor.config.rendering import show
from monitor.model.errors import ConfigError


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
    ("written", "repository", "allowed"),
    [
        ([], "acme/web", True),
        (["web"], "Acme/Web", True),
        (["web"], "acme/web-2", False),
        (["*"], "acme/web", True),
        (["*"], "other/web", False),
        (["*/service-*"], "other/service-a", True),
    ],
)
def test_repositories_are_allowed_by_name_or_pattern(written, repository, allowed) -> None:
    assert settings(rescue_repositories=written).rescue.allows(repository) is allowed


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


@pytest.mark.parametrize(
    ("pattern", "excluded"),
    [("deploy*", True), ("ACME/*/deploy.yml", True), ("acme/api/deploy.yml", False), ("ci.yml", False)],
)
def test_workflows_are_excluded_by_file_name_or_with_their_repository(pattern, excluded) -> None:
    rescue = settings(rescue_exclude_workflows=[pattern]).rescue
    assert rescue.excludes("acme/web", ".github/workflows/deploy.yml@main") is excluded


@pytest.mark.parametrize(
    ("automation", "problem"),
    [
        ({"rescue_events": ["merge_group"]}, "from the merge queue"),
        ({"rescue_events": ["Workflow Dispatch"]}, "expected the name of an event"),
        ({"rescue_exclude_workflows": [".github/workflows/deploy.yml"]}, "without the folder"),
    ],
)
def test_setting_that_would_not_work_is_refused(automation, problem) -> None:
    with pytest.raises(ConfigError, match=problem):
        settings(**automation)


@pytest.mark.parametrize(
    ("repository", "file", "listed"),
    [("acme/web", "test.yml", True), ("Acme/API", "lint.yml", True), ("acme/api", "test.yml", False)],
)
def test_lost_jobs_are_listed_by_repository_and_workflow(repository, file, listed) -> None:
    rescue = settings(rescue_lost_jobs=["acme/web/test.yml", "acme/*/lint.yml"]).rescue
    assert rescue.lists_workflow(repository, f".github/workflows/{file}") is listed


@pytest.mark.parametrize("pattern", ["*", "test.yml", "acme/web", ".github/workflows/test.yml"])
@pytest.mark.parametrize("key", ["rescue_lost_jobs", "repeatable_workflows"])
def test_jobs_that_may_run_twice_need_a_repository_and_a_workflow(key: str, pattern: str) -> None:
    with pytest.raises(ConfigError, match="OWNER/REPO/FILE"):
        settings(**{key: [pattern]})


@pytest.mark.parametrize(("key", "repeats"), [("rescue_lost_jobs", False), ("repeatable_workflows", True)])
def test_repeatable_workflows_imply_lost_jobs_and_not_the_reverse(key, repeats) -> None:
    found = settings(**{key: ["acme/*/ci.yml"]})
    assert found.rescue.lists_workflow("acme/web", ".github/workflows/ci.yml")
    assert found.rescue.repeats("acme/web", ".github/workflows/ci.yml") is repeats
    assert not found.rescue.repeats("acme/web", ".github/workflows/deploy.yml")
    assert found.connections["acme"].runs


@pytest.mark.parametrize("automation", [{}, {"rescue_repositories": []}, {"repeatable_workflows": ["acme/*/ci.yml"]}])
def test_shown_configuration_means_the_same(automation) -> None:
    written = settings(**automation)
    assert written.rescue.on_command is ("rescue_repositories" not in automation)
    assert parse(show(written), "config.yaml").rescue == written.rescue
