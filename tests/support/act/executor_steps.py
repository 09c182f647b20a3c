"""Start a switch on a stage, and run the executor until it ends."""

from support.act.stage import AUTOMATIC, SwitchRig

from monitor.act.plan import Cause
from monitor.model.switch import Intent

ENOUGH = 12
"""Cycles within which an unblocked switch must have ended."""


async def settle(stage: SwitchRig, *, job: bool = True) -> Intent:
    """Run the current intent to its end in a new process."""
    process = stage.process()
    try:
        (intent,) = await process.store.running()
        for _ in range(ENOUGH):
            stage.clock.advance(10)
            assessment = stage.assessment(job_at=stage.clock.now() if job else None)
            intent = await stage.carry_on(process, intent, assessment)
            if not intent.running:
                return intent
        return intent
    finally:
        await process.store.close()


async def begin(stage: SwitchRig, cause: Cause = AUTOMATIC) -> Intent:
    process = stage.process()
    try:
        return await process.starter.begin(await stage.wanted(process), cause)
    finally:
        await process.store.close()
