"""Read the values of a configuration file with their positions.

PyYAML's own constructor turns ``on`` into True, ``12:30:45`` into 45045, and ignores duplicate keys. Here a plain
scalar is text or None; the schema decides on its meaning.
"""

import re
from collections.abc import Callable
from dataclasses import dataclass, field
from sys import intern as same
from typing import Any, NamedTuple

import yaml

from monitor.config.units import shortened
from monitor.system.yaml_text import ESCAPE, YamlError, compose, odd_character

Loc = tuple[str | int, ...]
"""Path to a value: keys and list indices from the root."""

_ESCAPED = re.compile(r"[\x00-\x09\x0b-\x1f\x7f]|^[A-Za-z]:.*\n")
"""Matches the control characters that result from backslashes in a double-quoted path."""

_NOTHING = frozenset({"", "~", "null", "Null", "NULL"})
_TAGS = frozenset(f"tag:yaml.org,2002:{kind}" for kind in ("str", "seq", "map"))

Entries = dict[str, tuple[yaml.Node, yaml.Node]]
"""Key and value nodes of a mapping."""


class Place(NamedTuple):
    """A position in the file; both numbers start at 1."""

    line: int
    column: int


@dataclass(frozen=True, slots=True)
class Flaw:
    """An error at a position, before it is printed with the file's name.

    Attributes:
        hint: returns the end of the message; called only for printed flaws, as it may compare many names.
    """

    place: Place
    loc: Loc
    message: str
    hint: Callable[[], str] = field(default=str, compare=False)


@dataclass(slots=True)
class Document:
    """A YAML file as plain values: mappings, lists, text and None.

    Attributes:
        flaws: errors that YAML allows, such as duplicate keys.
    """

    value: Any = None
    flaws: list[Flaw] = field(default_factory=list)
    _root: yaml.Node | None = None
    _mappings: dict[yaml.Node, Entries] = field(default_factory=dict)

    def place(self, loc: Loc, *, key: bool = False) -> Place:
        """Return the position for messages about ``loc``: its value if that is on the key's line, otherwise its key.

        A missing ``loc`` is shown at its nearest existing parent. Values from an alias or a merge key are shown where
        they are written.
        """
        if self._root is None:
            return Place(1, 1)
        at_key, value = self._root, self._root
        for part in loc:
            items = value.value if isinstance(value, yaml.SequenceNode) else ()
            if isinstance(part, int) and part < len(items):
                at_key = value = items[part]
            elif found := self._mappings.get(value, {}).get(str(part)):
                at_key, value = found
            else:
                return _place(at_key)
        return _place(at_key) if key or value.start_mark.line != at_key.start_mark.line else _place(value)

    def take(self, root: yaml.Node) -> None:
        """Read the values below ``root``."""
        self._root = root
        self.value = self._value(root, ())

    def _value(self, node: yaml.Node, loc: Loc) -> Any:
        if node.tag not in _TAGS:
            self._flaw(node, loc, "YAML tags are not supported; remove the tag")
        if isinstance(node, yaml.MappingNode):
            return {key: self._value(value, (*loc, key)) for key, (_, value) in self._entries(node, loc).items()}
        if isinstance(node, yaml.SequenceNode):
            return [self._value(item, (*loc, index)) for index, item in enumerate(node.value)]
        text = str(node.value)
        if isinstance(node, yaml.ScalarNode) and node.style == '"' and _ESCAPED.search(text):
            self._flaw(node, loc, f"found a control character; {ESCAPE}")
        elif odd := odd_character(text):
            self._flaw(node, loc, f"found {odd}")
        quoted = isinstance(node, yaml.ScalarNode) and node.style
        # A large fleet repeats names of clusters and runner groups thousands of times; ``same`` keeps one copy of each.
        return None if text in _NOTHING and not quoted else same(text)

    def _entries(self, node: yaml.MappingNode, loc: Loc) -> Entries:
        """Return the mapping's own keys, then those merged by ``<<``."""
        if node in self._mappings:
            return self._mappings[node]
        own: Entries = {}
        merged: list[yaml.Node] = []
        for key, value in node.value:
            if not isinstance(key, yaml.ScalarNode):
                self._flaw(key, loc, "keys must be strings")
            elif key.value == "<<" and not key.style:
                merged += value.value if isinstance(value, yaml.SequenceNode) else [value]
            elif key.value in own:
                first = own[key.value][0].start_mark.line + 1
                self._flaw(key, (*loc, key.value), f"duplicate key; first defined on line {first}")
            else:
                if odd := odd_character(key.value):
                    self._flaw(key, (*loc, key.value), f"found {odd}")
                own[same(key.value)] = key, value
        for other in merged:
            if isinstance(other, yaml.MappingNode):
                for name, entry in self._entries(other, loc).items():
                    own.setdefault(name, entry)
            else:
                self._flaw(other, loc, "'<<' requires a mapping or a list of mappings")
        self._mappings[node] = own
        return own

    def _flaw(self, node: yaml.Node, loc: Loc, message: str) -> None:
        self.flaws.append(Flaw(_place(node), loc, message))


def read(text: str | bytes) -> Document:
    """Read one YAML document. It never raises: errors are in the document's flaws."""
    document = Document()
    try:
        root = compose(text)
    except YamlError as error:
        document.flaws.append(Flaw(Place(error.line, error.column), (), error.message))
    else:
        if root is not None:
            document.take(root)
    return document


def _place(node: yaml.Node) -> Place:
    return Place(node.start_mark.line + 1, node.start_mark.column + 1)


def found(value: Any) -> str:
    """Describe a value, for messages with the expected one."""
    match value:
        case None:
            return "nothing"
        case dict():
            return "a mapping"
        case list():
            return "a list"
        case _:
            return shortened(str(value))
