"""Install arc-monitor on the node with the commands and the chart values of ``arc-monitor setup``."""

import os
import subprocess

import yaml
from support.cluster.images import PRODUCT
from support.cluster.installed import CLUSTER, HOST, ORGANIZATION, RUNNERS, URL, Installed
from support.helm.build import NEWEST, program
from support.helm.chart import NAMESPACE, RELEASE

from monitor.model.kubernetes import ScaleSet
from monitor.model.urls import GitHubUrl
from monitor.onboard.setup.config_files import TOKEN, VALUES, chart_values, laptop_config
from monitor.onboard.setup.daemon_steps import access_step, chart_step
from monitor.onboard.setup.step import Commands
from monitor.onboard.setup.survey import Choices, Cluster, Layout, Progress, Survey
from monitor.onboard.setup.target import Installation, Member, Pool, Target
from monitor.onboard.setup_folder import PlanFolder, shipped_files


def reinstall_as_planned(here: Installed) -> None:
    """Replace the installed release by the plan's steps for access and for the chart, which end with ``helm test``.

    The node is one cluster, so the target is written by hand, with one member that is only observed.
    """
    cluster = Cluster(CLUSTER, "cluster")
    source = Installation(cluster, ScaleSet("linux", RUNNERS, 0.0, None, "linux", "arc-here", "", URL, "", ""))
    pool = Pool("linux", "linux", "LINUX_RUNNER", (Member(cluster, "linux", "arc-here", source),))
    survey = Survey(ORGANIZATION, GitHubUrl.parse(URL), (cluster,), sentinels=("web",))
    target = Target(Layout.STANDBY, (cluster,), (pool,), (), "", ())
    config = laptop_config(survey, target, Choices(), "main").replace("mode: propose", "mode: observe")
    values = chart_values(f"{config}status_page: 'off'\n")
    steps = access_step(survey, target, Progress()), chart_step(values, again="true")

    repository, _, tag = PRODUCT.partition(":")
    for_node = {"image": {"tag": tag}, "hostAliases": [{"ip": here.node.address, "hostnames": [HOST]}]}
    folder = here.node.folder / "plan"
    files = shipped_files() | {VALUES: values.text + yaml.safe_dump(for_node), TOKEN: here.token}
    PlanFolder(folder).write(files, Choices(), frozenset())
    (folder / "helm").symlink_to(program(NEWEST))
    _provide_disk(here)

    environ = os.environ | {"KUBECONFIG": str(here.kubeconfig), "MANAGEMENT": cluster.context, "IMAGE": repository}
    environ |= {"PATH": f"{folder}:{environ['PATH']}", "HELM_CACHE_HOME": str(folder / "cache")}
    lines = [line for step in steps for block in step.blocks if isinstance(block, Commands) for line in block.lines]
    for line in (f"helm -n {NAMESPACE} uninstall {RELEASE} --ignore-not-found --cascade foreground --wait", *lines):
        done = subprocess.run(["sh", "-c", line], cwd=folder, env=environ, capture_output=True, text=True, check=False)
        assert done.returncode == 0, f"{line}\n{done.stdout}{done.stderr}"


def _provide_disk(here: Installed) -> None:
    """Create a volume for the chart's claim; the node has no provisioner."""
    disk = here.node.folder / "disk"
    disk.mkdir()
    disk.chmod(0o777)  # fsGroup does not apply to a hostPath
    spec = {"capacity": {"storage": "2Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": str(disk)}}
    here.node.plane.ensure("/api/v1/persistentvolumes", {"metadata": {"name": "disk"}, "spec": spec})
