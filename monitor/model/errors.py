"""Errors, named by how the caller should react.

::

    MonitorError
    ├── Transient        retry, after ``retry_after`` seconds at the earliest; ``cause`` is the kind of reason
    │   └── Unreachable  the server refused the connection or did not respond in time
    ├── Unauthorised     missing or invalid credentials or permissions; an operator must fix them, the region is fine
    ├── Conflict         another process changed the data first; read again, then decide again
    ├── Refused          the request is valid but not allowed now; ``reason`` explains why
    └── Permanent        a retry will not help; report it
        └── ConfigError  invalid configuration; every line names file, line and key
"""

from dataclasses import dataclass

from monitor.model.signal import UnknownCause


class MonitorError(Exception):
    """Base class of all errors that this package raises deliberately."""


class Transient(MonitorError):  # noqa: N818 - the name says how to react
    """A retry may work.

    Attributes:
        retry_after: seconds to wait before the retry; None if the server gave no delay.
        cause: the kind of reason, for signals and gaps.
    """

    def __init__(
        self,
        message: str,
        *,
        retry_after: float | None = None,
        cause: UnknownCause = UnknownCause.SERVER_ERROR,
    ) -> None:
        super().__init__(message)
        self.retry_after = retry_after
        self.cause = cause


class Unreachable(Transient):
    """The connection was refused or timed out, or the response was late.

    A problem on our own side (name resolution, proxy, TLS trust) is a plain ``Transient`` with cause LOCAL.
    """


class Unauthorised(MonitorError):  # noqa: N818
    """Our token, certificate or permission is insufficient (401, 403, and 404 where GitHub hides data).

    Attributes:
        status: the HTTP status with which GitHub refused; 0 for any other reason, such as an unreadable token file.
    """

    def __init__(self, message: str, *, status: int = 0) -> None:
        super().__init__(message)
        self.status = status


class NotFound(Unauthorised):
    """GitHub answered 404: the object does not exist, or the credentials may not know that it does."""


class Conflict(MonitorError):  # noqa: N818
    """The data has changed since it was read (failed compare-and-swap, 409)."""


class Refused(MonitorError):  # noqa: N818
    """A check forbids the request.

    Attributes:
        code: stable short name of the check, such as ``paused`` or ``no-ready-target``.
        reason: one sentence of text.
    """

    def __init__(self, code: str, reason: str) -> None:
        super().__init__(reason)
        self.code = code
        self.reason = reason


class Permanent(MonitorError):  # noqa: N818
    """A retry will not help (400, 422, an invalid response)."""


@dataclass(frozen=True, slots=True)
class ConfigProblem:
    """One error in a configuration, with its place and the expected value."""

    file: str
    line: int
    column: int
    key: str
    message: str

    def __str__(self) -> str:
        where = f"{self.file}:{self.line}:{self.column}: "
        return f"{where}{self.key}: {self.message}" if self.key else f"{where}{self.message}"


class ConfigError(Permanent):
    """The configuration is invalid.

    Attributes:
        problems: all errors in file order; never empty.
    """

    def __init__(self, problems: tuple[ConfigProblem, ...]) -> None:
        super().__init__("\n".join(map(str, problems)))
        self.problems = problems
