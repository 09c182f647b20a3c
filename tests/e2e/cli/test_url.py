"""Commands with ``--url`` against a daemon that requires a token and has a self-signed certificate."""

import ssl
from pathlib import Path

import httpx
import pytest
from support.cli.site import TIMEOUT, ServedWorld, arc_monitor, new_site, poll
from support.web import tls_cert

from monitor.cli.options import Exit

pytestmark = pytest.mark.full

TOKEN = "0123456789abcdef-planted"


def test_status_over_tls_with_a_token(served: ServedWorld, tmp_path: Path) -> None:
    certificate, key = tls_cert.write(tmp_path)
    token, wrong = tmp_path / "web-token", tmp_path / "wrong-token"
    token.write_text(f"{TOKEN}\n")
    wrong.write_text("fedcba9876543210\n")
    web = {"token_file": str(token), "tls": {"cert_file": str(certificate), "key_file": str(key)}}
    with new_site(tmp_path, served) as site:
        site.document["web"] |= web
        daemon = site.start()
        poll(lambda: "monitoring started" in daemon.output(), daemon.output)
        url = f"https://127.0.0.1:{site.port}"
        assert f"page={url}/" in daemon.output()
        with httpx.Client(verify=ssl.create_default_context(cafile=certificate), timeout=TIMEOUT) as http:
            poll(lambda: http.get(f"{url}/healthz").status_code == 200, daemon.output)
            assert http.get(f"{url}/metrics").status_code == 401
            assert http.get(f"{url}/", auth=("anybody", TOKEN)).status_code == 200
        trust = {"ARC_MONITOR_CA_FILE": str(certificate)}
        for arguments, expected in (
            ((), "requires a token; pass one with --token-file"),
            (("--token-file", str(wrong)), "rejected the token in --token-file"),
            (("--token-file", str(tmp_path / "none")), "No such file or directory"),
        ):
            refused = arc_monitor("status", "--url", url, *arguments, env=trust)
            assert (refused.code, refused.out) == (Exit.ERROR, "")
            assert expected in refused.line
        result = arc_monitor("status", "--url", url, "--token-file", str(token), "--ca-file", str(certificate))
        assert (result.code, result.err) == (Exit.OK, "")
        assert "linux" in result.out
        assert site.stop() == 0
        assert TOKEN not in daemon.output()
