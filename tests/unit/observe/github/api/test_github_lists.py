from pathlib import Path

import pytest
from support.github.scripted import GROUPS, ScriptedClient, bench, group, groups, paged, reply, repositories, tagged

from monitor.model.errors import Permanent, Transient
from monitor.model.settings import GitHubAccess
from monitor.model.signal import UnknownCause
from monitor.model.urls import GitHubUrl
from monitor.observe.github.api import client as client_module
from monitor.observe.github.api import responses
from monitor.observe.github.api.schemas import GroupShape, RepositoryShape

pytestmark = pytest.mark.anyio

REPOSITORIES = f"{GROUPS}/2/repositories"


async def read_repositories(scene: ScriptedClient, *, fresh: bool = False) -> tuple[RepositoryShape, ...]:
    return await scene.client.pages(REPOSITORIES, "repositories", fresh=fresh, shape=RepositoryShape)


# Conditional requests


async def test_unchanged_response_is_requested_conditionally_and_served_from_the_cache(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {GROUPS}", tagged(groups(group(2, "eu"))))
    first = await scene.client.get(GROUPS)
    second = await scene.client.get(GROUPS)
    assert (first.from_cache, second.from_cache) == (False, True)
    assert second.data == first.data
    assert scene.client.counters.requests == 2
    assert scene.client.counters.not_modified == 1
    assert scene.client.counters.counted == 1
    assert scene.client.counters.last_success_at == scene.clock.at


async def test_changed_response_replaces_the_cached_one(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {GROUPS}", tagged(groups()), tagged(groups(group(2, "eu"))))
    await scene.client.get(GROUPS)
    assert (await scene.client.get(GROUPS)).data["total_count"] == 1
    assert (await scene.client.get(GROUPS)).from_cache


async def test_fresh_read_bypasses_the_cache(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {GROUPS}", tagged(groups()))
    await scene.client.get(GROUPS)
    answer = await scene.client.get(GROUPS, fresh=True)
    assert not answer.from_cache
    assert "if-none-match" not in scene.github.seen[1].headers


async def test_different_parameters_are_cached_separately(scene: ScriptedClient) -> None:
    scene.github.on("GET /runs", lambda request: tagged({"status": request.query_params["status"]})(request))
    await scene.client.get("/runs", {"status": "queued"})
    answer = await scene.client.get("/runs", {"status": "in_progress"})
    assert answer.data == {"status": "in_progress"}
    assert not answer.from_cache


async def test_a_new_token_drops_every_etag_of_the_old_one(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("monitor.observe.github.api.auth.RELOAD_EVERY", 0.0)
    path = tmp_path / "token"
    path.write_text("ghp_old\n")
    scene = bench(access=GitHubAccess("main", GitHubUrl.parse("https://github.com/acme"), token_file=str(path)))
    scene.github.on(f"GET {GROUPS}", tagged(groups()))
    await scene.client.get(GROUPS)
    path.write_text("ghp_brand_new\n")
    assert not (await scene.client.get(GROUPS)).from_cache
    assert (await scene.client.get(GROUPS)).from_cache
    assert ["if-none-match" in seen.headers for seen in scene.github.seen] == [False, False, True]


async def test_cache_size_is_bounded(scene: ScriptedClient, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(responses, "CACHE_ENTRIES", 2)
    for name in "abc":
        scene.github.on(f"GET /{name}", tagged({"name": name}))
    for name in ("a", "b", "a", "c", "a", "b"):
        await scene.client.get(f"/{name}")
    kept = {seen.path: "if-none-match" in seen.headers for seen in scene.github.seen[4:]}
    assert kept == {"/a": True, "/b": False}


# Lists


@pytest.mark.parametrize("linked", [True, False])
@pytest.mark.parametrize("count", [0, 1, 99, 100, 101, 250, 5000])
async def test_list_is_read_completely(scene: ScriptedClient, count: int, *, linked: bool) -> None:
    scene.github.on(f"GET {REPOSITORIES}", paged("repositories", repositories(*range(count)), linked=linked))
    assert [item.id for item in await read_repositories(scene)] == list(range(count))
    assert len(scene.github.seen) == max(1, -(-count // 100))
    assert {seen.query["per_page"] for seen in scene.github.seen} == {"100"}


async def test_a_long_header_without_a_next_page_ends_the_list(scene: ScriptedClient) -> None:
    """Searching the header must take linear time, or the event loop blocks for minutes."""
    body = {"total_count": 1, "repositories": repositories(7)}
    scene.github.on(f"GET {REPOSITORIES}", reply(body, link="<a>;" * 25_000))
    assert [item.id for item in await read_repositories(scene)] == [7]


@pytest.mark.parametrize("linked", [True, False])
async def test_a_page_that_fails_fails_the_list(scene: ScriptedClient, *, linked: bool) -> None:
    whole = paged("repositories", repositories(*range(250)), linked=linked)
    scene.github.on(f"GET {REPOSITORIES}", whole, reply(b"<html>Unicorn!</html>", 502))
    with pytest.raises(Transient) as caught:
        await read_repositories(scene)
    assert caught.value.cause is UnknownCause.SERVER_ERROR


@pytest.mark.parametrize("linked", [True, False])
async def test_truncated_list_is_an_error(scene: ScriptedClient, *, linked: bool) -> None:
    scene.github.on(f"GET {REPOSITORIES}", paged("repositories", repositories(*range(150)), linked=linked, total=160))
    with pytest.raises(Transient, match="only 150 of 160 repositories") as caught:
        await read_repositories(scene)
    assert caught.value.cause is UnknownCause.UNREADABLE


async def test_a_server_with_smaller_pages_still_gives_the_whole_list(scene: ScriptedClient) -> None:
    everything = repositories(*range(70))
    answers = [reply({"total_count": 70, "repositories": everything[at : at + 30]}) for at in (0, 30, 60)]
    scene.github.on(f"GET {REPOSITORIES}", *answers)
    assert len(await read_repositories(scene)) == 70


async def test_an_item_that_slid_to_the_next_page_counts_once(scene: ScriptedClient) -> None:
    following = f'<https://api.github.com{REPOSITORIES}?page=2>; rel="next"'
    scene.github.on(
        f"GET {REPOSITORIES}",
        reply({"total_count": 3, "repositories": repositories(1, 2)}, link=following),
        reply({"total_count": 4, "repositories": repositories(2, 3)}, link='<https://x>; rel="first"'),
    )
    assert [item.id for item in await read_repositories(scene)] == [1, 2, 3]


async def test_fresh_list_that_changes_between_pages_is_an_error(scene: ScriptedClient) -> None:
    """Removing an item from the first page shifts one over from the second page, and that item is never read."""
    following = f'<https://api.github.com{REPOSITORIES}?page=2>; rel="next"'
    scene.github.on(
        f"GET {REPOSITORIES}",
        reply({"total_count": 4, "repositories": repositories(1, 2)}, link=following),
        reply({"total_count": 3, "repositories": repositories(4)}, link='<https://x>; rel="first"'),
    )
    with pytest.raises(Transient, match="changed during pagination"):
        await read_repositories(scene, fresh=True)


async def test_pages_are_cached_individually(scene: ScriptedClient) -> None:
    following = f'<https://api.github.com{REPOSITORIES}?page=2>; rel="next"'
    first = tagged({"total_count": 2, "repositories": repositories(1)}, link=following)
    second = tagged({"total_count": 2, "repositories": repositories(2)}, link='<https://x>; rel="first"')
    scene.github.on(
        f"GET {REPOSITORIES}", lambda request: (second if "page" in request.query_params else first)(request)
    )
    assert await read_repositories(scene) == await read_repositories(scene)
    assert scene.client.counters.not_modified == 2


async def test_next_page_on_another_host_is_never_requested(scene: ScriptedClient) -> None:
    elsewhere = '<https://evil.example.test/repositories?page=2>; rel="next"'
    scene.github.on(f"GET {REPOSITORIES}", reply({"total_count": 2, "repositories": repositories(1)}, link=elsewhere))
    with pytest.raises(Permanent, match="evil"):
        await read_repositories(scene)
    assert len(scene.github.seen) == 1


async def test_endless_pagination_is_aborted(scene: ScriptedClient, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(client_module, "MAX_PAGES", 3)
    following = f'<https://api.github.com{REPOSITORIES}?page=2>; rel="next"'
    scene.github.on(f"GET {REPOSITORIES}", reply({"repositories": repositories(1)}, link=following))
    with pytest.raises(Transient, match="more than 3 pages"):
        await read_repositories(scene)


async def test_a_list_under_another_key_is_unreadable(scene: ScriptedClient) -> None:
    scene.github.on(f"GET {GROUPS}", reply({"total_count": 0, "repositories": []}))
    with pytest.raises(Transient) as caught:
        await scene.client.pages(GROUPS, "runner_groups", shape=GroupShape)
    assert caught.value.cause is UnknownCause.UNREADABLE
