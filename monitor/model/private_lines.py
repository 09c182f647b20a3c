"""Lines that users' programs have written. They may hold secrets, so they never leave the installation."""

from collections.abc import Iterable


class PrivateLines:
    """Holds such lines so that they can't be formatted, logged or encoded by accident.

    Only the status document and the commands that read a cluster themselves call ``reveal``. This is no dataclass,
    which encoders would take apart. A recording stores null in its place.
    """

    __slots__ = ("_lines",)

    def __init__(self, lines: Iterable[str]) -> None:
        self._lines = tuple(lines)

    def reveal(self) -> tuple[str, ...]:
        """Return the lines, for the operator's own screen."""
        return self._lines

    def __repr__(self) -> str:
        return f"<{len(self._lines)} private lines>"

    def __eq__(self, other: object) -> bool:
        return isinstance(other, PrivateLines) and self._lines == other._lines

    def __hash__(self) -> int:
        return hash(self._lines)
