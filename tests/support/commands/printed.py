"""Find every ``arc-monitor`` command that ``--help``, a page of the manual, an alert or a message shows."""

import ast
import re
import shlex
from collections.abc import Iterator
from functools import cache
from typing import Any

import typer
from support.docs.pages import ROOT

from monitor.cli.main import app

VALUE = "VALUE"
"""Stands for whatever a message fills in."""

_ROOT: Any = typer.main.get_command(app)
_START = rf"(?<![\w/.-])arc-monitor (?:{'|'.join(_ROOT.commands)})\b(?!-)"


def in_help() -> Iterator[str]:
    """Yield each command without arguments."""
    for name, command in _ROOT.commands.items():
        yield from (f"arc-monitor {name} {inner}".strip() for inner in getattr(command, "commands", [""]))


@cache
def in_manual() -> tuple[str, ...]:
    """Return the commands in code spans and code blocks, without the shell's pipes and redirections."""
    pages = [ROOT / "README.md", *(page for top in ("docs", "deploy") for page in sorted((ROOT / top).rglob("*.md")))]
    text = "\n".join(page.read_text("utf-8") for page in pages).replace("\\\n", " ")
    code = [*re.findall(r"^```\w*\n(.*?)^```", text, re.MULTILINE | re.DOTALL), *re.findall(r"`([^`\n]+)`", text)]
    lines = (line for part in code for line in re.findall(rf"^(?:\$ | *)({_START}.*)", part, re.MULTILINE))
    return tuple(dict.fromkeys(re.split(r" +(?:[#|>]|&&|\$\()", line)[0].strip() for line in lines))


@cache
def in_messages() -> tuple[str, ...]:
    """Return the commands in the strings of the package, the status page, the alerts and the chart's notes."""
    texts = [text for file in sorted((ROOT / "monitor").rglob("*.py")) for text in _strings(file.read_text("utf-8"))]
    others = [*(ROOT / "monitor/web/static").glob("*.js"), *(ROOT / "alerts").glob("*.rules.yaml")]
    texts += [file.read_text("utf-8") for file in (*sorted(others), ROOT / "deploy/chart/templates/NOTES.txt")]
    filled = (re.sub(r"\$?\{+[^{}]*\}+", VALUE, text) for text in texts)
    lines = (line for text in filled for line in re.findall(rf"(?=({_START}[^`'\"\n]*))", text))
    return tuple(dict.fromkeys(filter(None, map(_without_prose, lines))))


def _strings(source: str) -> Iterator[str]:
    if "arc-monitor " not in source:
        return
    nodes = list(ast.walk(ast.parse(source)))
    parts = {id(part) for node in nodes if isinstance(node, ast.JoinedStr) for part in node.values}
    for node in nodes:
        if isinstance(node, ast.JoinedStr):
            yield "".join(part.value if isinstance(part, ast.Constant) else VALUE for part in node.values)
        elif isinstance(node, ast.Constant) and isinstance(node.value, str) and id(node) not in parts:
            yield node.value


def _without_prose(line: str) -> str:
    """Return the command with which a sentence goes on: its options, their values, and placeholders."""
    _, name, *words = (word.rstrip(".,;:)") for word in line.split())
    command, kept = _ROOT.commands.get(name), ["arc-monitor", name]
    if words and words[0] in getattr(command, "commands", ()):
        command = command.commands[words[0]]
        kept.append(words.pop(0))
    if command is None or hasattr(command, "commands"):
        return ""
    options = {flag: option for option in command.params for flag in option.opts if flag.startswith("-")}
    while words and (words[0].startswith("-") or re.fullmatch(r"[A-Z@]{2,}|arc-monitor", words[0])):
        kept.append(word := words.pop(0))
        if word in options and not options[word].is_flag:
            kept.append(words.pop(0) if words else VALUE)
    return shlex.join(kept)
