"""Log lines of a runner's container: the runner's trace, its terminal output, and the lines of ``run.sh``.

The forms follow the sources of actions/runner. ARC's image sets ``ACTIONS_RUNNER_PRINT_LOG_TO_STDOUT``, so the trace is
in the container's log. A line that begins with a level here gets the trace's prefix from ``stamped``.
"""

from collections.abc import Iterator, Mapping
from typing import Final

from monitor.sim.timeline import rfc3339

Lines = tuple[str, ...]

RETRY_SECONDS: Final = 30.0
"""Seconds between two attempts of a runner to create its session."""

_LEVELS: Final = ("INFO ", "WARN ", "ERR  ")
_FRAMES: Final = 5 * (
    "   at GitHub.Runner.Common.RunnerService.RetryRequest[T](Func`1 func, CancellationToken cancellationToken)",
    "   at GitHub.Runner.Listener.Runner.RunAsync(RunnerSettings settings, Boolean runOnce)",
    "   at GitHub.Runner.Listener.Runner.ExecuteCommand(CommandSettings command)",
    "   at GitHub.Runner.Listener.Program.MainAsync(IHostContext context, String[] args)",
)
_HELPER: Final = "/home/runner/run-helper.sh: line 36:"
_FAREWELL: Final = "Exiting runner..."
_HTTP: Final = "System.Net.Http.HttpRequestException:"


def stamped(at: float, line: str) -> str:
    """Return a line as the container's log has it."""
    return f"[RUNNER {rfc3339(at).replace('T', ' ')} {line}" if line.startswith(_LEVELS) else line


def _exception(source: str, *chain: str) -> Iterator[str]:
    """Yield an exception as the trace has it: with its inner exceptions, and then each of those again."""
    for start, outer in enumerate(chain):
        separator = ("#" * 53,) if start else ()
        for line in (*separator, outer, *(f" ---> {inner}" for inner in chain[start + 1 :]), *_FRAMES):
            yield f"ERR  {source}] {line}"


def _terminated(exception: str, message: str) -> Lines:
    """Return the last lines of a runner that had its session, and then met an error that it does not retry."""
    return (
        "INFO BrokerMessageListener] Session created.",
        "INFO Terminal] WRITE LINE: Listening for Jobs",
        "ERR  BrokerServer] Catch exception during request",
        f"ERR  Terminal] WRITE ERROR: An error occurred: {message}",
        f"An error occurred: {message}",
        *_exception("Listener", f"{exception}: {message}"),
        "Runner listener exit with terminated error, stop the service, no retry needed.",
        _FAREWELL,
    )


def _attempt(*chain: str) -> Lines:
    """Return the lines of one failed attempt to create a session."""
    return (
        "ERR  BrokerMessageListener] Catch exception during create session.",
        *_exception("BrokerMessageListener", *chain),
        f"INFO BrokerMessageListener] Sleeping for {RETRY_SECONDS:.0f} seconds before retrying.",
    )


GITHUB_ERRORS: Final[Mapping[str, Lines]] = {
    "not_found": _terminated("GitHub.Actions.RunService.WebApi.RunnerNotFoundException", "Runner not found"),
    "deprecated": _terminated(
        "GitHub.DistributedTask.WebApi.AccessDeniedException",
        "Runner version v2.334.0 is deprecated and cannot receive messages.",
    ),
}
"""Last lines of a runner that GitHub refuses."""

IMAGE_ERRORS: Final[Mapping[str, Lines]] = {
    "root": ("Must not run interactively with sudo", _FAREWELL),
    "architecture": (
        f"{_HELPER} /home/runner/bin/Runner.Listener: cannot execute binary file: Exec format error",
        "Exiting with unknown error code: 126",
        _FAREWELL,
    ),
    "library": (
        "Process terminated. Couldn't find a valid ICU package installed on the system.",
        *_FRAMES,
        f'{_HELPER}    25 Aborted                 (core dumped) "$DIR"/bin/Runner.Listener run $*',
        "Exiting with unknown error code: 134",
        _FAREWELL,
    ),
}
"""The whole log of a runner whose program can't run in its image."""

CONNECTION_ERRORS: Final[Mapping[str, Lines]] = {
    "certificate": _attempt(
        f"{_HTTP} The SSL connection could not be established, see inner exception.",
        "System.Security.Authentication.AuthenticationException: The remote certificate is invalid because of errors "
        "in the certificate chain: PartialChain",
    ),
    "dns": _attempt(
        f"{_HTTP} Name or service not known (broker.actions.example:443)",
        "System.Net.Sockets.SocketException (0xFFFDFFFF): Name or service not known",
    ),
    "proxy": _attempt(f"{_HTTP} The proxy tunnel request to proxy 'http://proxy:3128/' failed with status code '407'."),
}
"""What a runner that can't reach GitHub logs at each attempt. It never gives up."""

NO_DOCKER: Final = (
    "Client:",
    " Version:           29.1.2",
    "Cannot connect to the Docker daemon at unix:///var/run/docker.sock. Is the docker daemon running?",
)
"""The log of a start script that waits for Docker, and gives up."""

CANCELLATION: Final = 30 * (
    (
        "INFO JobDispatcher] Job cancellation request 7f0c2a54-0000-5000-a000-000000000001 received, "
        "cancellation timeout 5 minutes."
    ),
)
"""What a runner logs in ten seconds while it can't finish a cancellation (actions/runner#4569)."""
