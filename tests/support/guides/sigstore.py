"""Stand-ins for Sigstore's certificate authority (Fulcio) and logs, with as much of their APIs as signing needs.

Certificates, timestamps and log entries carry real signatures, so cosign verifies them with none of its checks off.
The identity token is not verified. Usage: ``python -m support.guides.sigstore PORT``; writes the public keys into
the working directory.
"""

import base64
import hashlib
import json
import struct
import sys
import time
from datetime import UTC, datetime, timedelta
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from typing import Any

import jwt
from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat, load_pem_public_key

AUTHORITY, CERTIFICATE_LOG, SIGNATURE_LOG = (ec.generate_private_key(ec.SECP256R1()) for _ in range(3))
NAME = x509.Name.from_rfc4514_string("CN=sigstore,O=test")
ISSUER = x509.ObjectIdentifier("1.3.6.1.4.1.57264.1.1")
TIMESTAMPS = x509.ObjectIdentifier("1.3.6.1.4.1.11129.2.4.2")


def _sha256(data: bytes) -> bytes:
    return hashlib.sha256(data).digest()


def _base64(data: bytes) -> str:
    return base64.b64encode(data).decode()


def _canonical(value: Any) -> bytes:
    return json.dumps(value, sort_keys=True, separators=(",", ":")).encode()


def _sized(data: bytes, width: int) -> bytes:
    return len(data).to_bytes(width) + data


def _sign(key: ec.EllipticCurvePrivateKey, data: bytes) -> bytes:
    return key.sign(data, ec.ECDSA(hashes.SHA256()))


def _key_id(key: ec.EllipticCurvePrivateKey) -> bytes:
    return _sha256(key.public_key().public_bytes(Encoding.DER, PublicFormat.SubjectPublicKeyInfo))


def _builder(subject: x509.Name, key: Any) -> x509.CertificateBuilder:
    now, hour = datetime.now(UTC), timedelta(hours=1)
    return x509.CertificateBuilder(NAME, subject, key, x509.random_serial_number(), now - hour, now + hour)


ROOT = (
    _builder(NAME, AUTHORITY.public_key())
    .add_extension(x509.BasicConstraints(ca=True, path_length=None), critical=True)
    .sign(AUTHORITY, hashes.SHA256())
)


def certify(request: dict[str, Any], token: str) -> dict[str, Any]:
    """Issue a certificate to a GitHub Actions workflow, with an embedded timestamp (RFC 6962, section 3.2)."""
    claims = jwt.decode(token, options={"verify_signature": False})
    workflow = x509.UniformResourceIdentifier(f"https://github.com/{claims['job_workflow_ref']}")
    builder = (
        _builder(x509.Name([]), load_pem_public_key(request["publicKeyRequest"]["publicKey"]["content"].encode()))
        .add_extension(x509.SubjectAlternativeName([workflow]), critical=True)
        .add_extension(x509.ExtendedKeyUsage([x509.ExtendedKeyUsageOID.CODE_SIGNING]), critical=False)
        .add_extension(x509.UnrecognizedExtension(ISSUER, claims["iss"].encode()), critical=False)
    )
    now = struct.pack(">Q", int(time.time() * 1000))
    unsigned = builder.sign(AUTHORITY, hashes.SHA256()).tbs_certificate_bytes
    signature = _sign(CERTIFICATE_LOG, b"\0\0" + now + b"\0\1" + _key_id(AUTHORITY) + _sized(unsigned, 3) + b"\0\0")
    timestamp = b"\0" + _key_id(CERTIFICATE_LOG) + now + b"\0\0\4\3" + _sized(signature, 2)
    octets = b"\4" + _sized(_sized(_sized(timestamp, 2), 2), 1)  # always under 128 bytes
    builder = builder.add_extension(x509.UnrecognizedExtension(TIMESTAMPS, octets), critical=False)
    chain = [each.public_bytes(Encoding.PEM).decode() for each in (builder.sign(AUTHORITY, hashes.SHA256()), ROOT)]
    return {"signedCertificateEmbeddedSct": {"chain": {"certificates": chain}}}


def record(entry: dict[str, Any]) -> dict[str, Any]:
    """Return Rekor's proof that an entry is in a log, which holds only that entry."""
    if entry["kind"] == "dsse":
        proposed = entry["spec"]["proposedContent"]
        envelope = json.loads(proposed["envelope"])
        hashed = {"envelopeHash": proposed["envelope"].encode(), "payloadHash": base64.b64decode(envelope["payload"])}
        entry["spec"] = {name: {"algorithm": "sha256", "value": _sha256(data).hex()} for name, data in hashed.items()}
        [signature], [verifier] = envelope["signatures"], proposed["verifiers"]
        entry["spec"]["signatures"] = [{"signature": signature["sig"], "verifier": verifier}]
    body, log = _canonical(entry), _key_id(SIGNATURE_LOG)
    leaf = _sha256(b"\0" + body)
    note = f"localhost - 1\n1\n{_base64(leaf)}\n"
    checkpoint = f"{note}\n\N{EM DASH} localhost {_base64(log[:4] + _sign(SIGNATURE_LOG, note.encode()))}\n"
    logged = {"body": _base64(body), "integratedTime": int(time.time()), "logID": log.hex(), "logIndex": 0}
    proof = {"checkpoint": checkpoint, "hashes": [], "logIndex": 0, "rootHash": leaf.hex(), "treeSize": 1}
    promise = _base64(_sign(SIGNATURE_LOG, _canonical(logged)))
    return {leaf.hex(): logged | {"verification": {"inclusionProof": proof, "signedEntryTimestamp": promise}}}


class _Handler(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        request = json.loads(self.rfile.read(int(self.headers["Content-Length"])))
        match self.path:
            case "/api/v2/signingCert":
                status, response = 200, certify(request, self.headers["Authorization"].removeprefix("Bearer "))
            case "/api/v1/log/entries":
                status, response = 201, record(request)
            case _:
                status, response = 404, {}
        self.send_response(status)
        self.send_header("ETag", next(iter(response), ""))  # Rekor's client looks up the entry by it
        self.send_header("Content-Type", "application/json")
        self.end_headers()
        self.wfile.write(_canonical(response))


if __name__ == "__main__":
    server = HTTPServer(("127.0.0.1", int(sys.argv[1])), _Handler)
    for name, key in (("ctfe.pub", CERTIFICATE_LOG), ("rekor.pub", SIGNATURE_LOG)):
        Path(name).write_bytes(key.public_key().public_bytes(Encoding.PEM, PublicFormat.SubjectPublicKeyInfo))
    Path("fulcio.pem").write_bytes(ROOT.public_bytes(Encoding.PEM))
    server.serve_forever()
