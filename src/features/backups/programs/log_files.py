"""
The files of one server's binary log in a row, and the holes in them.

A crash or a full disk can cut a file off anywhere. Whether that lost anything is told by the next file, which begins
with the position that the server had after its recovery: what lies beyond that was never committed.
"""

import os
from collections.abc import Callable, Iterator
from typing import NamedTuple

from nonet.binary_log import open_log, read_head, read_start, read_transactions
from nonet.gtid import Position, advance, has_transaction, is_within


class Hole(NamedTuple):
    """Transactions that a server committed, and that cannot be read in its log."""

    # The log leads this far, which is all that was written before the second `until`.
    before: Position
    until: int
    # It leads on from here.
    after: Position

    def is_between(self, first: Position, last: Position) -> bool:
        return not is_within(self.after, first) and not is_within(last, self.before)


class LogFile(NamedTuple):
    path: str
    # Where the last file of a log ends: it has grown since.
    end: int | None
    # It has to lead from the first position to the last.
    first: Position
    last: Position

    def find_hole(self, until: int = 0) -> tuple[Hole | None, int]:
        """Also moves `until` on, the time of the last transaction so far. Several damaged places make one hole."""
        position, damage = dict(self.first), 0
        hole: Hole | None = None
        with open_log(self.path) as log:
            for transaction in read_transactions(log, self.end):
                if transaction.damage_before > damage:
                    if is_within(self.last, position):
                        break
                    damage, after = transaction.damage_before, dict(position)
                    advance(after, transaction.gtid)
                    hole = hole._replace(after=after) if hole else Hole(dict(position), until, after)
                advance(position, transaction.gtid)
                until = transaction.time
        if not is_within(self.last, position):
            hole = hole._replace(after=self.last) if hole else Hole(position, until, self.last)
        return hole, until

    def select(self, target: str, position: Position, is_wanted: Callable[[str, int], bool]) -> bool:
        """Writes a file with what follows a position and is wanted, and moves the position on. Returns whether there was any."""
        found = False
        with open_log(self.path) as log, open(target, "wb") as selected:
            selected.write(read_head(log))
            for gtid, time, begin, end, damage_before in read_transactions(log, self.end):
                # A power cut can keep later blocks and lose earlier ones. The server's recovery stops at the first.
                is_committed = not damage_before or has_transaction(self.last, gtid)
                if is_committed and not has_transaction(position, gtid) and is_wanted(gtid, time):
                    selected.write(memoryview(log)[begin:end])
                    advance(position, gtid)
                    found = True
        return found


def list_files(folder: str, names: list[str], end: str, last: Position) -> list[LogFile]:
    """
    The files of a log that ends at `binlog.000012:3124` with a position. One that does not tell where it begins is left
    out, so what it had is missed in the one before it.
    """
    last_name, size = end.split(":")
    in_order = sorted(names, key=lambda name: int(name.rsplit(".", 1)[1]))
    starts = [(name, start) for name in in_order if (start := read_start(os.path.join(folder, name))) is not None]
    lasts = [*(start for _, start in starts[1:]), last]
    return [
        LogFile(os.path.join(folder, name), int(size) if name == last_name else None, start, reached)
        for (name, start), reached in zip(starts, lasts)
    ]


def find_holes(files: list[LogFile], first: Position, last: Position) -> Iterator[Hole]:
    """The holes in files that have to lead from one position to another."""
    start = files[0].first if files else last
    if not is_within(start, first):
        yield Hole(first, 0, start)
    until = 0
    for file in files:
        hole, until = file.find_hole(until)
        if hole is not None:
            yield hole
