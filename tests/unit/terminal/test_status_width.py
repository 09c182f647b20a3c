"""The status table on narrow terminals: every cell is there, and none is broken."""

import io

import msgspec
import pytest
from rich.console import Console
from support import samples

from monitor.status.build import document
from monitor.terminal.status import overview, status_table


@pytest.mark.parametrize("width", [60, 80, 120])
@pytest.mark.parametrize("situation", [samples.all_healthy, samples.half_dead], ids=["healthy", "half dead"])
def test_no_cell_is_lost_or_broken(width, situation):
    console = Console(file=io.StringIO(), width=width, color_system=None)
    console.print(status_table(document(situation())))
    lines = console.file.getvalue().splitlines()
    assert max(map(len, lines)) <= width
    queues = [line for line in lines if "2, 14s" in line]
    assert len(queues) == 3
    assert sum("12s ago" in line or "1h 30m ago" in line for line in lines) >= 6


def test_seven_pools_fit_one_screen_worst_first():
    made = document(samples.half_dead())
    failed, *healthy = made.pools
    pools = [msgspec.structs.replace(healthy[0], name=f"pool-{number}") for number in range(6)]
    console = Console(file=io.StringIO(), width=80, color_system=None)
    console.print(overview(msgspec.structs.replace(made, pools=[*pools, failed])))
    lines = console.file.getvalue().splitlines()
    assert len(lines) <= 24
    assert max(map(len, lines)) <= 80
    first = next(number for number, line in enumerate(lines) if line.startswith("Pool ")) + 2
    assert lines[first].endswith("proposed: RunnersPending")
    assert lines[first + 1].startswith("  At least 14 jobs queued, oldest 5m")
    rows = [line.split()[:2] for line in lines[first:] if line.startswith((failed.name, "pool-"))]
    assert rows == [[failed.name, "stalled"], *([pool.name, "healthy"] for pool in pools)]


def test_a_narrow_terminal_has_each_decision_beneath_its_pool():
    console = Console(file=io.StringIO(), width=60, color_system=None)
    console.print(overview(document(samples.half_dead())))
    lines = console.file.getvalue().splitlines()
    assert max(map(len, lines)) <= 60
    assert "  proposed: RunnersPending" in lines


@pytest.mark.parametrize("width", [60, 120])
def test_a_terminal_without_unicode_gets_ascii_alone(width):
    raw = io.BytesIO()
    console = Console(file=io.TextIOWrapper(raw, encoding="ascii"), width=width, color_system=None)
    console.print(status_table(document(samples.all_healthy())))
    console.file.flush()
    assert b"Cluster" in raw.getvalue() or b"desired open" in raw.getvalue()
