"""Reports of one switch and of a whole incident, as Markdown and as HTML pages."""

from monitor.report.incident.html import alone, page, rendered
from monitor.report.incident.outage import outage
from monitor.report.incident.report import incident
from monitor.report.incident.timeline import RecordedTimeline, course

__all__ = ["RecordedTimeline", "alone", "course", "incident", "outage", "page", "rendered"]
