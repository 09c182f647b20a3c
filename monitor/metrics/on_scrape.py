"""Render a cycle's metrics when they are first scraped, without taking the interpreter from a running cycle."""

import threading
from typing import Final

from monitor.metrics import render
from monitor.metrics.exposition import Rendered
from monitor.model.status import Status

PATIENCE: Final = 4.0
"""Seconds for which a rendering waits for a cycle at most. Prometheus gives up on a scrape after 10 by default."""


class MetricsOnScrape:
    """The metrics of one cycle. The first reader renders them, so read them off the event loop.

    A thread shares the interpreter with the cycle, and a thousand clusters take most of a second to render. So a long
    rendering pauses while a cycle runs. It does so only once, or cycles that follow each other closely would starve it.
    """

    def __init__(self, status: Status, between_cycles: threading.Event) -> None:
        """Keep the status until it is rendered. ``between_cycles`` is set whenever no cycle is running."""
        self._content: Status | Rendered = status
        self._between_cycles = between_cycles
        self._has_paused = False
        self._lock = threading.Lock()

    @property
    def text_gzip(self) -> bytes:
        """Prometheus text format 0.0.4, compressed."""
        return self._rendered().text_gzip

    @property
    def openmetrics_gzip(self) -> bytes:
        """OpenMetrics 1.0.0, compressed."""
        return self._rendered().openmetrics_gzip

    def _rendered(self) -> Rendered:
        with self._lock:
            if isinstance(self._content, Status):
                self._content = render(self._content, self._pause_for_cycle)
            return self._content

    def _pause_for_cycle(self) -> None:
        if not self._has_paused and not self._between_cycles.is_set():
            self._has_paused = True
            self._between_cycles.wait(PATIENCE)
