"""Find the values that a ``${{ }}`` expression can have, as far as workflow files decide them. Pure.

Every result is a list of possible values: ``${{ github.ref == 'main' && 'large' || 'small' }}`` has two. What only a
run decides, such as the output of a job, is ``Unknown``. The syntax is that of GitHub's "Evaluate expressions in
workflows and actions".
"""

import itertools
import math
import re
from collections.abc import Callable, Mapping, Sequence
from dataclasses import dataclass
from typing import Any

import msgspec

START = "${{"

MOST_STEPS = 100_000
"""Work for one workflow with all that it calls. A step is one token, one value or 100 characters."""

_MOST_VALUES = 64
_DEEPEST = 50
_CONDITIONS = frozenset({"contains", "startswith", "endswith", "success", "failure", "cancelled", "always"})
_CONSTANTS = {"true": True, "false": False, "null": None}
_TOKEN = re.compile(r"\s*+('(?:[^']|'')*+'|-?\d++(?:\.\d++)?|[\w-]++|&&|\|\||[=!<>]=|\}\}|\S)")
_NUMBER = re.compile(r"-?\d{1,15}(\.\d{1,15})?")
_PLACEHOLDER = re.compile(r"\{\{|\}\}|\{(\d{1,3})\}")

Values = list[Any]
"""The possible values of an expression: JSON values, any part of which may be ``Unknown``."""


@dataclass(frozen=True, slots=True)
class Unknown:
    """A value that the files don't decide; ``source`` is its case-folded origin, such as ``vars.runner``."""

    source: str = ""


@dataclass(frozen=True, slots=True)
class OneOf:
    """An entry of a context that has several possible values."""

    values: Values


Contexts = Mapping[str, object]
"""Contexts such as ``matrix`` by name. Those that are missing are unknown."""


class TooComplexError(Exception):
    """A workflow takes more than ``MOST_STEPS``."""


class _InvalidError(Exception):
    """An expression is invalid, or has syntax that is not supported here."""


class Evaluator:
    """Evaluates the expressions of one workflow. Its methods raise ``TooComplexError``."""

    def __init__(self) -> None:
        self._steps = 0

    def spend(self, steps: int) -> None:
        """Count work. Nested matrices and inputs multiply, so the size of a file does not limit it."""
        self._steps += steps
        if self._steps > MOST_STEPS:
            raise TooComplexError

    def values(self, written: object, contexts: Contexts) -> Values:
        """Return the possible values of a part of a workflow file, with all expressions in it evaluated."""
        self.spend(1)
        if isinstance(written, list):
            return self.combine([self.values(item, contexts) for item in written], lambda *items: list(items))
        if isinstance(written, dict):
            parts = [self.values(item, contexts) for item in written.values()]
            return self.combine(parts, lambda *items: dict(zip(written, items, strict=True)))
        if not isinstance(written, str):
            return [written]
        self.spend(len(written) // 100)
        try:
            return self._interpolated(written, contexts)
        except _InvalidError:
            return [Unknown()]

    def combine(self, parts: Sequence[Values], function: Callable[..., object]) -> Values:
        """Return a function's result for each combination of possible arguments."""
        combinations = 1
        for part in parts:
            combinations *= len(part)
            if combinations > _MOST_VALUES:
                return [Unknown()]
        self.spend(combinations * len(parts))
        return _distinct([function(*arguments) for arguments in itertools.product(*parts)])

    def join(self, *parts: object) -> str | Unknown:
        """Return values as one text."""
        texts = [as_text(part) for part in parts]
        if None in texts:
            sources = {part.source for part in parts if isinstance(part, Unknown)}
            return Unknown(sources.pop() if len(sources) == 1 else "")
        self.spend(sum(len(text or "") for text in texts) // 100)
        return "".join(text or "" for text in texts)

    def _interpolated(self, text: str, contexts: Contexts) -> Values:
        literals, expressions, position = list[str](), list[Values](), 0
        while (start := text.find(START, position)) >= 0:
            literals.append(text[position:start])
            expression = _Expression(self, text, start + len(START), contexts)
            expressions.append(expression.evaluate())
            position = expression.position
        if not expressions:
            return [text]
        rest = text[position:]
        # A single expression keeps its type: it may be a list or a mapping.
        if len(expressions) == 1 and not (literals[0] + rest).strip():
            return expressions[0]
        parts = [part for literal, values in zip(literals, expressions, strict=True) for part in ([literal], values)]
        return self.combine([*parts, [rest]], self.join)


class _Expression:
    """Parses and evaluates one expression; each method reads one level of operator precedence."""

    def __init__(self, evaluator: Evaluator, text: str, position: int, contexts: Contexts) -> None:
        self.position = position
        self._evaluator = evaluator
        self._text = text
        self._contexts = contexts
        self._depth = 0

    def evaluate(self) -> Values:
        """Return the possible values, and leave ``position`` after the closing braces."""
        return self._until("}}")

    def _next(self) -> str:
        token = _TOKEN.match(self._text, self.position)
        if token is None:
            raise _InvalidError
        self._evaluator.spend(1)
        self.position = token.end()
        return token[1]

    def _accept(self, *wanted: str) -> str:
        """Read the next token if it is one of these, and return it; otherwise return an empty text."""
        token = _TOKEN.match(self._text, self.position)
        return self._next() if token and token[1] in wanted else ""

    def _until(self, closing: str) -> Values:
        values = self._or()
        if self._next() != closing:
            raise _InvalidError
        return values

    def _or(self) -> Values:
        self._depth += 1
        if self._depth > _DEEPEST:
            raise _InvalidError
        values = self._and()
        while self._accept("||"):
            right = self._and()
            # An unknown value is kept, and may also be empty.
            falls_through = any(isinstance(value, Unknown) or not _is_true(value) for value in values)
            values = _distinct([*filter(_is_true, values), *(right if falls_through else ())])
        self._depth -= 1
        return values

    def _and(self) -> Values:
        values = self._comparison()
        while self._accept("&&"):
            right = self._comparison()
            may_be_false = any(isinstance(value, Unknown) or not _is_true(value) for value in values)
            values = _distinct([*([False] if may_be_false else ()), *(right if any(map(_is_true, values)) else ())])
        return values

    def _comparison(self) -> Values:
        values = self._negation()
        while operator := self._accept("==", "!=", "<", "<=", ">", ">="):
            equal = self._evaluator.combine([values, self._negation()], _equal)
            if operator not in {"==", "!="} or any(isinstance(result, Unknown) for result in equal):
                values = [True, False]
            else:
                values = [result == (operator == "==") for result in equal]
        return values

    def _negation(self) -> Values:
        negations = 0
        while self._accept("!"):
            negations += 1
        values = self._access()
        if not negations:
            return values
        if any(isinstance(value, Unknown) for value in values):
            return [True, False]
        return _distinct([_is_true(value) == (negations % 2 == 0) for value in values])

    def _access(self) -> Values:
        values = self._operand()
        while opening := self._accept(".", "["):
            keys = [self._next()] if opening == "." else self._until("]")
            found = self._evaluator.combine([values, keys], self._entry)
            values = _distinct([value for one in found for value in (one.values if isinstance(one, OneOf) else [one])])
        return values

    def _entry(self, container: object, key: object) -> object:
        name = as_text(key)
        if name is None or name == "*":
            return Unknown()
        if isinstance(container, Unknown):
            path = f"{container.source}.{name.casefold()}"[:200]
            return self._contexts.get(path, Unknown(path if container.source else ""))
        if isinstance(container, dict):
            self._evaluator.spend(len(container) // 10)
            return next((value for own, value in container.items() if str(own).casefold() == name.casefold()), None)
        if isinstance(container, list) and isinstance(key, int) and 0 <= key < len(container):
            return container[key]
        return None

    def _operand(self) -> Values:
        token = self._next()
        if token == "(":  # noqa: S105 - not a password
            return self._until(")")
        if len(token) > 1 and token.startswith("'"):
            return [token[1:-1].replace("''", "'")]
        if _NUMBER.fullmatch(token):
            return [float(token) if "." in token else int(token)]
        name = token.casefold()
        if not name[0].isalpha():
            raise _InvalidError
        if self._accept("("):
            return self._call(name)
        return [_CONSTANTS[name] if name in _CONSTANTS else self._contexts.get(name, Unknown(name))]

    def _call(self, name: str) -> Values:
        arguments: list[Values] = []
        while not self._accept(")"):
            arguments.append(self._or())
            self._accept(",")
        if name in _CONDITIONS:
            return [True, False]
        if name == "format" and arguments:
            return self._evaluator.combine(arguments, self._format)
        if name in {"fromjson", "tojson"} and len(arguments) == 1:
            return self._evaluator.combine(arguments, self._from_json if name == "fromjson" else self._to_json)
        return [Unknown()]

    def _format(self, template: object, *arguments: object) -> object:
        if not isinstance(template, str):
            return Unknown()
        parts, position = list[object](), 0
        for found in _PLACEHOLDER.finditer(template):
            self._evaluator.spend(1)
            if found[1] and int(found[1]) >= len(arguments):
                return Unknown()
            parts += [template[position : found.start()], arguments[int(found[1])] if found[1] else found[0][0]]
            position = found.end()
        return self._evaluator.join(*parts, template[position:])

    def _from_json(self, value: object) -> object:
        text = as_text(value)
        if text is None:
            return value if isinstance(value, Unknown) else Unknown()
        self._evaluator.spend(len(text) // 10)
        try:
            return msgspec.json.decode(text)
        except (ValueError, RecursionError):
            return Unknown()

    def _to_json(self, value: object) -> object:
        # A list may hold one long input many times, so only a list of plain values is measured and written.
        if isinstance(self._evaluator.join(*(value if isinstance(value, list) else [value])), Unknown):
            return value if isinstance(value, Unknown) else Unknown()
        return msgspec.json.encode(value).decode()


def as_text(value: object) -> str | None:
    """Return a value as GitHub writes it into a text; None for an unknown one, a list or a mapping."""
    if value is None:
        return ""
    if isinstance(value, bool):
        return str(value).lower()
    if isinstance(value, str) or (isinstance(value, int | float) and -math.inf < value < math.inf):
        return str(value)
    return None


def _is_true(value: object) -> bool:
    """Return whether a value may count as true. Unlike in Python, an empty list or mapping does."""
    return isinstance(value, list | dict) or bool(value)


def _equal(left: object, right: object) -> bool | Unknown:
    """Compare plain values. GitHub ignores case, and converts different types to numbers, which is left unknown."""
    first, second = as_text(left), as_text(right)
    same_type = type(left) is type(right) or {type(left), type(right)} == {str, type(None)}
    if first is None or second is None or not same_type:
        return Unknown()
    return first.casefold() == second.casefold()


def _distinct(values: Values) -> Values:
    """Return the values without repetitions. Lists and mappings are not compared, because they may be huge."""
    plain = (str, int, float, Unknown, type(None))
    found = {(type(value), value) if isinstance(value, plain) else id(value): value for value in values}
    return list(found.values()) if len(found) <= _MOST_VALUES else [Unknown()]
