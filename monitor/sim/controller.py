"""Simulate the process of ARC's controller: its log, and the queue in which runners wait for their pods.

The controller's pod appears with the first line of its log, which only faults write.
"""

import json
from collections import deque
from typing import TYPE_CHECKING

from monitor.sim import kube_objects
from monitor.sim.timeline import Action, rfc3339

if TYPE_CHECKING:
    from monitor.sim.arc import Arc


class ControllerProcess:
    """The controller of one cluster.

    Attributes:
        seconds_per_pod: how long it takes to get to the next runner that needs a pod; 0 if it keeps up.
        pod_refusal: the API server's error for every new runner pod; empty if it accepts them.
        missing_secret: name of the scale sets' GitHub secret if that does not exist; else empty.
    """

    def __init__(self, arc: "Arc") -> None:
        self._arc = arc
        self._queue: deque[Action] = deque()
        self.seconds_per_pod = 0.0
        self.pod_refusal = ""
        self.missing_secret = ""

    def enqueue(self, work: Action) -> None:
        """Do this after all earlier work."""
        self._queue.append(work)
        if len(self._queue) == 1:
            self._arc.timeline.after(self.seconds_per_pod, self._work)

    def _work(self) -> None:
        self._queue[0]()
        self._queue.popleft()
        if self._queue:
            self._arc.timeline.after(self.seconds_per_pod, self._work)

    def log_about(self, kind: str, namespace: str, name: str, message: str, error: str = "") -> None:
        """Log a line about an object, in the chart's default text format."""
        fields = {kind.lower(): {"name": name, "namespace": namespace}, **({"error": error} if error else {})}
        level, now = "ERROR" if error else "INFO", rfc3339(self._arc.timeline.now)
        self.log(f"{now}\t{level}\t{kind}\t{message}\t{json.dumps(fields)}")

    def log(self, line: str) -> None:
        """Add a line to the log."""
        arc, deployment = self._arc, self._arc.objects.controller()
        name, uid = f"{deployment['metadata']['name']}-6d9f7c5b8-x4k2p", f"controller-of-{arc.cluster.name}"
        if arc.cluster.get("pods", arc.namespace, name) is None:
            template, now = deployment["spec"]["template"], arc.timeline.now
            running = {"running": {"startedAt": rfc3339(now)}}
            status = {
                "phase": "Running",
                "conditions": kube_objects.pod_conditions(ready=True, at=now),
                "containerStatuses": [kube_objects.container_status("manager", arc.objects.image, running)],
            }
            metadata = {**template["metadata"], "name": name, "namespace": arc.namespace}
            arc.cluster.put("pods", {"metadata": metadata, "spec": template["spec"], "status": status}, uid=uid)
        arc.cluster.log(uid).write(arc.timeline.now, line)
