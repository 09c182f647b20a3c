"""A session conflict is shown where it is: with the listener that holds the session, and those that crash-loop."""

import io

import pytest
from rich.console import Console
from support.e2e.conflicts import FORMS, THIRD, WATCHED, in_conflict
from support.e2e.installations import INSTALLATIONS, PLANNED, QUICK_START, TOKEN
from support.e2e.rig import AWAY, HOME, Rig
from support.truth.said import SLACK

from monitor.metrics import render
from monitor.model.errors import Permanent
from monitor.sim.build import Layout
from monitor.status.build import document
from monitor.system.terminal import page
from monitor.terminal.explain.text import answer, data, text
from monitor.terminal.status import overview, status_table

pytestmark = [pytest.mark.anyio, pytest.mark.full]

CASES = [
    (form, installation)
    for form in FORMS
    for installation in INSTALLATIONS
    if installation != PLANNED or FORMS[form].fault  # the plan gives each cluster its own runner group
]
WORDS = {"holds": "Holds the session", "refused": "Crash-looping with 409 Conflict"}


class OnlyTheLoser(Rig):
    """The daemon reads only the cluster whose listener is refused."""

    def document(self):
        whole = super().document()
        return {**whole, "clusters": {AWAY: whole["clusters"][AWAY]}}


def printed(renderable):
    """Return what a terminal with 80 columns shows, in one line."""
    console = Console(file=io.StringIO(), width=80)
    console.print(renderable)
    return " ".join(console.file.getvalue().split())


def explained(shown, name):
    return " ".join(page(list(text(answer(shown, name))), 80).plain.split())


def listeners(status):
    [conflict] = document(status).conflicts
    return [(contender.place, contender.state) for contender in conflict.contenders]


@pytest.mark.parametrize(("form", "installation"), CASES)
async def test_status_and_explain_show_every_listener(tmp_path, form, installation):
    rig, expected = await in_conflict(tmp_path, form, installation), FORMS[form]
    shown = document(rig.status)
    [conflict] = shown.conflicts
    assert (conflict.code, listeners(rig.status)) == (expected.code, expected.listeners)
    crashing = conflict.contenders[-1]
    assert "409" in crashing.log_line

    names = ("linux", f"linux@{HOME}", f"linux@{crashing.cluster}", crashing.cluster)
    for screen in (printed(overview(shown)), printed(status_table(shown)), *(explained(shown, name) for name in names)):
        for place, state in expected.listeners:
            assert f"{place} {WORDS[state]}" in screen
        assert ("deletes the scale set on GitHub" in screen) == (form != "orphan")
    for name in names:
        assert "What to do:" in explained(shown, name)
    assert explained(shown, crashing.cluster).startswith(f"Cluster {crashing.cluster} degraded")
    assert not answer(shown, crashing.cluster).healthy

    [chore] = (chore for chore in shown.overview.checklist if chore.code == expected.code)
    for summary in (shown.headline.title, chore.summary):
        assert "409" in summary
        assert all(contender.cluster in summary for contender in conflict.contenders)
    assert not rig.status.switches


@pytest.mark.parametrize("installation", [QUICK_START, TOKEN])
async def test_duplicate_is_explained_but_is_no_member(tmp_path, installation):
    rig = await in_conflict(tmp_path, installation=installation)
    shown = document(rig.status)
    assert [member.name for member in shown.pools[0].members] == [f"linux@{HOME}"]
    assert not shown.pools[0].can_fail_over
    assert explained(shown, f"linux@{AWAY}").startswith(f"linux@{AWAY} Crash-looping with 409 Conflict")
    assert data(answer(shown, f"linux@{AWAY}"))["kind"] == "duplicate"
    assert answer(shown, HOME).healthy
    with pytest.raises(Permanent):
        answer(shown, f"linux@{THIRD}")


async def test_metric_names_both_clusters_for_the_alerting_rules(tmp_path):
    rig = await in_conflict(tmp_path)
    assert f"installed twice: linux in {HOME} and {AWAY}" in render(rig.status).text.decode()


async def test_fix_of_three_copies_keeps_the_holder_and_names_all(tmp_path):
    [conflict] = document((await in_conflict(tmp_path, "three copies")).status).conflicts
    assert conflict.hints[1] == f"arc-monitor setup --context {HOME} --context {AWAY} --context {THIRD}"
    assert f"helm --kube-context {AWAY} " in conflict.hints[4]
    assert conflict.hints[-1].startswith(f"Repeat these steps for arc-runners/linux in cluster {THIRD}")


async def test_fix_does_not_reinstall_a_copy_into_the_standbys_group(tmp_path):
    [conflict] = document((await in_conflict(tmp_path, "copy beside the standby", PLANNED)).status).conflicts
    assert "from namespace arc-runners-copy" in conflict.hints[1]
    assert conflict.hints[-1].endswith("a name or runner group that no other installation has.")


@pytest.mark.parametrize(
    ("form", "installation", "members"),
    [("one group", QUICK_START, [AWAY]), ("one group", TOKEN, [AWAY]), ("copy beside the standby", PLANNED, None)],
)
async def test_session_that_changes_sides_is_followed(tmp_path, form, installation, members):
    rig = await in_conflict(tmp_path, form, installation)
    before = rig.status.fleet.members
    rig.world.faults.start("listener_oom", cluster=HOME, scale_set="linux")
    await rig.run(60.0)
    assert {state for _, state in listeners(rig.status)} == {"refused"}, "the killed listener's session is still open"
    status = await rig.run(WATCHED)
    assert listeners(status) == [(AWAY, "holds"), (HOME, "refused")]
    shown = document(status)
    assert any(hint.startswith(f"helm --kube-context {HOME} ") for hint in shown.conflicts[0].hints)
    if members is None:
        assert status.fleet.members == before
    else:
        assert [member.cluster for member in status.fleet.members] == members
        assert shown.overview.pools[0].state == "serving"


async def test_unreadable_duplicate_is_not_said_to_crash_loop(tmp_path):
    rig = await in_conflict(tmp_path)
    rig.world.faults.start("region_dark", cluster=AWAY)
    status = await rig.run(WATCHED)
    assert listeners(status) == [(HOME, "holds"), (AWAY, "unknown")]
    assert "can't get a session" not in document(status).conflicts[0].sentence


async def test_conflict_is_gone_with_the_duplicate(tmp_path):
    rig = await in_conflict(tmp_path, "copy beside the standby")
    rig.world.faults.clear("session_conflict")
    shown = document(await rig.run(WATCHED))
    assert shown.conflicts == []
    assert answer(shown, AWAY).healthy


async def slack(rig):
    return [message for message in (await rig.reported()).messages if message.channel == SLACK]


@pytest.mark.parametrize(("form", "installation"), CASES)
async def test_slack_gets_the_conflict_once_without_waiting_for_the_digest(tmp_path, form, installation):
    rig = await in_conflict(tmp_path, form, installation)
    [conflict] = document(rig.status).conflicts
    [message] = await slack(rig)
    assert message.at - conflict.since <= 60.0
    heading = message.text.splitlines()[0]
    assert "409" in heading
    assert all(contender.cluster in heading for contender in conflict.contenders)
    assert ("deletes the scale set on GitHub" in message.text) == (form != "orphan")
    assert "`helm " not in message.text, "the first step of the fix is harmful without the others"


async def test_slack_names_all_pools_and_both_clusters_in_one_message(tmp_path):
    [message] = await slack(await in_conflict(tmp_path, pools=("linux", "gpu")))
    assert f"(409 Conflict): gpu and linux in {HOME} and {AWAY}*" in message.text


async def test_slack_resolves_a_conflict_once_although_the_session_changed_sides(tmp_path):
    rig = await in_conflict(tmp_path)
    rig.world.faults.start("listener_oom", cluster=HOME, scale_set="linux")
    await rig.run(4 * WATCHED)
    assert len(await slack(rig)) == 1
    rig.world.arcs[HOME].uninstall("linux", at_github=False)
    await rig.run(3 * WATCHED)
    _, resolved = await slack(rig)
    assert resolved.text.count("Resolved: ") == 1
    assert f"linux in {HOME} and {AWAY}" in resolved.text


async def test_slack_gets_a_lasting_409_whose_holder_is_not_monitored(tmp_path):
    rig = OnlyTheLoser(tmp_path, installation=QUICK_START, layout=Layout.SHARED_GROUP)
    await rig.run(2 * WATCHED)
    [message] = await slack(rig)
    assert "409 Conflict" in message.text
    assert "Do not delete the AutoscalingRunnerSet" in message.text
