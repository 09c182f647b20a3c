"""Serve the runbooks, so that the links in alerts and dashboards need no other host."""

import asyncio
import re

from starlette.requests import Request
from starlette.responses import HTMLResponse, PlainTextResponse, Response

from monitor.records.alert_names import FOLDER, runbook_page
from monitor.reports.html import alone, rendered

PATH = f"/{FOLDER}/{{name}}"

_HEADERS = {"Content-Security-Policy": "default-src 'none'; style-src 'unsafe-inline'; frame-ancestors 'none'"}
_INTO_MANUAL = re.compile(r"\[([^\]]+)\]\(\.\./([^)#]+)[^)]*\)")


async def runbook(request: Request) -> Response:
    """Return a runbook as a page without scripts."""
    page = await asyncio.to_thread(_page, request.path_params["name"])
    return HTMLResponse(page, headers=_HEADERS) if page else PlainTextResponse("runbook not found\n", 404)


def _page(name: str) -> str:
    # The rest of the manual is not installed, so links into it become the names of its files.
    text = _INTO_MANUAL.sub(r"\1 (`docs/\2`)", runbook_page(name))
    return alone(text.partition("\n")[0].removeprefix("# "), rendered(text)) if text else ""
