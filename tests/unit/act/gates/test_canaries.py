"""A closed runner group serves the configured canaries, whatever its list was before."""

from dataclasses import replace

import pytest
from support.act.gate_bench import EU, access_of_organization

from monitor.act.gate_writer import write_gate
from monitor.act.gates.runner_group_access import RunnerGroupAccess
from monitor.model.github import Visibility
from monitor.model.switch import Access

pytestmark = pytest.mark.anyio


async def close(bench, access, *canaries):
    """Close the open group; return the names on its list, and the changes that were classified as external."""
    names = frozenset(f"acme/{name}" for name in canaries)
    gate = RunnerGroupAccess({"acme": bench.client}, bench.clock, lambda _: names)

    async def admit():
        pass

    result = await write_gate(
        gate, bench.refs[EU], lambda image: gate.shut_calls(image, access, names), access, admit, ""
    )
    github = bench.world.github
    return {github.repositories[number].name for number in github.groups.named("arc-eu").repositories}, result.edits


@pytest.mark.parametrize("visibility", ["all", "private"])
async def test_group_without_a_list_gets_the_canary(tmp_path, visibility):
    bench = access_of_organization(tmp_path)
    github = bench.world.github
    github.change_group(replace(github.groups.named("arc-eu"), visibility=visibility, repositories=frozenset()))
    assert await close(bench, Access(Visibility(visibility)), "canary") == ({"canary"}, ())


async def test_list_without_the_canary_gets_it(tmp_path):
    bench = access_of_organization(tmp_path)
    bench.world.github.allow("arc-eu", "web", "api")
    assert await close(bench, bench.access, "Canary") == ({"canary"}, ())


async def test_canary_that_cannot_be_added_does_not_prevent_closing(tmp_path):
    bench = access_of_organization(tmp_path)
    github = bench.world.github
    github.add_repository("public", private=False)
    github.change_group(replace(github.groups.named("arc-eu"), allows_public_repositories=False))
    assert await close(bench, bench.access, "canary", "deleted", "public") == ({"canary"}, ())
