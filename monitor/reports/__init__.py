"""Reports of a switch, an incident or a period, as Markdown and as HTML pages.

Documents that are read after the event belong here.
"""

from monitor.reports.html import alone, page, rendered
from monitor.reports.outage import outage
from monitor.reports.report import incident
from monitor.reports.timeline import RecordedTimeline, course

__all__ = ["RecordedTimeline", "alone", "course", "incident", "outage", "page", "rendered"]
