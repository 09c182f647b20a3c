"""Simulate the process of ARC's controller: its log, and the queue in which runners wait for their pods.

The controller's pod appears with the first line of its log, which only faults write.
"""

import json
from collections import deque
from collections.abc import Callable

from monitor.sim import kube_objects
from monitor.sim.arc_objects import Installation
from monitor.sim.cluster import KubeCluster
from monitor.sim.timeline import Action, Timeline, rfc3339


def retry_seconds(failures: int) -> float:
    """Return how long controller-runtime waits after this many errors in a row: 5 ms, doubled up to 1,000 s.

    So an error that persists is logged again after about 1, 3, 5, 11 and 22 minutes.
    """
    return min(0.005 * 2.0 ** min(failures - 1, 20), 1000.0)


class ControllerProcess:
    """The controller of one cluster.

    Attributes:
        seconds_per_pod: how long it takes to get to the next runner that needs a pod; 0 if it keeps up.
        pod_refusal: the API server's error for every new runner pod; empty if it accepts them.
        secret_refusals: the API server's error for the Secrets of new runners, by scale set; the empty name is for all.
        missing_secret: name of the scale sets' GitHub secret if that does not exist; else empty.
    """

    def __init__(self, cluster: KubeCluster, timeline: Timeline, installed: Callable[[], Installation]) -> None:
        self._cluster = cluster
        self._timeline = timeline
        self._installed = installed
        self._queue: deque[Action] = deque()
        self.seconds_per_pod = 0.0
        self.pod_refusal = ""
        self.secret_refusals: dict[str, str] = {}
        self.missing_secret = ""

    def enqueue(self, work: Action) -> None:
        """Do this after all earlier work."""
        self._queue.append(work)
        if len(self._queue) == 1:
            self._timeline.after(self.seconds_per_pod, self._work)

    def _work(self) -> None:
        self._queue[0]()
        self._queue.popleft()
        if self._queue:
            self._timeline.after(self.seconds_per_pod, self._work)

    def log_about(self, kind: str, namespace: str, name: str, message: str, error: str = "") -> None:
        """Log a line about an object, in the chart's default text format."""
        fields = {kind.lower(): {"name": name, "namespace": namespace}, **({"error": error} if error else {})}
        level, now = "ERROR" if error else "INFO", rfc3339(self._timeline.now)
        self.log(f"{now}\t{level}\t{kind}\t{message}\t{json.dumps(fields)}")

    def log_returned(self, kind: str, namespace: str, name: str, error: str) -> None:
        """Log an error that a reconciler returned. controller-runtime writes it, with the kind in camel case."""
        about = {"name": name, "namespace": namespace}
        fields = {
            "controller": kind.lower(),
            "controllerGroup": kube_objects.GROUP,
            "controllerKind": kind,
            kind: about,
        }
        fields |= {"namespace": namespace, "name": name, "error": error}
        self.log(f"{rfc3339(self._timeline.now)}\tERROR\tReconciler error\t{json.dumps(fields)}")

    def log(self, line: str) -> None:
        """Add a line to the log."""
        installed, now = self._installed(), self._timeline.now
        deployment = installed.controller()
        name, uid = f"{deployment['metadata']['name']}-6d9f7c5b8-x4k2p", f"controller-of-{self._cluster.name}"
        if self._cluster.get("pods", installed.namespace, name) is None:
            template = deployment["spec"]["template"]
            running = {"running": {"startedAt": rfc3339(now)}}
            status = {
                "phase": "Running",
                "conditions": kube_objects.pod_conditions(ready=True, at=now),
                "containerStatuses": [kube_objects.container_status("manager", installed.image, running)],
            }
            metadata = {**template["metadata"], "name": name, "namespace": installed.namespace}
            self._cluster.put("pods", {"metadata": metadata, "spec": template["spec"], "status": status}, uid=uid)
        self._cluster.log(uid).write(now, line)
