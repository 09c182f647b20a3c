"""The field for a job's address, in a real browser and through ``explain --url``."""

import json
import time

import pytest
from cli.site import arc_monitor
from playwright.sync_api import expect
from report import samples
from web.browser import HOSTILE, browser, visit  # noqa: F401 - a fixture
from web.site import serving

from monitor.cli.options import Exit
from monitor.model.errors import Unauthorised
from monitor.report.explain.job_answer import PATH, JobAnswer
from monitor.web.auth import AccessRules

OPEN = AccessRules(open_paths=(PATH,))
ADDRESS = "https://github.com/acme/web/actions/runs/7/job/9"
RERUN = "gh run rerun 7 -R acme/web"


async def lookup(address):
    if address.job != 9:
        raise Unauthorised("there is no such job")
    return JobAnswer(0.0, "stranded", "stranded", True, f"The job is stranded. {HOSTILE}", ["Re-run it:", RERUN], "eu")


@pytest.mark.real("chromium")
def test_field_shows_the_answer_as_text(browser):  # noqa: F811 - the fixture
    with serving(OPEN, lookup=lookup) as site:
        site.show(samples.well(time.time()))
        page = visit(browser, site)
        field, answer = page.get_by_label("Why is my job queued?"), page.locator("#job-answer")
        field.fill(ADDRESS)
        field.press("Enter")
        expect(answer).to_contain_text(f"The job is stranded. {HOSTILE}")
        expect(answer.locator("code")).to_have_text(RERUN)
        assert site.complaints == []
        field.fill("acme/web#8")
        field.press("Enter")
        expect(answer).to_have_text("No answer: there is no such job.")
        page.close()


def test_command_prints_the_daemons_answer_without_token_or_kubeconfig(tmp_path):
    with serving(OPEN, lookup=lookup) as site:
        said = arc_monitor("explain", ADDRESS, "--url", site.url, cwd=tmp_path)
        assert said.code == Exit.UNHEALTHY, said
        assert f"$ {RERUN}" in said.out
        said = arc_monitor("explain", ADDRESS, "--url", site.url, "-o", "json", cwd=tmp_path)
        assert json.loads(said.out)["cluster"] == "eu"
    with serving(lookup=lookup) as site:
        said = arc_monitor("explain", ADDRESS, "--url", site.url, cwd=tmp_path)
        assert said.code == Exit.ERROR
        assert "job lookups are off" in " ".join(said.err.split())
