"""Stored values read back unchanged, in this version and in adjacent versions."""

import dataclasses
import json
import math
from types import MappingProxyType
from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st
from support.store.values import LEFT, any_of, intent, request, state

from monitor.model.errors import Permanent
from monitor.model.request import Request, Verb
from monitor.model.switch import HistoryEntry, Intent, Pause, PoolState, Proposal
from monitor.store.codec import decode, encode

STORED = (PoolState, Intent, HistoryEntry, Request, Pause, Proposal)


@pytest.mark.full
@pytest.mark.parametrize("kind", STORED)
@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(data=st.data())
def test_any_value_is_read_back_as_it_was(kind: type[Any], data: st.DataObject) -> None:
    value = data.draw(any_of(kind))
    assert decode(kind, encode(value)) == value


@pytest.mark.full
@pytest.mark.parametrize("kind", STORED)
@settings(max_examples=25, deadline=None, suppress_health_check=[HealthCheck.too_slow])
@given(data=st.data())
def test_fields_of_a_newer_version_are_skipped(kind: type[Any], data: st.DataObject) -> None:
    value = data.draw(any_of(kind))
    newer = json.loads(encode(value)) | {"a_field_of_tomorrow": {"deep": [1, None]}}
    assert decode(kind, json.dumps(newer)) == value


def test_a_field_that_an_older_version_did_not_write_takes_its_default() -> None:
    older = json.loads(encode(state(reverts=3)))
    del older["reverts"], older["fences"]
    assert decode(PoolState, json.dumps(older)) == state(reverts=0)


def test_stranded_job_of_an_older_version_is_read_completely() -> None:
    older = json.loads(encode(intent(stranded=LEFT)))
    for name in ("singly", "cancel_only"):
        older["stranded"]["jobs"][0].pop(name, None)
    assert decode(Intent, json.dumps(older)).stranded == LEFT


def test_any_mapping_can_be_stored() -> None:
    asked = Request("r", Verb.PAUSE, "ann", 1.0, arguments=MappingProxyType({"for": "2h"}))
    assert decode(Request, encode(asked)).arguments == {"for": "2h"}


@pytest.mark.parametrize("at", [math.inf, -math.inf, math.nan])
def test_value_that_could_not_be_read_back_is_not_stored(at: float) -> None:
    with pytest.raises(Permanent, match="can't store Pause"):
        encode(Pause("linux", "ann", "upgrade", 0.0, at))
    with pytest.raises(Permanent, match="can't store Request"):
        encode(Request("r", Verb.PAUSE, "ann", 1.0, arguments={"for": object()}))  # type: ignore[dict-item]


def test_a_verb_of_a_newer_version_is_read_as_unknown_so_that_it_can_be_refused() -> None:
    newer = encode(request()).replace("switchover", "teleport")
    assert decode(Request, newer) == dataclasses.replace(request(), verb=Verb.UNKNOWN)


def test_other_unknown_value_is_attributed_to_a_newer_version() -> None:
    newer = encode(request()).replace('"new"', '"postponed"')
    with pytest.raises(Permanent, match="can't decode a stored Request"):
        decode(Request, newer)


def test_properties_are_not_stored() -> None:
    assert "finished" not in json.loads(encode(intent()))


def test_a_switch_from_before_there_were_other_gates_is_read_back() -> None:
    older = json.loads(encode(intent()))
    news = ("scale_set", "parking_group", "variable", "repository", "enterprise")
    for ref in (*(step["gate"] for step in older["steps"]), *(image["gate"] for image in older["before"])):
        for name in news:
            del ref[name]
    for image in older["before"]:
        del image["placement"], image["variable"]
    assert decode(Intent, json.dumps(older)) == intent()


def test_an_old_switch_without_stranded_jobs_was_not_searched() -> None:
    older = json.loads(encode(intent()))
    del older["stranded"]
    assert decode(Intent, json.dumps(older)).stranded is None
