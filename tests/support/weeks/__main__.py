"""``make weeks``: play ordinary days, which must bring no page, no failover, and no lost job without its cause."""

import argparse
import asyncio
import gc
import math
import sys
import tempfile
from concurrent.futures import ProcessPoolExecutor
from functools import partial
from pathlib import Path

import structlog
from support.e2e.installations import INSTALLATIONS
from support.weeks.days import Day, day, real_trace
from support.weeks.play import DayRig, Outcome, play

from monitor.status.headline import headline

MESSAGES_A_WEEK = 10


def main() -> int:
    parser = argparse.ArgumentParser(prog="make weeks WEEKS=", description=__doc__)
    parser.add_argument("names", nargs="*", help="days as SEED:NUMBER, or some of their hours as SEED:NUMBER:9-11.5")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--days", type=int, default=14, help="number of days, if no names are given")
    parser.add_argument("--installation", choices=INSTALLATIONS, default="", help="play all days in this one")
    parser.add_argument("--explain", action="store_true", help="print events, states and pages as they happen")
    parser.add_argument("--slack", action="store_true", help="print each day's Slack messages")
    parser.add_argument("--jobs", type=int, help="number of processes; by default one for each core")
    options = parser.parse_args()
    names = options.names or [f"{options.seed}:{number}" for number in range(options.days)]
    outcomes = []
    with ProcessPoolExecutor(1 if options.explain else options.jobs, initializer=_prepare) as pool:
        days = [_day(name, options.installation) for name in names]
        for played, outcome in zip(days, pool.map(partial(_played, explain=options.explain), days), strict=True):
            outcomes.append(outcome)
            print(f"{played.name} ({played.installation or played.setup}): {_figures([outcome])}")
            print(*(f"  {line}\n" for line in (*outcome.wrong, *outcome.untrue)), sep="", end="", flush=True)
            print(*(f"  {line}\n" for line in outcome.slack if options.slack), sep="", end="", flush=True)
    failed = sum(bool(outcome.wrong or outcome.untrue) for outcome in outcomes)
    print(f"{failed} of {len(outcomes)} days failed. In all: {_figures(outcomes)}")
    too_many = sum(len(outcome.slack) for outcome in outcomes) > MESSAGES_A_WEEK * math.ceil(len(outcomes) / 7)
    if too_many:
        print(f"That is more than {MESSAGES_A_WEEK} Slack messages a week.")
    return int(bool(failed or too_many))


def _figures(outcomes: list[Outcome]) -> str:
    jobs, lost = sum(outcome.jobs for outcome in outcomes), sum(outcome.lost for outcome in outcomes)
    hours, messages = sum(outcome.hours for outcome in outcomes), sum(len(outcome.slack) for outcome in outcomes)
    return f"{jobs} jobs in {hours:.1f} hours played, {lost} of them lost; {messages} Slack messages"


def _prepare() -> None:
    structlog.configure(wrapper_class=structlog.make_filtering_bound_logger(50))
    gc.freeze()
    gc.set_threshold(100_000, 10, 10)


def _day(name: str, installation: str) -> Day:
    seed, number, *hours = name.split(":")
    whole = day(int(seed), int(number), real_trace(), installation)
    return whole.between(*map(float, hours[0].split("-"))) if hours else whole


def _played(ordinary: Day, *, explain: bool) -> Outcome:
    with tempfile.TemporaryDirectory() as folder:
        return asyncio.run(play(ordinary, Path(folder), _Narrator().look if explain else None))


class _Narrator:
    """Prints what has changed since the last cycle."""

    def __init__(self) -> None:
        self._printed: dict[str, object] = {}

    def look(self, rig: DayRig) -> None:
        status, show = rig.status, partial(self._show, rig)
        for event in rig.began:
            show(f"event at {event.at:.0f} s", event.name, f"({len(event.run.jobs)} jobs)" if event.run else "")
        show("faults", " ".join(fault.name for fault in rig.world.faults.active))
        for member, flow in status.assessment.flows.items():
            show(member, f"{status.assessment.gates[member]} {flow.service}", f"({flow.waiting or 0} queued)")
        findings = status.assessment.findings
        codes = ", ".join(f"{finding.code} {finding.severity}" for finding in findings)
        show("findings", codes, " ".join(finding.sentence for finding in findings))
        show("switches", ", ".join(switch.kind for switch in status.running))
        show("headline", headline(status).level, headline(status).title)
        show("pager", "; ".join(page.summary for page in rig.witness.pages if page.resolved_at > status.at))

    def _show(self, rig: DayRig, subject: str, state: str, detail: str = "") -> None:
        if self._printed.get(subject, "") != state:
            self._printed[subject] = state
            print(f"{rig.time_of_day()} {subject}: {state or 'none'} {detail}".rstrip(), flush=True)


if __name__ == "__main__":
    sys.exit(main())
