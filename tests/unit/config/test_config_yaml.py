"""The YAML reader: values stay as written, and mistakes that YAML silently accepts are reported."""

import pytest
from hypothesis import given
from hypothesis import strategies as st
from support.config.samples import MINIMAL, changed, problems

from monitor.config import parse
from monitor.config.yaml_positions import Place, read


@pytest.mark.parametrize("text", ["on", "no", "12:30:45", "0123", "1_000", "2024-01-01", "1e3", "0x10", "true", ".inf"])
def test_a_plain_scalar_stays_text(text: str) -> None:
    assert read(f"key: {text}\n").value == {"key": text}


@pytest.mark.parametrize("text", ["", "~", "null"])
def test_null_value_is_none_unless_quoted(text: str) -> None:
    assert read(f"key: {text}\n").value == {"key": None}
    assert read(f"key: '{text}'\n").value == {"key": text}


@pytest.mark.parametrize("name", ["no", "123", "0123", "on", "true", "1.10"])
def test_names_that_look_like_other_yaml_types_stay_names(name: str) -> None:
    text = changed("  us: {context: us}", f"  {name}: {{context: {name}, region: {name}}}")
    settings = parse(changed("cluster: us", f"cluster: {name}", text), "c.yaml")
    assert settings.clusters[name].context == name
    assert settings.fleet.clusters[name].region == name


def test_every_value_has_its_position() -> None:
    document = read("a:\n  b: [x, yy]\n")
    assert document.place(("a",)) == Place(1, 1)
    assert document.place(("a", "b")) == Place(2, 6)
    assert document.place(("a", "b"), key=True) == Place(2, 3)
    assert document.place(("a", "b", 1)) == Place(2, 10)
    assert document.place(("a", "missing", "deep")) == Place(1, 1)


@pytest.mark.parametrize(
    ("text", "expected"),
    [
        ("", "1:1: the file is empty; run 'arc-monitor config example' for a starting point"),
        ("# only words\n", "1:1: the file is empty; run 'arc-monitor config example' for a starting point"),
        ("- a\n", "1:1: expected a mapping with the keys github, clusters and pools"),
        ("a: b: c\n", "1:5: invalid YAML: mapping values are not allowed in this context"),
        ("a: 1\nb: \x07\n", "2:4: invalid YAML: control characters are not allowed"),
        ("a: 'x\n", "invalid YAML: while scanning a quoted scalar, found unexpected end of stream"),
        ("[" * 50_000, "1:51: nested more than 50 levels deep"),
    ],
)
def test_text_that_is_not_a_configuration_is_one_problem(text: str, expected: str) -> None:
    (problem,) = problems(text)
    assert problem.endswith(expected)


@pytest.mark.parametrize(
    ("extra", "expected"),
    [
        ("web: {listen: a:1}\nweb: {listen: b:2}\n", "12:1: web: duplicate key; first defined on line 11"),
        ("log: {level: info, level: {deep: [1]}}\n", "11:20: log.level: duplicate key; first defined on line 11"),
        ("log: *x\n", "11:6: invalid YAML: found undefined alias"),
        ("log: {<<: info}\n", "11:11: log: '<<' requires a mapping or a list of mappings"),
        (
            "log: {level:\u00a0info}\n",
            "11:7: log.level:\u00a0info: found a no-break space (U+00A0); use the ASCII equivalent",
        ),
        ("log: {level: “info”}\n", "11:14: log.level: found a left double quotation mark (U+201C)"),
        ('log: {level: "C:\\temp"}\n', "11:14: log.level: found a control character; a backslash in double quotes"),
        ('log: {level: "C:\\new"}\n', "11:14: log.level: found a control character; a backslash in double quotes"),
        ('log: {level: "\u00a0info"}\n', "11:14: log.level: found a no-break space (U+00A0); use the ASCII equivalent"),
        ("xlog: &log {level: info}\nlog: *log\n", "11:1: xlog: unknown key"),
        ("log: {x-level: info}\n", "11:7: log.x-level: unknown key"),
        ("log: !env {level: info}\n", "11:6: log: YAML tags are not supported"),
        ("log: {level: !!python/name:os.system }\n", "11:14: log.level: YAML tags are not supported"),
        ("log: {? [level] : info}\n", "11:9: log: keys must be strings"),
        ("--- \nlog: {level: info}\n", "11:1: found a second YAML document; expected only one"),
    ],
)
def test_ambiguous_yaml_is_rejected_at_its_position(extra: str, expected: str) -> None:
    assert any(problem.startswith(expected) for problem in problems(MINIMAL + extra)), problems(MINIMAL + extra)


def test_top_level_x_keys_can_hold_anchors() -> None:
    settings = parse(f"x-log: &log {{level: warning, any: thing}}\n{MINIMAL}log: {{level: warning}}\n", "c.yaml")
    assert settings.log.level == "warning"
    settings = parse(f"x-often: &often {{poll: 20s}}\n{MINIMAL}timing: {{<<: *often}}\n", "c.yaml")
    assert settings.fleet.timing.poll == 20.0


def test_anchors_and_merge_keys_are_resolved() -> None:
    text = """\
pools:
  linux: &linux {mode: &mode auto, cooldown: 1h}
  arm: {<<: *linux, cooldown: 2h}
  gpu: {mode: *mode, <<: [{cooldown: 3h, order: fence-first}, *linux]}
"""
    document = read(text)
    assert document.value == {
        "pools": {
            "linux": {"mode": "auto", "cooldown": "1h"},
            "arm": {"cooldown": "2h", "mode": "auto"},
            "gpu": {"mode": "auto", "cooldown": "3h", "order": "fence-first"},
        }
    }
    assert not document.flaws
    assert document.place(("pools", "arm", "mode")) == Place(2, 24)
    assert document.place(("pools", "gpu", "order")) == Place(4, 49)


@given(st.text(alphabet="ab:-{}[],&*!|>'\"#%@ \n\t?<~0\x00é", max_size=60))
def test_reading_never_raises(text: str) -> None:
    document = read(text)
    assert document.flaws or document.value is None or isinstance(document.value, (str, list, dict))
