"""A daemon process reloads its configuration on SIGHUP and when the file changes."""

import json
import re
import signal
from pathlib import Path
from typing import Any

import pytest
from support.cli.site import HOME, ServedWorld, Site, arc_monitor, new_site, poll

from monitor.cli.options import Exit

pytestmark = pytest.mark.full


def metric(site: Site, name: str) -> float | None:
    answer = site.get("/metrics")
    lines = answer.text.splitlines() if answer is not None and answer.status_code == 200 else []
    values = [float(line.split()[1]) for line in lines if line.startswith(f"arc_monitor_{name} ")]
    return values[0] if values else None


def test_configuration_is_reloaded_unless_it_is_invalid(served: ServedWorld, tmp_path: Path) -> None:
    with new_site(tmp_path, served) as site:
        daemon = site.start()
        site.ready()
        first = metric(site, "config_last_reload_success_timestamp_seconds")
        assert metric(site, "config_last_reload_successful") == 1
        assert first

        whole: dict[str, Any] = json.loads(json.dumps(site.document))
        del site.document["pools"]["gpu"]
        site.document["log"] = {"format": "json"}
        site.document["web"] = {"listen": "127.0.0.1:1"}
        site.write()
        daemon.send_signal(signal.SIGHUP)
        status = site.until(lambda status: status if [pool.name for pool in status.pools] == ["linux"] else None)
        assert status.leader
        assert "setting requires a restart; keeping the current value" in daemon.output()
        assert (metric(site, "config_last_reload_success_timestamp_seconds") or 0.0) > first

        site.config.write_text(json.dumps({**whole, "log": {"level": "loud"}}, indent=2))
        poll(lambda: metric(site, "config_last_reload_successful") == 0, daemon.output)
        refused = [
            line for line in map(_logged, daemon.output().splitlines()) if "reload failed" in line.get("event", "")
        ]
        assert len(refused) == 1, "one line"
        assert re.match(rf"{site.config}:\d+:\d+: log\.level: ", refused[0]["reason"])
        shown = site_run(site, "status")
        assert "The new configuration was rejected" in shown
        assert [pool.name for pool in site.until(lambda status: status).pools] == ["linux"]

        site.document = whole
        site.write()
        site.until(lambda status: len(status.pools) == 2 or None)
        poll(lambda: metric(site, "config_last_reload_successful") == 1, daemon.output)
        assert site.stop() == 0
        assert "Traceback" not in daemon.output()
    assert served.serving() == {HOME}


def site_run(site: Site, command: str) -> str:
    """Run a read-only command with a copy of the configuration that the daemon started with."""
    usable = site.folder / "usable.yaml"
    usable.write_text(json.dumps(site.document))
    result = arc_monitor(command, "--config", str(usable))
    assert result.code == Exit.OK
    return result.out


def _logged(line: str) -> dict[str, Any]:
    return dict(json.loads(line)) if line.startswith("{") else {}


def test_swapped_mounted_file_is_reloaded(served: ServedWorld, tmp_path: Path) -> None:
    """The kubelet replaces a symbolic link to a timestamped folder."""
    with new_site(tmp_path, served) as site:
        for name, pools in (("one", ("linux", "gpu")), ("two", ("linux",))):
            folder = tmp_path / name
            folder.mkdir()
            document = {**site.document, "pools": {pool: site.document["pools"][pool] for pool in pools}}
            (folder / "config.yaml").write_text(json.dumps(document))
        site.config.unlink()
        (tmp_path / "..data").symlink_to("one")
        site.config.symlink_to("..data/config.yaml")
        site.write = lambda: None  # type: ignore[method-assign]
        daemon = site.start()
        site.until(lambda status: len(status.pools) == 2 or None)
        (tmp_path / "..new").symlink_to("two")
        (tmp_path / "..new").rename(tmp_path / "..data")
        site.until(lambda status: len(status.pools) == 1 or None)
        assert "new configuration applied" in daemon.output()
        assert site.stop() == 0
