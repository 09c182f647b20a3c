"""Follow the guides for outages, maintenance and reviews in a shell, against a running daemon."""

import json

import pytest
from support.cli.site import AWAY, HOME, poll
from support.guides.terminal import monitored

from monitor.cli.options import Exit

pytestmark = pytest.mark.slow

MANUAL = {"mode": "observe", "rescue": "manual", "overflow": "on-failure"}
UNVERIFIED = {Exit.OK, Exit.INCOMPLETE}
"""On a busy machine, no job may start within the shortened ``verify_within``."""


def switch_id(site, kind):
    return site.until(lambda status: next((switch.id for switch in status.switches if switch.kind == kind), None))


def stranded(site):
    return json.loads(site.run("stranded", "-o", "json").out or "{}").get("jobs")


@pytest.mark.real("jq")
def test_outage_and_review(guide, served):
    settings = {"defaults": MANUAL, "automation": {"rescue_repositories": ["*"]}, "log": {"format": "json"}}
    with monitored(guide, served, **settings) as site:
        on_call = [step for step in guide.left if step.page == "docs/on-call.md"]
        rescue = [step for step in guide.left if step.page == "docs/stranded-jobs.md"]
        # Stranded jobs are re-run before the failback.
        guide.left.sort(key=lambda step: (step not in on_call or "Fail back" in step.section, step not in rescue))

        with served.fault("runners_pending", cluster=HOME):
            poll(lambda: site.run("explain", "linux").code == Exit.UNHEALTHY, site.diagnostics)
            exits = {"arc-monitor explain": {Exit.UNHEALTHY}, "arc-monitor failover": UNVERIFIED}
            guide.run(until="arc-monitor stranded", exits=exits)
            assert served.serving() == {AWAY}
            poll(lambda: stranded(site), site.diagnostics)
            listed = guide.run(until="arc-monitor history")
            assert "/force-cancel" in listed["arc-monitor stranded"]
            poll(lambda: served.do(lambda world: any(job.attempt > 1 for job in world.jobs.all())), site.diagnostics)

        failover = switch_id(site, "failover")
        guide.names = {"ID": failover, "s-1797810927-ed86": failover}
        printed = guide.run(until="kubectl", exits={"arc-monitor switchover": UNVERIFIED})
        assert failover in printed["arc-monitor history"]
        assert served.serving() == {HOME}

        for program in ("kubectl", "journalctl"):
            guide.program(program, "echo 'a line that is not JSON'; cat daemon.log")
        for lines in guide.run(until="arc-monitor replay").values():
            assert {json.loads(line)["switch"] for line in lines.splitlines()} == {failover}

        stricter = site.document | {"defaults": site.document["defaults"] | {"confirm_after": "10m"}}
        (guide.folder / "stricter.yaml").write_text(json.dumps(stricter), "utf-8")
        guide.run()
        assert failover in (guide.folder / "report.html").read_text("utf-8")


def test_maintenance_and_overflow(guide, served):
    exits = {"arc-monitor switchover": UNVERIFIED}
    with monitored(guide, served, defaults=MANUAL) as site:
        guide.run(until="arc-monitor switchover --back", exits=exits)
        assert served.serving() == {AWAY}
        guide.names = {"ID": switch_id(site, "switchover")}
        guide.run(until="arc-monitor switchover linux --overflow", exits=exits)
        assert served.serving() == {HOME}
        guide.run(until="arc-monitor switchover linux --end-overflow", exits=exits)
        assert served.serving() == {HOME, AWAY}
        guide.run()
        assert served.serving() == {HOME}
