"""Run by `make cluster`: a real cluster for interactive use, until Ctrl-C."""

import signal
import sys
import tempfile
from contextlib import suppress
from pathlib import Path

from support.cluster.installed import PORT, cluster
from support.cluster.node import missing
from support.helm.build import missing as missing_helm
from support.helm.chart import NAMESPACE, RELEASE
from support.kube.build import say
from support.sim.build import missing as missing_scaleset

WATCH = """\
{status}
This cluster runs until Ctrl-C. In another terminal:

  export KUBECONFIG={kubeconfig}
  kubectl get pods -A
  kubectl -n {namespace} exec deploy/{release} -- arc-monitor status

Status page: http://{page}:9630
GitHub's remote control: http://{github}/_simulated (docs/development/simulator.md)
Logs: {folder}"""


def _end(*_: object) -> None:
    """End the cluster; further signals do not interrupt that."""
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, signal.SIG_IGN)
    raise KeyboardInterrupt


def main() -> int:
    """Run the cluster; return the exit code."""
    if lacking := missing() or missing_scaleset() or missing_helm():
        say(lacking)
        return 1
    for number in (signal.SIGINT, signal.SIGTERM):
        signal.signal(number, _end)
    with suppress(KeyboardInterrupt), tempfile.TemporaryDirectory(prefix="arc-monitor-") as name:
        say("starting a cluster with a node; this takes about a minute")
        with cluster(Path(name)) as made:
            made.install_product(["linux"])
            text = WATCH.format(
                status=made.arc_monitor("status").stdout,
                kubeconfig=made.kubeconfig,
                namespace=NAMESPACE,
                release=RELEASE,
                page=made.daemon,
                github=f"{made.node.address}:{PORT}",
                folder=name,
            )
            say(text)
            signal.pause()
    return 0


if __name__ == "__main__":
    sys.exit(main())
