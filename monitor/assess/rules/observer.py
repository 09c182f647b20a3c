"""Rules about the daemon itself: what it can read, its clock and its store."""

from collections.abc import Iterator

from monitor.assess.memory_update import timing_unreliable
from monitor.assess.rule import Rule
from monitor.assess.view import View
from monitor.model.signal import Answer, Path
from monitor.model.text import count, span
from monitor.model.verdict import OBSERVER, Evidence, Finding, Health, Reaction, Severity, SubjectKind


def _observer_blind(view: View) -> Iterator[Finding]:
    """Report that the daemon read too little, or its cycle or clock is too unreliable, to judge clusters."""
    evidence = _time(view) or _sight(view)
    if evidence:
        sentence = (
            f"The daemon can't rely on its own readings: {evidence[0].text}. This does not show a fault of any cluster."
        )
        yield OBSERVER_BLIND.finding(OBSERVER.name, sentence, evidence, health=Health.BLIND, names={})


def _time(view: View) -> tuple[Evidence, ...]:
    observer = view.snapshot.observer
    if timing_unreliable(observer, view.fleet.timing):
        text = (
            f"the wall clock jumped by {span(abs(observer.clock_jump))}"
            if observer.clock_jump
            else f"the cycle came {span(observer.cycle_late)} late"
        )
        return (Evidence(view.now, Path.OBSERVER, text),)
    if view.now < view.memory.blind_until:
        left = span(view.memory.blind_until - view.now)
        return (Evidence(view.now, Path.OBSERVER, f"a cycle was late or the clock jumped; judging again in {left}"),)
    return ()


def _sight(view: View) -> tuple[Evidence, ...]:
    """Return evidence that the daemon is cut off: no cluster responds, or GitHub and a cluster are unreachable."""
    polled = [view.clusters[name] for name in view.clusters if name in view.snapshot.clusters]
    unseen = [cluster for cluster in polled if cluster.signal.answer is not Answer.OK]
    connections = [view.github[name] for name in view.github if name in view.snapshot.github]
    cut_off = bool(connections) and all(one.signal.answer is Answer.UNREACHABLE for one in connections)
    clusters = tuple(
        Evidence(one.at, Path.KUBERNETES, f"cluster {one.name}: {one.signal.detail or one.signal.answer.value}")
        for one in unseen
    )
    github = tuple(
        Evidence(one.signal.at, Path.GITHUB, f"github {one.name}: {one.signal.detail or one.signal.answer.value}")
        for one in connections
    )
    if len(polled) > 1 and len(unseen) == len(polled):
        whole = Evidence(view.now, Path.OBSERVER, f"none of {count(len(polled), 'cluster')} gives a valid answer")
        return (whole, *clusters)
    if cut_off and any(one.signal.answer is Answer.UNREACHABLE for one in unseen):
        whole = Evidence(view.now, Path.OBSERVER, "GitHub and a cluster can't be reached at the same time")
        return (whole, *github, *clusters)
    return ()


OBSERVER_BLIND = Rule(
    code="ObserverBlind",
    catalogue=("F2",),
    title="The daemon can't read enough",
    looks_for="no cluster that gives a valid answer; GitHub and a cluster out of reach at once; a late cycle or a "
    "clock that jumped",
    evidence_against="one cluster and GitHub answer again, and the cycle has kept time for the blind hold",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.OBSERVER,
    find=_observer_blind,
    hints=(
        "arc-monitor explain arc-monitor",
        "Check the network, proxy and load of the machine that runs arc-monitor before any cluster.",
    ),
    sources=(
        "Kubernetes node controller: all zones unhealthy means trouble of our own",
        "Redis Sentinel: TILT",
    ),
    runbook="observer-blind",
    alert="ArcMonitorObserverBlind",
)


def _store_unwritable(view: View) -> Iterator[Finding]:
    """Report that the daemon can't write to its store, so no switch can be stored before it starts."""
    observer = view.snapshot.observer
    if observer.store_writable:
        return
    reason = observer.store_reason or "no reason was given"
    sentence = f"The daemon can't write to its store ({reason}), so no switch can begin."
    evidence = (Evidence(view.now, Path.OBSERVER, f"the last write failed: {reason}"),)
    yield STORE_UNWRITABLE.finding(OBSERVER.name, sentence, evidence, health=Health.DEGRADED, names={})


STORE_UNWRITABLE = Rule(
    code="StoreUnwritable",
    catalogue=("F13",),
    title="The daemon can't write to its store",
    looks_for="the last write to the daemon's own store failed",
    evidence_against="a write succeeds",
    reaction=Reaction.HOLD,
    severity=Severity.PAGE,
    kind=SubjectKind.OBSERVER,
    find=_store_unwritable,
    hints=("Free space on the disk of the store, or correct its permissions.", "arc-monitor explain arc-monitor"),
    sources=("docs/concepts.md: an intent is stored before any request is sent",),
    runbook="store-unwritable",
    alert="ArcMonitorStoreUnwritable",
)


SLOW_WRITE = 1.0
"""Seconds for one write from which on it is reported. A switch needs about 25 requests one after the other."""


def _store_slow(view: View) -> Iterator[Finding]:
    """Report that writes to the daemon's store are slow, which delays each step of a switch."""
    seconds = view.snapshot.observer.store_seconds
    if seconds < SLOW_WRITE:
        return
    sentence = f"The daemon's store needs {seconds:.1f}s for a write, which delays every switch."
    evidence = (Evidence(view.now, Path.OBSERVER, f"several of the last writes took {seconds:.1f}s or more"),)
    yield STORE_SLOW.finding(OBSERVER.name, sentence, evidence, health=Health.DEGRADED, names={})


STORE_SLOW = Rule(
    code="StoreSlow",
    catalogue=("F13",),
    title="The daemon's store is slow",
    looks_for="several recent writes to the daemon's own store that took a second or more",
    evidence_against="writes take less than a second again",
    reaction=Reaction.ALERT,
    severity=Severity.TICKET,
    kind=SubjectKind.OBSERVER,
    find=_store_slow,
    hints=(
        "Check the API server of the management cluster, or the disk of the SQLite file.",
        "arc-monitor explain arc-monitor",
    ),
    sources=("docs/concepts.md: an intent is stored before any request is sent",),
    runbook="store-slow",
    alert="ArcMonitorFinding",
    chore=True,
)
