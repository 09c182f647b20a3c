"""Sign a release as the release workflow does, and verify it with the commands from the guide, in a sandbox.

Real: cosign with all its checks, Helm, a registry, and the workflow's signing commands.
Stand-ins: Sigstore's services and trust root (``sigstore.py``), GitHub's identity token, and the contents of the image
and the wheel. Nothing here shows that the workflow runs on GitHub.
"""

import shutil
import sys

import jwt
import pytest
import yaml
from support.docs.pages import ROOT
from support.helm.build import NEWEST, program

from monitor import __version__

pytestmark = [pytest.mark.real("sandbox"), pytest.mark.real("helm")]

WORKFLOW = ".github/workflows/release.yaml"
WHEEL = f"arc_monitor-{__version__}-py3-none-any.whl"
PORT = 5555


def trust_own_sigstore(sandbox):
    """Start the stand-ins, and make cosign use and trust only them."""
    sandbox.start("sigstore", f"{sys.executable} -m support.guides.sigstore {PORT}", ready="test -s fulcio.pem")
    service = f"url=http://localhost:{PORT},start-time=2020-01-01T00:00:00Z"
    api = f"{service},api-version=1,operator=test"
    sandbox.guide.shell(
        f"cosign trusted-root create --fulcio {service},certificate-chain=fulcio.pem --out ~/root.json"
        f" --rekor {service},public-key=rekor.pub --ctfe {service},public-key=ctfe.pub"
        f" && cosign signing-config create --fulcio {api} --rekor {api} --rekor-config ANY --out ~/signing.json"
        " && COSIGN_TRUSTED_ROOT=~/root.json COSIGN_SIGNING_CONFIG=~/signing.json"
    )


def publish(guide, ref):
    """Push and sign the artifacts, as the workflow of acme/monitor that runs for this Git reference."""
    claims = {
        "iss": "https://token.actions.githubusercontent.com",
        "sub": f"repo:acme/monitor:ref:{ref}",
        "job_workflow_ref": f"acme/monitor/{WORKFLOW}@{ref}",
    }
    guide.environ |= {
        "VERSION": __version__,
        "CHARTS": "ghcr.io/acme/charts",
        "RUNNER_TEMP": str(guide.home),
    }
    guide.shell(f"SIGSTORE_ID_TOKEN={jwt.encode(claims, 'not verified' * 3)}")
    guide.shell(f"rm -rf dist && helm package {ROOT}/deploy/chart --destination dist && echo {ref} > dist/{WHEEL}")
    steps = yaml.safe_load((ROOT / WORKFLOW).read_text("utf-8"))["jobs"]["publish"]["steps"]
    scripts = {step.get("name"): step.get("run") for step in steps}
    guide.shell("echo {} > dist/sbom.cdx.json && tar -c dist | docker import - ghcr.io/acme/monitor:$VERSION")
    guide.shell("IMAGE=ghcr.io/acme/monitor && digest=$(docker push $IMAGE:$VERSION | grep -oE 'sha256:[0-9a-f]{64}')")
    signing = [line for line in scripts["Push and sign the image"].splitlines() if line.startswith("cosign ")]
    for script in (*signing, scripts["Push and sign the chart"], scripts["Sign the files"]):
        guide.shell(f"(set -e\n{script}\n)")
    guide.shell(f"cp dist/{WHEEL}* .")


def test_verify_a_release(guide, sandbox):
    shutil.copy(program(NEWEST), guide.home / "bin/helm")
    sandbox.serve_registry("ghcr.io")
    sandbox.start_docker()
    trust_own_sigstore(sandbox)
    guide.names = {"OWNER": "acme", "REPOSITORY": "monitor"}
    commands = list(guide.left)

    # A run of the same workflow for a branch is not a release.
    publish(guide, "refs/heads/main")
    guide.run(until="cosign")
    for step in list(guide.left):
        assert "no matching CertificateIdentity" in guide.shell(f"{guide.filled(step.text)} 2>&1", allowed=(1,))

    publish(guide, f"refs/tags/v{__version__}")
    guide.left = list(commands)
    guide.run()
    guide.shell(f"echo changed >> {WHEEL}")
    assert "invalid signature" in guide.shell(f"{guide.filled(commands[-1].text)} 2>&1", allowed=(1,))
