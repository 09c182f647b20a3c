"""Request a switch on a rig with any kind of gate, and wait for its end."""

from support.e2e.rig import Rig

from monitor.model.request import Request, RequestState, Verb
from monitor.model.status import Status

LONG_ENOUGH = 900.0


def ended(status: Status) -> bool:
    return any(not switch.kind.routine for switch in status.switches) and not status.running


async def ask(rig: Rig, verb: Verb, target: str = "linux", *, dry_run: bool = False, **arguments: str) -> Request:
    """Ask the daemon for something, and wait for its answer."""
    number = f"r-{verb}-{rig.clock.now():.0f}"
    await rig.store.submit(Request(number, verb, "ann", rig.clock.now(), target, arguments, dry_run=dry_run))

    async def answered() -> Request:
        found = await rig.store.request(number)
        assert found is not None
        return found

    end = rig.clock.now() + LONG_ENOUGH
    while (await answered()).state in {RequestState.NEW, RequestState.RUNNING} and rig.clock.now() < end:
        await rig.run(15.0)
    return await answered()
