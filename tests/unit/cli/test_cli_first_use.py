"""First-use commands, which need no configuration and no checkout."""

import pytest

from monitor.cli.options import Exit


@pytest.mark.parametrize("group", [(), ("config",), ("store",)], ids=" ".join)
def test_a_group_without_a_command_prints_its_help(here, group):
    result = here(*group)
    assert (result.code, result.err) == (Exit.USAGE, "")
    assert result.out.splitlines()[0] == " ".join(["Usage: arc-monitor", *group, "[OPTIONS] COMMAND [ARGS]..."])
    assert result.out == here(*group, "--help").out


def test_a_configuration_that_exists_is_left_as_it_is(here, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    (tmp_path / "config.yaml").write_text("mine")
    result = here("config", "init", "--context", "eu")
    assert result.code == Exit.ERROR
    assert "config.yaml already exists" in result.err
    assert (tmp_path / "config.yaml").read_text() == "mine"


def test_alerts_dashboards_and_runbooks_are_written_into_a_new_folder(here, tmp_path):
    folder = tmp_path / "arc"
    assert here("config", "files", str(folder)).code == Exit.OK
    assert (folder / "alerts" / "arc-monitor.rules.yaml").is_file()
    assert (folder / "dashboards" / "fleet-overview.json").is_file()
    assert (folder / "runbooks" / "runners-pending.md").is_file()
    again = here("config", "files", str(folder))
    assert (again.code, "exists" in again.err) == (Exit.ERROR, True)


def test_a_findings_code_is_explained_by_its_runbook(here):
    result = here("explain", "RunnersPending")
    assert result.code == Exit.OK
    assert result.out.startswith("# Runners aren't starting\n")
    assert "## What to do" in result.out


@pytest.mark.parametrize("arguments", [("check", "--context", "eu", "--config", "x.yaml"), ("config", "init")])
def test_contexts_and_configuration_are_exclusive(here, arguments):
    assert here(*arguments).code == Exit.USAGE


def test_without_a_configuration_and_a_terminal_check_reports_what_is_missing(here, tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("KUBECONFIG", str(tmp_path / "none"))
    monkeypatch.delenv("ARC_MONITOR_CONFIG", raising=False)
    result = here("check")
    assert result.code == Exit.ERROR
    assert "no configuration" in result.err
