"""Run ``python -m monitor.sim`` as a process, and send requests to it."""

import json
import subprocess
import sys
import urllib.error
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Any

FEW = 'ulimit -Sn 64 && exec "$@"'
"""A shell command that runs its arguments with a low limit on open files."""


@contextmanager
def alone(*arguments: str) -> Iterator[tuple[subprocess.Popen[str], dict[str, str]]]:
    """Run the simulator as a separate process; yield it with the details that it prints at startup."""
    command = ["sh", "-c", FEW, "sh", sys.executable, "-m", "monitor.sim", *arguments]
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        assert process.stdout is not None
        printed: dict[str, str] = {}
        try:
            for line in process.stdout:
                name, _, value = line.strip().partition(": ")
                printed[name] = value
                if name == "Remote control":
                    break
            yield process, printed
        finally:
            process.kill()


def ask(method: str, url: str, body: object = None) -> Any:
    sent = None if body is None else json.dumps(body).encode()
    request = urllib.request.Request(url, sent, {"authorization": "Bearer ghp_simulated"}, method=method)  # noqa: S310
    try:
        with urllib.request.urlopen(request, timeout=10) as answer:  # noqa: S310 - our own process
            return json.loads(answer.read())
    except urllib.error.HTTPError as refused:
        with refused:
            return refused.code, json.loads(refused.read())
