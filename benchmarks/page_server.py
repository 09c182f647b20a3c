"""The web application with a sample fleet of 100 clusters and 200 pools, rendered again on request.

``python -m benchmarks.page_server`` prints one line of JSON (port, process id, KiB of the document), then one for each
line that it is sent: what a rendering took, and for how long it kept the event loop from turning.
"""

import asyncio
import gzip
import json
import os
import sys
import time
from pathlib import Path

import uvicorn

from monitor.metrics import render
from monitor.status.build import packed
from monitor.system.clock import SystemClock
from monitor.web.app import app
from monitor.web.publisher import Publisher
from monitor.web.server import listen

# The fleet is the one that the tests of the page show.
sys.path.append(str(Path(__file__).resolve().parent.parent / "tests"))
from support import samples

CLUSTERS, POOLS_PER_PAIR = 100, 4
_TURN = 0.001


class _Turns:
    """Watches how long the event loop takes for a turn that should take a millisecond."""

    def __init__(self) -> None:
        self.longest = 0.0

    async def watch(self) -> None:
        while True:
            began = time.perf_counter()
            await asyncio.sleep(_TURN)
            self.longest = max(self.longest, time.perf_counter() - began - _TURN)

    def take(self) -> float:
        """Milliseconds of the longest wait since it was asked last."""
        longest, self.longest = self.longest, 0.0
        return longest * 1000


async def _publish(publisher: Publisher, turns: _Turns) -> dict[str, float]:
    status = samples.large(CLUSTERS, POOLS_PER_PAIR, time.time())
    await asyncio.sleep(0.2)
    turns.take()
    await asyncio.sleep(0.2)
    idle = turns.take()
    began, cpu = time.perf_counter(), time.process_time()
    document = await asyncio.to_thread(packed, status)
    metrics = await asyncio.to_thread(render, status)
    took, used, blocked = time.perf_counter() - began, time.process_time() - cpu, turns.take()
    publisher.publish(status, document, metrics, status.at)
    return {"took": took * 1000, "used": used * 1000, "blocked": blocked, "idle": idle}


async def _serve() -> None:
    publisher, turns = Publisher(), _Turns()
    watching = asyncio.create_task(turns.watch())
    await _publish(publisher, turns)
    listening = listen("127.0.0.1", 0, "web.listen")
    server = uvicorn.Server(uvicorn.Config(app(publisher, SystemClock()), log_config=None, lifespan="off"))
    serving = asyncio.create_task(server.serve(sockets=[listening]))
    newest = publisher.newest
    about = {
        "port": listening.getsockname()[1],
        "pid": os.getpid(),
        "plain": len(gzip.decompress(newest.packed)) / 1024 if newest else 0.0,
        "gzip": len(newest.packed) / 1024 if newest else 0.0,
    }
    print(json.dumps(about), flush=True)
    watching.cancel()
    while (await asyncio.to_thread(sys.stdin.readline)).strip():
        watching = asyncio.create_task(turns.watch())
        print(json.dumps(await _publish(publisher, turns)), flush=True)
        # A loop that turns a thousand times a second would be most of what serving costs.
        watching.cancel()
    publisher.close()
    server.should_exit = True
    await serving


if __name__ == "__main__":
    asyncio.run(_serve())
