"""Faults that keep ARC's controller from providing runners, while its Deployment stays ready."""

from monitor.sim.faults.group import FaultGroup, Lasting

_LIST_ERROR = (
    "failed to list *v1alpha1.EphemeralRunner: json: cannot unmarshal bool into Go struct field "
    "EphemeralRunnerStatus.items.status.failures of type string"
)
_LIST_RETRY_SECONDS = 30.0
_SECRETS_FORBIDDEN = (
    'secrets is forbidden: User "system:serviceaccount:arc-systems:arc-gha-rs-controller" cannot create resource '
    '"secrets" in API group "" in the namespace "arc-runners"'
)


class ControllerFaults(FaultGroup):
    """Each fault takes ``cluster``, which may also be a region or ``all``."""

    def controller_slow(self, *, cluster: str, seconds: float = 15.0) -> Lasting:
        """Let the controller create only one runner pod in this many seconds."""
        for arc in self._arcs(cluster):
            arc.controller.seconds_per_pod = seconds
        yield
        for arc in self._arcs(cluster):
            arc.controller.seconds_per_pod = 0.0

    def controller_cant_list(self, *, cluster: str) -> Lasting:
        """Leave an object of an older release that the controller can't decode, so that it reconciles nothing."""
        arcs, lasts = self._arcs(cluster), True

        def log() -> None:
            if lasts:
                for arc in arcs:
                    arc.controller.log(f"W0101 00:00:00.000000       1 reflector.go:569] {_LIST_ERROR}")
                self._world.timeline.after(_LIST_RETRY_SECONDS, log)

        for arc in arcs:
            arc.controller_down = True  # it has no readiness probe, so its Deployment doesn't show this
        log()
        yield
        lasts = False
        for arc in arcs:
            arc.start_controller()

    def github_secret_missing(self, *, cluster: str, secret: str = "github-app") -> Lasting:  # noqa: S107 - its name
        """Keep the controller from registering new scale sets, because their GitHub secret does not exist."""
        for arc in self._arcs(cluster):
            arc.controller.missing_secret = secret
        yield
        for arc in self._arcs(cluster):
            arc.controller.missing_secret = ""

    def pods_refused(self, *, cluster: str, reason: str = "container dind is privileged") -> Lasting:
        """Let an admission webhook deny every runner pod. ARC tries again, and writes no status."""
        for arc in self._arcs(cluster):
            arc.controller.pod_refusal = f'admission webhook "policy.example.com" denied the request: {reason}'
        yield
        for arc in self._arcs(cluster):
            arc.controller.pod_refusal = ""

    def secrets_refused(self, *, cluster: str, scale_set: str = "") -> Lasting:
        """Forbid the controller to create runners' Secrets. Only controller-runtime logs that, ever more rarely."""
        for arc in self._arcs(cluster):
            arc.controller.secret_refusals[scale_set and arc.scale_set(scale_set).name] = _SECRETS_FORBIDDEN
        yield
        for arc in self._arcs(cluster):
            arc.controller.secret_refusals.pop(scale_set, None)

    def init_container_fails(self, *, cluster: str, container: str = "setup") -> Lasting:
        """Let an init container of every runner pod exit with 1. ARC deletes the pod at once, and tries again."""
        for arc in self._arcs(cluster):
            arc.failing_init_container = container
        yield
        for arc in self._arcs(cluster):
            arc.failing_init_container = ""
            arc.start_runners()

    def runners_exit(self, *, cluster: str, after: float = 20.0) -> Lasting:
        """Let runners exit with 0 this many seconds after their start, without connecting. ARC replaces them."""
        for arc in self._arcs(cluster):
            arc.runners_exit_after = after
        yield
        for arc in self._arcs(cluster):
            arc.runners_exit_after = None
