"""The generated file in OpenTofu with the real provider: no later apply may undo a failover."""

import hashlib
import json
import os
import re
import subprocess
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

import pytest
from support.onboard.surveys import cluster, group, plan_for, scale_set, survey

pytestmark = pytest.mark.real("opentofu")

CANARY = {"id": 900, "login": "acme", "name": "arc-monitor-canary"}
PROVIDER = """
terraform {
  required_providers {
    github = { source = "registry.terraform.io/hashicorp/github" }
  }
}
provider "github" {
  owner          = "acme"
  token          = "none"
  base_url       = "http://127.0.0.1:%d/"
  write_delay_ms = 1
}
"""


class RunnerGroups(BaseHTTPRequestHandler):
    """GitHub's runner groups. A group's body does not contain its list, so its ETag doesn't change with the list."""

    def respond(self):
        groups, lists = self.server.groups, self.server.lists
        sent = json.loads(self.rfile.read(int(self.headers.get("content-length", 0))) or "{}")
        body = CANARY
        if path := re.search(r"/runner-groups(?:/(\d+))?(/repositories)?(?:\?|$)", self.path):
            number = int(path[1] or next(self.server.numbers))
            if "selected_repository_ids" in sent:
                lists[number] = sorted(sent.pop("selected_repository_ids"))
            groups.setdefault(number, {"id": number}).update(sent)
            body = {"repositories": [{"id": each} for each in lists[number]]} if path[2] else groups[number]
        content = json.dumps(body, sort_keys=True).encode()
        etag = f'"{hashlib.sha256(content).hexdigest()}"'
        unchanged = self.command == "GET" and self.headers.get("if-none-match") == etag
        self.send_response(304 if unchanged else 200)
        self.send_header("etag", etag)
        self.send_header("content-type", "application/json")
        self.end_headers()
        self.wfile.write(b"" if unchanged else content)

    do_GET = do_POST = do_PUT = do_PATCH = respond  # noqa: N815 - http.server's names

    def log_message(self, *_):
        pass


@pytest.fixture
def github():
    with ThreadingHTTPServer(("127.0.0.1", 0), RunnerGroups) as server:
        server.groups, server.lists, server.numbers = {}, {}, iter(range(1, 10))
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()


def test_apply_after_a_failover_keeps_the_access_lists(github, tmp_path):
    prefix = Path(os.environ["OPENTOFU"])

    def tofu(*arguments):
        command = [prefix / "bin/tofu", *arguments, "-no-color"]
        environment = {"HOME": str(tmp_path)}
        done = subprocess.run(command, cwd=tmp_path, env=environment, capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    clusters = cluster("us", scale_set(group="ci", created=9.0)), cluster("eu", scale_set(group="ci"))
    text = plan_for(survey(*clusters, groups=[group(5, "ci", "web", "api")])).files["github/arc-monitor.tf"]
    (tmp_path / "provider.tf").write_text(PROVIDER % github.server_port)
    (tmp_path / "groups.tf").write_text(text)
    tofu("init", f"-plugin-dir={prefix / 'plugins'}")
    tofu("apply", "-auto-approve")
    tofu("apply", "-auto-approve")  # stores the ETags
    assert sorted(github.lists.values()) == [[100, 101, 900], [900]]

    failed_over = {1: github.lists[2], 2: github.lists[1]}
    github.lists.update(failed_over)
    (tmp_path / "groups.tf").write_text(text.replace("repositories = false", "repositories = true"))
    tofu("apply", "-auto-approve")
    assert github.lists == failed_over
