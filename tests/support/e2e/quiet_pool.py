"""A pool with a canary workflow, in which no job arrives by itself."""

from support.e2e.outage import NO_TRAFFIC, Outage
from support.e2e.rig import HOME, Rig

from monitor.sim.build import CANARY, Layout


class _WithCanary(Rig):
    def document(self):
        document = super().document()
        document["pools"]["linux"]["canary_workflow"] = f"{CANARY}/canary.yaml@main"
        return document


class QuietPool(Outage):
    """Unlike its parent, it fails over without an operator."""

    def __init__(self, folder, automation=None, rig=None, **policy):
        changes = {"defaults": {"rescue": "auto", **policy}, "automation": automation or {}}
        layout = Layout("active-active") if policy.get("serve") == "all" else Layout.GROUP_PER_CLUSTER
        self.rig = _WithCanary(folder, changes=changes, interval=NO_TRAFFIC, layout=layout, **(rig or {}))
        self.github, self.faults = self.rig.world.github, self.rig.world.faults
        self.github.winner = HOME

    async def start(self):
        await self.rig.run(60)
        for _ in range(3):  # so that the usual start time is known
            self.queue()
        return await super().start()

    def break_home(self, fault="runners_pending", runs=3):
        self.faults.start(fault, cluster=HOME)
        return [self.queue() for _ in range(runs)]

    def canaries(self):
        return [job for job in self.rig.world.jobs.all() if job.canary]
