"""A small fleet and a healthy assessment, which tests break one thing at a time."""

from collections.abc import Mapping
from dataclasses import dataclass, field, replace

from monitor.decide import Situation, decide
from monitor.model.fleet import Cluster, Fleet, GateRef, GateStrategy, Member, Mode, Order, Policy, Pool
from monitor.model.flow import UNKNOWN_FLOW, Flow
from monitor.model.github import Visibility
from monitor.model.service import Relief, Service
from monitor.model.signal import Path
from monitor.model.switch import Access, Intent, Outcome, Phase, PoolState, SwitchKind
from monitor.model.verdict import (
    OBSERVER,
    Assessment,
    Check,
    Decision,
    Evidence,
    Finding,
    GateState,
    Health,
    Reaction,
    Readiness,
    Severity,
    Subject,
    SubjectKind,
    Verdict,
)

NOW = 1_000_000.0
EU, US, AP = "eu-west", "us-east", "ap-south"


def gate(group: str) -> GateRef:
    return GateRef(GateStrategy.RUNNER_GROUP_ACCESS, "acme", "acme", group)


def pool(
    name: str = "linux",
    policy: Policy | None = None,
    groups: tuple[str, ...] = ("arc-eu", "arc-us"),
    clusters: tuple[str, ...] = (EU, US),
) -> Pool:
    members = tuple(Member(name, cluster, name, gate(group)) for cluster, group in zip(clusters, groups, strict=True))
    return Pool(name, "acme", "acme", members, policy or Policy(mode=Mode.AUTO))


def fleet(*pools: Pool, regions: Mapping[str, str] | None = None) -> Fleet:
    clusters = {
        name: Cluster(name, region) for name, region in ({EU: "eu", US: "us", AP: "ap"} | (regions or {})).items()
    }
    return Fleet(clusters, {item.name: item for item in pools or (pool(),)}, ("acme",))


def verdict(kind: SubjectKind, name: str, health: Health = Health.HEALTHY, **changes: object) -> Verdict:
    base = Verdict(Subject(kind, name), health, NOW - 500, health, NOW - 500, 20)
    return replace(base, **changes)  # type: ignore[arg-type]


def fault(
    member: str,
    *,
    paths: tuple[Path, ...] = (Path.KUBERNETES, Path.GITHUB),
    impact: bool = True,
    reaction: Reaction = Reaction.SWITCH_MEMBER,
) -> Finding:
    return Finding(
        code="RunnersPending",
        subject=Subject(SubjectKind.MEMBER, member),
        health=Health.FAILED,
        reaction=reaction,
        severity=Severity.PAGE,
        sentence=f"{member} takes jobs and cannot run them",
        evidence=tuple(Evidence(NOW - 5, path, "seen") for path in paths),
        would_change="a job that starts",
        hints=("kubectl get pods",),
        impact=impact,
    )


def hold(kind: SubjectKind, name: str, code: str, health: Health = Health.DEGRADED) -> Finding:
    return Finding(
        code,
        Subject(kind, name),
        health,
        Reaction.HOLD,
        Severity.TICKET,
        f"{code} on {name}",
        (Evidence(NOW, Path.GITHUB, "seen"),),
        "it passes",
    )


@dataclass
class Scene:
    """Everything ``decide`` takes; change it, then call ``decided``. ``checked`` names the readiness check."""

    pools: tuple[Pool, ...] = field(default_factory=lambda: (pool(),))
    verdicts: dict[Subject, Verdict] = field(default_factory=dict)
    gates: dict[str, GateState] = field(default_factory=dict)
    ready: dict[str, bool | None] = field(default_factory=dict)
    states: dict[str, PoolState] = field(default_factory=dict)
    quiet_until: float = 0.0
    started: dict[str, float | None] = field(default_factory=lambda: {f"linux@{EU}": NOW - 7200.0})
    situation: Situation = field(default_factory=lambda: Situation({}))
    regions: Mapping[str, str] = field(default_factory=dict)
    flows: dict[str, Flow] = field(default_factory=dict)
    relief: dict[str, Relief] = field(default_factory=dict)
    justified: bool = True
    checked: str = "listener"

    def __post_init__(self) -> None:
        for item in self.pools:
            self.put(verdict(SubjectKind.POOL, item.name))
            self.states.setdefault(item.name, PoolState(item.name, 0, (EU,)))
            for member in item.members:
                self.put(verdict(SubjectKind.MEMBER, member.name))
                self.gates.setdefault(member.name, GateState.OPEN if member.cluster == EU else GateState.SHUT)
                self.ready.setdefault(member.name, True)
            if item.last_resort is not None:
                self.gates.setdefault(item.last_resort.name, GateState.SHUT)
                self.ready.setdefault(item.last_resort.name, True)
        for cluster in (EU, US, AP):
            self.put(verdict(SubjectKind.CLUSTER, cluster))
        self.put(verdict(SubjectKind.GITHUB, "acme"))
        self.put(verdict(SubjectKind.OBSERVER, OBSERVER.name))

    def put(self, item: Verdict) -> None:
        self.verdicts[item.subject] = item

    def fail(self, member: str = f"linux@{EU}", **finding: object) -> "Scene":
        """A confirmed fault of a member."""
        finding_value = fault(member, **finding)  # type: ignore[arg-type]
        self.put(verdict(SubjectKind.MEMBER, member, Health.FAILED, findings=(finding_value,)))
        return self

    def flow(self, member: str, service: Service, relief: Relief | None = None, **values: object) -> "Scene":
        """Set a member's service state. One that keeps up has done so for an hour."""
        since = NOW - 3600 if service in {Service.IDLE, Service.SERVING} else None
        self.flows[member] = replace(UNKNOWN_FLOW, **({"service": service, "kept_up_since": since} | values))
        self.relief.pop(member, None)
        self.relief |= {member: relief} if relief else {}
        return self

    @property
    def fleet(self) -> Fleet:
        return fleet(*self.pools, regions=self.regions)

    @property
    def assessment(self) -> Assessment:
        return Assessment(
            NOW, self.verdicts, self.gates,
            {name: _readiness(name, ok, self.checked) for name, ok in self.ready.items()},
            quiet_until=self.quiet_until, last_job_at=self.started, flows=self.flows, relief=self._responses(),
            hosted={
                item.last_resort.name: self.verdicts[Subject(SubjectKind.GITHUB, "acme")]
                for item in self.pools if item.last_resort is not None
            },
        )  # fmt: skip

    def _responses(self) -> dict[str, Relief]:
        """Return the response table's answers. With ``justified``, there is enough evidence for every other cluster."""
        found = dict(self.relief)
        for subject, item in self.verdicts.items():
            if subject.kind is SubjectKind.MEMBER and any(one.impact for one in item.findings):
                relief = found.get(subject.name, Relief())
                found[subject.name] = replace(relief, failover=True, passed_over=(EU, US, AP) * self.justified)
        return found

    def with_states(self) -> Situation:
        return replace(self.situation, pools=_states(self.states))


def _states(states: Mapping[str, PoolState]) -> Mapping[str, PoolState]:
    return dict(states)


def _readiness(name: str, passed: bool | None, check: str) -> Readiness:
    return Readiness(name, (Check(check, passed, f"the {check} runs" if passed else f"no {check}", NOW),))


def decided(scene: Scene, name: str = "linux") -> Decision:
    """What is decided for a pool of the scene."""
    return decide(scene.fleet, scene.assessment, scene.with_states(), NOW)[name]


def intent(*, created_at: float, outcome: Outcome | None = Outcome.DONE, automatic: bool = True) -> Intent:
    """A failover of the pool from the first cluster to the second."""
    return Intent(
        id=f"s-{created_at:.0f}",
        kind=SwitchKind.FAILOVER,
        pools=("linux",),
        epochs={"linux": 1},
        source=(EU,),
        target=(US,),
        automatic=automatic,
        by="arc-monitor",
        reason="",
        code="RunnersPending",
        order=Order.MAKE_BEFORE_BREAK,
        steps=(),
        access=Access(Visibility.SELECTED),
        before=(),
        created_at=created_at,
        phase=Phase.STABLE,
        outcome=outcome,
    )
