"""State of the gates: what a pool should serve, and what each member's gate allows.

- ``runner-group-access``: the access list of a runner group, compared with what the pool should serve. The group of an
  enterprise lists organisations instead of repositories; everything here then applies to them.
- ``scale-set-group``: a scale set in its home runner group (open) or in the parking group (closed).
- ``runs-on-variable``: an Actions variable that names the scale set for new jobs.
"""

import re
from collections.abc import Iterable, Mapping
from functools import lru_cache

from monitor.assess.matching import NOTHING_READ, GitHubIndex
from monitor.model.board import Snapshot
from monitor.model.fleet import Fleet, GateRef, GateStrategy, Member, Pool
from monitor.model.github import GitHubObservation, Repository, RunnerGroup, ScaleSetReading, Variable, Visibility
from monitor.model.switch import Access
from monitor.model.verdict import GateState

Proof = tuple[bool | None, str]
"""Whether a gate can be opened, None if unknown, and a sentence that explains it."""

_Judged = tuple[GateState, Proof]

_STATE_WORDS = {
    GateState.OPEN: "open",
    GateState.SHUT: "closed",
    GateState.PARTIAL: "partially open",
    GateState.UNKNOWN: "in an unknown state",
}


class Gates:
    """The gates of one cycle. Access lists can be long and many pools share them, so each is compared once.

    Args:
        snapshot: the newest observations.
        reported: the newest observation of each connection; empty if it is too old.
        fleet: all pools, because pools that share a gate share its canary repositories.
    """

    def __init__(self, snapshot: Snapshot, reported: Mapping[str, GitHubIndex], fleet: Fleet) -> None:
        self._snapshot = snapshot
        self._reported = reported
        self._fleet = fleet
        self._alike = fleet.alike
        self._scopes: dict[int, Access | None] = {}
        self._judged: dict[tuple[str, str, int], _Judged] = {}

    def scope(self, pool: Pool) -> Access | None:
        """Return the repositories that the pool should serve; None if unknown."""
        number = self._alike[pool.name]
        if number not in self._scopes:
            self._scopes[number] = scope(pool, self._snapshot, self._fleet)
        return self._scopes[number]

    def judge(self, member: Member, pool: Pool, observation: GitHubObservation | None) -> _Judged:
        """Return what a member's gate allows, and whether the gate can be opened.

        Args:
            member: the gate's member.
            pool: the member's pool.
            observation: the newest one of the gate's GitHub connection; None if it is too old.
        """
        ungated = member.gate.repository and not member.gate.variable
        unread = pool.connection not in self._fleet.connections or _list_is_hidden(member, observation)
        if not pool.can_fail_over and (ungated or unread):
            # There is no runner group, or it can't be read. All jobs of the pool that run at all run here.
            return GateState.OPEN, (True, "it is the pool's only cluster")
        match member.gate.strategy:
            case GateStrategy.RUNNER_GROUP_ACCESS:
                key = member.gate.connection, member.gate.group, self._alike[pool.name]
                if key not in self._judged:
                    self._judged[key] = self._list(member, pool, observation)
                return self._judged[key]
            case GateStrategy.SCALE_SET_GROUP:
                reading = self._reported.get(member.gate.connection, NOTHING_READ).reading(member)
                state = _placement_state(member, pool, observation, reading)
                return state, _placement_proof(member, pool, observation, reading)
            case GateStrategy.RUNS_ON_VARIABLE:
                state = variable_state(member, observation, pool.places)
                return state, variable_proof(member, pool, observation)

    def _list(self, member: Member, pool: Pool, observation: GitHubObservation | None) -> _Judged:
        group = find_group(observation.groups if observation else None, member.gate.group)
        state = _access_state(group, self.scope(pool), folded(self._fleet.canaries(member.gate)))
        return state, _access_proof(member, observation, state)


# Strategy runner-group-access


def _list_is_hidden(member: Member, observation: GitHubObservation | None) -> bool:
    """Return whether an empty access list may only look empty. A queued job that no group admits settles that."""
    if observation is None or not member.gate.carries_access:
        return False
    return observation.lists_may_hide_everything and not any(jobs.count for jobs in observation.without_access.values())


def find_group(groups: Mapping[str, RunnerGroup] | None, name: str) -> RunnerGroup | None:
    """Return the runner group called ``name``; None if there is none. GitHub ignores case in names."""
    if groups is None:
        return None
    if (exact := groups.get(name)) is not None:
        return exact
    folded = name.casefold()
    return next((group for key, group in sorted(groups.items()) if key.casefold() == folded), None)


def serving(group: RunnerGroup, canary: frozenset[str]) -> frozenset[Repository] | None:
    """Return the repositories on a group's list without canary repositories; None if the list was not read."""
    if group.repositories is None:
        return None
    return frozenset(repository for repository in group.repositories if repository.full_name.casefold() not in canary)


def scope(pool: Pool, snapshot: Snapshot, fleet: Fleet) -> Access | None:
    """Return the repositories that the pool should serve; None if one of its groups was not read completely.

    It is the union of the access lists of its members' groups, without canary repositories: a switch moves access from
    one group to another, so the union stays the same at every step. If any member's group serves all (or all private)
    repositories, so does the pool. It is empty if the pool's gates have no access list.
    """
    repositories: set[Repository] = set()
    wide: set[Visibility] = set()
    for gate in sorted({member.gate for member in pool.members if member.gate.carries_access}):
        groups = _groups_of(gate, snapshot)
        if groups is None:
            return None
        group = find_group(groups, gate.group)
        if group is None:
            continue
        if group.visibility is not Visibility.SELECTED:
            wide.add(group.visibility)
            continue
        served = serving(group, folded(fleet.canaries(gate)))
        if served is None:
            return None
        repositories |= served
    visibility = next((one for one in (Visibility.ALL, Visibility.PRIVATE) if one in wide), Visibility.SELECTED)
    return Access(visibility, tuple(sorted(repositories)))


def _access_proof(member: Member, observation: GitHubObservation | None, state: GateState) -> Proof:
    """Return whether the group's access list can be written; ``state`` is what the gate allows now."""
    name = member.gate.group
    groups = observation.groups if observation else None
    group = find_group(groups, name)
    if group is None:
        return (
            (None, f"no data on runner group {name}")
            if groups is None
            else (False, f"runner group {name} does not exist")
        )
    if group.inherited:
        return False, f"runner group {name} is inherited from the enterprise and can't be changed by the organization"
    if group.repositories is None and group.visibility is Visibility.SELECTED:
        return None, f"no data on the repository list of runner group {name}"
    return True, f"runner group {name} is {_STATE_WORDS[state]}"


def _groups_of(gate: GateRef, snapshot: Snapshot) -> Mapping[str, RunnerGroup] | None:
    """Return the runner groups in the newest observation of the gate's connection; None if they were not read."""
    observation = snapshot.github.get(gate.connection)
    return observation.groups if observation else None


def _access_state(group: RunnerGroup | None, access: Access | None, canary: frozenset[str]) -> GateState:
    """Return what a gate allows, compared with ``access``.

    Args:
        group: the runner group; None if it does not exist or was not read.
        access: what the pool should serve; None if unknown.
        canary: full names, in lower case, of repositories that stay on a closed gate's list.
    """
    if group is None:
        return GateState.UNKNOWN
    if group.visibility is Visibility.SELECTED and group.repositories is None:
        return GateState.UNKNOWN
    if access is None:
        shut = group.visibility is Visibility.SELECTED and not serving(group, canary)
        return GateState.SHUT if shut else GateState.UNKNOWN
    return lets_through(group.visibility, group.repositories or (), access, canary)


def lets_through(
    visibility: Visibility, repositories: Iterable[Repository], access: Access, canary: frozenset[str]
) -> GateState:
    """Return what a group with this visibility and list allows, compared with what it should serve.

    It is OPEN if every repository of ``access`` is allowed, SHUT if none is, PARTIAL in between; canary repositories
    are ignored. A ``private`` group counts as open to a list of repositories, though it excludes public ones: access
    lists do not show which are public. It is UNKNOWN only if ``access`` is empty and the group allows repositories,
    because then nothing shows whether that is intended.
    """
    if visibility is not Visibility.SELECTED:
        narrower = visibility is Visibility.PRIVATE and access.visibility is Visibility.ALL
        return GateState.PARTIAL if narrower else GateState.OPEN
    served = without(repositories, canary)
    if not served:
        return GateState.SHUT
    if access.visibility is not Visibility.SELECTED:
        return GateState.PARTIAL
    wanted = without(access.repositories, canary)
    if not wanted:
        return GateState.UNKNOWN
    if wanted <= served:
        return GateState.OPEN
    return GateState.PARTIAL if wanted & served else GateState.SHUT


def without(repositories: Iterable[Repository], canary: frozenset[str]) -> frozenset[int]:
    """Return the ids of the repositories that are not canary repositories; case in names is ignored."""
    canaries = folded(canary)
    return frozenset(repository.id for repository in repositories if repository.full_name.casefold() not in canaries)


@lru_cache(maxsize=8192)
def folded(names: frozenset[str]) -> frozenset[str]:
    """Return names in a form that can be compared without regard to case."""
    return frozenset(name.casefold() for name in names)


# Strategy scale-set-group


def state_in_group(*, at_home: bool, parked: bool) -> GateState:
    """Return OPEN in the home group, SHUT in the parking group; in any other group the access is unknown."""
    if at_home:
        return GateState.OPEN
    return GateState.SHUT if parked else GateState.UNKNOWN


def serving_ids(
    visibility: Visibility, repositories: Iterable[Repository], canary: frozenset[str]
) -> frozenset[int] | None:
    """Return the ids of the repositories that a parking group serves, without canaries; None if it has no list."""
    return without(repositories, canary) if visibility is Visibility.SELECTED else None


def _parking_of(member: Member, observation: GitHubObservation | None) -> RunnerGroup | None:
    """Return the member's parking group; None if it does not exist or was not read."""
    return find_group(observation.groups if observation else None, member.gate.parking_group)


def _placement_state(
    member: Member, pool: Pool, observation: GitHubObservation | None, reading: ScaleSetReading | None
) -> GateState:
    """Return what the scale set's runner group allows; PARTIAL if the parking group serves repositories.

    ``reading`` is the Actions service's answer about the scale set; None if it was not asked or did not respond.
    """
    if reading is None or reading.found is None or not reading.found.group:
        return GateState.UNKNOWN
    there, gate = reading.found.group.casefold(), member.gate
    state = state_in_group(at_home=there == gate.group.casefold(), parked=there == gate.parking_group.casefold())
    leaky = lets_in(_parking_of(member, observation), pool.canary_repositories)
    return GateState.PARTIAL if state is GateState.SHUT and leaky else state


def lets_in(parking: RunnerGroup | None, canary: frozenset[str]) -> bool:
    """Return whether a parking group is known to serve more than canary repositories."""
    if parking is None:
        return False
    return serving_ids(parking.visibility, parking.repositories or (), canary) != frozenset()


def _placement_proof(
    member: Member, pool: Pool, observation: GitHubObservation | None, reading: ScaleSetReading | None
) -> Proof:
    """Return whether the scale set can be moved to its home group and back."""
    gate = member.gate
    groups = observation.groups if observation else None
    home, parking = find_group(groups, gate.group), _parking_of(member, observation)
    what = f"scale set {gate.scale_set}"
    if groups is not None and (home is None or parking is None):
        return False, f"runner group {gate.group if home is None else gate.parking_group} does not exist"
    if lets_in(parking, pool.canary_repositories):
        return (
            False,
            f"parking group {gate.parking_group} allows repositories, so a parked scale set would still get jobs",
        )
    if home is not None and home.visibility is Visibility.SELECTED and home.repositories == ():
        return False, f"home group {gate.group} allows no repositories, so the scale set would get no jobs there"
    if reading is None:
        return None, f"no data from the Actions service on {what}"
    if reading.found is None:
        return False, f"{what} was not found in runner group {gate.group} or {gate.parking_group}"
    state = _placement_state(member, pool, observation, reading)
    if state is GateState.UNKNOWN:
        there = f"in runner group {reading.found.group}" if reading.found.group else "in an unknown runner group"
        return (
            False if reading.found.group else None,
            f"{what} is {there} instead of {gate.group} or {gate.parking_group}",
        )
    if home is None or parking is None:
        return None, "no data on the runner groups"
    if state is GateState.OPEN:
        return True, f"{what} is in its home group {gate.group}"
    return True, f"{what} is in the parking group (home group: {gate.group})"


# Strategy runs-on-variable


_LABEL = re.compile(r"[^\s\[\]{}\",]+")


def one_label(value: str) -> bool:
    """Return whether a value can be a single ``runs-on`` label, and is not a list or object for ``fromJSON``."""
    return _LABEL.fullmatch(value.strip()) is not None


def names_scale_set(value: str, scale_set: str) -> bool:
    """Return whether a value names this scale set; GitHub ignores case in labels."""
    return value.strip().casefold() == scale_set.casefold()


def variable_of(member: Member, observation: GitHubObservation | None) -> Variable | None:
    """Return the variable that is the member's gate; None if it was not read."""
    variables = (observation.variables if observation else None) or {}
    return variables.get(member.gate.variable)


def variable_state(member: Member, observation: GitHubObservation | None, members: Iterable[Member]) -> GateState:
    """Return OPEN if the variable names the member, SHUT if it names another one, UNKNOWN if it names none of them."""
    variable = variable_of(member, observation)
    if variable is None:
        return GateState.UNKNOWN
    if names_scale_set(variable.value, member.scale_set):
        return GateState.OPEN
    named = any(names_scale_set(variable.value, other.scale_set) for other in members)
    return GateState.SHUT if named else GateState.UNKNOWN


def variable_proof(member: Member, pool: Pool, observation: GitHubObservation | None) -> Proof:
    """Return whether writing the variable would send jobs to the member."""
    gate, variable = member.gate, variable_of(member, observation)
    what = f"variable {gate.variable} in {gate.holder}"
    if variable is None:
        return None, f"no data on {what}"
    if variable.hidden_in:
        where = ", ".join(variable.hidden_in)
        return False, f"{what} is overridden by a repository variable of the same name in {where}"
    if variable_state(member, observation, pool.places) is GateState.UNKNOWN:
        names = ", ".join(one.scale_set for one in pool.members)
        last = f" or its last resort ({pool.last_resort.scale_set})" if pool.last_resort else ""
        return False, f"{what} is set to {variable.value!r}, which is not one of the pool's scale sets ({names}){last}"
    return True, f"{what} is set to {variable.value}"
