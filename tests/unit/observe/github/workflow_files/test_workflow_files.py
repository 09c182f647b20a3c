"""A repository without workflows is told apart from one that can't be read."""

import pytest
from support.github.scripted import bench, reply

from monitor.observe.github.workflow_files.reader import read_requests

pytestmark = pytest.mark.anyio


@pytest.mark.parametrize(
    ("folder", "repository", "listed_as"),
    [(404, 200, "read"), (404, 404, "failed"), (403, 200, "unread"), (502, 200, "failed")],
)
async def test_answer_for_the_folder_decides_how_a_repository_is_counted(folder, repository, listed_as):
    scene = bench()
    scene.github.on("GET /repos/acme/web/contents/.github/workflows", reply({}, folder))
    scene.github.on("GET /repos/acme/web", reply({}, repository))
    found = await read_requests(scene.client, ["acme/web"])
    assert [name for name in ("read", "unread", "failed") if getattr(found, name)] == [listed_as]
    assert bool(found.unchecked(())) is (listed_as == "failed")
