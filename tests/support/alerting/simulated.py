"""Evaluate the shipped rules for a scenario: promtool gets the daemon's unchanged metrics in simulated time."""

import json
import re
import subprocess
from collections import defaultdict
from collections.abc import Mapping
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Final

import yaml
from support.e2e.play import play
from support.e2e.rig import START
from support.paths import ROOT

from monitor.demo.scenario import named
from monitor.metrics import Kind, samples
from monitor.model.status import Status

RULES: Final = ROOT / "alerts" / "arc-monitor.rules.yaml"
STEP: Final = 15.0
"""Seconds between two scrapes."""


@dataclass
class Scraped:
    """The series of a daemon, scraped every ``STEP`` seconds of its own time from 0 on."""

    series: defaultdict[str, dict[int, float]] = field(default_factory=lambda: defaultdict(dict))
    last: int = 0
    places: set[int] = field(default_factory=set)

    def see(self, status: Status) -> None:
        """Scrape a cycle, if it is time to."""
        place = int((status.at - START) // STEP)
        if place <= self.last:
            return
        self.last = place
        self.places.add(place)
        for metric, labels, value in samples(status):
            if metric.kind is Kind.HISTOGRAM:
                continue
            pairs = ",".join(f"{name}={_quoted(label)}" for name, label in zip(metric.labels, labels, strict=True))
            # promtool's time begins with 0.
            since = START if metric.name.endswith("_timestamp_seconds") else 0.0
            self.series[f"{metric.name}{{{pairs}}}"][place] = float(value) - since

    def input(self) -> list[dict[str, str]]:
        """The series in promtool's notation; what a scrape does not have is stale."""
        return [
            {"series": name, "values": " ".join(self._shown(values, place) for place in range(self.last + 1))}
            for name, values in self.series.items()
        ]

    def _shown(self, values: Mapping[int, float], place: int) -> str:
        value = values.get(place)
        if value is None:
            return "stale" if place in self.places else "_"
        return f"{value:.6f}".rstrip("0").rstrip(".")


async def scrape(scenario: str, folder: Path) -> Scraped:
    """Play a scenario to its end, and scrape it."""
    found = Scraped()
    await play(named(scenario), folder, look=found.see)
    return found


def problems(scraped: Scraped, names: list[str], folder: Path) -> str:
    """Return promtool's output if one of the alerts never fires; empty if all do."""
    end = f"{round(scraped.last * STEP)}s"
    test: dict[str, Any] = {
        "interval": f"{STEP:g}s",
        "input_series": scraped.input(),
        "promql_expr_test": [
            {
                "expr": f'group(max_over_time(ALERTS{{alertname="{name}",alertstate="firing"}}[30d]))',
                "eval_time": end,
                "exp_samples": [{"labels": "{}", "value": 1}],
            }
            for name in names
        ],
    }
    rules, path = folder / "rules.yaml", folder / "scenario.yaml"
    rules.write_text(json.dumps(_only(names)))
    # JSON is valid YAML, and much faster to write.
    path.write_text(json.dumps({"rule_files": [str(rules)], "evaluation_interval": f"{STEP:g}s", "tests": [test]}))
    done = subprocess.run(["promtool", "test", "rules", str(path)], capture_output=True, text=True, check=False)
    return "" if done.returncode == 0 else "\n".join(re.findall(r'alertname=\\?"(\w+)', done.stdout + done.stderr))


def _only(names: list[str]) -> dict[str, Any]:
    """Return the shipped rules for these alerts, with their recording rules. Evaluating the others would waste time."""
    groups = yaml.load(RULES.read_bytes(), yaml.CSafeLoader)["groups"]
    wanted = [
        {**group, "rules": [rule for rule in group["rules"] if "record" in rule or rule["alert"] in names]}
        for group in groups
    ]
    return {"groups": [group for group in wanted if group["rules"]]}


def _quoted(label: str) -> str:
    return '"' + label.replace("\\", r"\\").replace('"', r"\"").replace("\n", r"\n") + '"'
