"""The field for a job's URL, in a real browser."""

import time

import pytest
from playwright.sync_api import expect
from support import samples
from support.web.browser import HOSTILE, browser, visit  # noqa: F401 - a fixture
from support.web.job_lookup import ADDRESS, OPEN, RERUN, answering
from support.web.site import serving


@pytest.mark.real("chromium")
def test_field_shows_the_answer_as_text(browser):  # noqa: F811 - the fixture
    with serving(OPEN, lookup=answering(f"The job is stranded. {HOSTILE}")) as site:
        site.show(samples.all_healthy(time.time()))
        page = visit(browser, site)
        field, answer = page.get_by_label("Why is my job queued?"), page.locator("#job-answer")
        field.fill(ADDRESS)
        field.press("Enter")
        expect(answer).to_contain_text(f"The job is stranded. {HOSTILE}")
        expect(answer.locator("code")).to_have_text(RERUN)
        assert site.complaints == []
        field.fill("acme/web#8")
        field.press("Enter")
        expect(answer).to_have_text("Lookup failed: there is no such job.")
        page.close()
