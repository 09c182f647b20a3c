"""Root of the command line ``arc-monitor``."""

import errno
import io
import os
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Annotated, Any

import typer
from typer.exceptions import TyperException

from monitor import __version__
from monitor.cli import actions, check, completion, config, replay, run, setup, status, store, trial
from monitor.cli.options import CommandGroup, Exit, UsageError, take_as_typed
from monitor.model.errors import ConfigError, MonitorError, Refused
from monitor.system.open_files import allow_many

_EXITS = "Exit codes: " + ", ".join(f"{code.value} {code.name.lower().replace('_', '-')}" for code in Exit) + "."

_UNKNOWN_OWNER = "(unknown)"


class Root(CommandGroup):
    """The root command. It does not fail if the reader closes the pipe early (``| head``)."""

    def get_command(self, ctx: Any, cmd_name: str) -> Any:
        """Return a command with simple option parsing, which loads quickly."""
        command = super().get_command(ctx, cmd_name)
        if command:
            take_as_typed(command.get_params(ctx))
        return command

    def get_params(self, ctx: Any) -> Any:
        """Return the root's own options."""
        parameters = super().get_params(ctx)
        take_as_typed(parameters)
        return parameters

    def invoke(self, ctx: Any) -> Any:
        """Run the command, and flush its output before it exits."""
        try:
            answer = super().invoke(ctx)
        except BrokenPipeError:
            _discard_output()
            raise typer.Exit(Exit.OK) from None
        except typer.Exit:
            _flush_output()
            raise
        _flush_output()
        return answer


app = typer.Typer(
    name="arc-monitor",
    cls=Root,
    help="Monitor GitHub Actions Runner Controller (ARC) in one cluster or many. Find out why jobs are queued,"
    " report usage, cost and capacity, and fail over between regions.",
    epilog=_EXITS,
    no_args_is_help=True,
    pretty_exceptions_enable=False,
    add_completion=False,
    rich_markup_mode=None,  # boxes would take longer than the rest of --help
    context_settings={"help_option_names": ["-h", "--help"]},
)


def _version(wanted: bool) -> None:
    if wanted:
        print(f"arc-monitor {__version__}")
        raise typer.Exit


@app.callback()
def root(
    *,
    version: Annotated[
        bool, typer.Option("--version", callback=_version, is_eager=True, help="Print the version and exit.")
    ] = False,
) -> None:
    """Define the options of the root command."""


_SET_UP = "Set up"
_SECTIONS: dict[str, tuple[Callable[..., None], ...]] = {
    "Everyday commands": (run.run, status.status, check.check, status.explain, status.report, run.demo),
    _SET_UP: (setup.setup, trial.trial, completion.completion),
    "Investigate": (status.history, actions.stranded, replay.replay),
    "Make changes (through the daemon)": (
        actions.switchover,
        actions.failover,
        actions.drain,
        actions.resume,
        actions.undo,
        actions.drill,
        actions.pause,
        actions.unpause,
        actions.approve,
        actions.deny,
    ),
}
for _heading, _commands in _SECTIONS.items():
    for _command in _commands:
        app.command(rich_help_panel=_heading)(_command)
app.add_typer(config.app, name="config", rich_help_panel=_SET_UP)
app.add_typer(store.app, name="store", rich_help_panel=_SET_UP)


def main() -> None:
    """Run the command line; expected errors become one line and an exit status."""
    allow_many()
    _escape_unprintable()
    if sys.argv[1:2] == [completion.REQUEST]:
        completion.answer(typer.main.get_command(app), sys.argv[2:])
        return
    try:
        sys.exit(app(prog_name=_typed_name(), standalone_mode=False) or Exit.OK)
    except TyperException as error:
        _print_error(_usage_message(error))
        sys.exit(error.exit_code)
    except UsageError as error:
        _print_error(str(error))
        sys.exit(Exit.USAGE)
    except Refused as error:
        _print_error(f"refused ({error.code}): {error.reason}")
        sys.exit(Exit.REFUSED)
    except ConfigError as error:
        # Like compilers: every line begins with file and line, for editors and CI.
        print(error, file=sys.stderr)
        sys.exit(Exit.ERROR)
    except MonitorError as error:
        _print_error(str(error))
        sys.exit(Exit.ERROR)
    except PermissionError as error:
        _print_error(_permission_message(error))
        sys.exit(Exit.ERROR)
    except OSError as error:
        if error.errno != errno.ENOSPC:
            raise
        _discard_output()
        _print_error("can't write the output: the disk is full")
        sys.exit(Exit.ERROR)


def complete_for_kubectl() -> None:
    """Answer ``kubectl_complete-arc_monitor``, which kubectl runs to complete ``kubectl arc-monitor``."""
    completion.answer(typer.main.get_command(app), sys.argv[1:])


def _typed_name() -> str:
    """Return the command as the operator typed it; kubectl runs ``kubectl-arc_monitor`` as its plugin."""
    return "kubectl arc-monitor" if Path(sys.argv[0]).name.startswith("kubectl-") else "arc-monitor"


def _escape_unprintable() -> None:
    """Print characters that the terminal's encoding lacks as escapes, as names may contain any."""
    if isinstance(sys.stdout, io.TextIOWrapper):
        sys.stdout.reconfigure(errors="backslashreplace")


def _usage_message(error: TyperException) -> str:
    """Return the parser's error in one line, with a hint to the help."""
    message = " ".join(error.format_message().replace("Value error, ", "").split()).rstrip(".")
    command = getattr(getattr(error, "ctx", None), "command_path", "arc-monitor")
    return f"{message[:1].lower()}{message[1:]}; see {command} --help"


def _permission_message(error: PermissionError) -> str:
    """Describe a file that this user can't access, its owner, and the user to run the command as."""
    from monitor.cli.submit import operator

    path = Path(str(error.filename or "a file"))
    places = [one for one in (path, *path.parents) if os.access(one.parent, os.X_OK) and os.path.lexists(one)]
    text = f"permission denied: {operator()} can't access {path}"
    if not places:
        return f"{text}. Run this command as a user with access"
    owners = [_name(places[0].owner), _name(places[0].group)]
    account = next((one for one in owners if one not in {"root", _UNKNOWN_OWNER}), "")
    sudo = f"sudo -u {account}" if account else "sudo"
    return (
        f"{text}. {places[0]} is owned by user {owners[0]} and group {owners[1]}. Run this command as a user with"
        f" access, for example with {sudo}"
    )


def _name(look_up: Callable[[], str]) -> str:
    try:
        return look_up()
    except (KeyError, NotImplementedError):  # no such user, or Windows
        return _UNKNOWN_OWNER


def _flush_output() -> None:
    try:
        if sys.stdout is not None:
            sys.stdout.flush()
    except BrokenPipeError:
        _discard_output()


def _discard_output() -> None:
    """Discard buffered output after the reader has closed the pipe, so that the interpreter exits without an error."""
    devnull = os.open(os.devnull, os.O_WRONLY)
    os.dup2(devnull, sys.stdout.fileno())
    os.close(devnull)


def _print_error(text: str) -> None:
    print(f"arc-monitor: {text}", file=sys.stderr)


if __name__ == "__main__":
    main()
