"""Gzip that is laid together from pieces is what gzip would have made of the whole."""

import gzip
import zlib
from itertools import chain

from hypothesis import given
from hypothesis import strategies as st

from monitor.metrics.exposition import Piece, gzipped

LARGE = b"".join(b'arc_monitor_epoch{pool="%d"} %d\n' % (number, number % 7) for number in range(9_000))


def piece(*texts: bytes) -> Piece:
    made = Piece()
    for text in texts:
        made += text
    return made


@given(st.lists(st.lists(st.binary(max_size=40), max_size=4), max_size=6))
def test_pieces_are_concatenated_in_order(texts: list[list[bytes]]) -> None:
    assert gzip.decompress(gzipped(piece(*text) for text in texts)) == b"".join(chain.from_iterable(texts))


def test_a_large_piece_is_compressed_as_it_grows_and_may_be_used_twice() -> None:
    grown = piece(*LARGE.splitlines(keepends=True))
    for head in (b"# one\n", b"# another\n"):
        packed = gzipped((Piece(head), grown, Piece(b"# EOF\n")))
        assert gzip.decompress(packed) == head + LARGE + b"# EOF\n"
        assert len(packed) < 1.2 * len(gzip.compress(head + LARGE, 1))


def test_a_reader_of_one_gzip_member_gets_everything() -> None:
    reader = zlib.decompressobj(wbits=16 + zlib.MAX_WBITS)
    assert reader.decompress(gzipped((piece(LARGE), piece(b"end")))) == LARGE + b"end"
    assert reader.eof
    assert reader.unused_data == b""
