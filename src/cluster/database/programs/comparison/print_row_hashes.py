"""Tells `save_own_rows.py` what the active database has: print_row_hashes.py DATABASE NAME [KIND]

The first line is the hash of the definition, and each further line the hash of a row. The standby saves whatever is not listed,
so it is safe to stop early, as for a table that is missing, locked or broken.
"""

import sys
from contextlib import suppress

from definitions import hash_definition, read_definition
from nonet.session import StatementError
from reader import YieldingReader
from table_pieces import Table, hash_written_values

# A MyISAM table is locked while a piece is read.
PIECE_ROWS = 20_000


def print_hashes(name: list[str]) -> None:
    reader = YieldingReader()
    print(hash_definition(read_definition(reader.server, *name)), flush=True)
    if len(name) > 2:
        return
    table = Table(reader.server, name)
    start: str | None = "TRUE"
    while start is not None:
        clauses, start = table.cut_range(start, PIECE_ROWS)
        # With a buffer, the table is free again before a slow link has taken the result.
        reader.server.send(f"SELECT SQL_BUFFER_RESULT {hash_written_values(table.columns)} FROM {table.source} {clauses}")
        sys.stdout.buffer.writelines(reader.server.receive(reader.give_way))


with suppress(StatementError):
    print_hashes(sys.argv[1:])
