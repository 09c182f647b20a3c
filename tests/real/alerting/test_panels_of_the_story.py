"""Run every dashboard query against the Prometheus that scraped the story, for the period that the panel is about."""

import pytest
from support.alerting.play import MonitoringStack
from support.alerting.queries import panels, substituted

from tools.dashboards.moments import BY_ARC, BY_KUBELET, MOMENTS, moment

pytestmark = [
    pytest.mark.real("prometheus"),
    pytest.mark.real("alertmanager"),
    pytest.mark.xdist_group("alerting"),
    pytest.mark.slow,
]
PANELS = {tuple(name.split(": ", 1)): panel for name, panel in panels()}
PLAYED = [name for name in PANELS if moment(*name) not in {BY_ARC, BY_KUBELET}]


def answered(monitoring: MonitoringStack, expr: str, start: float, end: float) -> bool:
    """Return whether a query has data, when sent as Grafana would for that time range."""
    return bool(monitoring.prometheus.between(substituted(expr, rate_interval="3s", range="1m"), start, end))


@pytest.mark.parametrize(("dashboard", "title"), PLAYED)
def test_panel_has_data_in_its_part_of_the_story(monitoring: MonitoringStack, dashboard: str, title: str) -> None:
    act = moment(dashboard, title)
    for target in PANELS[dashboard, title]["targets"]:
        assert answered(monitoring, target["expr"], *monitoring.moments[act]), (
            f"no data in '{act}' for {target['expr']}"
        )


def test_every_panel_that_is_named_exists() -> None:
    assert {(dashboard, title) for dashboard, titles in MOMENTS.items() for title in titles} <= set(PANELS)
