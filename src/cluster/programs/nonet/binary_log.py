"""Reads one file of MariaDB's binary log. The layout is that of https://mariadb.com/kb/en/2-binlog-event-header/."""

import mmap
import os
import struct
import zlib
from collections.abc import Iterator
from contextlib import AbstractContextManager, nullcontext
from typing import NamedTuple

from .gtid import Position, parse_position

Content = bytes | mmap.mmap

QUERY, FORMAT, XID, XA_PREPARE, GTID, GTID_LIST = 2, 15, 16, 38, 162, 163
# They belong to a file, not to a transaction: stop, rotate, format, checkpoint, list of positions, begin of encryption.
OF_FILES = (3, 4, FORMAT, 161, GTID_LIST, 164)
# They prepare a statement: insert id, random seed, user variable, table map, annotation.
OF_STATEMENTS = (5, 13, 14, 19, 160)
# Stands for the kind of an event whose checksum is wrong.
DAMAGED = -1
# A flag of a GTID: one statement follows, and no commit.
STANDALONE = 1

FIRST_EVENT = 4
HEADER = struct.Struct("<IBIIIH")
QUERY_HEADER = struct.Struct("<IIBHH")
CHECKSUM_BYTES = 4
# The CRC-32 of any bytes that are followed by their own CRC-32.
CRC_RESIDUE = 0x2144DF1C


class Transaction(NamedTuple):
    gtid: str
    # That of its last statement, or of its end.
    time: int
    begin: int
    end: int
    # Grows with each place before it in its file that cannot be read.
    damage_before: int


def open_log(path: str) -> AbstractContextManager[Content]:
    if os.path.getsize(path) == 0:
        return nullcontext(b"")
    with open(path, "rb") as file:
        return mmap.mmap(file.fileno(), 0, access=mmap.ACCESS_READ)


def read_head(log: Content) -> bytes:
    """A file up to the end of its first event, which describes the format. Empty if that is cut off or damaged."""
    if len(log) < FIRST_EVENT + HEADER.size:
        return b""
    *fields, flags = _, kind, _, length, _, _ = HEADER.unpack_from(log, FIRST_EVENT)
    if kind != FORMAT or not HEADER.size < length <= len(log) - FIRST_EVENT:
        return b""
    head = log[: FIRST_EVENT + length]
    # The lowest flag is set while the server has the file open, and is left out of the checksum.
    event = HEADER.pack(*fields, flags & ~1) + head[FIRST_EVENT + HEADER.size :]
    return b"" if count_checksum_bytes(head) and zlib.crc32(event) != CRC_RESIDUE else head


def count_checksum_bytes(head: bytes) -> int:
    """Those of each event. The head ends with the kind of checksum, and with room for one."""
    return CHECKSUM_BYTES if head and head[-CHECKSUM_BYTES - 1] else 0


def read_entries(log: Content, end: int | None = None, start: int = 0, verifies: bool = True) -> Iterator[tuple[int, int, int, int, int]]:
    """Time, kind, server, begin and end of each event after the head, up to one that is cut off."""
    head = read_head(log)
    if not head:
        return
    at, is_checked = max(start, len(head)), verifies and count_checksum_bytes(head)
    end = len(log) if end is None else min(end, len(log))
    while at + HEADER.size <= end:
        moment, kind, server, length, _, _ = HEADER.unpack_from(log, at)
        if length < HEADER.size or at + length > end:
            return
        if is_checked and zlib.crc32(memoryview(log)[at : at + length]) != CRC_RESIDUE:
            kind = DAMAGED
        yield moment, kind, server, at, at + length
        at += length


def read_creation(path: str) -> int:
    """When a file was begun, which its first event tells."""
    with open(path, "rb") as file:
        return int(HEADER.unpack_from(file.read(FIRST_EVENT + HEADER.size), FIRST_EVENT)[0])


def read_start(path: str) -> Position | None:
    """What had happened before a file begins; None if it is missing, or does not tell."""
    if not os.path.exists(path):
        return None
    with open_log(path) as log:
        for _, kind, _, at, _ in read_entries(log, 1 << 20):
            if kind == GTID_LIST:
                (count,) = struct.unpack_from("<I", log, at + HEADER.size)
                gtids = (struct.unpack_from("<IIQ", log, at + HEADER.size + 4 + 16 * one) for one in range(count & 0x0FFFFFFF))
                return parse_position(",".join(f"{domain}-{server}-{last}" for domain, server, last in gtids))
    return None


def is_commit(log: Content, begin: int, end: int) -> bool:
    """Whether a query ends a transaction. A rollback is logged for the sake of tables that cannot take it back."""
    _, _, database_bytes, _, variable_bytes = QUERY_HEADER.unpack_from(log, begin + HEADER.size)
    text = begin + HEADER.size + QUERY_HEADER.size + variable_bytes + database_bytes + 1
    return log[text:end] in (b"COMMIT", b"ROLLBACK")


def read_transactions(log: Content, end: int | None = None) -> Iterator[Transaction]:
    """The transactions that are finished and intact. A file that still grows is read up to an end."""
    checksum_bytes = count_checksum_bytes(read_head(log))
    begun: tuple[str, int, int] | None = None
    flags = damage = 0
    for moment, kind, server, at, after in read_entries(log, end):
        if begun is not None and (kind in (GTID, DAMAGED) or kind in OF_FILES):
            begun, damage = None, damage + 1
        if kind == GTID:
            last, domain, flags = struct.unpack_from("<QIB", log, at + HEADER.size)
            begun = (f"{domain}-{server}-{last}", moment, at)
        elif begun is None:
            damage += kind not in OF_FILES
        elif (
            kind in (XID, XA_PREPARE)
            or (flags & STANDALONE and kind not in OF_STATEMENTS)
            or (kind == QUERY and is_commit(log, at, after - checksum_bytes))
        ):
            yield Transaction(*begun, after, damage)
            begun = None


def read_gtids(path: str, end: int | None = None) -> Iterator[tuple[str, int]]:
    """GTID and time of each transaction of a file."""
    with open_log(path) as log:
        for transaction in read_transactions(log, end):
            yield transaction.gtid, transaction.time
