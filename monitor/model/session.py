"""The listeners that compete for a scale set's session at GitHub, and which of them holds it."""

from dataclasses import dataclass
from enum import StrEnum
from math import inf

from monitor.model.kubernetes import ClusterObservation, ScaleSet
from monitor.model.text import listed

UNMONITORED = "an unmonitored cluster"


class SessionState(StrEnum):
    """What was seen of a listener that needs a session.

    REFUSED: it exits with 409 Conflict. RESTARTING: it crash-loops, and its log shows no 409 or was not read.
    RUNNING: it runs, but nothing shows that it has the session. DOWN: it does not run, or hangs.
    """

    HOLDS = "holds"
    REFUSED = "refused"
    RESTARTING = "restarting"
    RUNNING = "running"
    DOWN = "down"
    UNKNOWN = "unknown"

    @property
    def crash_loops(self) -> bool:
        """Whether the listener keeps exiting."""
        return self in {SessionState.REFUSED, SessionState.RESTARTING}


@dataclass(frozen=True, slots=True)
class Contender:
    """One listener that needs the session, with its installation. It need not belong to any pool.

    Attributes:
        cluster: empty if only GitHub shows it, because its cluster is not monitored. The other names are then unknown.
        name: of its AutoscalingRunnerSet, which is in ``namespace`` and registered in the runner group ``group``.
        listener: name of the AutoscalingListener; empty if there is none.
        orphan: ARC no longer manages the listener.
        starts: of the listener, within the churn window.
        log_line: the line with which it last exited on a conflict; empty if none was read.
    """

    cluster: str
    state: SessionState
    namespace: str = ""
    name: str = ""
    group: str = ""
    listener: str = ""
    orphan: bool = False
    starts: int = 0
    log_line: str = ""


@dataclass(frozen=True, slots=True)
class SessionConflict:
    """Several listeners that need the one session of a scale set; the one that holds it comes first."""

    scale_set: str
    scale_set_id: int | None
    contenders: tuple[Contender, ...]

    @property
    def location(self) -> str:
        """All its clusters in words. The order does not change when another listener gets the session."""
        clusters = {contender.cluster for contender in self.contenders}
        return listed([*sorted(clusters - {""}), *([UNMONITORED] if "" in clusters else [])])

    @property
    def confirmed(self) -> bool:
        """Whether a listener was seen to exit with 409 Conflict."""
        return any(contender.state is SessionState.REFUSED for contender in self.contenders)

    def place(self, contender: Contender) -> str:
        """Return a contender's cluster, with as much more as tells it from the others in that cluster."""
        neighbours = [other for other in self.contenders if other.cluster == contender.cluster]
        if len(neighbours) == 1:
            return contender.cluster or UNMONITORED
        if len({(other.namespace, other.name) for other in neighbours}) > 1:
            return f"{contender.cluster} ({contender.namespace}/{contender.name})"
        return f"{contender.cluster} ({'orphaned' if contender.orphan else 'current'} listener)"


def listening_since(seen: ClusterObservation | None, scale_set: ScaleSet) -> float:
    """Return since when a listener of the scale set has been running; infinity if none is known to run.

    The installation with the earliest time holds the session: a listener that is refused exits and is created again,
    while the one that holds the session keeps running.
    """
    pods = seen.listener_pods if seen else None
    return min(
        (
            pod.running_since
            for pod in pods or ()
            if pod.runs
            and pod.running_since is not None
            and (pod.scale_set_namespace, pod.scale_set_name) == (scale_set.namespace, scale_set.name)
        ),
        default=inf,
    )
