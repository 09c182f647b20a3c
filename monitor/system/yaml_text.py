"""Read YAML files safely: decode them, check limits, and explain errors in one line.

libyaml's composer and PyYAML's merge keys recurse without limit: deep nesting ends the process, and half a kilobyte of
aliases takes minutes to parse. ``check_limits`` reads the file's events first, which takes little time and memory.
"""

import re
import unicodedata
from collections.abc import Callable
from dataclasses import dataclass, field
from typing import Any, Final

import yaml

from monitor.model.text import decoded

MAX_BYTES: Final = 16 * 1024 * 1024
"""Largest file; a kubeconfig of 1,000 contexts with their certificates has 6 million bytes.

The limit also applies with aliases expanded: 80 kB of aliases of one long text can stand for 400 MB.
"""

MAX_DEPTH: Final = 50
"""Levels of nesting, with aliases expanded."""

MAX_VALUES: Final = 300_000
"""Keys and values, with aliases expanded; a fleet of 10,000 members has 100,000."""

MAX_DIGITS: Final = 1000
"""Characters of a number or date. PyYAML takes quadratic time for numbers in base 60, such as ``1:1:1``."""

_SAFE: Any = getattr(yaml, "CSafeLoader", yaml.SafeLoader)
_PLAIN: Any = getattr(yaml, "CBaseLoader", yaml.BaseLoader)

# Characters that look like a blank or are invisible, except for the joiners (U+200C and U+200D) that scripts and emoji
# use.
_BLANKS = r"\u00a0\u00ad\u2000-\u200b\u200e\u200f\u2028-\u202f\u205f-\u206f\u3000\ufeff"
_QUOTES = r"\u00ab\u00bb\u2018-\u201f"
_MARKS = r"\u2010-\u2015\u2022\u2212"
"""Dashes, a bullet and a minus sign, which word processors substitute for the hyphen before a list item."""
_ODD_IN_VALUE = re.compile(rf"[\t{_BLANKS}]|^[{_QUOTES}{_MARKS}]|[{_QUOTES}]$")
_ODD_IN_LINE = re.compile(rf"^ *\t|[{_BLANKS}\uff0c\uff1a]|^ *[{_MARKS}]|(?<![^\s\[{{:,])[{_QUOTES}]")
_MISTAKES = (
    (re.compile(r"^ *-[^\s-]"), "missing space after the '-' of a list item"),
    (re.compile(r"^ *[\w-]+ *=(?!=)"), "found '=' after a key; use 'key: value'"),
)
"""Lines that YAML parses as plain text, so that it reports the error on a later line."""
_LINE_BREAK = re.compile(r"\r\n|[\r\n\x85\u2028\u2029]")


ESCAPE: Final = "a backslash in double quotes starts an escape sequence, such as \\t for a tab; use single quotes"


class YamlError(ValueError):
    """The text is invalid YAML or exceeds a limit.

    Attributes:
        line: starts at 1.
        column: starts at 1.
        message: the error; it quotes at most a name or a character of the file.
    """

    def __init__(self, line: int, column: int, message: str) -> None:
        super().__init__(f"line {line}, column {column}: {message}")
        self.line = line
        self.column = column
        self.message = message


class _Loader(_SAFE):  # type: ignore[misc]
    """The safe loader, with an error for each scalar that is not a value of its type."""


def _checked(construct: Callable[[Any, yaml.Node], object], kind: str) -> Callable[[Any, yaml.Node], object]:
    """Return a constructor that raises YamlError with the position; PyYAML's own ones assume valid text."""

    def checked(loader: Any, node: yaml.Node) -> object:
        place = node.start_mark.line + 1, node.start_mark.column + 1
        if len(loader.construct_scalar(node)) > MAX_DIGITS:
            raise YamlError(*place, f"invalid YAML: {kind} is longer than {MAX_DIGITS:,} characters; quote it")
        try:
            return construct(loader, node)
        except Exception:  # noqa: BLE001 - whichever error the invalid text causes first
            raise YamlError(*place, f"invalid YAML: not a valid {kind}") from None

    return checked


for _name, _kind in {"bool": "boolean", "int": "number", "float": "number", "timestamp": "date"}.items():
    _tag = f"tag:yaml.org,2002:{_name}"
    _Loader.add_constructor(_tag, _checked(_SAFE.yaml_constructors[_tag], _kind))


def decode(content: str | bytes) -> str:
    """Return a file's text, decoded from UTF-8, UTF-16 or UTF-32 without byte order mark.

    Raises:
        YamlError: the file is too long, or has another encoding.
    """
    if len(content) > MAX_BYTES:
        raise YamlError(1, 1, f"file is larger than {MAX_BYTES >> 20} MiB")
    if isinstance(content, str):
        return content
    try:
        return decoded(content)
    except UnicodeDecodeError as error:
        line = content.count(b"\n", 0, error.start) + 1
        raise YamlError(line, 1, f"file is not valid {error.encoding.upper()}; save it as UTF-8") from None


def load(content: str | bytes, *, max_bytes: int = MAX_BYTES, max_values: int = MAX_VALUES) -> Any:
    """Return a file's single document as plain values. Pass lower limits for a file that anyone can write.

    Raises:
        YamlError: it is invalid or exceeds a limit.
    """
    text = decode(content)
    check_limits(text, max_bytes, max_values)
    try:
        return yaml.load(text, _Loader)  # noqa: S506 - a safe loader
    except yaml.YAMLError as error:
        raise _explained(error, text) from None


def compose(content: str | bytes) -> yaml.Node | None:
    """Return a file's single document as nodes, with every scalar as written; None for an empty file.

    Raises:
        YamlError: it is invalid or exceeds a limit.
    """
    text = decode(content)
    check_limits(text)
    try:
        return yaml.compose(text, _PLAIN)
    except yaml.YAMLError as error:
        raise _explained(error, text) from None


def check_limits(text: str, max_bytes: int = MAX_BYTES, max_values: int = MAX_VALUES) -> None:
    """Refuse YAML that is nested too deep, or too long with aliases and merge keys expanded.

    Raises:
        YamlError: it is invalid or exceeds a limit.
    """
    try:
        _Limits(max_bytes, max_values).check(text)
    except yaml.YAMLError as error:
        raise _explained(error, text) from None


@dataclass(slots=True)
class _Open:
    """A list or mapping that has not ended yet: its anchor, the values and bytes before it, its deepest level."""

    anchor: str | None
    values_before: int
    bytes_before: int
    deepest: int


@dataclass(slots=True)
class _Limits:
    """Counts values, the bytes of their texts, and levels, with aliases expanded."""

    max_bytes: int
    max_values: int
    values: int = 0
    text_bytes: int = 0
    around: list[_Open] = field(default_factory=list)
    anchors: dict[str, tuple[int, int, int]] = field(default_factory=dict)
    """Number of values, bytes and levels by anchor."""

    def check(self, text: str) -> None:
        for event in yaml.parse(text, _PLAIN):
            if isinstance(event, yaml.ScalarEvent):
                size = len(event.value.encode(errors="replace"))
                self.values += 1
                self.text_bytes += size
                if event.anchor:
                    self.anchors[event.anchor] = (1, size, 0)
            elif isinstance(event, yaml.CollectionStartEvent):
                self.values += 1
                self.around.append(_Open(event.anchor, self.values - 1, self.text_bytes, 0))
                self._reach(event, 0)
            elif isinstance(event, yaml.CollectionEndEvent):
                self._close()
            elif isinstance(event, yaml.AliasEvent):
                if event.anchor in {each.anchor for each in self.around}:
                    raise _at(event, f"alias '*{event.anchor}' refers to itself")
                values, size, levels = self.anchors.get(event.anchor or "", (1, 0, 0))
                self.values += values
                self.text_bytes += size
                self._reach(event, levels)
            if self.values > self.max_values:
                raise _at(event, f"more than {self.max_values:,} values after expanding aliases")
            if self.text_bytes > self.max_bytes:
                raise _at(event, f"more than {self.max_bytes:,} bytes after expanding aliases")

    def _reach(self, event: yaml.Event, levels: int) -> None:
        """Check a depth of ``levels`` below the current position."""
        depth = len(self.around) + levels
        if depth > MAX_DEPTH:
            raise _at(event, f"nested more than {MAX_DEPTH} levels deep")
        if self.around:
            self.around[-1].deepest = max(self.around[-1].deepest, depth)

    def _close(self) -> None:
        closed = self.around.pop()
        if self.around:
            self.around[-1].deepest = max(self.around[-1].deepest, closed.deepest)
        if closed.anchor:
            values, size = self.values - closed.values_before, self.text_bytes - closed.bytes_before
            self.anchors[closed.anchor] = (values, size, closed.deepest - len(self.around))


def odd_character(value: str) -> str:
    """Describe a character in a key or value that comes from a word processor or web page; empty if there is none."""
    odd = None if value.isascii() and "\t" not in value else _ODD_IN_VALUE.search(value)
    return _named(odd) if odd else ""


def _named(odd: re.Match[str]) -> str:
    character = odd[0][-1]
    if character == "\t":
        return "a tab; use spaces"
    name = unicodedata.name(character).lower()
    write = "a plain hyphen, '-'" if re.match(f"[{_MARKS}]", character) else "the ASCII equivalent"
    return f"{'an' if name[0] in 'aeiou' else 'a'} {name} (U+{ord(character):04X}); use {write}"


def _at(event: yaml.Event, message: str) -> YamlError:
    mark = event.start_mark
    return YamlError(mark.line + 1, mark.column + 1, message) if mark else YamlError(1, 1, message)


def _explained(error: yaml.YAMLError, text: str) -> YamlError:
    """Return ``error`` with its position; a lookalike character is reported instead of the error that it caused."""
    if isinstance(error, yaml.reader.ReaderError):
        before = text[: error.position]
        column = len(before) - (before.rfind("\n") + 1) + 1
        return YamlError(before.count("\n") + 1, column, f"invalid YAML: {error.reason}")
    if not isinstance(error, yaml.MarkedYAMLError) or not (mark := error.problem_mark or error.context_mark):
        return YamlError(1, 1, "invalid YAML")
    if error.problem == "but found another document":
        return YamlError(mark.line + 1, mark.column + 1, "found a second YAML document; expected only one")
    if (mistake := _mistyped(error, mark, text)) is not None:
        return mistake
    what = ", ".join(part for part in (error.context, error.problem) if part)
    return YamlError(mark.line + 1, mark.column + 1, f"invalid YAML: {what}")


def _mistyped(error: yaml.MarkedYAMLError, mark: yaml.Mark, text: str) -> YamlError | None:
    """Return the typing mistake that caused an error, wherever the parser reported it; None if none is known."""
    begin = error.context_mark or mark
    lines = _LINE_BREAK.split(text)
    first = max(0, min(mark.line, begin.line) - 1)
    for number, line in enumerate(lines[first : mark.line + 1], first + 1):
        if odd := _ODD_IN_LINE.search(line.partition(" #")[0]):
            return YamlError(number, odd.end(), f"invalid YAML: found {_named(odd)}")
        for mistake, message in _MISTAKES:
            if mistake.match(line):
                return YamlError(number, 1, f"invalid YAML: {message}")
    if "quoted scalar" in str(error.context):
        column = lines[begin.line].find("\\", begin.column) + 1
        if column and lines[begin.line][begin.column] == '"':
            return YamlError(begin.line + 1, column, f"invalid YAML: {ESCAPE}")
    if text.startswith("```"):
        return YamlError(1, 1, "found a Markdown code fence; remove the ``` lines")
    return None
