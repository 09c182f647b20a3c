"""Functions that block."""

import subprocess
import sys


def test_hanging_thread_does_not_block_process_exit() -> None:
    code = (
        "import asyncio, threading\n"
        "from monitor.system.concurrency import run_in_thread\n"
        "async def main():\n"
        "    begun = threading.Event()\n"
        "    hanging = asyncio.create_task(run_in_thread(lambda: (begun.set(), threading.Event().wait())))\n"
        "    await run_in_thread(begun.wait)\n"
        "asyncio.run(main())\n"
    )
    assert subprocess.run([sys.executable, "-W", "error", "-c", code], check=False, timeout=60).returncode == 0
