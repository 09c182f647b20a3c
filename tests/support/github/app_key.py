"""A GitHub App with its private key, and a scripted GitHub that issues its tokens."""

from datetime import UTC, datetime
from pathlib import Path

from cryptography.hazmat.primitives.asymmetric import rsa
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat
from support.github.scripted import Answer, ScriptedClient, ScriptedGitHub, bench, reply

from monitor.model.settings import AppKey, GitHubAccess
from monitor.model.urls import GitHubUrl

MINT = "POST /app/installations/42/access_tokens"
KEY = rsa.generate_private_key(public_exponent=65537, key_size=2048)


def pem(form: PrivateFormat = PrivateFormat.PKCS8) -> bytes:
    return KEY.private_bytes(Encoding.PEM, form, NoEncryption())


def app_bench(
    key_file: Path, *, url: str = "https://github.com/acme", sentinels: tuple[str, ...] = ()
) -> ScriptedClient:
    app = AppKey("Iv23client", 42, str(key_file))
    access = GitHubAccess("main", GitHubUrl.parse(url), app=app, sentinel_repositories=sentinels)
    scene = bench(access=access)
    scene.github.on(MINT, minted(scene.github))
    scene.github.on("GET /meta", reply({}))
    scene.github.on("PUT /x", reply(None, 204))
    return scene


def minted(github: ScriptedGitHub, lasts: float = 3600.0) -> Answer:
    """Issue a new token each time. Its expiry is by GitHub's clock, to the second."""

    def answer(request: object) -> object:
        ends = datetime.fromtimestamp(github.clock.at - github.skew + lasts, UTC).strftime("%Y-%m-%dT%H:%M:%SZ")
        number = len(github.asked(MINT))
        return reply({"token": f"ghs_secret{number}", "expires_at": ends, "permissions": {}}, 201)(request)  # type: ignore[arg-type]

    return answer  # type: ignore[return-value]


def key_in(folder: Path, content: bytes) -> Path:
    path = folder / "app.pem"
    path.write_bytes(content)
    return path
