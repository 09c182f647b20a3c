"""The glibc allocator releases memory; other allocators are left alone."""

import platform

import pytest

from monitor.daemon import process


@pytest.mark.skipif(platform.libc_ver()[0] != "glibc", reason="another C library than glibc")
@pytest.mark.parametrize("name", ["mallopt", "malloc_trim"])
def test_glibc_has_the_required_functions(name: str) -> None:
    assert process._function(name) is not None


def test_missing_library_function_returns_none() -> None:
    assert process._function("no_such_function_anywhere") is None
