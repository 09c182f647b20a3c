"""An enterprise's groups, a repository's runners, and the hosts that a GitHub may have."""

import pytest
from support.github.scripted import Answer, ScriptedClient, bench, group, groups, paged, pool, reply, runner, tagged

from monitor.model.fleet import Pool
from monitor.model.github import Repository, RunnerCounts
from monitor.model.settings import GitHubAccess
from monitor.model.signal import Answer as SignalAnswer
from monitor.model.signal import Path, UnknownCause
from monitor.model.urls import GitHubUrl
from monitor.observe.github.probe import note_on, parsed

pytestmark = pytest.mark.anyio

ENTERPRISE = "/enterprises/corp/actions/runner-groups"


def connected(url: str, *sentinels: str) -> ScriptedClient:
    access = GitHubAccess("main", GitHubUrl.parse(url), token_env="ARC_TEST_TOKEN", sentinel_repositories=sentinels)
    return bench(access=access)


def organizations(*names: str) -> Answer:
    listed: list[dict[str, object]] = [{"id": number, "login": name} for number, name in enumerate(names, start=1)]
    return paged("organizations", listed, linked=False)


# Enterprise


@pytest.mark.parametrize(
    ("url", "prefix"),
    [("https://github.com/enterprises/corp", ""), ("https://ghes.example/enterprises/corp", "/api/v3")],
)
async def test_an_enterprises_groups_list_organizations(url: str, prefix: str) -> None:
    scene = connected(url)
    path = f"GET {prefix}{ENTERPRISE}"
    payload = group(2, "eu", selected_organizations_url="https://x")
    del payload["inherited"]
    scene.github.on(path, tagged(groups(payload, group(3, "us", "all"))))
    scene.github.on(f"{path}/2/organizations", organizations("zeta", "acme"))
    scene.github.on(f"{path}/2/runners", paged("runners", [runner(7, busy=True)]))
    scene.github.on(f"{path}/3/runners", paged("runners", []))
    scene.github.on("GET /api/v3/meta", reply({"installed_version": "3.19.1"}))
    seen = await scene.probe(pool("eu", "us")).poll()
    assert seen.gaps == ()
    assert seen.groups is not None
    assert seen.groups["eu"].repositories == (Repository(1, "zeta"), Repository(2, "acme"))
    assert seen.groups["us"].repositories == ()
    assert seen.runners == {
        "eu": RunnerCounts("eu", 1, 1, 0, frozenset({7}), frozenset({7})),
        "us": RunnerCounts("us", 0, 0, 0),
    }
    assert seen.version == ("3.19.1" if prefix else "")


async def test_partial_list_of_organizations_is_discarded() -> None:
    scene = connected("https://github.com/enterprises/corp")
    scene.github.on(f"GET {ENTERPRISE}", tagged(groups(group(2, "eu"))))
    scene.github.on(f"GET {ENTERPRISE}/2/organizations", reply({"total_count": 3, "organizations": []}))
    scene.github.on(f"GET {ENTERPRISE}/2/runners", paged("runners", []))
    seen = await scene.probe(pool("eu")).poll()
    assert seen.groups is not None
    assert seen.groups["eu"].repositories is None
    (gap,) = seen.gaps
    assert (gap.part, gap.cause) == ("repositories", UnknownCause.UNREADABLE)
    assert gap.reason.startswith("runner group eu: GET ")
    assert "(request REQ:" in gap.reason


async def test_many_groups_of_an_enterprise_are_served_by_its_one_list_of_runners() -> None:
    scene = connected("https://github.com/enterprises/corp")
    names = [f"g{number}" for number in range(6)]
    scene.github.on(f"GET {ENTERPRISE}", tagged(groups(*(group(n, name, "all") for n, name in enumerate(names, 2)))))
    scene.github.on("GET /enterprises/corp/actions/runners", paged("runners", [runner(1, group_id=3)]))
    seen = await scene.probe(pool(*names)).poll()
    assert seen.runners is not None
    assert {name: counts.total for name, counts in seen.runners.items()} == dict.fromkeys(names, 0) | {"g1": 1}


async def test_an_enterprises_sentinels_are_named_with_their_organization() -> None:
    scene = connected("https://github.com/enterprises/corp", "acme/web", "zeta/api")
    scene.github.on(f"GET {ENTERPRISE}", tagged(groups()))
    nothing = reply({"total_count": 0, "workflow_runs": []})
    scene.github.on("GET /repos/acme/web/actions/runs", nothing)
    scene.github.on("GET /repos/zeta/api/actions/runs", nothing)
    seen = await scene.probe(pool("eu")).poll()
    assert seen.gaps == ()
    assert seen.queue is not None
    assert seen.queue["arc-linux"].count == 0


async def test_token_without_access_to_the_enterprise_is_a_local_problem() -> None:
    scene = connected("https://github.com/enterprises/corp")
    scene.github.on(f"GET {ENTERPRISE}", reply({"message": "Not Found"}, 404))
    seen = await scene.probe(pool("eu")).poll()
    assert (seen.signal.answer, seen.signal.cause) == (SignalAnswer.UNKNOWN, UnknownCause.UNAUTHORISED)
    assert "the credentials lack access" in seen.signal.detail


# Repository


async def test_a_repository_has_runners_and_no_groups() -> None:
    scene = connected("https://github.com/acme/web", "web")
    scene.github.on("GET /repos/acme/web/actions/runners", paged("runners", [runner(1, busy=True), runner(2)]))
    scene.github.on("GET /repos/acme/web/actions/runs", reply({"total_count": 0, "workflow_runs": []}))
    seen = await scene.probe(pool("default")).poll()
    assert (seen.groups, seen.gaps) == (None, ())
    assert (seen.signal.path, seen.signal.answer) == (Path.GITHUB, SignalAnswer.OK)
    assert seen.runners == {"default": RunnerCounts("default", 2, 1, 0, frozenset({1}), frozenset({1, 2}))}
    assert len(scene.github.asked("GET /repos/acme/web/actions/runners")) == 1


@pytest.mark.parametrize("pools", [(pool("one", "two"),), ()])
async def test_runners_of_a_repository_have_no_group(pools: tuple[Pool, ...]) -> None:
    scene = connected("https://github.com/acme/web")
    scene.github.on("GET /repos/acme/web/actions/runners", paged("runners", [runner(1)]))
    assert (await scene.probe(*pools).poll()).runners == {}


async def test_failing_repository_has_a_gap_for_runners_but_not_for_groups() -> None:
    scene = connected("https://github.com/acme/web")
    scene.github.on("GET /repos/acme/web/actions/runners", reply({}, 503))
    seen = await scene.probe(pool("default")).poll()
    assert seen.signal.answer is SignalAnswer.BAD
    assert [gap.part for gap in seen.gaps] == ["runners"]


# Hosts and versions


@pytest.mark.parametrize(
    ("url", "api"),
    [
        ("https://github.com/acme", "https://api.github.com/orgs/acme/actions/runner-groups"),
        ("https://acme.ghe.com/acme", "https://api.acme.ghe.com/orgs/acme/actions/runner-groups"),
        ("https://ghes.example:8443/acme", "https://ghes.example:8443/api/v3/orgs/acme/actions/runner-groups"),
        ("https://acme.ghe.com/enterprises/corp", "https://api.acme.ghe.com/enterprises/corp/actions/runner-groups"),
    ],
)
async def test_each_kind_of_host_uses_its_own_api_url(url: str, api: str) -> None:
    scene = connected(url)
    await scene.probe(pool("eu")).poll()
    seen = scene.github.seen[0]
    assert f"https://{seen.headers['host']}{seen.path}" == api


@pytest.mark.parametrize(
    ("version", "known", "note"),
    [
        ("3.19.0", (3, 19), ""),
        ("3.17.0", (3, 17), ""),
        ("4.0", (4, 0), ""),
        ("3.16.9", (3, 16), "GHES 3.16 is older than 3.17, the oldest supported release"),
        ("2.22.1.gm1", (2, 22), "GHES 2.22 is older than 3.17, the oldest supported release"),
        ("", None, ""),
        ("enterprise", None, ""),
        ("3.99999", None, ""),
    ],
)
def test_server_version_is_parsed_and_gets_its_note(version: str, known: tuple[int, int] | None, note: str) -> None:
    assert (parsed(version), note_on(version)) == (known, note)


async def test_old_ghes_is_reported_as_unsupported() -> None:
    scene = connected("https://ghes.example/acme")
    scene.github.on("GET /api/v3/orgs/acme/actions/runner-groups", tagged(groups()))
    scene.github.on("GET /api/v3/meta", reply({"installed_version": "3.12.4"}))
    seen = await scene.probe(pool("eu")).poll()
    assert seen.signal.answer is SignalAnswer.OK
    assert "GHES 3.12 is older than 3.17" in seen.signal.detail
