"""The daemon reads workflow files before a re-run, with an App too."""

import pytest
from support.e2e.outage import NO_TRAFFIC, Outage
from support.e2e.rig import HOME, Rig
from support.github.app_key import pem

from monitor.sim.build import group_name

pytestmark = [pytest.mark.anyio, pytest.mark.full]

NEEDED = {"organization_self_hosted_runners": "write", "actions": "write", "metadata": "read"}
PINNED = f"""
jobs:
  build:
    strategy: {{matrix: {{group: [{group_name(HOME)}]}}}}
    runs-on: {{group: "${{{{ matrix.group }}}}", labels: linux}}
"""


class AppRig(Rig):
    def document(self):
        found = dict(super().document())
        (self.folder / "app.pem").write_bytes(pem())
        connection = {key: value for key, value in found["github"]["acme"].items() if key != "token_file"}
        app = {"id": "1", "installation": 1, "private_key_file": "app.pem"}
        return found | {"github": {"acme": connection | {"app": app}}}


@pytest.mark.parametrize("granted", [True, False])
async def test_app_leaves_a_pinned_job_alone_if_it_may_read_files(tmp_path, granted):
    site = Outage(tmp_path)
    site.rig = AppRig(tmp_path, changes={"defaults": {"rescue": "auto", "overflow": "never"}}, interval=NO_TRAFFIC)
    site.github, site.faults = site.rig.world.github, site.rig.world.faults
    site.github.app_permissions = NEEDED | ({"contents": "read"} if granted else {})
    site.github.workflows["acme/web"] = {"ci.yml": PINNED}
    await site.start()
    [free] = site.strand("api")
    pinned = site.queue("web", pinned=group_name(HOME))
    await site.fail_over()
    await site.rig.run(150)
    assert site.ran_away(free)
    assert bool(site.writes(pinned)) is not granted
