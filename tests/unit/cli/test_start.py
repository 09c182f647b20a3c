"""Each command loads only what it needs, to start quickly. Measured in modules, as timings depend on the machine."""

import json
import re
import subprocess
import sys
import time
from pathlib import Path

import pytest
from support.samples.changes import switching

from monitor.status.build import packed
from monitor.store.sqlite import SqliteStore
from monitor.system.clock import SystemClock

LOADED = """
import json, sys
from monitor.cli.main import main
try:
    main()
finally:
    print(json.dumps(sorted(sys.modules)), file=sys.stderr)
"""
SERVERS = {"aiohttp", "asyncio", "httpx", "kubernetes", "starlette", "structlog", "uvicorn"}
"""What the daemon needs."""


def modules(*arguments: str) -> list[str]:
    """Return the modules that a command loads."""
    done = subprocess.run([sys.executable, "-c", LOADED, *arguments], capture_output=True, text=True, check=True)
    return json.loads(done.stderr)


def loaded(*arguments: str) -> set[str]:
    """Return the packages that a command loads, with our own subpackages."""
    names = [name.split(".") for name in modules(*arguments)]
    return {name[0] for name in names} | {".".join(name[:2]) for name in names if name[0] == "monitor"}


def test_version_loads_only_the_small_modules_of_the_model() -> None:
    found = {name.removeprefix("monitor.model.") for name in modules("--version") if name.startswith("monitor.model.")}
    assert found <= {"errors", "member_name", "request", "signal", "text"}


def test_help_loads_only_the_commands() -> None:
    found = loaded("--help")
    assert found & (SERVERS | {"msgspec", "pydantic", "rich", "sqlite3", "yaml"}) == set()
    assert {name for name in found if name.startswith("monitor.")} == {
        "monitor.cli",
        "monitor.model",
        "monitor.system",
    }


@pytest.mark.anyio
async def test_status_loads_no_rules_or_schema(tmp_path: Path) -> None:
    store = SqliteStore.open(str(tmp_path / "state.db"), SystemClock())
    await store.publish(packed(switching(time.time())), time.time())
    await store.close()
    config = tmp_path / "config.yaml"
    config.write_text("{clusters: {}, pools: {}, store: {sqlite: state.db}}")
    found = loaded("status", "--config", str(config))
    assert found & (SERVERS | {"monitor.assess", "monitor.config", "monitor.decide", "pydantic"}) == set()


def test_help_starts_with_the_everyday_commands() -> None:
    done = subprocess.run([sys.executable, "-m", "monitor", "--help"], capture_output=True, text=True, check=True)
    assert re.findall(r"^  ([a-z]+)  ", done.stdout, re.MULTILINE)[:4] == ["run", "status", "check", "explain"]
