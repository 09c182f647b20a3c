"""Hints of findings: every command can be pasted, and destructive ones come with a warning."""

import json
import re
import shlex
import subprocess

import pytest

from monitor.assess import RULES
from monitor.assess.rule import Rule, filled, names_in
from monitor.model.text import is_command

AWKWARD = "it's $HOME `x`"
"""A name that a shell would split if it were not quoted."""

_COMMAND = re.compile(
    r"\bkubectl |\bgh api |\bhelm (-|[a-z]+ -)|\barc-monitor (explain|stranded|switchover|drain|resume)\b"
)
_TAKES_AWAY = re.compile(r"\b(delete|uninstall)\b")


def of(rule: Rule, name: str = "") -> tuple[str, ...]:
    """The rule's hints with every name known."""
    whole = {"gh_api": "gh api /orgs/acme", "gh_holder": "gh api /repos/acme/web", "uninstall": "helm uninstall linux"}
    return filled(rule.hints, {key: name or key.replace("_", "-") for key in names_in(rule.hints)} | whole)


@pytest.mark.parametrize("name", ["", AWKWARD])
def test_every_command_is_valid_shell(name: str) -> None:
    commands = [hint for rule in RULES for hint in of(rule, name) if is_command(hint)]
    assert len(commands) > 80
    result = subprocess.run(["bash", "-n"], input="\n".join(commands), text=True, capture_output=True, check=False)
    assert result.stderr == ""
    assert [command for command in commands if not shlex.split(command)] == []
    assert [command for command in commands if re.search(r"<(?!none>)", command)] == []
    assert [json.loads(word) for command in commands for word in shlex.split(command) if word.startswith("{")]


def test_names_are_quoted_inside_quotes_too() -> None:
    hints = ("kubectl get pod {name} -o jsonpath='{{.metadata}}'", 'kubectl patch pod -p \'{{"a":"{name}"}}\'')
    words = [shlex.split(hint)[-1] for hint in filled(hints, {"name": AWKWARD})]
    assert words == ["jsonpath={.metadata}", f'{{"a":"{AWKWARD}"}}']


def test_a_command_without_its_names_is_left_out_with_its_introduction() -> None:
    hints = ("Look at it:", "kubectl get pod {pod}", "Then wait.", "Or:", "kubectl get pods")
    assert filled(hints, {}) == ("Then wait.", "Or:", "kubectl get pods")


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.code)
def test_sentences_hold_no_commands(rule: Rule) -> None:
    assert [hint for hint in of(rule) if not is_command(hint) and _COMMAND.search(hint)] == []


@pytest.mark.parametrize("rule", RULES, ids=lambda rule: rule.code)
def test_destructive_commands_have_an_introduction(rule: Rule) -> None:
    hints = of(rule)
    pairs = zip(("", *hints), hints, strict=False)
    assert [
        hint for before, hint in pairs if is_command(hint) and _TAKES_AWAY.search(hint) and before[-1:] != ":"
    ] == []
