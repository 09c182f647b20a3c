"""An action that is confirmed on the page of a real daemon, with its store in a file."""

from pathlib import Path

import pytest
from support.cli.site import ServedWorld, new_site
from support.web.phone import Phone
from support.web.tokens import TOKEN, basic

pytestmark = [pytest.mark.anyio, pytest.mark.full]


async def test_an_operator_ends_a_pause_from_the_page(served: ServedWorld, tmp_path: Path) -> None:
    token = tmp_path / "web-token"
    token.write_text(TOKEN)
    with new_site(tmp_path / "site", served, web={"token_file": str(token), "actions": True}) as site:
        site.headers["Authorization"] = basic(f"ann:{TOKEN}")
        site.start()
        site.ready()
        assert site.run("pause", "linux", "--reason", "upgrade", "--as", "bob", "--yes").code == 0
        site.until(lambda status: status.pauses or None)
        phone = Phone(headers=site.headers, url=site.url)
        assert "Automation for linux was paused by bob. Reason: upgrade" in await phone.open("/act")
        await phone.open(phone.content.links[0])
        assert phone.content.fields["by"] == "ann"
        assert "Automation would be resumed for linux" in await phone.press()
        assert "Done Automation resumed for linux. Confirmed by ann" in await phone.press()
        assert site.until(lambda status: not status.pauses or None)
        assert "ann" in site.run("history", "linux").out
        assert site.stop() == 0
        assert site.daemon is not None
        assert "token=" not in site.daemon.output()
