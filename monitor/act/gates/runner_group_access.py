"""Gate strategy ``runner-group-access``: a runner group's visibility and list of repositories.

An open group serves its repositories; a closed one only the canary repositories. It works while the cluster is
unreachable. An enterprise's group lists organisations, to which all statements about repositories apply.

GitHub offers no compare-and-set here. Each write therefore sends the whole state, based on a reading right before:
PATCH with all five settings, because omitting one may reset it, and PUT with the whole list. Only read-only values are
omitted: the restriction to workflows, for some groups. If two requests are needed, their order ensures that a crash in
between gives access to no repository that has none both before and after.

A PATCH with visibility ``selected`` empties the list (measured on github.com by zenchron-foundry), so the list is
written after it. Credentials that may see only a part of a list never replace it: they add and remove single entries.
"""

from collections.abc import Iterable, Sequence
from dataclasses import dataclass, replace

import msgspec

from monitor.act.gates.base import GateBase, groups_path, list_path, read_group, single_entry
from monitor.assess.gates import lets_through, without
from monitor.model.errors import Permanent, Unauthorised
from monitor.model.fleet import GateRef
from monitor.model.github import Repository, RunnerGroup, Visibility
from monitor.model.ports import Call
from monitor.model.switch import Access, GateImage
from monitor.model.text import count
from monitor.model.verdict import GateState
from monitor.observe.github.groups.access_lists import sees_whole
from monitor.system.concurrency import gather_all

_WIDTH = (Visibility.SELECTED, Visibility.PRIVATE, Visibility.ALL)


def state_of(image: GateImage, access: Access, canary: frozenset[str]) -> GateState:
    """Return the group's state, by the same function as ``assess`` uses."""
    return lets_through(image.visibility, image.repositories, access, canary)


def open_calls(image: GateImage, access: Access) -> tuple[Call, ...]:
    """Return the requests that open a group to ``access`` and remove no repository; () if it is open already.

    One exception: ``private`` excludes public repositories, even if they were on the group's list. Widening to ``all``
    would give access to repositories that should have none.
    """
    if access.visibility is not Visibility.SELECTED:
        if _WIDTH.index(image.visibility) >= _WIDTH.index(access.visibility):
            return ()
        settings = _Settings.of(image, access.visibility)
        return (_patch(image, settings, f"give {access.visibility} repositories access to {image.gate.group}"),)
    if image.visibility is not Visibility.SELECTED:
        return ()
    listed = {repository.id for repository in image.repositories}
    added = {repository.id for repository in access.repositories} - listed
    if not added:
        return ()
    return _write(
        image,
        listed | added,
        f"give {_entries(image, len(added), 'more ')} access to {image.gate.group}",
    )


def shut_calls(image: GateImage, access: Access, canary: frozenset[str]) -> tuple[Call, ...]:
    """Return the requests that close a group to ``access``; () if it is closed already.

    The canaries have access afterwards, also if they were not on the list. Other repositories on the group's list
    are kept, as they are not part of the switch. A group without a list (``all``, ``private``) can only be closed to
    all repositories. Its PATCH comes first, because GitHub accepts a list only for a group that uses one. An old list
    may then be in effect until the PUT. All of its repositories had access before, with one exception: public ones on
    the old list of a ``private`` group that allows public repositories.
    """
    known = (*image.repositories, *image.unlisted_canaries, *access.repositories)
    kept = {repository.id for repository in known} - without(known, canary)
    if image.visibility is not Visibility.SELECTED:
        settings = _Settings.of(image, Visibility.SELECTED)
        why = f"close {image.gate.group}: change visibility from {image.visibility} to selected"
        keep = f"keep {count(len(kept), 'canary repository', 'canary repositories')} in {image.gate.group}"
        return _patch(image, settings, why), *_write(image, kept, keep)
    listed = {repository.id for repository in image.repositories}
    served = {repository.id for repository in access.repositories}
    wanted = kept if access.visibility is not Visibility.SELECTED else (listed - served) | kept
    if wanted == listed:
        return ()
    why = f"close {image.gate.group}: remove {_entries(image, len(listed - wanted))}, keep {len(wanted)}"
    return _write(image, wanted, why)


def _entries(image: GateImage, number: int, adjective: str = "") -> str:
    """Return a number of list entries with their noun: ``2 more repositories``, ``1 organization``."""
    one, several = ("organization", "organizations") if image.gate.enterprise else ("repository", "repositories")
    return count(number, adjective + one, adjective + several)


def restore_calls(image: GateImage, before: GateImage, access: Access | None = None) -> tuple[Call, ...]:
    """Return the requests that restore a group to ``before``; () if it is there already.

    With ``access``, external changes are kept; see ``merged``.

    First the settings are narrowed to what both states allow, then the list is restored, then the settings are widened.
    """
    before = before if access is None else merged(image, before, access)
    now, then = _Settings.of(image), _Settings.of(before)
    if image.workflow_restrictions_read_only:
        workflows = image.restricted_to_workflows, image.selected_workflows
        then = replace(then, restricted_to_workflows=workflows[0], selected_workflows=workflows[1])
    calls = []
    has_list = then.visibility is Visibility.SELECTED
    narrow = now.meet(then)
    if has_list and now.visibility is Visibility.PRIVATE and access is None:
        # An old list may take effect, and public repositories on it had no access before and will have none after.
        # With ``access``, the next reading would mistake this precaution for an external change, and keep it.
        narrow = replace(narrow, allows_public_repositories=False)
    ids = {repository.id for repository in before.repositories}
    why = f"restore the access list of {image.gate.group} ({count(len(ids), 'entry', 'entries')})"
    emptied = replace(image, repositories=())
    if narrow != now:
        calls.append(_patch(image, narrow, f"restrict {image.gate.group} to its previous settings"))
    if has_list and (narrow != now or ids != {repository.id for repository in image.repositories}):
        calls += _write(image if narrow == now else emptied, ids, why)
    if narrow != then:
        calls.append(_patch(image, then, f"restore the settings of {image.gate.group}"))
        calls += _write(emptied, ids, why) if has_list else ()
    return tuple(calls)


def merged(image: GateImage, before: GateImage, access: Access) -> GateImage:
    """Return ``before`` with later external changes: a switch only restores visibility and the access that it moved.

    If the switch moved no list (``all``, ``private``), all repositories on the list count as moved. The same applies if
    the list is empty, as it is after a PATCH.
    """
    carried = {repository.id for repository in access.repositories}
    if access.visibility is not Visibility.SELECTED or not image.repositories:
        carried |= {repository.id for repository in before.repositories}
    kept = [one for one in image.repositories if one.id not in carried]
    back = [one for one in before.repositories if one.id in carried]
    has_list = image.visibility is Visibility.SELECTED
    return replace(
        before,
        allows_public_repositories=image.allows_public_repositories,
        restricted_to_workflows=image.restricted_to_workflows,
        selected_workflows=image.selected_workflows,
        repositories=tuple(sorted({*kept, *back})) if has_list else before.repositories,
    )


def edits(before: GateImage, after: GateImage, access: Access) -> tuple[str, ...]:
    """Describe external changes to a group between two readings, around a write to ``access``; all are kept."""
    found = []
    if before.visibility is after.visibility is Visibility.SELECTED and access.visibility is Visibility.SELECTED:
        ours = {repository.id for repository in (*access.repositories, *before.unlisted_canaries)}
        then, now = ({one for one in image.repositories if one.id not in ours} for image in (before, after))
        found += [f"Kept an external change: {_names(now - then)} added."] if now - then else []
        found += [f"Kept an external change: {_names(then - now)} removed."] if then - now else []
    if _Settings.of(before, after.visibility) != _Settings.of(after):
        found.append("Kept an external change to the group's settings.")
    return tuple(found)


class RunnerGroupAccess(GateBase):
    """Implements ``ports.Gate``. The default group can be a gate too, but usually serves every repository."""

    state = staticmethod(state_of)
    open_calls = staticmethod(open_calls)
    shut_calls = staticmethod(shut_calls)
    restore_calls = staticmethod(restore_calls)
    edits = staticmethod(edits)

    async def read(self, gate: GateRef) -> GateImage:
        """Read a complete group without any cache. Its id is looked up by name each time, as groups may be recreated.

        Raises:
            Refused: ``gate-unknown`` if the group does not exist, ``gate-inherited`` if it belongs to the enterprise.
            MonitorError: it can't be read completely.
        """
        at = self._clock.now()
        client = self._client(gate)
        group, private = await read_group(client, gate, self._clock)
        return GateImage(
            gate=gate,
            group_id=group.id,
            visibility=group.visibility,
            allows_public_repositories=group.allows_public_repositories,
            restricted_to_workflows=group.restricted_to_workflows,
            selected_workflows=group.selected_workflows,
            repositories=group.repositories or (),
            at=at,
            workflow_restrictions_read_only=group.workflow_restrictions_read_only,
            partial_view=not gate.enterprise and not await sees_whole(client, private),
            unlisted_canaries=await self._unlisted_canaries(gate, group),
        )

    async def _unlisted_canaries(self, gate: GateRef, group: RunnerGroup) -> tuple[Repository, ...]:
        """Look up the gate's canaries that its list lacks. One that GitHub would refuse must not prevent a failover."""
        listed = {entry.full_name.casefold() for entry in group.repositories or ()}
        names = sorted(name for name in self._canaries(gate) if name.casefold() not in listed)
        found = []
        for name in names:
            try:
                entry = (await self._client(gate).get(_entry_path(gate, name), fresh=True, shape=_Entry)).data
            except (Permanent, Unauthorised):
                continue
            # GitHub redirects to a repository that was renamed or transferred.
            same = (entry.full_name or entry.login).casefold() == name.casefold()
            if same and (entry.private or group.allows_public_repositories):
                found.append(Repository(entry.id, entry.full_name or entry.login))
        return tuple(found)

    async def send(self, gate: GateRef, call: Call) -> str:
        """Send one request without retries; return GitHub's request id.

        Raises:
            Permanent: also if a single entry is refused, which may be a deleted repository.
            MonitorError: as ``GitHubClient.send``.
        """
        try:
            return await super().send(gate, call)
        except Unauthorised as error:
            if single_entry(call):
                raise Permanent(str(error)) from error
            raise

    async def gone(self, gate: GateRef, repositories: Sequence[Repository]) -> tuple[Repository, ...]:
        """Return the repositories for which GitHub answers 404, which it also does for missing permissions.

        Raises:
            MonitorError: there is no usable token, or no response.
        """
        answers = await gather_all(self._client(gate).look(_entry_path(gate, one.full_name)) for one in repositories)
        return tuple(one for one, answer in zip(repositories, answers, strict=True) if answer.status == 404)


class _Entry(msgspec.Struct, frozen=True):
    """A repository, or an organization with a ``login``."""

    id: int
    full_name: str = ""
    login: str = ""
    private: bool = True


def _entry_path(gate: GateRef, name: str) -> str:
    return f"/{'orgs' if gate.enterprise else 'repos'}/{name}"


@dataclass(frozen=True, slots=True)
class _Settings:
    """The settings in a PATCH, except for the name."""

    visibility: Visibility
    allows_public_repositories: bool
    restricted_to_workflows: bool
    selected_workflows: tuple[str, ...]

    @classmethod
    def of(cls, image: GateImage, visibility: Visibility | None = None) -> "_Settings":
        """Return the image's settings, optionally with another visibility."""
        return cls(
            visibility or image.visibility,
            image.allows_public_repositories,
            image.restricted_to_workflows,
            image.selected_workflows,
        )

    def meet(self, other: "_Settings") -> "_Settings":
        """Return the widest settings that both of the two allow."""
        workflows = other.selected_workflows
        if self.restricted_to_workflows and not other.restricted_to_workflows:
            workflows = self.selected_workflows
        elif self.restricted_to_workflows:
            common = tuple(item for item in other.selected_workflows if item in self.selected_workflows)
            # GitHub does not document the effect of an empty list; without common entries the old list is restored.
            workflows = common or other.selected_workflows
        return _Settings(
            min(self.visibility, other.visibility, key=_WIDTH.index),
            self.allows_public_repositories and other.allows_public_repositories,
            self.restricted_to_workflows or other.restricted_to_workflows,
            workflows,
        )


def _names(repositories: Iterable[Repository]) -> str:
    names = sorted(repository.full_name for repository in repositories)
    return ", ".join(names[:3]) + (f" and {len(names) - 3} more" if len(names) > 3 else "")


def _path(image: GateImage) -> str:
    return f"{groups_path(image.gate)}/{image.group_id}"


def _patch(image: GateImage, settings: _Settings, why: str) -> Call:
    body: dict[str, object] = {
        "name": image.gate.group,
        "visibility": str(settings.visibility),
        "allows_public_repositories": settings.allows_public_repositories,
    }
    if not image.workflow_restrictions_read_only:
        body["restricted_to_workflows"] = settings.restricted_to_workflows
        body["selected_workflows"] = list(settings.selected_workflows)
    return Call("PATCH", _path(image), body, why)


def _write(image: GateImage, ids: set[int], why: str) -> tuple[Call, ...]:
    """Return the requests that turn the image's list into ``ids``."""
    path = list_path(image.gate, image.group_id)
    if not image.partial_view:
        key = "selected_organization_ids" if image.gate.enterprise else "selected_repository_ids"
        return (Call("PUT", path, {key: sorted(ids)}, why),)
    listed = {repository.id for repository in image.repositories}
    changes = [*(("PUT", one) for one in sorted(ids - listed)), *(("DELETE", one) for one in sorted(listed - ids))]
    return tuple(Call(method, f"{path}/{one}", None, why) for method, one in changes)
