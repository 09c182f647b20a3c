"""YAML is read however it was saved; input over a limit or in another format is reported with its position."""

import pytest

from monitor.system import yaml_text
from monitor.system.yaml_text import ESCAPE, YamlError, load

TOO_LONG = "invalid YAML: number is longer than 1,000 characters; quote it"
LAUGHS = "a: &a [x, x, x, x, x, x, x, x, x]\n" + "".join(
    f"{new}: &{new} [{', '.join([f'*{old}'] * 9)}]\n" for old, new in zip("abcdefg", "bcdefgh", strict=True)
)
MERGES = "a: &a {k: v}\n" + "".join(
    f"{new}: &{new} {{<<: [{', '.join([f'*{old}'] * 9)}], {new}: v}}\n"
    for old, new in zip("abcdefg", "bcdefgh", strict=True)
)
CHAIN = "a0: &a0 [x]\n" + "".join(f"a{number}: &a{number} [*a{number - 1}]\n" for number in range(1, 60))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-8-sig", "utf-16", "utf-16-le", "utf-16-be", "utf-32"])
@pytest.mark.parametrize("end", ["\n", "\r\n", " \t\n"])
def test_a_file_is_read_however_an_editor_saves_it(encoding: str, end: str) -> None:
    assert load(f"name: é{end}list: [1, on]{end}".encode(encoding)) == {"name": "é", "list": [1, True]}


@pytest.mark.parametrize(
    ("text", "line", "column", "message"),
    [
        (LAUGHS, 6, 20, "more than 300,000 values after expanding aliases"),
        (MERGES, 7, 13, "more than 300,000 values after expanding aliases"),
        (CHAIN, 50, 12, "nested more than 50 levels deep"),
        ("[" * 30_000, 1, 51, "nested more than 50 levels deep"),
        ("a: &a {b: [*a]}", 1, 12, "alias '*a' refers to itself"),
        ("timing:\u00a0\n  poll: 20s", 1, 8, "invalid YAML: found a no-break space (U+00A0); use the ASCII equivalent"),
        ("timing:\n\tpoll: 20s", 2, 1, "invalid YAML: found a tab; use spaces"),
        ("a: “b: c”", 1, 4, "invalid YAML: found a left double quotation mark (U+201C); use the ASCII equivalent"),
        ("a:\n  \u2013 b: c\n    d: e", 2, 3, "invalid YAML: found an en dash (U+2013); use a plain hyphen, '-'"),
        ("a:\n  • b: c\n    d: e", 2, 3, "invalid YAML: found a bullet (U+2022); use a plain hyphen, '-'"),
        ("a:\n  -b: c\n    d: e", 2, 1, "invalid YAML: missing space after the '-' of a list item"),
        ("a\uff1a\n  b: c", 1, 2, "invalid YAML: found a fullwidth colon (U+FF1A); use the ASCII equivalent"),
        ("a=1\nb: c", 1, 1, "invalid YAML: found '=' after a key; use 'key: value'"),
        ('a: "C:\\Users\\me"', 1, 7, f"invalid YAML: {ESCAPE}"),
        ('a: "C:\\temp\\"\nb: c', 1, 7, f"invalid YAML: {ESCAPE}"),
        ('a: "b', 1, 6, "invalid YAML: while scanning a quoted scalar, found unexpected end of stream"),
        ("a: b\u2019s\nb: c: d", 2, 5, "invalid YAML: mapping values are not allowed in this context"),
        ("a: 2024-13-45", 1, 4, "invalid YAML: not a valid date"),
        ("a: 1\nb: !!bool ", 2, 4, "invalid YAML: not a valid boolean"),
        ("a: !!int ", 1, 4, "invalid YAML: not a valid number"),
        ("a: !!float ''", 1, 4, "invalid YAML: not a valid number"),
        ("a: !!timestamp x", 1, 4, "invalid YAML: not a valid date"),
        ("a: !!timestamp {=: x}", 1, 4, "invalid YAML: not a valid date"),
        ("a: " + "1:" * 400 + "1.5", 1, 4, "invalid YAML: not a valid number"),
        pytest.param("a: " + "1:" * 131_000 + "1", 1, 4, TOO_LONG, id="base 60"),
        pytest.param("a: !!int {=: '" + "1:" * 131_000 + "1'}", 1, 4, TOO_LONG, id="base 60 in a mapping"),
        pytest.param("? 0x" + "f" * 5000, 1, 3, TOO_LONG, id="too long to print"),
        ("```yaml\na: 1\n```", 1, 1, "found a Markdown code fence; remove the ``` lines"),
        (b"a: 1\nb: \xe9", 2, 1, "file is not valid UTF-8; save it as UTF-8"),
    ],
)
def test_refused_input_is_reported_with_its_position(text: str | bytes, line: int, column: int, message: str) -> None:
    with pytest.raises(YamlError) as caught:
        load(text)
    assert (caught.value.line, caught.value.column, caught.value.message) == (line, column, message)


def test_a_long_file_is_refused_unread(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(yaml_text, "MAX_BYTES", 1 << 20)
    with pytest.raises(YamlError, match="larger than 1 MiB"):
        load(b"[" * ((1 << 20) + 1))
