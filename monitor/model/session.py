"""Determine from a single poll which of two installations of a scale set holds its session at GitHub."""

from math import inf

from monitor.model.kubernetes import ClusterObservation, ScaleSet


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
