"""Shell completion: the scripts for bash, zsh and fish, and the values that they ask for.

A script runs ``arc-monitor __complete WORD...`` with the words after the program's name, the last one only partly
typed. The answer has the form that kubectl expects from its plugins: a value in each line, with a tab before its
description, then ``:0`` if file names fit, else ``:4``. Errors print nothing, as the operator is typing.
"""

import os
import re
import shlex
from collections.abc import Iterator, Mapping, Sequence
from contextlib import suppress
from enum import Enum, StrEnum
from pathlib import Path
from typing import Annotated, Any

import typer

from monitor.cli.options import CommandGroup
from monitor.model.member_name import member_name
from monitor.model.text import plain
from monitor.system.paths import find_config

REQUEST = "__complete"
"""First argument of a request for values."""

_FILES, _NO_FILES = ":0", ":4"

# bash splits words at "@", ":" and "=" too. With -C it passes the whole line in COMP_LINE and COMP_POINT.
_BASH = f"complete -o default -C 'arc-monitor {REQUEST}' arc-monitor\n"

_ZSH = f"""\
#compdef arc-monitor
_arc-monitor() {{
    local line
    local -a answers found
    answers=("${{(@f)$(arc-monitor {REQUEST} "${{(@Q)words[2,CURRENT]}}" 2>/dev/null)}}")
    for line in "${{(@)answers[1,-2]}}"; do
        found+=("${{${{line%%$'\\t'*}}//:/\\\\:}}:${{line#*$'\\t'}}")
    done
    if (( $#found )); then
        _describe -V value found
    elif [[ $answers[-1] == {_FILES} ]]; then
        _files
    fi
}}
if [[ $funcstack[1] == _arc-monitor ]]; then
    _arc-monitor "$@"
else
    compdef _arc-monitor arc-monitor
fi
"""

_FISH = f"""\
function __arc_monitor_complete
    set -l words (commandline -opc)
    set -l answers (arc-monitor {REQUEST} $words[2..] (commandline -ct) 2>/dev/null)
    if test "$answers[-1]" = {_FILES}
        __fish_complete_path (commandline -ct)
    else
        string match --invert ':*' -- $answers
    end
end
complete --command arc-monitor --no-files --arguments '(__arc_monitor_complete)'
"""


class Shell(StrEnum):
    """A shell with a completion script."""

    BASH = "bash"
    ZSH = "zsh"
    FISH = "fish"


_SCRIPTS = {Shell.BASH: _BASH, Shell.ZSH: _ZSH, Shell.FISH: _FISH}

_MEANT = {
    "pool": ("pools",),
    "subject": ("pools", "clusters", "regions", "members", "others"),
    "to": ("clusters", "regions", "last resort"),
    "source": ("clusters",),
    "back": ("switches",),
    "switch": ("switches",),
    "proposal": ("proposals",),
}
"""Kinds of names that a parameter accepts, by its name."""

_TARGETS = {
    "switchover": ("pools", "clusters", "regions"),
    "failover": ("pools", "clusters", "regions"),
    "drain": ("clusters", "regions", "members"),
    "resume": ("clusters", "regions", "members"),
    "stranded": ("pools", "clusters", "regions", "members"),
}
"""The same for ``target``, by command."""


def completion(shell: Annotated[Shell, typer.Argument(help="Shell to generate the script for.")]) -> None:
    """Print a shell completion script.

    For bash, add `source <(arc-monitor completion bash)` to ~/.bashrc.
    """
    print(_SCRIPTS[shell], end="")


def answer(root: Any, words: Sequence[str]) -> None:
    """Print the values that match the last word."""
    line = os.environ.get("COMP_LINE")
    if line is None:
        found, files = _fitting(root, words or [""])
        for value, about in found:
            print(f"{value}\t{about}" if about else value)
        print(_FILES if files else _NO_FILES)
        return
    # bash passes the program, the part after the last split, and the word before it; it expects only that last part.
    typed, quote = _split(line[: int(os.environ.get("COMP_POINT") or len(line))])
    typed = typed[1:] or [""]
    replaced, _ = _split(quote + (words[1] if len(words) > 1 else ""))
    cut = len(typed[-1]) - len("".join(replaced))
    print("".join(f"{_escaped(value[cut:], quote)}\n" for value, _ in _fitting(root, typed)[0]), end="")


def _escaped(value: str, quote: str) -> str:
    """Return a value as bash must insert it after the open ``quote``, if any; unlike zsh and fish it quotes nothing."""
    if quote == "'":
        return value.replace("'", "'\\''")
    if quote:
        return re.sub(r'[$`"\\]', r"\\\g<0>", value).replace("!", '"\\!"')
    return re.sub(r"[^\w@%+=:,./-]", r"\\\g<0>", value)


def _fitting(root: Any, words: Sequence[str]) -> tuple[list[tuple[str, str]], bool]:
    """Return the values that start with the last word, each as one printable line, and whether file names apply."""
    with suppress(Exception):
        found, files = _values(root, words)
        lines = [(str(value), plain(" ".join(about.split()))) for value, about in found]
        return [(value, about) for value, about in lines if value.isprintable() and value.startswith(words[-1])], files
    return [], False


def _split(line: str) -> tuple[list[str], str]:
    """Return the words of an unfinished command line, the last one empty after a space, and its open quote."""
    for closing in ("", "'", '"'):
        with suppress(ValueError):
            # A placeholder at the end joins the last word, or begins a new one after a space.
            *words, last = shlex.split(f"{line}_{closing}")
            return [*words, last[:-1]], closing
    return [""], ""


def _values(command: Any, words: Sequence[str]) -> tuple[list[tuple[str, str]], bool]:
    """Return possible last words with descriptions, and whether a file name is expected."""
    *before, last = words
    name = ""
    while isinstance(command, CommandGroup) and before:
        name, *before = before
        command = command.commands.get(name)
    if isinstance(command, CommandGroup) and not last.startswith("-"):
        return [(one, each.get_short_help_str(80)) for one, each in command.commands.items()], False
    options = {option: one for one in command.params for option in one.opts if option.startswith("-")}
    places = [one for one in command.params if not one.opts[0].startswith("-")]
    given, waiting = _parsed(before, options, places)
    if waiting:
        return _accepted(waiting, name, given)
    option, joined, _ = last.partition("=")
    if joined and option in options:
        found, _ = _accepted(options[option], name, given)
        return [(f"{option}={value}", about) for value, about in found], False
    if last.startswith("-"):
        unused = {one.opts[0]: one for one in options.values() if one.name not in given or one.multiple}
        return [*((each, one.help or "") for each, one in unused.items()), ("--help", "")], False
    return _accepted(places[0], name, given) if places else ([], False)


def _parsed(words: Sequence[str], options: Mapping[str, Any], places: list[Any]) -> tuple[dict[str, str], Any]:
    """Return the given values by parameter, and the option whose value is next; remove these from ``places``."""
    given: dict[str, str] = {}
    waiting = None
    for word in words:
        if waiting:
            given[waiting.name], waiting = word, None
        elif word.startswith("-"):
            option, _, value = word.partition("=")
            waiting = options.get(option)
            if waiting and (waiting.is_flag or value):
                given[waiting.name], waiting = value, None
        elif places:
            given[places.pop(0).name] = word
    return given, waiting


def _accepted(parameter: Any, command: str, given: Mapping[str, str]) -> tuple[list[tuple[str, str]], bool]:
    """Return the values that a parameter accepts, and whether it is a path."""
    kind = parameter.type_descriptor.annotation
    if isinstance(kind, type) and issubclass(kind, Enum):
        return [(str(one.value), "") for one in kind], False
    if kind is Path:
        return [], True
    if parameter.name == "contexts":
        return [*_contexts(given)], False
    kinds = _TARGETS.get(command, ()) if parameter.name == "target" else _MEANT.get(parameter.name, ())
    return [*_names(kinds, given)] if kinds else [], False


def _names(kinds: Sequence[str], given: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    """Return the names of these kinds with descriptions, without a request to any server."""
    config = find_config(Path(given["config"]).expanduser() if "config" in given else None)
    found = _stored(config) if {"switches", "proposals"} & {*kinds} else _configured(config)
    for kind in kinds:
        yield from found[kind]


def _configured(config: Path) -> dict[str, list[tuple[str, str]]]:
    from monitor.system.yaml_text import load

    document: Any = load(config.read_bytes())
    clusters, pools = document["clusters"], document["pools"]
    regions = {one["region"] for one in clusters.values() if one and "region" in one}
    return {
        "pools": [(name, "pool") for name in pools],
        "clusters": [(name, "cluster") for name in clusters],
        "regions": [(name, "region") for name in sorted(regions - clusters.keys())],
        "members": [
            (member_name(name, member["cluster"]), "member")
            for name, pool in pools.items()
            for member in pool["members"]
        ],
        "last resort": [("github-hosted", "last resort") for pool in pools.values() if "last_resort" in pool][:1],
        "others": [*((name, "GitHub connection") for name in document.get("github") or ()), ("arc-monitor", "daemon")],
    }


def _stored(config: Path) -> dict[str, list[tuple[str, str]]]:
    from monitor.cli.status_source import newest_here

    status = newest_here(config)
    if status is None:
        return {"switches": [], "proposals": []}
    switches = {one.id: f"{one.kind} of {', '.join(one.pools)}" for one in (*status.running, *status.switches)}
    proposals = {one.id: f"{one.pool}: {one.sentence}" for one in status.proposals if one.open}
    scheduled = {one.id: f"{one.verb} of {one.target or 'the fleet'}" for one in status.scheduled}
    return {"switches": [*switches.items()], "proposals": [*(proposals | scheduled).items()]}


def _contexts(given: Mapping[str, str]) -> Iterator[tuple[str, str]]:
    from monitor.system.yaml_text import load

    paths = given.get("kubeconfig") or os.environ.get("KUBECONFIG") or "~/.kube/config"
    for path in paths.split(os.pathsep):
        with suppress(OSError):
            document: Any = load(Path(path).expanduser().read_bytes())
            yield from ((one["name"], "") for one in document["contexts"])
