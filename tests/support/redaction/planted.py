"""Secrets of every kind, planted so that a scan can identify each one."""

import base64
import datetime as dt
import json
import secrets
from collections.abc import Iterable
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any
from urllib.parse import quote

from cryptography import x509
from cryptography.hazmat.primitives import hashes, serialization
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from cryptography.x509.oid import NameOID


@dataclass
class Planted:
    """What was planted.

    Attributes:
        known: every secret by a name that says where it was planted.
    """

    folder: Path
    known: dict[str, str] = field(default_factory=dict)

    def text(self, name: str, prefix: str = "planted") -> str:
        """Plant a unique text."""
        self.known[name] = f"{prefix}{secrets.token_hex(16)}"
        return self.known[name]

    def file(self, name: str, prefix: str = "planted", content: str = "{}") -> str:
        """Plant a text in a file, inside ``content``; return the file's path."""
        return self._write(name, content.format(self.text(name, prefix)))

    def app_key(self, name: str) -> str:
        """Plant an App's private key; every line of it is a secret. Return the file's path."""
        return self._write(name, self._key(name, rsa.generate_private_key(65537, 2048)))

    def kubeconfig(self, path: Path, token: str) -> None:
        """Plant a token and a client key in an existing kubeconfig."""
        key = ec.generate_private_key(ec.SECP256R1())
        name = x509.Name([x509.NameAttribute(NameOID.COMMON_NAME, "reader")])
        now = dt.datetime.now(dt.UTC)
        certificate = (
            x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + dt.timedelta(days=1))
            .sign(key, hashes.SHA256())
            .public_bytes(serialization.Encoding.PEM)
        )
        document: dict[str, Any] = json.loads(path.read_text("utf-8"))
        document["users"][0]["user"] = {
            "token": token,
            "client-certificate-data": base64.b64encode(certificate).decode(),
            "client-key-data": base64.b64encode(self._key(f"{path.name} client key", key).encode()).decode(),
        }
        path.write_text(json.dumps(document), "utf-8")

    def plugin(self, path: Path, token: str) -> None:
        """Add a plugin to an existing kubeconfig. It receives one secret, prints one, and writes one to stderr."""
        given, complaint = self.text("exec plugin's variable"), self.text("exec plugin's complaint", "ghp_")
        script = path.with_suffix(".sh")
        status = json.dumps(
            {
                "apiVersion": "client.authentication.k8s.io/v1",
                "kind": "ExecCredential",
                "status": {"token": token},
            }
        )
        script.write_text(f"#!/bin/sh\necho 'token {complaint} is old' >&2\ncat <<'E'\n{status}\nE\n", "utf-8")
        script.chmod(0o700)
        document: dict[str, Any] = json.loads(path.read_text("utf-8"))
        document["users"][0]["user"] = {
            "exec": {
                "apiVersion": "client.authentication.k8s.io/v1",
                "command": str(script),
                "env": [{"name": "AWS_SECRET_ACCESS_KEY", "value": given}],
                "interactiveMode": "Never",
            }
        }
        path.write_text(json.dumps(document), "utf-8")

    def found_in(self, content: bytes) -> set[str]:
        """The names of the secrets that a content holds: as they are, quoted for a URL, or in base64."""
        return {name for name, secret in self.known.items() if any(shape in content for shape in _shapes(secret))}

    def _key(self, name: str, key: rsa.RSAPrivateKey | ec.EllipticCurvePrivateKey) -> str:
        pem = key.private_bytes(
            serialization.Encoding.PEM, serialization.PrivateFormat.PKCS8, serialization.NoEncryption()
        ).decode()
        body = [line for line in pem.splitlines() if "PRIVATE KEY" not in line]
        # The first lines of every such key are the same; those of the middle are this key's alone.
        self.known |= {f"{name}, line {number}": line for number, line in enumerate(body) if number and len(line) > 40}
        return pem

    def _write(self, name: str, text: str) -> str:
        path = self.folder / f"{name.replace(' ', '-')}"
        path.touch(mode=0o600)
        path.write_text(text, "utf-8")
        return str(path)


def _shapes(secret: str) -> Iterable[bytes]:
    plain = secret.encode()
    yield plain
    yield quote(secret, safe="").encode()
    # The middle of its base64 encoding, for any prefix.
    for shift in range(3):
        yield base64.b64encode(b" " * shift + plain)[4:-4]
