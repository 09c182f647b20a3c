"""Sizes: what is read, what is refused, and that what is shown can be read back."""

import pytest
from hypothesis import given
from hypothesis import strategies as st

from monitor.config.units import format_size, parse_size


@pytest.mark.parametrize(
    ("text", "size"), [("1", 1), ("4096", 4096), ("1KiB", 1024), ("512MiB", 512 << 20), (" 3GiB ", 3 << 30)]
)
def test_common_size_formats_are_parsed(text: str, size: int) -> None:
    assert parse_size(text) == size


@pytest.mark.parametrize("text", ["", "0", "0MiB", "-1", "1.5GiB", "1GB", "1 GiB", "GiB", "٣MiB"])
def test_invalid_size_is_refused_with_an_example(text: str) -> None:
    with pytest.raises(ValueError, match="such as 512MiB"):
        parse_size(text)


@given(st.integers(1, 1 << 45))
def test_a_shown_size_reads_back(size: int) -> None:
    assert parse_size(format_size(size)) == size
