"""The contract of every gate strategy, tested against the simulated GitHub."""

from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import pytest
from support.act.gate_bench import BENCHES, EU, US, GateContractRig, access_of_organization, variable_of_repository

from monitor.act.starter import scope_of
from monitor.model.errors import Refused, Unauthorised
from monitor.model.github import Visibility
from monitor.model.switch import Access
from monitor.model.verdict import GateState
from monitor.store.codec import decode, encode

pytestmark = pytest.mark.anyio


@pytest.fixture(params=BENCHES, ids=lambda make: make.__name__)
def bench(request: pytest.FixtureRequest, tmp_path: Path) -> GateContractRig:
    make: Callable[[Path], GateContractRig] = request.param
    return make(tmp_path)


async def test_gate_reads_as_open_or_closed_to_match_its_state(bench: GateContractRig) -> None:
    assert (await bench.state(EU), await bench.state(US)) == (GateState.OPEN, GateState.SHUT)
    assert (bench.serves(EU), bench.serves(US)) == (True, False)


async def test_reading_writes_nothing(bench: GateContractRig) -> None:
    await bench.read()
    assert bench.proxy.writes == []


async def test_opening_lets_jobs_in_and_reads_back_open(bench: GateContractRig) -> None:
    await bench.open(US)
    assert (await bench.state(US), bench.serves(US)) == (GateState.OPEN, True)


async def test_an_open_gate_is_not_opened_again(bench: GateContractRig) -> None:
    assert bench.gate.open_calls(await bench.read(EU), bench.access) == ()


async def test_closed_gate_is_not_closed_again(bench: GateContractRig) -> None:
    assert bench.gate.shut_calls(await bench.read(US), bench.access, bench.canary) == ()


async def test_switch_ends_with_the_target_open_and_the_source_closed(bench: GateContractRig) -> None:
    await bench.open(US)
    assert bench.serves(US), "open before shut"
    await bench.shut(EU)
    assert (await bench.state(EU), await bench.state(US)) == (GateState.SHUT, GateState.OPEN)
    assert (bench.serves(EU), bench.serves(US)) == (False, True)


async def test_a_switch_costs_two_writes_at_most(bench: GateContractRig) -> None:
    await bench.open(US)
    await bench.shut(EU)
    one = bench.refs[EU].rivals(bench.refs[US])
    assert len(bench.proxy.writes) == (1 if one else 2), bench.proxy.writes


async def test_planned_calls_match_the_requests_sent(bench: GateContractRig) -> None:
    (call,) = bench.gate.open_calls(await bench.read(US), bench.access)
    await bench.gate.send(bench.refs[US], call)
    (written,) = bench.proxy.writes
    method, path = written.split()
    assert (method, path.endswith(call.path)) == (call.method, True)
    assert call.why


async def test_a_switch_and_back_leaves_everything_as_it_was(bench: GateContractRig) -> None:
    before = {name: await bench.read(name) for name in (EU, US)}
    await bench.open(US)
    await bench.shut(EU)
    for name in (EU, US):
        await bench.send(name, bench.gate.restore_calls(await bench.read(name), before[name]))
    for name in (EU, US):
        image = await bench.read(name)
        assert bench.gate.restore_calls(image, before[name]) == ()
        assert (image.repositories, image.placement, image.variable) == (
            before[name].repositories, before[name].placement, before[name].variable)  # fmt: skip
    assert (bench.serves(EU), bench.serves(US)) == (True, False)


@pytest.mark.parametrize("done", [0, 1, 2])
async def test_switch_that_stops_at_any_point_is_rolled_back_from_its_before_images(
    bench: GateContractRig, done: int
) -> None:
    before = {name: await bench.read(name) for name in (EU, US)}
    for step, name in ((bench.open, US), (bench.shut, EU))[:done]:
        await step(name)
    for name in (EU, US):
        calls = bench.gate.restore_calls(await bench.read(name), before[name], bench.access)
        await bench.send(name, calls)
    assert (bench.serves(EU), bench.serves(US)) == (True, False)


async def test_concurrent_change_by_an_administrator_is_kept(bench: GateContractRig) -> None:
    before = await bench.read(EU)
    bench.disturb()
    await bench.open(US)
    await bench.shut(EU)
    assert bench.undisturbed()
    for name in (EU, US):
        image = await bench.read(name)
        await bench.send(name, bench.gate.restore_calls(image, before if name == EU else image, bench.access))
    assert bench.undisturbed(), "a rollback leaves it alone too"
    assert bench.serves(EU)


async def test_gate_image_survives_encoding_for_the_store(bench: GateContractRig) -> None:
    image = await bench.read()
    assert decode(type(image), encode(image)) == image


async def test_missing_gate_is_refused_with_its_name(bench: GateContractRig) -> None:
    ref = replace(bench.refs[EU], group="NOWHERE")
    if ref.variable:
        ref = replace(ref, variable="NOWHERE")
    with pytest.raises((Refused, Unauthorised), match="NOWHERE"):
        await bench.gate.read(ref)


async def test_unknown_connection_is_refused(bench: GateContractRig) -> None:
    with pytest.raises(Refused, match="connection elsewhere is not configured"):
        await bench.gate.read(replace(bench.refs[EU], connection="elsewhere"))


async def test_gate_scope_names_the_affected_members(bench: GateContractRig) -> None:
    line = scope_of(await bench.read(EU), bench.fleet)
    assert "linux@eu-west" in line
    assert ("linux@us-east" in line) == bench.refs[EU].rivals(bench.refs[US])


async def test_gate_of_a_renamed_repository_is_still_switched(tmp_path: Path) -> None:
    """GitHub answers reads with 301 and writes with 307; both lead to the repository's id."""
    bench = variable_of_repository(tmp_path)
    github = bench.world.github
    web = github.repository("web")
    assert web is not None
    github.rename_repository(web, "site")
    await bench.open(US)
    assert (await bench.state(US), bench.serves(US)) == (GateState.OPEN, True)
    assert [landed.path for landed in github.landed] == ["/repos/acme/site/actions/variables/LINUX_RUNNER"]


async def test_group_with_read_only_workflow_restrictions_is_closed_and_restored(tmp_path: Path) -> None:
    """GitHub refuses a PATCH that names the workflows, and keeps them when other settings change."""
    bench = access_of_organization(tmp_path)
    github = bench.world.github
    fixed = {"restricted_to_workflows": True, "selected_workflows": ("acme/web/ci.yml@main",)}
    group = github.home.groups.named("arc-eu")
    assert group is not None
    github.change_group(replace(group, visibility="private", workflow_restrictions_read_only=True, **fixed))
    before, access = await bench.read(), Access(Visibility.PRIVATE)
    await bench.send(EU, bench.gate.shut_calls(before, access, bench.canary))
    assert bench.gate.state(await bench.read(), access, bench.canary) is GateState.SHUT
    # The state from before the restriction became read-only can't be restored, so the rollback stops retrying.
    earlier = replace(before, restricted_to_workflows=False, selected_workflows=())
    await bench.send(EU, bench.gate.restore_calls(await bench.read(), earlier))
    assert bench.gate.restore_calls(await bench.read(), earlier) == ()
    assert await bench.read() == replace(before, at=bench.clock.now())
