"""A job lookup through ``explain --url``."""

import json

import pytest
from support.cli.site import arc_monitor
from support.web.job_lookup import ADDRESS, OPEN, RERUN, answering
from support.web.site import serving

from monitor.cli.options import Exit


@pytest.mark.full
def test_command_prints_the_daemons_answer_without_token_or_kubeconfig(tmp_path):
    with serving(OPEN, lookup=answering()) as site:
        said = arc_monitor("explain", ADDRESS, "--url", site.url, cwd=tmp_path)
        assert said.code == Exit.UNHEALTHY, said
        assert f"$ {RERUN}" in said.out
        said = arc_monitor("explain", ADDRESS, "--url", site.url, "-o", "json", cwd=tmp_path)
        assert json.loads(said.out)["cluster"] == "eu"
    with serving(lookup=answering()) as site:
        said = arc_monitor("explain", ADDRESS, "--url", site.url, cwd=tmp_path)
        assert said.code == Exit.ERROR
        assert "job lookups are disabled" in " ".join(said.err.split())
