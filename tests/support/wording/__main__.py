"""``python -m support.wording [SCENARIO ...]``: play scenarios and print their distinct sentences, for proofreading."""

import asyncio
import re
import sys
import tempfile
from pathlib import Path

import structlog
from support.e2e.play import play
from support.wording.output import Output
from support.wording.style import sentences

from monitor.demo.scenario import library, named

_VARIABLE = re.compile(r"\b[0-9a-f]{6,}\b|\d+[smhd]?( \d+[smh])?|eu-west|us-east|linux|gpu")
"""Sentences that differ only in these count as one."""


def main() -> None:
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
    printed = set()
    for name in sys.argv[1:] or sorted(library()):
        scenario, output = named(name), Output()
        if scenario.expect.refused:
            continue
        with tempfile.TemporaryDirectory() as folder:
            asyncio.run(play(scenario, Path(folder), look=output.see))
        for sentence in sorted(set(sentences(output.texts))):
            if (pattern := _VARIABLE.sub("#", sentence)) not in printed:
                printed.add(pattern)
                sys.stdout.write(sentence + "\n")
        sys.stdout.flush()


main()
