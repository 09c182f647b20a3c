"""Variables that act as gates, read from the simulated GitHub: their values, and where they are overridden."""

from pathlib import Path

import pytest
from support.act.gate_bench import EU, GateContractRig, variable_of_organization, variable_of_repository

from monitor.model.errors import Transient, Unauthorised
from monitor.model.github import Variable, Visibility
from monitor.model.urls import GitHubUrl
from monitor.observe.github.groups.gates import VariableReader

pytestmark = pytest.mark.anyio

PACE = 30.0


def reader(bench: GateContractRig, *repositories: str) -> VariableReader:
    where = f"https://github.example/acme/{bench.refs[EU].repository}".rstrip("/")
    return VariableReader(bench.client, GitHubUrl.parse(where), bench.fleet.members, repositories, bench.clock, PACE)


@pytest.fixture
def shared(tmp_path: Path) -> GateContractRig:
    return variable_of_organization(tmp_path)


async def test_only_an_organisation_variable_has_a_visibility(tmp_path: Path) -> None:
    of_organization = await reader(variable_of_organization(tmp_path)).read()
    assert of_organization == {"LINUX_RUNNER": Variable("LINUX_RUNNER", "linux-eu", Visibility.SELECTED, ())}
    of_repository = await reader(variable_of_repository(tmp_path), "acme/web").read()
    assert of_repository == {"LINUX_RUNNER": Variable("LINUX_RUNNER", "linux-eu", None, ())}


async def test_repository_variable_overrides_the_shared_one_even_on_its_second_page(shared: GateContractRig) -> None:
    github = shared.world.github
    web, api, *_ = github.repositories_of(github.home)
    for number in range(40):
        github.home.of_repository(web.id).set(f"A{number}", "x")
    github.home.of_repository(web.id).set("LINUX_RUNNER", "own")
    github.home.of_repository(api.id).set("OTHER", "own")
    (found,) = (await reader(shared, "acme/web", "acme/api").read()).values()
    assert found.hidden_in == ("acme/web",)


async def test_repositories_are_rechecked_periodically(shared: GateContractRig) -> None:
    poll = reader(shared, "acme/web")
    assert (await poll.read())["LINUX_RUNNER"].hidden_in == ()
    web = shared.world.github.repository("web")
    assert web is not None
    shared.world.github.home.of_repository(web.id).set("LINUX_RUNNER", "own")
    assert (await poll.read())["LINUX_RUNNER"].hidden_in == ()
    shared.clock.advance(PACE)
    assert (await poll.read())["LINUX_RUNNER"].hidden_in == ("acme/web",)


async def test_inaccessible_repository_keeps_the_value_and_leaves_overrides_unknown(shared: GateContractRig) -> None:
    (found,) = (await reader(shared, "acme/unseen").read()).values()
    assert (found.value, found.hidden_in) == ("linux-eu", None)


async def test_missing_variable_is_unreadable(shared: GateContractRig) -> None:
    shared.world.github.home.variables.remove("LINUX_RUNNER")
    with pytest.raises(Unauthorised, match="LINUX_RUNNER"):
        await reader(shared).read()


@pytest.mark.unlike_github
async def test_a_visibility_that_is_not_known_is_unreadable(shared: GateContractRig) -> None:
    shared.world.github.home.variables.set("LINUX_RUNNER", "linux-eu", visibility="friends")
    with pytest.raises(Transient, match="visibility"):
        await reader(shared).read()


async def test_connection_without_variable_gates_sends_no_request(shared: GateContractRig) -> None:
    assert not VariableReader(
        shared.client, GitHubUrl.parse("https://github.example/acme"), (), (), shared.clock, 1.0
    ).on
