"""``make harm``: play random hours or scenario files with and without the daemon, and apply both judges."""

import argparse
import asyncio
import gc
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from pathlib import Path

import structlog
from support.e2e.rig import START
from support.harm.hours import hour, one_pool_hour, with_recommended
from support.harm.play import Comparison, compare

from monitor.config.units import parse_duration
from monitor.demo.scenario import Scenario, library, named
from monitor.model.status import Status
from monitor.status.headline import headline

_RECOMMENDED = "+"
"""Follows the id of a scenario that is played with the recommended settings."""


def main() -> int:
    parser = argparse.ArgumentParser(prog="make harm HARM=", description=__doc__)
    parser.add_argument(
        "names", nargs="*", help="scenario ids (ID+ for the recommended settings), paths, or SEED:NUMBER[:one-pool]"
    )
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--hours", type=int, default=300, help="number of random hours, if no names are given")
    parser.add_argument("--explain", action="store_true", help="print gates, states and decisions as they change")
    parser.add_argument("--files", action="store_true", help="play every scenario file with the recommended settings")
    parser.add_argument("--jobs", type=int, help="number of processes; by default one for each core")
    options = parser.parse_args()
    files = [f"{name}{_RECOMMENDED}" for name in library() if not named(name).expect.refused] if options.files else []
    names = options.names or files or [f"{options.seed}:{number}" for number in range(options.hours)]
    _prepare()
    results = []
    with ProcessPoolExecutor(options.jobs, initializer=_prepare) as pool:
        played = map(_explained, names) if options.explain else pool.map(_played, names)
        for name, result in zip(names, played, strict=True):
            results.append(result)
            if result.harm or result.untrue or options.names:
                waits = f"no harm ({result.ours.minutes:.0f} job-minutes, {result.alone.minutes:.0f} without)"
                print(f"{name}: {'; '.join((*result.harm, *result.untrue)) or waits}", flush=True)
    harmed, untrue = sum(bool(result.harm) for result in results), sum(bool(result.untrue) for result in results)
    ours, alone = sum(result.ours.minutes for result in results), sum(result.alone.minutes for result in results)
    print(f"Harm in {harmed} of {len(results)}. Jobs waited {ours:,.0f} minutes, and {alone:,.0f} without the daemon.")
    print(f"Statements that contradict the job log in {untrue} of {len(results)}.")
    return int(bool(harmed or untrue))


def _prepare() -> None:
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
    gc.freeze()
    gc.set_threshold(100_000, 10, 10)


def _scenario(name: str) -> Scenario:
    if name.endswith(_RECOMMENDED):
        return with_recommended(named(name.removesuffix(_RECOMMENDED)))
    seed, _, number = name.partition(":")
    number, _, variant = number.partition(":")
    if not (seed.isdecimal() and number.isdecimal()):
        return named(name)
    return (one_pool_hour if variant == "one-pool" else hour)(int(seed), int(number))


def _played(name: str, look=None) -> Comparison:
    with tempfile.TemporaryDirectory() as folder:
        return asyncio.run(compare(_scenario(name), Path(folder), look))


def _explained(name: str) -> Comparison:
    scenario, printed = _scenario(name), {}
    began = START + parse_duration(scenario.settle)
    print(scenario.fleet, *(f"{event.at:5.0f} s  {event.text}" for event in scenario.events), "", sep="\n")

    def show(status: Status, subject: str, state: str, detail: str = "") -> None:
        if printed.get(subject) != state:
            printed[subject] = state
            print(f"{status.at - began:5.0f} s  {subject}: {state} {detail}".rstrip())

    def look(status: Status) -> None:
        for member, flow in status.assessment.flows.items():
            codes = " ".join(finding.code for finding in status.assessment.member(member).findings)
            show(status, member, f"{status.assessment.gates[member]} {flow.service} {codes}", f"({flow.waiting or 0})")
        for pool, decision in status.decisions.items():
            for subject, step in ((pool, decision), (f"{pool} relief", decision.relief)):
                blocks = ", ".join(block.code for block in step.blocks) if step else ""
                if step and (step.source or step.target):
                    show(status, subject, f"{step.kind.word} {step.code} [{blocks}]", step.sentence)
        for switch in status.running:
            show(status, switch.id, f"{switch.kind} {switch.phase}")
        show(status, "headline", headline(status).title)

    return _played(name, look)


if __name__ == "__main__":
    sys.exit(main())
