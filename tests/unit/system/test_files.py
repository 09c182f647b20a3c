"""Secrets and certificates are read however an editor, a shell or Windows has saved them."""

import os
import ssl
from pathlib import Path

import pytest
from support.web import tls_cert

from monitor.model.errors import Unauthorised
from monitor.observe.github.api.auth import TokenFile
from monitor.system import files
from monitor.system.files import KillSwitch, read_certificates, read_text

PEM = tls_cert.make()[0].decode()


@pytest.mark.parametrize(
    "content",
    [
        PEM.encode(),
        PEM.replace("\n", "\r\n").encode("utf-8-sig"),
        PEM.encode("utf-16"),
        f"# Behörde\n{PEM}".replace("\n", "\n    ").encode(),
        ssl.PEM_cert_to_DER_cert(PEM),
    ],
    ids=["as it is", "byte order mark", "UTF-16", "indented", "DER"],
)
def test_certificates_are_read_however_they_were_saved(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "ca"
    path.write_bytes(content)
    assert len(ssl.create_default_context(cadata=read_certificates(path)).get_ca_certs()) == 1


@pytest.mark.parametrize(
    "content",
    [
        b"ghp_1",
        b"ghp_1 \r\n",
        "\ufeffghp_1\n".encode(),
        "ghp_1\r\n".encode("utf-16"),
        b'"ghp_1"',
        b"GITHUB_TOKEN=ghp_1\n",
        b"export GITHUB_TOKEN='ghp_1'\n",
    ],
)
def test_token_file_is_read_however_it_was_saved(tmp_path: Path, content: bytes) -> None:
    path = tmp_path / "token"
    path.write_bytes(content)
    assert TokenFile(str(path))._file.value() == "ghp_1"


def test_a_file_that_is_too_long_is_refused(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(files, "MAX_BYTES", 1 << 20)
    path = tmp_path / "token"
    path.write_bytes(b"x" * ((1 << 20) + 1))
    with pytest.raises(OSError, match="file is larger than 1 MiB"):
        read_text(path)


def test_file_on_an_unresponsive_disk_fails_without_affecting_others(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """A named pipe that no program writes to hangs its readers as a dead network drive does."""
    monkeypatch.setattr(files, "READ_TIMEOUT", 0.01)
    dead, healthy = tmp_path / "dead", tmp_path / "well"
    os.mkfifo(dead)
    healthy.write_text("ghp_1")
    for _ in range(2):
        with pytest.raises(Unauthorised, match=r"can't read token file .*dead: disk read timed out after"):
            TokenFile(str(dead))._file.value()
    assert "disk read timed out" in KillSwitch(str(dead))(), "a switch that can't be looked for is on"
    monkeypatch.setattr(files, "READ_TIMEOUT", 60.0)
    assert TokenFile(str(healthy))._file.value() == "ghp_1"


def test_token_is_kept_when_its_disk_hangs(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr("monitor.observe.github.api.auth.RELOAD_EVERY", 0.0)
    path = tmp_path / "token"
    path.write_text("ghp_1")
    token = TokenFile(str(path))._file
    assert token.value() == "ghp_1"
    path.unlink()
    os.mkfifo(path)
    monkeypatch.setattr(files, "READ_TIMEOUT", 0.01)
    assert token.value() == "ghp_1"
