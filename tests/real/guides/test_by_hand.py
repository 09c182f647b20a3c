"""Run every step of docs/by-hand.md against a simulated GitHub. ``tests/e2e/docs`` checks what a move preserves."""

import json
import shutil
from dataclasses import replace

import pytest
from support.cli.site import AWAY, HOME, poll
from support.guides.terminal import monitored

from monitor.sim.build import CANARY, group_name

pytestmark = pytest.mark.real("jq")


@pytest.fixture(autouse=True)
def organization(guide):
    guide.environ |= {"ORG": "acme", "OWNER": "acme", "REPO": "web"}


def group_id(served, cluster):
    return served.do(lambda world: world.github.groups.named(group_name(cluster)).id)


def enterprise_groups(world):
    """Create an enterprise whose first runner group admits the organisation; return the groups' owner and IDs."""
    enterprise = world.github.add_enterprise("acme-corp", "acme")
    source, target = (world.github.add_group(name, account=enterprise) for name in ("source", "target"))
    [member] = world.github.members(enterprise)
    enterprise.groups.put(replace(source, organizations=frozenset({member.id})))
    return enterprise, source.id, target.id, member.id


def test_runner_groups_by_hand(guide, served):
    canary = served.do(lambda world: world.github.repository(CANARY).id)
    ids = f"SOURCE={group_id(served, HOME)} TARGET={group_id(served, AWAY)} CANARY={canary}"
    guide.names = {"SOURCE=7 TARGET=8 CANARY=123456": ids}
    guide.run(until="restore()")
    assert served.serving() == {AWAY}
    guide.run(until="export ENTERPRISE")
    assert served.serving() == {HOME}

    enterprise, source, target, member = served.do(enterprise_groups)
    guide.names = {"ID=4711": f"ID={member} SOURCE={source} TARGET={target}"}
    guide.run(until="arc-monitor")
    assert [enterprise.groups.named(name).organizations for name in ("source", "target")] == [set(), {member}]

    with monitored(guide, served) as site:
        guide.run()
        site.until(lambda status: status.pauses)


@pytest.mark.skipif(shutil.which("curl") is None, reason="curl is not on PATH")
def test_scale_sets_by_hand(guide, served):
    parking = served.do(lambda world: world.github.add_group("parking").id)
    guide.names = {
        "HOME_GROUP=8 PARKING_GROUP=9": f"HOME_GROUP={group_id(served, HOME)} PARKING_GROUP={parking}",
        "https://api.github.com": served.places.api,
        "https://github.com/$ORG": served.places.github,
    }
    poll(lambda: served.do(lambda world: any(job.conclusion for job in world.jobs.all())))
    *_, found = guide.run(until='sets "/$ID"').values()
    guide.shell(f"ID={json.loads(found)['id']}")
    groups = [json.loads(output)["runnerGroupName"] for output in guide.run().values()]
    assert groups == [group_name(HOME), group_name(HOME), "parking"]


def test_variables_by_hand(guide, served):
    def create(world):
        world.github.accounts["acme"].variables.set("LINUX_RUNNER", "linux-eu-west", visibility="all")
        world.github.accounts["acme"].of_repository(world.github.repository("web").id).set(
            "LINUX_RUNNER", "linux-eu-west"
        )

    served.do(create)
    *_, switched = guide.run(until='gh api --method PATCH "/orgs/$ORG/actions/variables/$NAME" -f value="$').values()
    assert switched == "linux-us-east\n"
    guide.run()
    read = "gh api --method GET {}/actions/variables/LINUX_RUNNER --jq .value"
    assert guide.shell(read.format("/orgs/acme")) == "linux-eu-west\n"
    assert guide.shell(read.format("/repos/acme/web")) == "linux-us-east\n"


def test_stuck_job_by_hand(guide, served):
    job = served.do(lambda world: world.github.queue_job(world.github.repository("web"), "stuck", 60.0))
    guide.names = {"8000000001": str(job.run_id), "sleep 10": "sleep 0.1"}
    guide.run()
    assert guide.shell(f"gh api --method GET /repos/acme/web/actions/runs/{job.run_id} --jq .run_attempt") == "2\n"
