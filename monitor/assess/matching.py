"""Matching of what clusters and GitHub report to members, and of listeners to scale sets."""

from collections import defaultdict
from collections.abc import Iterable, Mapping
from dataclasses import dataclass, field
from functools import lru_cache
from operator import is_
from sys import intern
from typing import Generic, TypeVar

from monitor.model.fleet import GateRef, Member
from monitor.model.github import GitHubObservation, QueuedJobs, RunnerCounts, ScaleSetReading
from monitor.model.kubernetes import ClusterObservation, Controller, Listener, RunnerSet, ScaleSet, listener_names
from monitor.model.urls import GitHubUrl, Scope

DEFAULT_GROUP = "Default"
"""The runner group of a scale set that names none."""

HASHED_BY_GROUP = (0, 13, 1)
"""The first ARC version whose listener names depend on runner group and URL (ARC #4299)."""


def group_of(scale_set: ScaleSet) -> str:
    """Return the runner group of a scale set: the registered one, else the one in its spec, else the default one."""
    return scale_set.registered_group or scale_set.runner_group or DEFAULT_GROUP


@lru_cache(maxsize=8192)
def belongs(config_url: str, gate: GateRef) -> bool:
    """Return whether a scale set with this ``githubConfigUrl`` is registered where the gate is; True if it is invalid.

    An organisation's members may be registered at its enterprise, whose groups it shares, or at one of its
    repositories. Those of an enterprise or a repository are registered only there.
    """
    try:
        url = GitHubUrl.parse(config_url)
    except ValueError:
        return True
    same_owner = url.owner.casefold() == gate.organization.casefold()
    if gate.enterprise:
        return url.scope is Scope.ENTERPRISE and same_owner
    if gate.repository:
        return url.scope is Scope.REPOSITORY and same_owner and url.repository.casefold() == gate.repository.casefold()
    return url.scope is Scope.ENTERPRISE or same_owner


def same_name(scale_set: ScaleSet, member: Member) -> bool:
    """Return whether a scale set has the member's name, namespace and organisation, whatever its group."""
    if scale_set.scale_set_name.casefold() != member.scale_set.casefold():
        return False
    if member.namespace and scale_set.namespace != member.namespace:
        return False
    return belongs(scale_set.config_url, member.gate)


def in_group(scale_set: ScaleSet, member: Member) -> bool:
    """Return whether a scale set is in the member's runner group."""
    return group_of(scale_set).casefold() == member.gate.group.casefold()


def identity(scale_set: ScaleSet) -> tuple[str, str, str]:
    """Return what identifies a scale set at GitHub: URL, runner group and name."""
    # These texts are kept for up to 10,000 scale sets; interning stores equal ones once.
    group, name = intern(group_of(scale_set).casefold()), intern(scale_set.scale_set_name.casefold())
    return place(scale_set.config_url), group, name


@lru_cache(maxsize=8192)
def place(config_url: str) -> str:
    """Return a ``githubConfigUrl`` in a form that can be compared."""
    return config_url.strip().rstrip("/").casefold()


def rightful(scale_set: ScaleSet, listeners: Iterable[Listener]) -> Listener | None:
    """Return the listener of a scale set that its controller uses; any other one is an orphan.

    The controller finds a listener only by its computed name. If no name matches, the newest listener is returned,
    because the controller created it last.
    """
    present, former = listener_names(scale_set.name, scale_set.namespace, scale_set.runner_group, scale_set.config_url)
    order = (former, present) if _version(scale_set.version) < HASHED_BY_GROUP else (present, former)
    candidates = sorted(listeners, key=lambda one: (one.created_at, one.name))
    for name in order:
        for listener in candidates:
            if listener.name == name:
                return listener
    return candidates[-1] if candidates else None


@lru_cache(maxsize=256)
def _version(text: str) -> tuple[int, ...]:
    """Return the numbers of a version; one that can't be parsed counts as the newest."""
    numbers = text.removeprefix("v").split("-")[0].split(".")
    try:
        return tuple(int(number) for number in numbers)
    except ValueError:
        return (1 << 30,)


@lru_cache(maxsize=256)
def release(version: str) -> tuple[int, int] | None:
    """Return major and minor number of an ARC release; None for a development build or an invalid version."""
    numbers = version.removeprefix("v").split(".")
    if len(numbers) < 2 or not all(part.isascii() and part.isdigit() for part in numbers[:2]):
        return None
    return int(numbers[0]), int(numbers[1])


@dataclass(frozen=True, slots=True)
class Matched:
    """The objects of one member; a kind that was not read is None.

    Attributes:
        scale_sets: in the member's runner group, oldest first; normally one.
        elsewhere: with the member's name, in another runner group.
        listeners: the one that the controller uses first, then orphans, oldest first.
        runner_sets: those of its scale sets, sorted by name.
    """

    scale_sets: tuple[ScaleSet, ...] | None = None
    elsewhere: tuple[ScaleSet, ...] = ()
    listeners: tuple[Listener, ...] | None = None
    runner_sets: tuple[RunnerSet, ...] | None = None


def match(observation: ClusterObservation, members: Iterable[Member]) -> dict[str, Matched]:
    """Return the objects of each member of a cluster, by member name, without ARC objects that are being deleted."""
    if observation.scale_sets is None:
        return {member.name: Matched() for member in members}
    named: dict[str, list[ScaleSet]] = defaultdict(list)
    for scale_set in observation.scale_sets:
        if not scale_set.deleting:
            named[scale_set.scale_set_name.casefold()].append(scale_set)
    listeners: dict[tuple[str, str], list[Listener]] = defaultdict(list)
    for listener in observation.listeners or ():
        if not listener.deleting:
            listeners[listener.scale_set_namespace, listener.scale_set_name].append(listener)
    runner_sets: dict[tuple[str, str], list[RunnerSet]] = defaultdict(list)
    for runner_set in observation.runner_sets or ():
        runner_sets[runner_set.namespace, runner_set.scale_set].append(runner_set)
    matched: dict[str, Matched] = {}
    for member in members:
        candidates = [one for one in named.get(member.scale_set.casefold(), ()) if same_name(one, member)]
        own = tuple(sorted((one for one in candidates if in_group(one, member)), key=_age))
        matched[member.name] = Matched(
            scale_sets=own,
            elsewhere=tuple(sorted((one for one in candidates if not in_group(one, member)), key=_age)),
            listeners=None if observation.listeners is None else _of_first(own, listeners),
            runner_sets=None
            if observation.runner_sets is None
            else tuple(
                sorted(
                    (one for scale_set in own for one in runner_sets.get((scale_set.namespace, scale_set.name), ())),
                    key=lambda one: one.name,
                )
            ),
        )
    return matched


def stray(matched: Matched) -> str:
    """Return how a member's listener differs from its scale set, as text; empty if they agree.

    ARC recreates the listener whenever one of these values changes, so a lasting difference is a problem.
    """
    if not matched.scale_sets or not matched.listeners:
        return ""
    scale_set, listener = matched.scale_sets[0], matched.listeners[0]
    if scale_set.scale_set_id is not None and listener.scale_set_id not in {0, scale_set.scale_set_id}:
        return (
            f"it uses scale set ID {listener.scale_set_id}, but the scale set is registered as ID "
            f"{scale_set.scale_set_id}"
        )
    if listener.config_url and place(listener.config_url) != place(scale_set.config_url):
        return f"it uses {listener.config_url}, but the scale set uses {scale_set.config_url}"
    names = {one.name for one in matched.runner_sets or ()}
    if names and listener.runner_set and listener.runner_set not in names:
        there = ", ".join(sorted(names))
        return f"it points to EphemeralRunnerSet {listener.runner_set}, which does not exist (found {there})"
    return ""


def rolling_out(matched: Matched, controllers: Iterable[Controller]) -> bool:
    """Return whether ARC has removed a member's listener on purpose, until the runners of the former spec have ended.

    Up to 0.14.2 it does so with ``updateStrategy: eventual`` after every change of the scale set. Since 0.14.0 the
    scale set is in phase Pending meanwhile. A controller without that flag is older, or is 0.15.0 or later, where the
    listener stays (ARC#4516).
    """
    own = matched.scale_sets[0] if matched.scale_sets else None
    if own is None or own.scale_set_id is None or matched.listeners is None or matched.listeners:
        return False
    strategies = {one.update_strategy for one in controllers if one.ready}
    if (release(own.version) or (0, 0)) >= (0, 15):
        return False
    if strategies == {"immediate"} or (own.phase != "Pending" and (own.phase or "eventual" not in strategies)):
        return False
    return any(one.running + one.pending for one in matched.runner_sets or ())


def _age(scale_set: ScaleSet) -> tuple[float, str, str]:
    return scale_set.created_at, scale_set.namespace, scale_set.name


def _of_first(own: tuple[ScaleSet, ...], by_owner: Mapping[tuple[str, str], list[Listener]]) -> tuple[Listener, ...]:
    """Return the listeners of the first scale set."""
    return in_order(own[0], by_owner.get((own[0].namespace, own[0].name), [])) if own else ()


def in_order(scale_set: ScaleSet, candidates: Iterable[Listener]) -> tuple[Listener, ...]:
    """Return a scale set's listeners, the one that the controller uses first."""
    candidates = tuple(candidates)
    first = rightful(scale_set, candidates)
    if first is None:
        return ()
    others = sorted((one for one in candidates if one is not first), key=lambda one: (one.created_at, one.name))
    return (first, *others)


@dataclass(frozen=True, slots=True)
class Matches:
    """The matched objects of one cluster, with the values that they were computed from."""

    of: tuple[object, ...]
    members: tuple[Member, ...]
    by_member: Mapping[str, Matched]


def matches(before: Matches | None, observation: ClusterObservation, members: tuple[Member, ...]) -> Matches:
    """Return the matched objects of a cluster; the previous result if nothing has changed since."""
    of = (observation.scale_sets, observation.listeners, observation.runner_sets)
    # A poll without changes returns the same objects as the one before, so comparing identities is enough.
    if before is not None and all(map(is_, before.of, of)) and before.members == members:
        return before
    return Matches(of, members, match(observation, members))


@dataclass(frozen=True, slots=True)
class Holder:
    """A scale set in any cluster of the fleet, watched as a member or not.

    Attributes:
        identity: what identifies it at GitHub: URL, runner group and name.
    """

    cluster: str
    scale_set: ScaleSet
    identity: tuple[str, str, str]

    @property
    def text(self) -> str:
        """Return where the scale set is, for messages."""
        one = self.scale_set
        group, known_as = group_of(one), "no ID yet" if one.scale_set_id is None else f"ID {one.scale_set_id}"
        return f"{one.namespace}/{one.name} in cluster {self.cluster} (runner group {group}, {known_as})"


def holders(cluster: str, scale_sets: Iterable[ScaleSet]) -> tuple[Holder, ...]:
    """Return the scale sets of a cluster for comparison with other clusters, sorted by namespace and name."""
    present = sorted((one for one in scale_sets if not one.deleting), key=lambda one: (one.namespace, one.name))
    return tuple(Holder(cluster, one, identity(one)) for one in present)


_Value = TypeVar("_Value")


class ByName(Generic[_Value]):
    """Values by name. GitHub ignores case in names; an exact match comes first."""

    __slots__ = ("_exact", "_folded")

    def __init__(self, values: Mapping[str, _Value]) -> None:
        self._exact = values
        self._folded = {name.casefold(): values[name] for name in sorted(values, reverse=True)}

    def get(self, name: str) -> _Value | None:
        """Return the value for a name; None if there is none."""
        exact = self._exact.get(name)
        return self._folded.get(name.casefold()) if exact is None else exact


@dataclass(frozen=True, slots=True)
class GitHubIndex:
    """Index of one connection's newest observation; a part that was not read is None."""

    queue: ByName[QueuedJobs] | None = None
    runners: ByName[RunnerCounts] | None = None
    readings: Mapping[tuple[str, str], ScaleSetReading] = field(default_factory=dict)

    @classmethod
    def of(cls, observation: GitHubObservation | None) -> "GitHubIndex":
        """Return the index of an observation; an empty one if there is no fresh observation."""
        if observation is None:
            return NOTHING_READ
        return cls(
            queue=None if observation.queue is None else ByName(observation.queue),
            runners=None if observation.runners is None else ByName(observation.runners),
            readings={
                (one.group.casefold(), one.name.casefold()): one for one in reversed(observation.scale_sets or ())
            },
        )

    def waiting(self, label: str) -> QueuedJobs | None:
        """Return the jobs that wait for a label; None if unknown."""
        return None if self.queue is None else self.queue.get(label)

    def counts(self, group: str) -> RunnerCounts | None:
        """Return the runners of a group; None if they were not read."""
        return None if self.runners is None else self.runners.get(group)

    def reading(self, member: Member) -> ScaleSetReading | None:
        """Return the Actions service's answer about a member's scale set; None if there is none."""
        if not self.readings:
            return None
        return self.readings.get((member.gate.group.casefold(), member.scale_set.casefold()))


NOTHING_READ = GitHubIndex()
