"""Run a pool's canary workflow in a drill, and if no user's job arrives to prove a gate that a switch has opened.

The workflow is pinned to the member's runner group, so its job proves the gate like any user's job. Each member
of a switch gets one run, which is recorded before the request: if the request is lost, the proof must come from a
user's job.
"""

from dataclasses import replace

import structlog

from monitor.act import plan
from monitor.act.drills import workflow_for
from monitor.act.gate_writer import Guard
from monitor.model.errors import MonitorError
from monitor.model.fleet import Fleet
from monitor.model.member_name import cluster_of, pool_of
from monitor.model.ports import Clock, Jobs, Store
from monitor.model.switch import Intent, StepAction, SwitchKind

log = structlog.get_logger(__name__)

INPUTS = ("runner_group", "runs_on")
"""Inputs of the canary workflow; GitHub refuses a run with an input that the workflow does not define."""

AFTER = 30.0
"""Seconds to wait for a user's job first, except in a drill."""


class CanaryRunner:
    """Dispatches canary runs."""

    def __init__(self, fleet: Fleet, store: Store, jobs: Jobs, guard: Guard, clock: Clock) -> None:
        self._fleet = fleet
        self._store = store
        self._jobs = jobs
        self._guard = guard
        self._clock = clock

    async def run(self, intent: Intent) -> None:
        """Dispatch the run for the next unproven member, if one is due; a refusal by GitHub is logged and not retried.

        Members are proven in parallel within one time limit, so no run waits for the proof of another member.

        Raises:
            MonitorError: nothing may be sent now, or the store can't be written.
        """
        if intent.kind is not SwitchKind.DRILL and self._clock.now() < plan.opened_at(intent) + AFTER:
            return
        waiting = (
            step for step in intent.steps if step.action is StepAction.VERIFY and step.name not in intent.finished
        )
        due = (name for step in waiting for name in step.members if name not in intent.canaries)
        name = next((name for name in due if workflow_for(self._fleet, name)), "")
        if not name:
            return
        pool = self._fleet.pools[pool_of(name)]
        member, workflow = pool.member(cluster_of(name)), workflow_for(self._fleet, name)
        if workflow is None:
            return
        await self._guard.intent(intent)
        asked = replace(intent, canaries=(*intent.canaries, name))
        await self._store.save_intent(asked)
        inputs = dict(zip(INPUTS, (member.gate.group, member.scale_set), strict=True))
        try:
            run = await self._jobs.dispatch(pool.connection, workflow, inputs)
        except MonitorError as error:
            log.warning("canary workflow not started", switch=intent.id, member=name, reason=str(error))
        else:
            log.info("canary workflow started", switch=intent.id, member=name, github_request=run.request, url=run.url)
            if run.url:
                await self._store.save_intent(replace(asked, canary_runs={**asked.canary_runs, name: run.url}))
