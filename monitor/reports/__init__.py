"""Reports of one switch and of a whole incident, as Markdown and as HTML pages."""

from monitor.reports.html import alone, page, rendered
from monitor.reports.outage import outage
from monitor.reports.report import incident
from monitor.reports.timeline import RecordedTimeline, course

__all__ = ["RecordedTimeline", "alone", "course", "incident", "outage", "page", "rendered"]
