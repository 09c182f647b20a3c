"""Put into words why runners do not start. Findings, ``check`` and ``explain ADDRESS`` use the same text."""

from collections.abc import Iterable

from monitor.model.kubernetes import CREATING, NO_POD, NO_ROOM, POD_FAILED, PULLING, SCALING_UP, RunnerTrouble

_IMAGE = "an image can't be fetched"
_CAUSES = {
    NO_ROOM: "no node has room",
    SCALING_UP: "a new node is being added",
    PULLING: "an image is being pulled",
    NO_POD: "the cluster or GitHub refuses to create runners",
    POD_FAILED: "each runner fails at the start",
    "TooManyPodFailures": "runners have failed too often at the start",
    "ImagePullBackOff": _IMAGE,
    "ErrImagePull": _IMAGE,
    "InvalidImageName": _IMAGE,
}
_WARNINGS = {
    "FailedCreatePodSandBox": "the pod's network or sandbox can't be set up",
    "NetworkNotReady": "the node's network is not ready",
    "FailedMount": "a volume can't be mounted",
    "FailedAttachVolume": "a volume can't be attached",
}
"""By the reason of the kubelet's Warning Event, with which the message of a pod that is being created begins."""


def short_cause(trouble: RunnerTrouble) -> str:
    """Return the cause in a few words, without text from the cluster other than a reason's name."""
    if trouble.reason == NO_ROOM and "PersistentVolumeClaim" in trouble.message:
        return "a volume claim is not bound"
    if trouble.reason == CREATING and trouble.message:
        return _WARNINGS.get(trouble.message.partition(":")[0], "the pod can't be set up")
    return _CAUSES.get(trouble.reason) or f"runners stay in {trouble.reason or trouble.phase}"


def cause(trouble: RunnerTrouble) -> str:
    """Return the cause with the cluster's own message."""
    message = trouble.message.rstrip(". ")
    return f"{short_cause(trouble)} ({message})" if message else short_cause(trouble)


def main_trouble(troubles: Iterable[RunnerTrouble]) -> RunnerTrouble | None:
    """Return the most frequent trouble that names a cause, else the most frequent one; every pod is briefly created."""
    return max(
        troubles, key=lambda one: (one.reason not in {"", CREATING} or bool(one.message), one.count), default=None
    )
