"""A phone's browser without scripts: it opens pages, fills in their forms, and follows redirects."""

import re
from collections.abc import Mapping
from dataclasses import dataclass, field
from html import unescape
from html.parser import HTMLParser
from urllib.parse import urljoin

import httpx
from starlette.applications import Starlette

HOST = "monitor.example.com"
PAGE = f"https://{HOST}"


class _Content(HTMLParser):
    """The text of a page, its links, and the fields of its form."""

    def __init__(self) -> None:
        super().__init__()
        self.text: list[str] = []
        self.links: list[str] = []
        self.action = ""
        self.fields: dict[str, str] = {}
        self._inside = ""

    def handle_starttag(self, tag: str, attrs: list[tuple[str, str | None]]) -> None:
        found = {name: value or "" for name, value in attrs}
        self._inside = tag
        if tag == "a":
            self.links.append(found["href"])
        elif tag == "form":
            assert found["method"] == "post"
            self.action = found["action"]
        elif tag == "input" and "name" in found:
            self.fields[found["name"]] = found.get("value", "")

    def handle_data(self, data: str) -> None:
        if self._inside != "style":
            self.text.append(data)


@dataclass
class Phone:
    """One browser with one page open.

    Attributes:
        headers: sent with each request, such as those of a signed-in user.
        app: what it talks to; None for a real server at ``url``.
        address: of the client; a local one is treated differently.
        sent: the last form.
    """

    app: Starlette | None = None
    headers: Mapping[str, str] = field(default_factory=dict)
    address: str = "203.0.113.7"
    url: str = PAGE
    answer: httpx.Response = field(default_factory=lambda: httpx.Response(204))
    sent: Mapping[str, str] = field(default_factory=dict)

    async def open(self, url: str) -> str:
        """Go to an address, as from a message, and return the text of its page."""
        self.url = urljoin(self.url, url)
        return await self._go("GET")

    async def press(self, **filled: str) -> str:
        """Send the page's form with these fields filled in, and return the text of the next page."""
        form = self.content
        assert form.action, self.text
        self.url = urljoin(self.url, form.action)
        self.sent = {**form.fields, **filled}
        return await self.press_again()

    async def press_again(self) -> str:
        """Send the last form once more."""
        origin = {"Origin": str(httpx.URL(self.url).join("/"))[:-1], "Sec-Fetch-Site": "same-origin"}
        return await self._go("POST", data=self.sent, headers=origin)

    async def _go(self, method: str, *, headers: Mapping[str, str] | None = None, **more: object) -> str:
        transport = httpx.ASGITransport(self.app, client=(self.address, 50_000)) if self.app else None
        async with httpx.AsyncClient(transport=transport, headers=self.headers, timeout=None) as http:  # noqa: S113 - simulated time
            self.answer = await http.request(method, self.url, headers=headers, **more)  # type: ignore[arg-type]
            if self.answer.status_code == 303:
                self.url = urljoin(self.url, self.answer.headers["location"])
                self.answer = await http.get(self.url)
        return self.text

    @property
    def content(self) -> _Content:
        """What the page consists of."""
        found = _Content()
        found.feed(self.answer.text)
        return found

    @property
    def text(self) -> str:
        """The page's text, in one line."""
        return re.sub(r"\s+", " ", unescape(" ".join(self.content.text))).strip()
