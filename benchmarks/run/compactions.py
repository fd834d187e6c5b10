"""Counts the compactions of a running RocksDB from its MANIFEST, which has a record for each change of its files.

So torc and Kvrocks are counted in the same way, whatever they log.
"""

import struct
from collections.abc import Iterator
from pathlib import Path

BLOCK_SIZE, HEAD = 32768, struct.Struct("<IHB")  # A fragment of a record begins with a checksum, a size and a kind.
WHOLE, LAST = 1, 4  # The kinds of fragments that end a record.
# A record is a series of tags with their fields: first those with one number, then the deleted files, then the new.
NUMBER_TAGS, DELETED_FILE, NEW_FILE = {2, 3, 4, 9, 10, 203}, 6, 103


def records(manifest: bytes) -> Iterator[bytes]:
    """Leaves out a last record that is not yet written whole."""
    record = b""
    for begin in range(0, len(manifest), BLOCK_SIZE):
        block, at = manifest[begin:begin + BLOCK_SIZE], 0
        while at + HEAD.size <= len(block):
            _, size, kind = HEAD.unpack_from(block, at)
            at += HEAD.size + size
            record += block[at - size:at]
            if kind in (WHOLE, LAST) and at <= len(block):
                yield record
                record = b""


def varints(record: bytes) -> Iterator[int]:
    number = shift = 0
    for byte in record:
        number, shift = number | (byte & 127) << shift, shift + 7
        if byte < 128:
            yield number
            number = shift = 0


def is_compaction(record: bytes) -> bool:
    """A compaction replaces files by others. A flush deletes no file, and a move to the next level rewrites none."""
    numbers, deleted = varints(record), set[int]()
    for tag in numbers:
        if tag in NUMBER_TAGS:
            next(numbers)
        elif tag in (DELETED_FILE, NEW_FILE):
            _, file = next(numbers), next(numbers)  # The level comes first.
            if tag == NEW_FILE:
                return bool(deleted) and file not in deleted
            deleted.add(file)
        else:
            break
    return False


def count(folder: str) -> int:
    """Returns the compactions that all stores below the folder have finished since they were opened."""
    manifests = [one.with_name(one.read_text(encoding="ascii").strip()) for one in Path(folder).rglob("CURRENT")]
    return sum(is_compaction(record) for one in manifests for record in records(one.read_bytes()))
