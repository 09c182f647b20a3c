"""The HTML document that all views of the status page share, and the paths of the views."""

from html import escape
from importlib.resources import files
from string import Template
from typing import Final
from urllib.parse import urlencode

from monitor.records.schema import ApprovalDoc
from monitor.reports import rendered
from monitor.status.actions import PATH as ACT

VIEWS: Final = ("/", "/pools/{pool:path}", "/usage", "/capacity", "/incidents", "/checklist", "/clusters", "/activity")
"""Paths of the views that the page's scripts draw."""

_READ_ONLY: Final = "Read-only. To make changes, use the <code>arc-monitor</code> command."
_ACTING: Final = f'To make changes, see the <a href="{ACT}">available actions</a> or use <code>arc-monitor</code>.'


class Shell:
    """Wraps content in the page's frame.

    Args:
        acts: operators may confirm actions in the browser.
        explains: job lookups are on.
        has_history: there is a store with the records.
    """

    def __init__(self, *, acts: bool, explains: bool, has_history: bool) -> None:
        self._template = Template((files("monitor.web") / "static" / "index.html").read_text("utf-8"))
        self._acts = acts
        features = {"act": acts, "explain": explains, "history": has_history}
        self._features = " ".join(name for name, enabled in features.items() if enabled)

    def page(self, content: str, title: str = "arc-monitor") -> str:
        """Return a whole page; ``content`` is HTML and ``title`` is text."""
        acting = _ACTING if self._acts else _READ_ONLY
        return self._template.substitute(title=escape(title), features=self._features, content=content, acting=acting)

    def incident(self, name: str, markdown: str, approvals: list[ApprovalDoc]) -> str:
        """Return the page of an incident, with the switches that wait for approval below its heading."""
        heading, end, rest = rendered(markdown).partition("</h1>")
        rest = rest.replace("<h2>Re-runs</h2>", '<h2 id="re-runs">Re-runs</h2>')  # the chart links to it
        waiting = "".join(map(self._approval, approvals))
        return self.page(f'<article class="card incident">{heading}{end}{waiting}{rest}</article>', f"Incident {name}")

    def switch(self, name: str, markdown: str) -> str:
        """Return the page of a switch."""
        return self.page(f'<article class="card incident switch">{rendered(markdown)}</article>', f"Switch {name}")

    def _approval(self, approval: ApprovalDoc) -> str:
        button = f'<a class="button" href="{ACT}?{urlencode({"proposal": approval.id})}">Review and approve</a>'
        command = f"<code>arc-monitor approve {escape(approval.id)}</code>"
        return (
            f'<p class="approval"><strong>{escape(approval.question)}</strong> {button if self._acts else command}</p>'
        )
