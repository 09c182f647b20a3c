"""Switches, drains, counters, odd names and large fleets."""

from dataclasses import replace

from support.samples.fleet import CONNECTION, NOW, fleet, pool_of
from support.samples.healthy import all_healthy, with_finding
from support.samples.parts import finding, runners_pending
from support.samples.situations import starved, suspect
from support.samples.switches import running

from monitor.model.fleet import Cluster, Fleet, Mode, Policy
from monitor.model.github import JobFeed, ScaleSetReading, ServiceScaleSet, ServiceStatistics
from monitor.model.kubernetes import Listener, ListenerGauges, RunnerTrouble
from monitor.model.request import Request, RequestState, Verb
from monitor.model.signal import Path
from monitor.model.status import Delivery, Status
from monitor.model.switch import Course, Fence, Phase, PoolState, SwitchKind
from monitor.model.verdict import Decision, DecisionKind, Evidence, GateState, Health, Reaction, Subject, SubjectKind


def switching(at: float = NOW) -> Status:
    """The failover of linux-x64 is running: west is open, east is being closed."""
    found = runners_pending(at)
    status = with_finding(starved(at), found, since=at - 180.0)
    intent = running(at)
    states = {
        **status.pools,
        "linux-x64": PoolState(
            "linux-x64",
            8,
            ("west-1",),
            (Fence("east-1", intent.id, intent.created_at, found.sentence),),
            Phase.SHUTTING,
            intent.id,
        ),
    }
    decision = Decision(
        "linux-x64",
        DecisionKind.SWITCH,
        found.code,
        "linux-x64 moves from east-1 to west-1: east-1 takes jobs that it can't run.",
        at,
        source=("east-1",),
        target=("west-1",),
        evidence=found.evidence,
    )
    gates = {**status.assessment.gates, "linux-x64@west-1": GateState.OPEN}
    return replace(
        status,
        assessment=replace(status.assessment, gates=gates),
        decisions={**status.decisions, "linux-x64": decision},
        pools=states,
        running=(intent,),
        switches=(*status.switches, intent),
    )


def drained(at: float = NOW) -> Status:
    """West is drained for two hours, linux-x64 will switch over at night, and drills are scheduled."""
    a_fleet = fleet()
    policy = replace(a_fleet.pools["linux-x64"].policy, drill_every=7 * 86400.0, drill_window="02:00-05:00")
    pools = {**a_fleet.pools, "linux-x64": replace(a_fleet.pools["linux-x64"], policy=policy)}
    status = all_healthy(at, replace(a_fleet, pools=pools))
    drain = Fence("west-1", "20260921T131000-0d1e", at - 600.0, "node upgrade", SwitchKind.DRAIN, "kim", at + 7200.0)
    states = {
        "linux-x64": replace(
            status.pools["linux-x64"], fences=(drain,), drilled_at=at - 86400.0, drill_passed_at=at - 8 * 86400.0
        ),
        "linux-arm64": PoolState("linux-arm64", 9, ("east-1",), (drain,)),
    }
    gates = {**status.assessment.gates, "linux-arm64@west-1": GateState.SHUT}
    request = Request(
        "20260921T131500-77aa",
        Verb.SWITCHOVER,
        "sam",
        at - 500.0,
        "gpu-a100",
        {"at": str(at + 5400.0), "to": "west-1", "reason": "driver upgrade"},
        state=RequestState.RUNNING,
    )
    return replace(
        status,
        assessment=replace(status.assessment, gates=gates),
        pools={**status.pools, **states},
        scheduled=(request,),
    )


def counted(at: float = NOW) -> Status:
    """The ``half_dead`` sample, with runner counts from the Actions service, the listeners and ARC."""
    status = suspect(at)
    seen, east = status.snapshot.github[CONNECTION], status.snapshot.clusters["east-1"]
    member = status.fleet.pools["linux-x64"].member("east-1")
    statistics = ServiceStatistics(assigned=16, running=2, registered=2, busy=2, idle=0, available=9)
    found = ServiceScaleSet(17, member.scale_set, 11, member.gate.group, statistics)
    readings = (ScaleSetReading(member.gate.group, member.scale_set, found),)
    own = next(item for item in east.scale_sets or () if item.scale_set_name == member.scale_set)
    listener = Listener("linux-x64-listener", "arc-systems", at - 900.0, 17, own.name, own.namespace, "", "", 0, 20)
    room = "0/12 nodes are available: insufficient cpu"
    troubles = (
        RunnerTrouble(own.namespace, own.name, "Pending", "Unschedulable", room, 12, ("linux-x64-a",), at - 250.0),
        RunnerTrouble(own.namespace, own.name, "Pending", "QuotaSays: no", "quota", 2, ("linux-x64-b",), at - 50.0),
    )
    east = replace(
        east,
        listeners=(listener,),
        listener_gauges=(ListenerGauges(listener.name, assigned=16, running=2, registered=2, busy=2, idle=0),),
        runner_troubles=troubles,
    )
    feed = JobFeed(since=at - 90.0, heard_at=at - 7.0, deliveries=41, refused=2)
    snapshot = replace(
        status.snapshot,
        clusters={**status.snapshot.clusters, "east-1": east},
        github={CONNECTION: replace(seen, scale_sets=readings, feed=feed)},
    )
    deliveries = (Delivery("slack", pending=2, failures=14, last_success_at=at - 700.0), Delivery("pagerduty"))
    return replace(status, snapshot=snapshot, deliveries=deliveries)


def hostile(text: str, at: float = NOW) -> Status:
    """A status whose names and sentences are all ``text`` where a name may be anything."""
    base = pool_of(text, ["east-1", "west-1"], Policy(mode=Mode.AUTO))
    a_fleet = replace(fleet(), pools={text: base})
    status = all_healthy(at, a_fleet)
    found = finding(
        text,
        Subject(SubjectKind.MEMBER, f"{text}@east-1"),
        at,
        health=Health.FAILED,
        reaction=Reaction.ALERT,
        sentence=text,
        evidence=(Evidence(at, Path.KUBERNETES, text),),
        hints=(text,),
    )
    fence = Fence("west-1", text, at - 60.0, text, SwitchKind.DRAIN, text, at + 60.0)
    request = Request(
        text, Verb.SWITCHOVER, text, at, text, {"at": str(at + 60.0), "reason": text}, state=RequestState.RUNNING
    )
    clusters = dict(status.snapshot.clusters)
    own = next(iter(clusters["east-1"].scale_sets or ()))
    trouble = RunnerTrouble(own.namespace, own.name, text, text, text, 1, (text,), at)
    clusters["east-1"] = replace(clusters["east-1"], runner_troubles=(trouble,))
    intent = replace(running(at), pools=(text,), by=text, reason=text, overrides=(text,), course=Course.OPEN_ONLY)
    status = replace(
        status,
        snapshot=replace(status.snapshot, clusters=clusters),
        pools={text: replace(status.pools[text], fences=(fence,), drilled_at=at)},
        running=(intent,),
        scheduled=(request,),
        stopped=text,
    )
    return with_finding(status, found, since=at)


def large(clusters: int, pools: int = 10, at: float = NOW) -> Status:
    """A fleet of many clusters, each with ``pools`` members; pools are pairs of neighbouring clusters."""
    names = [f"c{number:04}" for number in range(clusters)]
    built = [
        pool_of(f"pool-{index:04}-{number}", [names[index], names[index + 1]], Policy(mode=Mode.AUTO))
        for index in range(0, clusters - 1, 2)
        for number in range(pools)
    ]
    a_fleet = Fleet(
        clusters={name: Cluster(name, f"region-{index % 20}") for index, name in enumerate(names)},
        pools={pool.name: pool for pool in built},
        connections=(CONNECTION,),
    )
    return all_healthy(at, a_fleet)
