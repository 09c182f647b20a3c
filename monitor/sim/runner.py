"""Simulate an ephemeral runner: it is registered at GitHub, starts as a pod, runs one job, and is deleted."""

from datetime import datetime
from typing import TYPE_CHECKING

from monitor.sim import kube_objects
from monitor.sim.arc_objects import RUNNER
from monitor.sim.github import LOST_JOB_SECONDS
from monitor.sim.job_pod import PREPARE_SECONDS, PendingJobPod
from monitor.sim.jobs import Job
from monitor.sim.kube_objects import NODE_GRACE_SECONDS, TOLERATION_SECONDS
from monitor.sim.organization import Runner
from monitor.sim.timeline import Action, rfc3339

if TYPE_CHECKING:
    from monitor.sim.scale_set import RunnerScaleSet

_START_SECONDS = (6.0, 12.0)
_GONE_SECONDS = 1.0
_CRASH_SECONDS = 2.0
_SCALE_UP_SECONDS = 10.0
_SCHEDULER = "default-scheduler"
_BACKOFF_SECONDS = (0.0, 5.0, 10.0, 20.0, 40.0, 80.0)
"""ARC's ``failedRunnerBackoff``: seconds before the next pod, by the number of those that failed."""
_MOST_FAILURES = 5
_QUOTA_RETRY_SECONDS = 30.0
_QUOTA_PATIENCE_SECONDS = 600.0
"""ARC tries to create a pod above the quota every 30 s, and replaces the EphemeralRunner after 10 minutes."""


class EphemeralRunner:
    """An EphemeralRunner and its pod.

    Attributes:
        phase: of its newest pod: ``Pending``, ``Running``, ``Succeeded`` or ``Failed``. ``status.phase`` may differ,
            see ``arc_objects.Behaviour``.
        waits: its pod should have started but can't.
        left_over: its pod and registration were removed, but ARC still counts it as running.
        node_lost: its node does not respond, so nothing about it changes any more.
        job_pod: the pod of its job, if that could not start at once.
    """

    def __init__(self, scale_set: "RunnerScaleSet", name: str, registered: Runner) -> None:
        self.scale_set = scale_set
        self.arc = scale_set.arc
        self.name = name
        self.registered = registered
        self.phase = "Pending"
        self.waits = False
        self.left_over = False
        self.node_lost = False
        self.job_pod: PendingJobPod | None = None
        self._gone = False
        self._lost = False
        self._node = "node-1"
        self._scheduled_at: float | None = None
        self._pulls = False
        self._failures: dict[str, str | bool] = {}
        self._created_at = self.arc.timeline.now
        registered.on_job = self._begin
        registered.on_end = self._end
        registered.on_refused = self._refused
        registered.version = scale_set.runner_version
        self._create()
        self._create_pod()

    @property
    def busy(self) -> bool:
        """Whether it runs a job according to ARC."""
        return self.left_over or self.registered.job is not None

    @property
    def has_pod(self) -> bool:
        """Whether its pod exists."""
        return self._pod() is not None

    @property
    def needs_node(self) -> bool:
        """Whether its pod exists and has not ended."""
        return self.phase in {"Pending", "Running"} and self.has_pod

    def bind(self, node: str, pull_seconds: float) -> None:
        """Place its pod on an autoscaled node, which has the image after the given simulated seconds."""
        self._node, self._pulls = node, pull_seconds > 0
        self._schedule()
        if self._pulls:
            self.event("Pulling", f'Pulling image "{self.scale_set.runner_image}"')
        self._later(pull_seconds + self._start_seconds(), self.start)

    def reject(self, message: str) -> None:
        """Mark its pod as unschedulable, with the scheduler's Event."""
        self._unschedulable(message)
        self.event("FailedScheduling", self._why_unschedulable(message), source=_SCHEDULER, kind="Warning")

    def event(self, reason: str, message: str, *, source: str = "kubelet", kind: str = "Normal") -> None:
        """Record an Event about its pod, if that exists."""
        pod = self._pod()
        if pod is not None:
            self.arc.cluster.event(pod, reason, message, source=source, kind=kind)

    def start(self) -> None:
        """Start the pod; depending on the cluster's faults it stays pending, or fails soon."""
        if self.phase != "Pending" or not self.has_pod or self.node_lost:
            return
        stuck = self.arc.runners_stuck or ("Unschedulable" if self.arc.nodes_full else "")
        # With autoscaled nodes the pod is bound by now, so a lack of capacity no longer affects it.
        self.waits = bool(stuck) and (self.arc.nodes is None or stuck != "Unschedulable")
        if self.waits:
            self._pending(stuck)
            return
        now, image = self.arc.timeline.now, self.scale_set.runner_image
        if self.arc.nodes is None:
            self._schedule()
        present = f'Container image "{image}" already present on machine'
        self.event("Pulled", f'Successfully pulled image "{image}"' if self._pulls else present)
        self.event("Started", f"Started container {RUNNER}")
        self.phase = "Running"
        running = kube_objects.container_status(RUNNER, image, {"running": {"startedAt": rfc3339(now)}})
        conditions = kube_objects.pod_conditions(ready=True, at=now, scheduled_at=self._scheduled_at)
        self._pod_status(phase="Running", startTime=rfc3339(now), conditions=conditions, containerStatuses=[running])
        self._status(phase=self.arc.behaviour.idle_phase, ready=True)
        self.scale_set.count()
        if self.arc.runners_failing:
            self._while_alive(_CRASH_SECONDS, self._pod_failed)
            return
        self.registered.deaf = self.arc.runners_deaf
        self.connect()

    def connect(self) -> None:
        """Connect to GitHub once its pod runs, unless the cluster can't reach it."""
        if self.phase == "Running" and not (self.arc.egress_lost or self.registered.online or self.node_lost):
            self.arc.github.connect_runner(self.registered)

    def remove(self) -> None:
        """Deregister the runner and delete it."""
        self.arc.github.remove_runner(self.registered)
        self.delete()

    def vanish(self) -> None:
        """Delete the runner with its node, without deregistering it."""
        self.arc.github.lose_runner(self.registered)
        self.delete()

    def lose_pod(self) -> None:
        """Delete its pod during a job; the EphemeralRunner stays ``Running`` until GitHub has failed the job."""
        self._disrupt("EvictionByEvictionAPI")
        self.arc.github.lose_runner(self.registered)
        self.arc.cluster.delete("pods", self.scale_set.namespace, self.name)
        self._later(LOST_JOB_SECONDS, self._replace)
        self._lost = True

    def shut_down(self) -> None:
        """End its pod during a job, as the kubelet of a reclaimed spot node does."""
        self._disrupt("TerminationByKubelet")
        self._killed("Error", reason="Terminated", message="Pod was terminated in response to imminent node shutdown.")

    def lose_node(self) -> None:
        """Lose the node: the pod becomes not ready after 40 s, and is stuck terminating after another 300 s."""
        self.node_lost = self._lost = True
        self.arc.github.lose_runner(self.registered)
        self._later(NODE_GRACE_SECONDS, self._not_ready)
        self._later(NODE_GRACE_SECONDS + TOLERATION_SECONDS, self._in_deletion)

    def _not_ready(self) -> None:
        ready = {"type": "Ready", "status": "False", "lastTransitionTime": rfc3339(self.arc.timeline.now)}
        pod = self._pod()
        if pod is not None:
            others = [one for one in pod["status"]["conditions"] if one["type"] != "Ready"]
            self._pod_status(conditions=[*others, ready])

    def _in_deletion(self) -> None:
        self._disrupt("DeletionByTaintManager")
        self._mark_deleted("pods")

    def _mark_deleted(self, plural: str) -> None:
        at = rfc3339(self.arc.timeline.now)
        self.arc.cluster.patch(plural, self.scale_set.namespace, self.name, metadata={"deletionTimestamp": at})

    def _disrupt(self, reason: str) -> None:
        """Set the pod's ``DisruptionTarget`` condition."""
        if (job := self.registered.job) is not None:
            job.interrupted = True
        if (pod := self._pod()) is not None:
            self.arc.cluster.put("pods", kube_objects.disrupted(pod, reason, self.arc.timeline.now))

    def _pod(self) -> kube_objects.Json | None:
        return self.arc.cluster.get("pods", self.scale_set.namespace, self.name)

    def _schedule(self) -> None:
        """Bind the pod to its node."""
        pod = self._pod()
        if pod is not None:
            self._scheduled_at = self._scheduled_at or self.arc.timeline.now
            self.arc.cluster.put("pods", kube_objects.scheduled(pod, self._node, self._scheduled_at))
            where = f"{self.scale_set.namespace}/{self.name} to {self._node}"
            self.event("Scheduled", f"Successfully assigned {where}", source=_SCHEDULER)

    def _start_seconds(self) -> float:
        seconds = self.arc.timeline.random.uniform(*_START_SECONDS)
        if self.arc.slow_starts > 0:
            self.arc.slow_starts -= 1
            return self.arc.slow_start
        return seconds

    def _later(self, seconds: float, action: Action) -> None:
        self.arc.timeline.after(seconds, lambda: None if self._gone else action())

    def _begin(self, job: Job) -> None:
        known = self.arc.objects.job_status(str(job.id), job.id, job.repository.full_name, job.run_id)
        self._status(phase="Running", **known)
        if reason := self.arc.job_pods_stuck:
            manifest = self.arc.objects.job_pod(self._resource)
            pod = self.job_pod = PendingJobPod(self.arc.cluster, manifest, reason, job, lambda: self._run(job))
            self._while_alive(PREPARE_SECONDS, lambda: self.arc.github.end_job(job, "failure") if pod.pending else None)
        else:
            self._run(job)

    def _run(self, job: Job) -> None:
        fails_after, evicts_after = self.arc.jobs_fail_after, self.arc.evicts_after
        seconds, conclusion = self.arc.github.course(job)
        seconds *= self.arc.job_slowdown
        if evicts_after is not None and self._drawn(self.arc.evicts_share) and evicts_after < seconds:
            self._while_alive(evicts_after, self._out_of_memory if self.arc.evicts_by_limit else self._evicted)
        elif fails_after is not None and self._drawn(self.arc.jobs_fail_share):
            self._while_alive(fails_after, lambda: self.arc.github.end_job(job, "failure"))
        else:
            self._while_alive(seconds, lambda: self.arc.github.end_job(job, conclusion))

    def _while_alive(self, seconds: float, action: Action) -> None:
        """Schedule an action of the runner's process; skip it if the pod or its node is lost first."""
        self._later(seconds, lambda: None if self._lost else action())

    def _drawn(self, share: float) -> bool:
        """Return True at random, with probability ``share``."""
        return share >= 1.0 or self.arc.timeline.random.random() < share

    def _evicted(self) -> None:
        """Evict the pod, as the kubelet does to free memory on its node."""
        message = "The node was low on resource: memory."
        self.event("Evicted", message)
        self._disrupt("TerminationByKubelet")
        self._killed("Error", reason="Evicted", message=message)

    def _out_of_memory(self) -> None:
        self._killed("OOMKilled")

    def _killed(self, container_reason: str, **status: str) -> None:
        """Kill the pod before the runner can report, so that GitHub notices the loss only after a timeout.

        ARC deletes the runner and creates another one. A finalizer keeps it and its pod until GitHub has ended the job.
        """
        self.phase, self._lost = "Failed", True
        self._pod_status(phase="Failed", containerStatuses=[self._exited(137, container_reason)], **status)
        self.arc.github.lose_runner(self.registered)
        self._mark_deleted("ephemeralrunners")
        self.scale_set.runners.pop(self.name, None)
        self._later(LOST_JOB_SECONDS, self.delete)
        self.scale_set.reconcile()
        self.scale_set.count()
        self._free_node()

    def _exited(self, code: int, reason: str) -> kube_objects.Json:
        state = kube_objects.terminated(code, reason, self._created_at, self.arc.timeline.now)
        return kube_objects.container_status(RUNNER, self.scale_set.runner_image, {"terminated": state})

    def _create_pod(self) -> None:
        """Create the pod, unless the cluster refuses it."""
        if self._over_quota():
            if not self.arc.behaviour.retries_quota:
                reason = f'Failed to create the pod: pods "{self.name}" is forbidden: exceeded quota: runners'
                self._fail("InvalidPod", reason)
            elif self.arc.timeline.now - self._created_at >= _QUOTA_PATIENCE_SECONDS:
                self._replace()
            else:
                self._while_alive(_QUOTA_RETRY_SECONDS, self._create_pod)
            return
        self.phase = "Pending"
        pod, now = self.arc.objects.runner_pod(self._resource), self.arc.timeline.now
        if self.arc.nodes is not None:
            self._scheduled_at = None
            self.arc.cluster.put("pods", {**pod, "status": {"phase": "Pending", "conditions": []}})
            self._status(phase="Pending")
            self.arc.nodes.add(self)
            return
        self._scheduled_at = now
        self.arc.cluster.put("pods", kube_objects.scheduled(pod, at=now))
        self._status(phase="Pending")
        if self.arc.runners_stuck:
            self._pending(self.arc.runners_stuck)
        elif self.arc.slow_starts > 0 and self.arc.scales_up:
            self._pending("Unschedulable")
            self._later(_SCALE_UP_SECONDS, self._scale_up)
        self._later(self._start_seconds(), self.start)

    def _scale_up(self) -> None:
        """Record the Event of Cluster Autoscaler, which looks for unschedulable pods every ten seconds."""
        message = "pod triggered scale-up: [{runners 0->1 (max: 10)}]"
        self.event("TriggeredScaleUp", message, source="cluster-autoscaler")

    def _over_quota(self) -> bool:
        quota = self.arc.runner_quota
        return quota is not None and sum(one.has_pod for one in self.scale_set.runners.values()) >= quota

    def _pod_failed(self) -> None:
        """Delete the failed pod, count it, and try again; ``status.phase`` stays as it is meanwhile."""
        cluster, namespace, behaviour = self.arc.cluster, self.scale_set.namespace, self.arc.behaviour
        pod = cluster.get("pods", namespace, self.name)
        if pod is None:
            return
        cluster.delete("pods", namespace, self.name)
        self._failures[pod["metadata"]["uid"]] = rfc3339(self.arc.timeline.now) if behaviour.backs_off else True
        self._status(ready=False, failures=dict(self._failures))
        if len(self._failures) <= _MOST_FAILURES:
            wait = _BACKOFF_SECONDS[len(self._failures)] if behaviour.backs_off else 0.0
            self._while_alive(wait, self._create_pod)
        elif behaviour.gives_up:
            self._fail("TooManyPodFailures", "Pod has failed to start more than 5 times: ")
        else:
            self._replace()

    def _replace(self) -> None:
        self.remove()
        self.scale_set.reconcile()
        self.scale_set.count()

    def _end(self) -> None:
        if self.arc.runners_left_over:
            self.left_over = True
            self.arc.github.remove_runner(self.registered)
            self.arc.cluster.delete("pods", self.scale_set.namespace, self.name)
            self.scale_set.reconcile()
            self.scale_set.count()
            return
        self.phase = "Succeeded"
        self._status(phase="Succeeded", ready=False)
        self._pod_status(phase="Succeeded", containerStatuses=[self._exited(0, "Completed")])
        self.scale_set.count()
        self.arc.github.remove_runner(self.registered)
        self._later(_GONE_SECONDS, self.delete)

    def _fail(self, reason: str, message: str) -> None:
        self.phase = "Failed"
        self._pod_status(phase="Failed")
        self._status(phase="Failed", ready=False, reason=reason, message=message)
        self.arc.github.remove_runner(self.registered)
        self.scale_set.count()

    def _refused(self) -> None:
        """Exit soon with code 7, as a runner does whose version GitHub no longer accepts."""
        marks = self.arc.behaviour.marks_outdated
        self._later(_CRASH_SECONDS, self._deprecated if marks else self._pod_failed)

    def _deprecated(self) -> None:
        self._status(phase="Outdated", ready=False, reason="Outdated", message="Runner is deprecated")
        self.scale_set.set_outdated(True)
        self.remove()

    def delete(self) -> None:
        """Delete the EphemeralRunner and its pod."""
        self._gone = True
        self.scale_set.runners.pop(self.name, None)
        if self.job_pod is not None:
            self.job_pod.delete()
        self.arc.cluster.delete("pods", self.scale_set.namespace, self.name)
        self.arc.cluster.delete("ephemeralrunners", self.scale_set.namespace, self.name)
        self.scale_set.count()
        self._free_node()

    def _free_node(self) -> None:
        if self.arc.nodes is not None:
            self.arc.nodes.schedule()
        elif self.arc.node_room is not None:
            self.arc.start_waiting()

    def _create(self) -> None:
        cluster, objects = self.arc.cluster, self.arc.objects
        runner = objects.ephemeral_runner(self.scale_set.runners_resource, self.name)
        runner["status"] = {"ready": False, "runnerId": self.registered.id, "runnerName": self.name}
        self._resource = cluster.put("ephemeralrunners", runner)

    def _pending(self, reason: str) -> None:
        if reason == "Unschedulable":
            self._unschedulable("0/3 nodes are available: 3 Insufficient cpu.")
        else:
            waiting = kube_objects.container_status(
                RUNNER, self.scale_set.runner_image, {"waiting": {"reason": reason}}
            )
            self._pod_status(phase="Pending", containerStatuses=[waiting])

    def _unschedulable(self, message: str) -> None:
        pod, self._scheduled_at = self._pod(), None
        if pod is not None:
            since = datetime.fromisoformat(pod["metadata"]["creationTimestamp"]).timestamp()
            self.arc.cluster.put("pods", kube_objects.unschedulable(pod, self._why_unschedulable(message), since))

    def _why_unschedulable(self, message: str) -> str:
        """Return the scheduler's message. The text for cordoned nodes is from Kubernetes 1.34."""
        if not self.arc.cordoned:
            return message
        return (
            "0/3 nodes are available: 3 node(s) were unschedulable. no new claims to deallocate, "
            "preemption: 0/3 nodes are available: 3 Preemption is not helpful for scheduling."
        )

    def _status(self, **fields: object) -> None:
        self.arc.cluster.patch("ephemeralrunners", self.scale_set.namespace, self.name, status=fields)

    def _pod_status(self, **fields: object) -> None:
        self.arc.cluster.patch("pods", self.scale_set.namespace, self.name, status=fields)
