"""The status document matches the Status, and never shows an unknown value as zero."""

import gzip
import json
from collections.abc import Callable
from dataclasses import replace
from pathlib import Path

import msgspec
import pytest
from support import samples

from monitor.decide.situation import Situation
from monitor.model.fleet import GateRef, GateStrategy
from monitor.model.status import Status
from monitor.model.switch import Outcome, StepRecord, SwitchKind
from monitor.model.verdict import Check, GateState, Health, Readiness, Subject, SubjectKind
from monitor.status.build import document, packed
from monitor.status.schema import DrillDoc, MemberDoc, PoolDoc, ServiceDoc, StatusDocument, decode, written_by
from monitor.terminal.explain import answer, page, text
from monitor.terminal.status import status_table

SAMPLES = [
    samples.all_healthy,
    samples.conflict,
    samples.suspect,
    samples.blocked,
    samples.proposed,
    samples.switching,
    samples.blind,
    samples.github_down,
    samples.killed,
    samples.drained,
    samples.counted,
]


def pool_of(made: StatusDocument, name: str) -> PoolDoc:
    return next(pool for pool in made.pools if pool.name == name)


def member_of(made: StatusDocument, name: str) -> MemberDoc:
    return next(member for pool in made.pools for member in pool.members if member.name == name)


@pytest.mark.parametrize("sample", SAMPLES)
def test_document_survives_json_and_compression(sample: Callable[[], Status]) -> None:
    made = document(sample())
    plain = gzip.decompress(packed(sample()))
    assert plain == msgspec.json.encode(made)
    assert decode(plain) == decode(packed(sample())) == made


def test_a_fleet_without_pools_has_a_document_too() -> None:
    status = samples.all_healthy()
    empty = replace(status, fleet=replace(status.fleet, pools={}))
    assert decode(packed(empty)).pools == document(empty).pools == []


@pytest.mark.parametrize("damage", [lambda data: data[:-9], lambda data: data[:40], lambda data: data[:2] + b"x" * 40])
def test_corrupt_gzip_is_rejected(damage: Callable[[bytes], bytes]) -> None:
    with pytest.raises(msgspec.DecodeError):
        decode(damage(packed(samples.all_healthy())))


@pytest.mark.parametrize(
    ("sample", "pool", "words", "after"),
    [
        (samples.all_healthy, "linux-x64", "No action needed", None),
        (samples.suspect, "linux-x64", "If this continues, failover from east-1 to west-1 will start.", 70.0),
        (samples.blocked, "linux-x64", "from east-1 to west-1 is blocked. west-1: no listener pod for 12m.", None),
        (samples.proposed, "gpu-a100", "approve p-01", 1740.0),
        (samples.switching, "linux-x64", "Step 3 of 4: closing east-1", None),
        (samples.github_down, "linux-x64", "Automatic failover is on hold", None),
    ],
)
def test_outlook_has_sentence_and_time(
    sample: Callable[[], Status], pool: str, words: str, after: float | None
) -> None:
    outlook = pool_of(document(sample()), pool).outlook
    assert words in outlook.sentence
    assert outlook.at == (None if after is None else samples.NOW + after)


def test_a_suspect_shows_how_many_readings_are_still_needed() -> None:
    run = member_of(document(samples.suspect()), "linux-x64@east-1").verdict.run
    assert run is not None
    assert (run.towards, run.readings, run.needed) == ("failed", 3, 4)
    assert run.due_at == samples.NOW - 50.0 + 120.0


def test_roles_distinguish_active_fenced_and_never() -> None:
    made = document(samples.switching())
    roles = {member.cluster: member.role for member in pool_of(made, "linux-x64").members}
    assert roles == {"east-1": "fenced", "west-1": "active", "north-1": "never"}


def test_gate_that_is_not_in_its_desired_state_is_marked_as_differing() -> None:
    east = member_of(document(samples.switching()), "linux-x64@east-1")
    assert (east.wanted, east.actual, east.differs) == ("shut", "open", True)


def test_steps_are_done_current_and_to_do() -> None:
    (running,) = document(samples.switching()).running
    assert [step.state for step in running.steps] == ["done", "done", "current", "to do"]


def test_missing_data_is_null_not_zero() -> None:
    status = samples.all_healthy()
    connection = replace(status.snapshot.github["acme"], runners=None, queue=None, groups=None, budget=None, skew=None)
    snapshot = replace(status.snapshot, github={"acme": connection}, clusters={}, status=None)
    assessment = replace(
        status.assessment,
        gates=dict.fromkeys(status.assessment.gates, GateState.UNKNOWN),
        readiness={},
        last_job_at={},
        listener_starts={},
    )
    made = document(replace(status, snapshot=snapshot, assessment=assessment, pools={}))
    member = member_of(made, "linux-x64@east-1")
    unknown = (member.wanted, member.ready, member.runners, member.queue, member.runner_set, member.last_job_at)
    assert unknown == (None,) * 6
    assert member.actual == "unknown"
    assert not member.differs
    assert made.github[0].groups[0].repositories is None
    assert made.status_page is None
    assert made.regions[0].clusters[0].scale_sets is None


def test_open_gate_makes_a_member_active_before_there_is_a_desired_state() -> None:
    made = document(replace(samples.all_healthy(), pools={}))
    assert [member.role for member in pool_of(made, "linux-x64").members] == ["active", "standby", "never"]
    assert pool_of(made, "linux-x64").epoch is None


READY = Check("listener", passed=True, text="runs", at=samples.NOW)
YOUNG = Check("steady", passed=None, text="the listener has run for 3s, 60s are required", at=samples.NOW)
GONE = Check("listener", passed=False, text="0 listeners instead of one", at=samples.NOW)


@pytest.mark.parametrize(
    ("checks", "ready"),
    [((READY,), True), ((READY, YOUNG), None), ((YOUNG, GONE), False), ((), None)],
)
def test_unknown_check_makes_readiness_null_not_false(checks: tuple[Check, ...], ready: bool | None) -> None:
    status = samples.all_healthy()
    name = "linux-x64@west-1"
    readiness = {**status.assessment.readiness, name: Readiness(name, checks)}
    made = document(replace(status, assessment=replace(status.assessment, readiness=readiness)))
    assert member_of(made, name).ready is ready


def test_healthy_headline_mentions_an_unconfirmed_standby() -> None:
    status = samples.all_healthy()
    assert "not confirmed" not in document(status).headline.sentence
    name = "linux-x64@west-1"
    readiness = {**status.assessment.readiness, name: Readiness(name, (READY, YOUNG))}
    headline = document(replace(status, assessment=replace(status.assessment, readiness=readiness))).headline
    assert headline.level == "ok"
    assert headline.sentence.endswith("Standby readiness is not confirmed yet for linux-x64.")


def test_late_poll_is_reported_by_name_and_not_as_a_failure() -> None:
    status = samples.all_healthy()
    subject = Subject(SubjectKind.GITHUB, "acme")
    late = replace(
        status.assessment.verdicts[subject], seen=Health.BLIND, unknown=("github acme: ARC-Mirror polled 7s ago",)
    )
    assessment = replace(status.assessment, verdicts={**status.assessment.verdicts, subject: late})
    headline = document(replace(status, assessment=assessment)).headline
    assert headline.title == "No recent data from GitHub (acme)"
    assert headline.sentence.startswith("GitHub acme: ARC-Mirror polled 7s ago.")


def read_back(step: str, after: float) -> Status:
    """The running failover, with one of its steps recorded that long after GitHub was polled."""
    status = samples.switching()
    (intent,) = status.running
    polled = status.snapshot.github["acme"].at
    read = StepRecord(step, polled + after, "read back as desired")
    intent = replace(intent, records=(*(record for record in intent.records if record.step != step), read))
    return replace(status, running=(intent,), switches=(intent,))


@pytest.mark.parametrize(("after", "actual", "differs"), [(1.0, "shut", False), (-1.0, "open", True)])
def test_gate_state_comes_from_the_latest_read(after: float, actual: str, differs: bool) -> None:
    """The switch reads back what it wrote; the next poll may be seconds away."""
    made = document(read_back("shut acme/east-1", after))
    east = member_of(made, "linux-x64@east-1")
    assert (east.actual, east.differs, east.moving) == (actual, differs, False)
    assert ("linux-x64" in made.regions[0].serves) is differs


def test_an_old_read_back_is_no_evidence_of_the_present_state() -> None:
    status = read_back("shut acme/east-1", 1.0)
    github = {"acme": replace(status.snapshot.github["acme"], at=0.0)}
    later = replace(status, at=status.at + 3600.0, snapshot=replace(status.snapshot, github=github))
    assert member_of(document(later), "linux-x64@east-1").actual == "open"


def test_a_gate_that_a_switch_is_about_to_change_is_moving() -> None:
    made = document(samples.switching())
    moving = [member.cluster for member in pool_of(made, "linux-x64").members if member.moving]
    assert moving == ["east-1"]
    assert not any(member.moving for member in pool_of(made, "gpu-a100").members)


def test_the_cool_down_of_an_automatic_switch_is_shown_until_it_ends() -> None:
    status = samples.all_healthy()
    began = samples.NOW - 900.0
    failover = replace(samples.ended(began), kind=SwitchKind.FAILOVER, automatic=True)
    switch = replace(failover, created_at=began, finished_at=began + 300.0)
    made = document(replace(status, switches=(switch,)))
    assert pool_of(made, "linux-x64").cooldown_until == began + 3600.0
    assert pool_of(made, "gpu-a100").cooldown_until is None


def test_a_region_serves_the_pools_whose_gates_are_open_in_it() -> None:
    made = document(samples.all_healthy())
    assert {region.name: region.serves for region in made.regions} == {
        "us-east": ["linux-x64", "linux-arm64"],
        "us-west": ["linux-arm64"],
        "eu-north": ["gpu-a100"],
    }


def test_a_later_version_with_more_fields_can_be_read() -> None:
    made = document(samples.all_healthy())
    later = gzip.decompress(packed(samples.all_healthy())).replace(b'{"schema":1', b'{"later":true,"schema":1')
    assert decode(later) == made


def test_the_cool_down_that_is_shown_is_the_one_that_blocks() -> None:
    status = samples.all_healthy()
    began = samples.NOW - 3500.0
    pool = status.fleet.pools["linux-x64"]
    for outcome in (None, Outcome.DONE):
        failover = replace(samples.ended(began), kind=SwitchKind.FAILOVER, automatic=True)
        switch = replace(failover, created_at=began, finished_at=began + 900.0, outcome=outcome)
        (recent,) = Situation({}, intents=(switch,)).automatic("linux-x64", samples.NOW)
        made = pool_of(document(replace(status, switches=(switch,))), "linux-x64")
        assert made.cooldown_until == recent.created_at + pool.policy.cooldown
        assert made.switches_today == 1


def test_drains_requests_and_drills_are_shown_with_their_times() -> None:
    made = document(samples.drained())
    pool = pool_of(made, "linux-x64")
    fence = next(item.fence for item in pool.members if item.cluster == "west-1")
    assert fence is not None
    assert (fence.kind, fence.by, fence.reason, fence.until) == ("drain", "kim", "node upgrade", samples.NOW + 7200.0)
    assert (pool.outlook.sentence, pool.outlook.at) == ("The drain of west-1 ends automatically.", samples.NOW + 7200.0)
    day = 86400.0
    assert pool.drill == DrillDoc(7 * day, samples.NOW + 6 * day, samples.NOW - day, samples.NOW - 8 * day)
    (request,) = made.scheduled
    assert (request.verb, request.target, request.due_at) == ("switchover", "gpu-a100", samples.NOW + 5400.0)
    assert pool_of(made, "gpu-a100").outlook.at == samples.NOW + 5400.0


def test_runner_counts_come_from_each_source() -> None:
    member = next(
        item for item in pool_of(document(samples.counted()), "linux-x64").members if item.cluster == "east-1"
    )
    assert member.service == ServiceDoc(assigned=16, running=2, registered=2, busy=2)
    assert [(item.reason, item.count) for item in member.troubles or ()] == [
        ("Unschedulable", 12),
        ("QuotaSays: no", 2),
    ]
    unasked = next(
        item for item in pool_of(document(samples.all_healthy()), "linux-x64").members if item.cluster == "east-1"
    )
    assert (unasked.service, unasked.troubles) == (None, None)


@pytest.mark.parametrize(
    ("gate", "control"),
    [
        (GateRef(GateStrategy.RUNNER_GROUP_ACCESS, "acme", "acme", "east"), "runner group east"),
        (
            GateRef(GateStrategy.SCALE_SET_GROUP, "acme", "acme", "east", "linux-x64", "parking"),
            "scale set linux-x64 in runner group east",
        ),
        (
            GateRef(GateStrategy.RUNS_ON_VARIABLE, "acme", "acme", "", "linux-east", variable="RUNNER"),
            "variable RUNNER (for linux-east)",
        ),
    ],
)
def test_member_shows_the_control_of_its_gate(gate: GateRef, control: str) -> None:
    status = samples.all_healthy()
    pool = status.fleet.pools["linux-x64"]
    members = (replace(pool.members[0], gate=gate), *pool.members[1:])
    fleet = replace(status.fleet, pools={**status.fleet.pools, pool.name: replace(pool, members=members)})
    made = document(replace(status, fleet=fleet))
    assert pool_of(made, "linux-x64").members[0].control == control
    assert f"{control} ({gate.strategy})" in page(text(answer(made, "linux-x64@east-1")), None).plain


FIRST_DOCUMENTS = Path(__file__).with_name("first_documents.jsonl").read_text("utf-8").splitlines()
"""Documents that the first daemon release wrote, one per line, generated by the code of that time."""


@pytest.mark.parametrize("line", FIRST_DOCUMENTS, ids=range(len(FIRST_DOCUMENTS)))
def test_first_release_documents_can_be_read_and_shown(line: str) -> None:
    found = decode(line.encode())
    assert json.loads(line)["pools"][0]["name"] == found.pools[0].name
    assert found.scheduled == []
    for name in (found.pools[0].name, found.pools[0].members[0].name, "arc-monitor"):
        assert page(text(answer(found, name)), 80).plain
    assert status_table(found)


def test_unreadable_document_still_yields_its_version() -> None:
    broken = json.dumps({**json.loads(FIRST_DOCUMENTS[0]), "pools": 3, "version": "9.1"}).encode()
    with pytest.raises(msgspec.DecodeError):
        decode(broken)
    assert written_by(broken) == "9.1"
    assert written_by(gzip.compress(broken)) == "9.1"
    assert written_by(b"nonsense") == ""
    assert written_by(b"\x1f\x8bnonsense") == ""
