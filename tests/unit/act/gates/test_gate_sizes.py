"""A long access list: read page by page, and replaced in one write."""

from dataclasses import replace
from pathlib import Path

import pytest
from support.act.gate_bench import EU, US, access_of_organization

from monitor.model.github import Repository, Visibility
from monitor.model.switch import Access
from monitor.model.verdict import GateState

pytestmark = pytest.mark.anyio

MANY = 1200


async def test_a_list_of_many_pages_moves_with_two_writes(tmp_path: Path) -> None:
    bench = access_of_organization(tmp_path)
    github = bench.world.github
    made = [github.add_repository(f"r{number}") for number in range(MANY)]
    group = github.groups.named("arc-eu")
    assert group is not None
    github.groups.put(replace(group, repositories=frozenset(one.id for one in made)))
    bench.access = Access(Visibility.SELECTED, tuple(Repository(one.id, one.full_name) for one in made))
    began = bench.proxy.requests
    assert len((await bench.read(EU)).repositories) == MANY
    assert bench.proxy.requests - began == 1 + MANY // 100
    await bench.open(US)
    await bench.shut(EU)
    assert len(bench.proxy.writes) == 2
    assert (await bench.state(EU), await bench.state(US)) == (GateState.SHUT, GateState.OPEN)
