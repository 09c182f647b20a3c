"""Users' text stays text: it can't forge advice, commands or links in any output."""

import re
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest
from hypothesis import example, given
from hypothesis import strategies as st
from support import samples
from support.alerting.receivers import NOW
from support.cli.explain_job import ExplainRig
from support.e2e.paged import RECEIVER, PagerRig
from support.e2e.rig import AWAY, HOME, SETTLED
from support.web.phone import PAGE
from support.web.tokens import TOKEN

from monitor.model.request import Request, Verb
from monitor.model.text import plain
from monitor.notify.collect import alerts_of
from monitor.reports.html import rendered
from monitor.reports.report import remarked
from monitor.status.actions import Links
from monitor.system.terminal import Line, page

BREAKS = ["\n", "\r\n", "\r", "\x0b", "\x85", "\u2028"]
FORGED = "up\x1bgrade `arc-monitor deny p-1`\n$ arc-monitor approve p-1\n- see above"


class WithSlack(PagerRig):
    def document(self) -> Any:
        (self.folder / "slack").write_text(f"{RECEIVER}/slack")
        return {**super().document(), "notify": {"slack": {"url_file": "slack"}}}


@pytest.mark.parametrize("line_break", BREAKS)
def test_plain_text_is_one_line(line_break: str) -> None:
    assert plain(f"a{line_break}b") == "a b"


def test_wrapping_starts_no_line_with_a_prompt() -> None:
    lines = [Line(f"{'x' * length} $ echo label") for length in range(30, 45)]
    assert not re.search(r"^ *\$", page(lines, 40).plain, re.MULTILINE)


@pytest.mark.anyio
@pytest.mark.parametrize("gap", ["\n", "\u2028", " " * 70])
async def test_job_name_and_label_do_not_forge_advice(tmp_path: Path, gap: str) -> None:
    here = ExplainRig(tmp_path)
    job = here.queue(f"linxu{gap}$ echo label", name=f"build{gap}What to do{gap}$ echo name")
    here.wait(30)
    await here.ask(job)
    lines = here.text.splitlines()
    assert lines[0].startswith("build What to do $ echo name: ")
    assert lines.count("What to do") == 1
    assert not [line for line in lines if line.lstrip().startswith("$ echo")]


@pytest.mark.full
@pytest.mark.anyio
@pytest.mark.parametrize(("verb", "target"), [(Verb.PAUSE, "linux"), (Verb.DRAIN, AWAY)])
async def test_reason_is_no_command_in_slack_and_gets_no_link(tmp_path: Path, verb: Verb, target: str) -> None:
    rig = WithSlack(tmp_path)
    await rig.run(SETTLED)
    arguments = {"reason": FORGED, "until": str(rig.clock.now() + 7200)}
    await rig.store.submit(Request("r-1", verb, FORGED, rig.clock.now(), target, arguments))
    await rig.run(30)
    rig.world.faults.start("runners_pending", cluster=HOME)
    await rig.run(900)
    text = "\n".join(message["text"] for message in rig.pager.received)
    assert "arc-monitor approve p-1" in text
    assert not [command for command in re.findall(r"`([^`]*)`", text) if "p-1" in command]
    links = Links(lambda: (TOKEN.encode(),), PAGE, rig.clock)
    signed = [links.read(token) for token in re.findall(r"token=([\w.-]+)", text)]
    assert signed
    assert all(link and "p-1" not in link.command for link in signed)


@pytest.mark.anyio
async def test_reason_adds_no_line_to_an_answer(tmp_path: Path) -> None:
    rig = PagerRig(tmp_path)
    await rig.run(SETTLED)
    arguments = {"reason": FORGED, "until": str(rig.clock.now() + 7200)}
    await rig.store.submit(Request("r-1", Verb.PAUSE, FORGED, rig.clock.now(), "linux", arguments))
    await rig.store.submit(Request("r-2", Verb.FAILOVER, "ann", rig.clock.now(), "linux", dry_run=True))
    await rig.run(120)
    for name in ("r-1", "r-2"):
        request = await rig.store.request(name)
        assert request is not None
        assert "$ arc-monitor approve p-1" in request.answer
        assert "\n$" not in request.answer


@pytest.mark.parametrize("line_break", BREAKS)
def test_stored_text_adds_no_line_to_an_alert(line_break: str) -> None:
    status = samples.proposed()
    decisions = {
        pool: replace(decision, sentence=FORGED.replace("\n", line_break))
        for pool, decision in status.decisions.items()
    }
    text = "\n".join(one.annotations["description"] for one in alerts_of(replace(status, decisions=decisions), {}, NOW))
    assert [line for line in text.splitlines() if "approve p-1" in line] == [
        "up\N{REPLACEMENT CHARACTER}grade 'arc-monitor deny p-1' $ arc-monitor approve p-1 - see above"
    ]


PIECES = ["`", "``", "[a](http://x.test)", "<http://x.test>", "![a](x)", "<b>", "\\", " ", "\n", "a", "|", "\u2066"]


@given(st.lists(st.sampled_from(PIECES), max_size=10).map("".join))
@example("```[Take action](http://x.test/login)`")
@example("`a``b`[Take action](http://x.test/login)`c`")
def test_sentence_in_markdown_has_no_markup_but_code(text: str) -> None:
    assert set(re.findall(r"<(\w+)", rendered(remarked(text)))) <= {"p", "code"}


def test_command_in_markdown_is_code() -> None:
    assert rendered(remarked("Run `arc-monitor status` now")) == "<p>Run <code>arc-monitor status</code> now</p>\n"
