"""Run a test's timeouts in simulated time, so that a busy machine can't make the wrong request time out."""

import pytest

from benchmarks.virtual_time import VirtualLoop

in_virtual_time = pytest.mark.parametrize(
    "anyio_backend", [("asyncio", {"loop_factory": VirtualLoop})], ids=["virtual"]
)
