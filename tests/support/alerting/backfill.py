"""Put what a daemon exported in simulated time into a real Prometheus, and query it as a panel does."""

import json
import subprocess
import time
from collections import defaultdict
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from pathlib import Path
from typing import Any, Final

from support.alerting import servers
from support.alerting.queries import substituted
from support.e2e.rig import START

from monitor.metrics import Kind, samples
from monitor.model.status import Status

STEP: Final = 30
"""Seconds between two scrapes."""


class Backfill:
    """Scraped series. Times are the rig's; Prometheus gets them moved to a few hours ago."""

    def __init__(self) -> None:
        self._shift = START - (time.time() // 7200 - 2) * 7200
        self._lines: defaultdict[str, dict[float, float]] = defaultdict(dict)
        self._prometheus: servers.Prometheus | None = None
        self.newest = START
        """Time of the last scrape."""

    def scrape(self, status: Status, instance: str = "one") -> None:
        """Scrape a cycle, if it is time to."""
        if (status.at - START) % STEP:
            return
        self.newest = status.at
        for metric, labels, value in samples(status):
            if metric.kind is not Kind.HISTOGRAM:
                own = dict(zip(metric.labels, labels, strict=True))
                moved = self._shift if metric.name.endswith("_timestamp_seconds") else 0.0
                self.add(metric.name, own | {"job": "arc-monitor", "instance": instance}, status.at, value - moved)

    def add(self, name: str, labels: Mapping[str, str], at: float, value: float) -> None:
        """Add a sample, such as one of another exporter."""
        pairs = ",".join(f"{key}={json.dumps(text)}" for key, text in labels.items())
        self._lines[f"{name}{{{pairs}}}"][at - self._shift] = float(value)

    @contextmanager
    def served(self, folder: Path) -> Iterator["Backfill"]:
        """Run a Prometheus with these series, and without any recording rules."""
        folder.mkdir(parents=True, exist_ok=True)
        lines = (f"{name} {value} {at}\n" for name in sorted(self._lines) for at, value in self._lines[name].items())
        (folder / "series").write_text("".join(lines) + "# EOF\n")
        command = ["promtool", "tsdb", "create-blocks-from", "openmetrics", folder / "series", folder / "data"]
        subprocess.run(command, check=True, capture_output=True)
        # Backfilled series have no staleness markers. A short lookback ends them as a scrape would.
        with servers.prometheus(folder, {}, f"--query.lookback-delta={STEP - 1}s") as self._prometheus:
            yield self

    def query(self, expr: str, at: float) -> list[Any]:
        """Return the result of an instant query."""
        return self._get("query", expr, time=at - self._shift)

    def answer(self, target: Mapping[str, Any], at: float) -> list[Any]:
        """Return the result of a panel's query, on a dashboard whose time range ends at ``at``."""
        if target["instant"]:
            return self.query(target["expr"], at)
        return self._get("query_range", target["expr"], start=START - self._shift, end=at - self._shift, step=STEP)

    def _get(self, path: str, expr: str, **times: float) -> list[Any]:
        assert self._prometheus is not None
        found: list[Any] = self._prometheus.get(f"/api/v1/{path}", query=substituted(expr), **times)["result"]
        return found
