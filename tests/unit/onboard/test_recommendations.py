"""``check`` recommends overflow and rescue to the pools that can use them, without changing its result."""

import pytest
from rich.console import Console
from support.onboard.check_facts import FactsBuilder, bad, settings, settings_pool

from monitor.model.workflow_requests import WorkflowRequests
from monitor.onboard.check.recommendations import recommendation_rows
from monitor.onboard.check.results import table


@pytest.mark.parametrize(
    ("keys", "recommended"),
    [
        ({}, ["overflow", "rescue"]),
        ({"mode": "observe"}, []),
        ({"mode": "propose"}, []),
        ({"overflow": "on-load", "rescue": "auto"}, []),
        ({"rescue": "auto"}, ["overflow"]),
        ({"overflow": "never"}, ["rescue"]),
        ({"order": "fence-first"}, ["rescue"]),
        ({"serve": "all"}, ["rescue"]),
    ],
    ids=str,
)
def test_only_settings_with_an_effect_are_recommended(keys, recommended):
    fleet = settings(pools={"linux": settings_pool() | keys}).fleet
    assert [row.check for row in recommendation_rows(fleet)] == recommended


def test_recommendations_are_shown_by_default_and_are_no_warning():
    rows = FactsBuilder().rows()
    assert bad(rows) == []
    console = Console(width=200)
    with console.capture() as captured:
        console.print(table(rows, everything=False))
    assert "Set 'overflow: on-load' for linux." in captured.get()
    assert "Set 'rescue: auto' for linux." in captured.get()


@pytest.mark.parametrize(
    ("automation", "suggested"),
    [
        ({}, True),
        ({"repeatable_workflows": ["acme/*/ci.yml"]}, False),
        ({"rescue_exclude_workflows": ["ci.yml"]}, False),
        ({"rescue_repositories": ["acme/other"]}, False),
    ],
    ids=str,
)
def test_repeatable_workflow_is_suggested_until_the_settings_decide_on_it(automation, suggested):
    files = ("acme/app/ci.yml",)
    workflows = WorkflowRequests(labels={"linux": files}, repeatable=files)
    rows = FactsBuilder(settings(automation=automation), connection={"workflows": workflows}).rows()
    assert any(row.check == "repeatable workflows" for row in rows) is suggested


@pytest.mark.parametrize(
    ("alertmanager", "warned"),
    [
        ({}, False),
        ({"urls": ["https://alertmanager.example"]}, True),
        ({"urls": ["https://alertmanager.example"], "page_url": "https://monitor.example"}, False),
    ],
    ids=str,
)
def test_notifications_without_page_url_are_a_warning(alertmanager, warned):
    rows = FactsBuilder(settings(alertmanager=alertmanager)).rows()
    assert [row.result for row in rows if row.check == "links"] == ["warn"] * warned
