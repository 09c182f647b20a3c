"""The API description is valid, and every response of the running application matches it."""

import json
from dataclasses import replace

import jsonschema_rs
import pytest
from support import samples
from support.clock import FakeClock
from support.web import fleets, sample_jobs
from support.web.client import get, publish
from support.web.openapi import DESCRIPTION, validator

from monitor.model.records import Sample
from monitor.model.status import Status
from monitor.records.archive import Archive
from monitor.store.sqlite import SqliteStore
from monitor.system.http import HttpClient
from monitor.terminal.explain.job_answer import PATH as EXPLAIN
from monitor.web import records
from monitor.web.app import app
from monitor.web.publisher import Publisher

SCENES = {
    "well": samples.all_healthy(),
    "conflict": samples.conflict(),
    "suspect": samples.counted(),
    "half-dead": samples.half_dead(),
    "switching": samples.switching(),
    "proposed": samples.proposed(),
    "github": samples.github_down(),
    "blind": samples.blind(),
    "killed": samples.killed(),
    "drained": samples.drained(),
    "hostile": samples.hostile('"><script>\u202e'),
}
OF_RECORDS = (
    records.INCIDENTS,
    records.INCIDENT,
    records.INCIDENT_SERIES,
    records.SERIES,
    records.REPORT,
    records.JOBS,
    records.CAPACITY,
    records.FLEET_CAPACITY,
)


@pytest.mark.anyio
async def test_description_is_served() -> None:
    answer = await get(samples.all_healthy(), "/api/v1/openapi.json")
    assert (answer.status, answer.headers["content-type"]) == (200, "application/json")
    assert json.loads(answer.body) == json.loads(json.dumps(DESCRIPTION))


def test_schemas_are_valid_and_every_reference_resolves() -> None:
    for schema in DESCRIPTION["components"]["schemas"].values():
        jsonschema_rs.meta.validate(schema)
        assert schema["description"]
    text = json.dumps(DESCRIPTION)
    named = {part.partition('"')[0] for part in text.split("#/components/schemas/")[1:]}
    assert named == set(DESCRIPTION["components"]["schemas"])


@pytest.mark.anyio
@pytest.mark.parametrize("path", [path for path in DESCRIPTION["paths"] if path not in {EXPLAIN, *OF_RECORDS}])
@pytest.mark.parametrize("scene", SCENES.values(), ids=SCENES)
async def test_every_answer_is_as_described(scene: Status, path: str) -> None:
    answer = await get(scene, path)
    assert answer.status == 200
    validator(path, 200).validate(json.loads(answer.body))


@pytest.mark.anyio
@pytest.mark.parametrize("path", OF_RECORDS)
async def test_records_are_as_described(path: str) -> None:
    status, publisher = fleets.small(samples.NOW), Publisher()
    publish(publisher, status)
    store = SqliteStore.in_memory(FakeClock(samples.NOW))
    await Archive(store).add(samples.NOW - 600, samples.NOW - 590, {"linux-x64": Sample(10, (1, 2), queued=3)})
    await sample_jobs.store_rows(store, sample_jobs.rows_of("linux-x64", "east-1", samples.NOW, days=4), samples.NOW)
    http = HttpClient(
        "http://monitor.example.com", timeout=5.0, app=app(publisher, FakeClock(samples.NOW), store=store)
    )
    answer = await http.request("GET", f"{path.format(incident=status.records.incidents[0].id)}?pool=linux-x64")
    await http.close()
    await store.close()
    assert answer.status == 200
    assert b"linux-x64" in answer.body
    validator(path, 200).validate(json.loads(answer.body))


@pytest.mark.anyio
async def test_no_answer_has_a_field_that_is_not_described() -> None:
    answer = await get(samples.switching(), "/api/v1/status")
    fields = DESCRIPTION["components"]["schemas"]["StatusDocument"]["properties"]
    assert set(json.loads(answer.body)) == set(fields)
    broken = json.loads(answer.body) | {"pools": [{"name": "half"}]}
    assert not validator("/api/v1/status", 200).is_valid(broken)


@pytest.mark.anyio
@pytest.mark.parametrize(
    ("status", "path", "code"),
    [
        (None, "/api/v1/status", 503),
        (None, "/api/v1/history", 503),
        (samples.all_healthy(), "/api/v1/history?limit=x", 400),
    ],
)
async def test_error_responses_are_described(status: Status | None, path: str, code: int) -> None:
    answer = await get(status, path)
    assert answer.status == code
    content = DESCRIPTION["paths"][path.partition("?")[0]]["get"]["responses"][str(code)]["content"]
    assert list(content) == [answer.headers["content-type"].partition(";")[0]]


@pytest.mark.anyio
async def test_history_of_a_pool_includes_entries_about_several_pools() -> None:
    status = samples.switching()
    entry = status.history[0]
    both = replace(entry, pool="linux-x64, gpu-a100", sentence="both")
    found = await get(replace(status, history=(both,)), "/api/v1/history?pool=gpu-a100")
    assert [line["sentence"] for line in json.loads(found.body)] == ["both"]
