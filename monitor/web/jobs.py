"""The API route that explains one job."""

from collections.abc import Awaitable, Callable

import msgspec
from starlette.requests import Request
from starlette.responses import PlainTextResponse, Response

from monitor.model.errors import MonitorError, Refused, Unauthorised
from monitor.model.urls import JobAddress
from monitor.terminal.explain.job_answer import PATH, JobAnswer

Lookup = Callable[[JobAddress], Awaitable[JobAnswer]]
"""Returns the answer for a job. The messages of its errors are shown to the client."""

LONGEST_ADDRESS = 1000

OFF = f"job lookups are disabled; to enable them, set web.token_file or add {PATH} to web.open_paths\n"
NO_ADDRESS = "job must be a job URL, a run URL or OWNER/REPOSITORY#NUMBER\n"


class Jobs:
    """Handler of the route; ``lookup`` is None if it is off."""

    def __init__(self, lookup: Lookup | None) -> None:
        self._lookup = lookup

    async def explain(self, request: Request) -> Response:
        """Return the answer for the address in ``?job=``."""
        if self._lookup is None:
            return PlainTextResponse(OFF, 403)
        typed = request.query_params.get("job", "")
        address = JobAddress.parse(typed) if len(typed) <= LONGEST_ADDRESS else None
        if address is None or not address.repository:
            return PlainTextResponse(NO_ADDRESS, 400)
        try:
            answer = await self._lookup(address)
        except Unauthorised as error:
            return PlainTextResponse(f"{error}\n", 404)
        except MonitorError as error:
            return PlainTextResponse(f"{error}\n", 429 if isinstance(error, Refused) else 503, {"Retry-After": "60"})
        body = msgspec.json.encode(answer)
        return Response(body, headers={"Cache-Control": "no-store"}, media_type="application/json")
