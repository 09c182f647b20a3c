"""Dead runners: ARC counts them and starts no others in their place, but they will never take or finish a job."""

from typing import Final

DEAD_AFTER: Final = 180.0
"""Seconds for which a runner must have been stopped, or unknown to GitHub. ARC retries a failed pod within 80."""

FAILED: Final = "Failed"
POD_GONE: Final = "PodGone"
POD_REJECTED: Final = "PodRejected"
DEAD_CONTAINER: Final = "RunnerExited"
DEAD_NODE: Final = "NodeLost"
UNKNOWN_TO_GITHUB: Final = "UnknownToGitHub"

REASONS: Final = {
    FAILED: "ARC has marked it as Failed",
    POD_GONE: "its pod is gone",
    POD_REJECTED: "its node rejected its pod",
    DEAD_CONTAINER: "its container has exited",
    DEAD_NODE: "its node is not responding",
    UNKNOWN_TO_GITHUB: "GitHub no longer lists it",
}
"""Why a runner is dead. The keys are part of the API."""
