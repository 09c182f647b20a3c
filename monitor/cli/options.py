"""Options, exit codes, help and output formats that several commands share, and the parsing of times.

Simple options are parsed without pydantic: Typer loads it to check any value, which takes longer than everything else
in ``status``.
"""

import errno
import json
import os
import re
import sys
from collections.abc import Iterable, Mapping
from dataclasses import replace
from datetime import UTC, datetime
from enum import IntEnum, StrEnum
from pathlib import Path
from typing import TYPE_CHECKING, Annotated, Any

import typer
from typer.core import TyperGroup

from monitor.model.errors import Permanent
from monitor.model.text import plain
from monitor.system.paths import CONFIG_PLACES, CONFIG_VARIABLE, find_config

if TYPE_CHECKING:
    from rich.console import RenderableType

    from monitor.model.settings import Settings
    from monitor.system.terminal import Line


class Exit(IntEnum):
    """Exit status of a command."""

    OK = 0
    ERROR = 1
    USAGE = 2
    REFUSED = 3
    INCOMPLETE = 4
    NO_ANSWER = 5
    UNHEALTHY = 6
    CHECK_FAILED = 7
    CHECK_UNKNOWN = 8
    DRIFTED = 9


MEANING = {
    Exit.OK: "success, or everything is healthy",
    Exit.ERROR: "the command failed; see standard error for the reason",
    Exit.USAGE: "invalid command line",
    Exit.REFUSED: "a safety check refused the request; nothing was changed",
    Exit.INCOMPLETE: (
        "the gates were changed, but no job was seen starting on the target, or jobs are still running; also used when"
        " the switch was rolled back"
    ),
    Exit.NO_ANSWER: (
        "timed out waiting for the daemon; the request stays in the store (15 minutes for a switch). status, explain:"
        " the data is more than a minute old"
    ),
    Exit.UNHEALTHY: "explain: the subject is unhealthy, or the job is stuck",
    Exit.CHECK_FAILED: "check: at least one check failed",
    Exit.CHECK_UNKNOWN: "check: no check failed, but at least one result is unknown",
    Exit.DRIFTED: "explain: the subject is healthy, but its clusters failed a drift check",
}

BY_CODE = {
    "ok": Exit.OK,
    "incomplete": Exit.INCOMPLETE,
    "rolled-back": Exit.INCOMPLETE,
    "abandoned": Exit.INCOMPLETE,
    "error": Exit.ERROR,
}
"""Exit codes by result code of a request; all other codes mean REFUSED."""


class Plain:
    """Accepts text, paths, choices and missing values unchecked; typer checks everything else."""

    def __init__(self, parameter: Any) -> None:
        described = parameter.type_descriptor
        self._kind = described.annotation
        self._is_path = self._kind is Path and not described.parameter_info.readable
        self._checked = parameter.get_runtime_param

    def coerce(self, value: Any, param: Any, ctx: Any) -> Any:
        """Return the value for the command."""
        if value is None:
            return () if param.multiple else None
        if isinstance(self._kind, type):
            if isinstance(value, self._kind):
                return value
            if self._is_path or (issubclass(self._kind, StrEnum) and value in list(self._kind)):
                return self._kind(value)
        return self._checked().coerce(value, param=param, ctx=ctx)


def take_as_typed(parameters: Iterable[Any]) -> None:
    """Make parameters ``Plain``. If a later version of typer works differently, it checks them all itself."""
    for parameter in parameters:
        if hasattr(parameter, "get_runtime_param") and "get_runtime_param" not in vars(parameter):
            parameter.get_runtime_param = _always(Plain(parameter))


def _always(plain: Plain) -> Any:
    return lambda: plain


def past(text: str, now: float, option: str) -> float:
    """Return seconds since the epoch for a time (``2026-09-21T14:00:00Z``) or an age (``24h``).

    A time without an offset is UTC.

    Raises:
        UsageError: the text is neither; the message names ``option``.
    """
    from monitor.config import parse_duration

    try:
        instant = datetime.fromisoformat(text.strip())
    except ValueError:
        try:
            return now - parse_duration(text)
        except ValueError:
            message = f"{option}: expected a duration (24h, 7d) or a timestamp (2026-09-21T14:00:00Z), found {text!r}"
            raise UsageError(message) from None
    return (instant if instant.tzinfo else instant.replace(tzinfo=UTC)).timestamp()


"""Headings for the commands in ``--help``."""

TOKEN_VARIABLE = "ARC_MONITOR_TOKEN_FILE"  # noqa: S105 - a variable's name
CA_VARIABLE = "ARC_MONITOR_CA_FILE"


class UsageError(Permanent):
    """The arguments of a command are invalid."""


class CommandGroup(TyperGroup):
    """A group of commands whose help lists them by heading, with complete descriptions."""

    def parse_args(self, ctx: Any, args: list[str]) -> Any:
        """Parse the arguments; without any, print the help, which typer would report as an error."""
        if not args and self.no_args_is_help and not ctx.resilient_parsing:
            print(ctx.get_help())
            raise typer.Exit(Exit.USAGE)
        return super().parse_args(ctx, args)

    def format_commands(self, ctx: Any, formatter: Any) -> None:
        """Write the list of commands."""
        rows: dict[str, list[tuple[str, str]]] = {}
        for name in self.list_commands(ctx):
            command = self.commands[name]
            heading = getattr(command, "rich_help_panel", None) or "Commands"
            rows.setdefault(heading, []).append((name, command.get_short_help_str(limit=200)))
        for heading, listed in rows.items():
            with formatter.section(heading):
                formatter.write_dl(listed)


class Output(StrEnum):
    """Output format."""

    TABLE = "table"
    JSON = "json"
    YAML = "yaml"


ConfigOption = Annotated[
    Path | None,
    typer.Option(
        "--config",
        "-c",
        readable=False,  # here and below: the code that reads the file reports errors
        help=f"Configuration file. Default: ${CONFIG_VARIABLE}, {' or '.join(CONFIG_PLACES)}.",
    ),
]
ContextsOption = Annotated[
    list[str] | None,
    typer.Option(
        "--context",
        metavar="NAME",
        help="Inspect this kubeconfig context instead of using a configuration file. Repeat for each cluster.",
    ),
]
AllContextsOption = Annotated[
    bool, typer.Option("--all-contexts", help="Inspect every kubeconfig context, skipping clusters without ARC.")
]
KubeconfigOption = Annotated[
    Path | None,
    typer.Option("--kubeconfig", readable=False, help="Path to the kubeconfig file. Default: the same as kubectl."),
]
GitHubTokenOption = Annotated[
    Path | None,
    typer.Option(
        "--github-token-file",
        "--token-file",  # its name until 0.4
        readable=False,
        help="File containing a GitHub token, used to read runner groups and queued jobs. Default: your gh login, if"
        " any.",
    ),
]
TokenForOption = Annotated[
    str,
    typer.Option(
        "--github",
        metavar="URL",
        help="Organization that the token is for, if the scale sets are on several GitHub servers.",
    ),
]
JobTokenOption = Annotated[
    Path | None,
    typer.Option(
        "--github-token-file",
        readable=False,
        help="File containing a GitHub token, used to look up a job. Default: the configured credentials, or your gh"
        " login.",
    ),
]
OutputOption = Annotated[Output, typer.Option("--output", "-o", help="Output format.")]
UrlOption = Annotated[
    str,
    typer.Option(
        "--url",
        metavar="URL",
        help="Query the daemon at this URL, such as http://host:9630, instead of reading its store.",
    ),
]
TokenFileOption = Annotated[
    Path | None,
    typer.Option(
        "--token-file",
        envvar=TOKEN_VARIABLE,
        readable=False,
        help="File containing the token for --url.",
    ),
]
CaFileOption = Annotated[
    Path | None,
    typer.Option(
        "--ca-file",
        envvar=CA_VARIABLE,
        readable=False,
        help="CA bundle (PEM) for --url. Default: the system trust store.",
    ),
]
ReasonOption = Annotated[str, typer.Option("--reason", metavar="TEXT", help="Reason to record in the history.")]
AsOption = Annotated[
    str, typer.Option("--as", help="Name to record in the history. Default: the current user.", metavar="NAME")
]
YesOption = Annotated[bool, typer.Option("--yes", "-y", help="Skip the confirmation prompt.")]
DryRunOption = Annotated[
    bool, typer.Option("--dry-run", help="Show the plan, including any API requests, without changing anything.")
]
WaitOption = Annotated[
    float, typer.Option("--timeout", min=0.0, metavar="SECONDS", help="How long to wait for the result.")
]


def refuse_options(why: str, /, **options: object) -> None:
    """Raise UsageError if any of these options was given, because it conflicts with what the command does.

    Args:
        why: the reason, as a lower-case clause.
        options: their values, by name with underscores for hyphens.
    """
    if given := _given(options):
        raise UsageError(f"can't use {' or '.join(given)}: {why}")


def warn_ignored(why: str, /, **options: object) -> None:
    """Print a warning if any of these options was given, because it has no effect. Arguments as ``refuse_options``."""
    if given := _given(options):
        print(f"warning: ignoring {' and '.join(given)}: {plain(why)}", file=sys.stderr)


def _given(options: Mapping[str, object]) -> list[str]:
    return [f"--{name.replace('_', '-')}" for name, value in options.items() if value]


def warn_with_config(config: Path | None, /, **options: object) -> None:
    """Print a warning if there is a configuration, and options were given that only apply without one."""
    try:
        found = find_config(config)
    except Permanent:
        return
    advice = "To run without a configuration, use --context NAME or --all-contexts"
    warn_ignored(f"the credentials come from {found}. {advice}", **options)


def need_unix(command: str) -> None:
    """Raise Permanent on Windows, which lacks the file locks and signals of the daemon."""
    try:
        import fcntl  # noqa: F401
    except ImportError:
        raise Permanent(
            f"{command} requires Linux or macOS. On Windows, use WSL; read-only commands work without it"
        ) from None


def load_settings(path: Path | None) -> "Settings":
    """Load the configuration, and configure logging to standard error.

    Raises:
        ConfigError: the configuration has errors; contains all of them.
        PermissionError: this user may not read it.
    """
    from monitor.config import load
    from monitor.system.log import configure

    found = find_config(path)
    if found.exists() and not os.access(found, os.R_OK):
        raise PermissionError(errno.EACCES, os.strerror(errno.EACCES), str(found))
    settings = load(found)
    configure(replace(settings.log, level="warning"))
    return settings


_ENDLESS = 100_000
"""Width in columns for output that is not wrapped."""


def print_table(table: "RenderableType", *, crop: bool = True) -> None:
    """Print a table; without ``crop``, lines that must not be wrapped may be wider than the terminal.

    In a pipe or file each row is one line, so that ``grep`` finds it, unless COLUMNS is set.
    """
    from rich.console import Console

    console = Console()
    if not console.is_terminal and "COLUMNS" not in os.environ:
        console = Console(width=_ENDLESS)
    with console.capture() as captured:
        console.print(table, crop=crop)
    # Tables pad their last column with spaces, which would wrap when pasted.
    print(re.sub(r" +$", "", captured.get(), flags=re.MULTILINE), end="")


def print_lines(lines: "Iterable[Line]") -> None:
    """Print lines, wrapped at the terminal's width; not wrapped in a pipe or file, unless COLUMNS is set."""
    from rich.console import Console

    from monitor.system.terminal import page

    screen = Console()
    screen.print(page(lines, screen.width if screen.is_terminal or "COLUMNS" in os.environ else None), soft_wrap=True)


def print_data(data: object, output: Output) -> None:
    """Print plain data (dicts, lists, strings, numbers) in the given format."""
    text = json.dumps(data, indent=2, sort_keys=False, default=str)
    if output is Output.YAML:
        import yaml

        text = yaml.safe_dump(json.loads(text), sort_keys=False, allow_unicode=True).rstrip()
    print(text)
