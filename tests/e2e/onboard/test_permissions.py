"""Each use works with exactly the documented GitHub permissions, and needs all of them."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

import pytest
from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from support.e2e.gate_rigs import GateRig, ScaleSetGroupRig, VariableRig
from support.e2e.rig import AWAY, HOME, SETTLED

from monitor.observe.github.api.auth import needed
from monitor.onboard.check import preflight
from monitor.onboard.check.results import Result, Row
from monitor.onboard.check_facts import gather

pytestmark = [pytest.mark.anyio, pytest.mark.full]

KEY = rsa.generate_private_key(65537, 2048).private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption())
TOKEN = "github_pat_exactly_as_much_as_is_needed"


@dataclass
class GroupRig(GateRig):
    """A rig with ``runner-group-access`` and the default world."""

    def pool(self) -> Mapping[str, object]:
        return {"canary_repositories": ["acme/canary"]}

    def serving(self) -> set[str]:
        groups = {name: self.world.github.groups.named(f"arc-{name}") for name in (HOME, AWAY)}
        web = self.world.github.repository("web")
        return {name for name, group in groups.items() if group and web and group.serves(web)}


@dataclass(frozen=True)
class Case:
    """One use of the daemon.

    Attributes:
        rig: selects the gate strategy.
        mode: of the pool.
    """

    rig: type[GateRig]
    mode: str = "auto"

    def set_up(self, folder: Path, *, app: bool) -> GateRig:
        """Return a rig with an App or a fine-grained token that has all required permissions."""
        made = self.rig(folder, changes={"defaults": {"mode": self.mode}})
        if app:
            (folder / "app.pem").write_bytes(KEY)
            made = self._with_app(folder)
        else:
            (folder / "token").write_text(TOKEN)
        give(made, self.needs(made))
        return made

    def needs(self, rig: GateRig) -> dict[str, str]:
        return needed(rig.settings.connections["acme"], switching=self.mode != "observe")

    def _with_app(self, folder: Path) -> GateRig:
        kind = self.rig

        class Signed(kind):  # type: ignore[valid-type, misc]
            def connection(self) -> Mapping[str, object]:
                app = {"id": "Iv23li", "installation": 1, "private_key_file": "app.pem"}
                return {**super().connection(), "app": app}

            def document(self) -> Mapping[str, object]:
                found = dict(super().document())
                connection = dict(found["github"]["acme"])
                connection.pop("token_file")
                return found | {"github": {"acme": connection}}

        made: GateRig = Signed(folder, changes={"defaults": {"mode": self.mode}})
        return made


def give(rig: GateRig, permissions: dict[str, str]) -> None:
    """Give the token and the installation exactly these permissions."""
    rig.world.github.add_token(TOKEN, permissions)
    rig.world.github.app_permissions = permissions


CASES = {
    "watch": Case(GroupRig, "observe"),
    "propose by runner groups": Case(GroupRig, "propose"),
    "switch runner groups": Case(GroupRig),
    "move scale sets": Case(ScaleSetGroupRig),
    "set a variable": Case(VariableRig),
}
WAYS = [(name, app) for name in CASES for app in (False, True)]


@pytest.mark.sweep
@pytest.mark.parametrize(("name", "app"), WAYS, ids=[f"{name}, {'App' if app else 'token'}" for name, app in WAYS])
async def test_documented_permissions_are_sufficient(name: str, app: bool, tmp_path: Path) -> None:
    case = CASES[name]
    rig = case.set_up(tmp_path, app=app)
    status = await rig.run(SETTLED)
    assert rig.codes() == set(), rig.describe()
    assert [gap for seen in status.snapshot.github.values() for gap in seen.gaps] == []
    assert not [row for row in await rows(rig) if row.area == "github acme" and row.result is Result.FAIL]
    if case.mode == "auto":
        rig.world.faults.start("region_dark", cluster=HOME)
        await rig.run(900.0, lambda _: rig.serving() == {AWAY})
    else:
        assert rig.world.github.landed == []


def lessened() -> list[tuple[str, bool, str, str]]:
    """Return each case with one permission removed, or reduced from write to read."""
    found = []
    for name, case in CASES.items():
        # GitHub gives 'metadata' with every permission to a repository: it can't be taken away.
        for permission, level in ((one, level) for one, level in TABLE[name].items() if one != "metadata"):
            for app in (False, True):
                lesser = ["", "read"] if level == "write" and case.mode != "observe" else [""]
                found += [(name, app, permission, less) for less in lesser]
    return found


RUNNERS = "organization_self_hosted_runners"
JOBS = {"actions": "read", "metadata": "read"}
TABLE: dict[str, dict[str, str]] = {
    "watch": {RUNNERS: "read", **JOBS},
    "propose by runner groups": {RUNNERS: "write", **JOBS},
    "switch runner groups": {RUNNERS: "write", **JOBS},
    "move scale sets": {RUNNERS: "write", **JOBS},
    "set a variable": {RUNNERS: "read", "organization_actions_variables": "write", **JOBS},
}


@pytest.mark.parametrize("name", CASES)
def test_permission_table_is_as_expected(name: str, tmp_path: Path) -> None:
    case = CASES[name]
    assert case.needs(case.set_up(tmp_path, app=False)) == TABLE[name]


UNSHOWN = ("set a variable", False, "organization_actions_variables", "read")
"""GitHub doesn't expose a fine-grained token's write permissions; only a write would reveal them."""


@pytest.mark.sweep
@pytest.mark.parametrize(
    ("name", "app", "permission", "lesser"),
    lessened(),
    ids=lambda part: str(part) or "none",
)
async def test_each_permission_is_needed_and_named_where_it_is_missing(
    name: str, app: bool, permission: str, lesser: str, tmp_path: Path
) -> None:
    rig = CASES[name].set_up(tmp_path, app=app)
    left = {one: level for one, level in TABLE[name].items() if one != permission}
    give(rig, left | ({permission: lesser} if lesser else {}))
    wanted = Result.UNKNOWN if (name, app, permission, lesser) == UNSHOWN else Result.FAIL
    bad = [row for row in await rows(rig) if row.result is wanted]
    assert [row for row in bad if permission in f"{row.text} {row.hint}"], bad


async def rows(rig: GateRig) -> tuple[Row, ...]:
    return preflight(await gather(rig.settings, rig.clock, rig.seams()))
