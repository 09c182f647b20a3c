"""Printed kubectl and helm commands reach the cluster from an operator's shell, however the daemon reaches it."""

import json

import pytest
from support.commands.shell import Shell
from support.e2e.installations import INSTALLATIONS
from support.e2e.rig import HOME, SETTLED, Rig

from monitor.assess.rule import filled
from monitor.config import parse

MOUNTED = "/etc/arc-monitor/kubeconfigs/eu/config"
OTHER = {"us": {"context": "us"}}


@pytest.mark.parametrize(
    ("section", "others", "options"),
    [
        ({"in_cluster": True}, {}, ""),
        ({"in_cluster": True}, OTHER, " --context eu"),
        ({"in_cluster": True, "operator_context": "admin@eu"}, OTHER, " --context admin@eu"),
        ({}, OTHER, ""),
        ({"context": "my eu"}, {}, " --context 'my eu'"),
        ({"kubeconfig": "eu.yaml"}, OTHER, " --kubeconfig /srv/eu.yaml"),
        ({"kubeconfig": "eu.yaml", "context": "prod"}, {}, " --kubeconfig /srv/eu.yaml --context prod"),
        ({"kubeconfig": MOUNTED}, {}, " --context eu"),
        ({"kubeconfig": MOUNTED, "context": "prod"}, {}, " --context prod"),
        ({"kubeconfig": MOUNTED, "operator_kubeconfig": "/home/eu"}, {}, " --kubeconfig /home/eu"),
    ],
)
def test_options_follow_from_the_configuration(section, others, options):
    text = json.dumps({"clusters": {"eu": section, **others}})
    kubectl = parse(text, "/srv/config.yaml").fleet.clusters["eu"].kubectl
    names = {"context": kubectl.context, "kubeconfig": kubectl.kubeconfig}
    hints = (
        "kubectl --context {context} get x | xargs kubectl --context {context} y",
        "helm --kube-context {context} z",
    )
    assert filled(hints, names) == (
        f"kubectl{options} get x | xargs kubectl{options} y",
        f"helm{options.replace('--context', '--kube-context')} z",
    )


def test_own_command_gets_one_kubeconfig_and_the_current_context():
    names = {"context": "", "kubeconfig": "/k", "other_context": "us", "other_kubeconfig": "/k"}
    assert filled(["arc-monitor setup --context {other_context} --context {context}"], names) == (
        'arc-monitor setup --kubeconfig /k --context us --context "$(kubectl config current-context)"',
    )


async def kubectl_commands(rig, cluster):
    await rig.run(SETTLED)
    rig.world.faults.start("runners_pending", cluster=cluster)
    status = await rig.run(600.0, rig.found("RunnersPending"))
    return [hint for finding in status.assessment.findings for hint in finding.hints if hint.startswith("kubectl")]


@pytest.mark.full
@pytest.mark.anyio
@pytest.mark.parametrize("installation", INSTALLATIONS)
async def test_commands_run_in_every_installation(tmp_path, installation):
    rig = Rig(tmp_path, installation=installation)
    commands = await kubectl_commands(rig, HOME)
    assert commands
    for command in commands:
        assert command.startswith(f"kubectl --context {HOME} ")
        assert await Shell(rig, 0.0).run(command)


@pytest.mark.full
@pytest.mark.anyio
async def test_commands_of_the_charts_own_cluster_use_the_current_context(tmp_path):
    clusters = {"this-cluster": {"in_cluster": True}}
    rig = Rig(tmp_path, regions={"eu": ("this-cluster",)}, installation="quick-start", changes={"clusters": clusters})
    commands = await kubectl_commands(rig, "this-cluster")
    assert commands
    assert [command for command in commands if "--context" in command] == []
