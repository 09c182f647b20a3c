"""A restart, a reload, a new leader or a receiver's outage neither repeats a message nor leaves a page open."""

import pytest
from support.alerting.stories import STORIES, disturbances_at, play, replay

pytestmark = [pytest.mark.anyio, pytest.mark.full, pytest.mark.sweep]

DIGEST = "23:00 UTC"


@pytest.mark.parametrize("name", STORIES)
async def test_disturbed_story_is_no_worse_than_the_undisturbed_one(name, tmp_path):
    story = STORIES[name]
    statuses = await play(story, tmp_path)
    usual = {digest: await replay(statuses, tmp_path, digest) for digest in ("", DIGEST)}
    assert not usual[""].open_pages
    worse = []
    for minute in (story.lasts - 2, story.lasts + 1, story.lasts + 5):
        restarted = await play(story, tmp_path, restart_at=minute)
        for digest, undisturbed in usual.items():
            received = await replay(restarted, tmp_path, digest)
            worse += [(f"restart in minute {minute}", digest, how) for how in received.worse_than(undisturbed)]
    for cycle in {cycle for cycle, _ in usual[""].slack}:
        for disturbance in disturbances_at(cycle):
            received = await replay(statuses, tmp_path, DIGEST, disturbance)
            worse += [(disturbance, how) for how in received.worse_than(usual[DIGEST])]
    assert worse == []
