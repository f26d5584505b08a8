"""One node's part in a comparison of the databases. It answers one request of `table-sums.ts`, in JSON, and changes nothing."""

import json
import sys
import time
from typing import Any, TypedDict

from nonet.mariadb import LOCK_ERRORS, ROW_ERRORS, UNKNOWN_TABLE, DatabaseError, Server, reach_peer
from nonet.session import Session, StatementError
from nonet.sql import SYSTEM_DATABASES, quote_name
from same_moment import SILENCE_SECONDS, align_active, align_standby, connect
from table_pieces import Table

# Pieces grow or shrink until one takes so long.
PIECE_SECONDS = 0.25
FIRST_ROWS = 200
# The table is locked, the query gave way, or the table has just been dropped or altered.
PASSING_ERRORS = {*LOCK_ERRORS, 1317, UNKNOWN_TABLE, 1412}
BLOCKED_SESSIONS = """FROM information_schema.processlist
  WHERE state IN ('Waiting for table metadata lock', 'Waiting for table level lock', 'Waiting for table flush') AND time >= 2"""

Answer = dict[str, object]


class Piece(TypedDict):
    table: list[str]
    clauses: str
    hasSnapshots: bool


class Cursor(TypedDict):
    start: str
    pieceRows: int
    estimatedRows: int


def describe_error(error: StatementError) -> Answer:
    return {"kind": "busy"} if error.code in PASSING_ERRORS else {"kind": "unreadable", "error": str(error)}


class Reader:
    def __init__(self, rest_factor: int) -> None:
        self.server = connect()
        self.id = self.server.select_value("CONNECTION_ID()")
        self.rest_factor = rest_factor
        self.watcher: Session | None = None

    def list_tables(self) -> Answer:
        tables = self.server.select(
            ["table_schema", "table_name"],
            f"""FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE')
              AND table_schema NOT IN {SYSTEM_DATABASES}""",
        )
        is_active = self.server.select_value("@@read_only + 0") == "0"
        return {"isActive": is_active, "tables": tables, "stoppedAt": self.find_stopping_table(tables)}

    def find_stopping_table(self, tables: list[list[str]]) -> list[str] | None:
        """Only the text of the error names it."""
        error = Server(seconds=SILENCE_SECONDS).read_replication_error()
        named = str(error).partition(" event on table ")[2] if error.code in ROW_ERRORS else ""
        return next((table for table in tables if named.startswith(f"{'.'.join(table)};")), None)

    def give_way(self) -> None:
        """All queries of a table would queue behind an ALTER that waits for a long reading."""
        self.watcher = self.watcher or connect()
        if self.watcher.select_value("COUNT(*)", BLOCKED_SESSIONS) != "0":
            running = f"FROM information_schema.processlist WHERE id = {self.id} AND command = 'Query'"
            if self.watcher.select_value("COUNT(*)", running) == "1":
                self.watcher.ask(f"KILL QUERY {self.id}")

    def sum_rows(self, table: Table, clauses: str) -> Answer:
        if not table.exists:
            return {"kind": "missing"}
        [[rows, total]] = self.server.ask(table.select_sum(clauses, self.rest_factor), self.give_way)
        # The information schema leaves out what it could not open in time.
        if not table.columns:
            return {"kind": "busy"}
        return {"kind": "read", "definition": table.hash_definition(), "rows": int(rows), "sum": total}

    def sum_piece(self, piece: Piece) -> Answer:
        try:
            return self.sum_rows(Table(self.server, piece["table"]), piece["clauses"])
        except StatementError as error:
            return describe_error(error)

    def cut_piece(self, name: list[str], cursor: Cursor | None) -> tuple[Answer, Cursor | None]:
        """Returns the next piece of a table with its sum, and where the one after it begins."""
        began = time.monotonic()
        start, rows = (cursor["start"], cursor["pieceRows"]) if cursor else ("TRUE", FIRST_ROWS)
        try:
            table = Table(self.server, name)
            clauses, rest = table.cut_range(start, rows)
            found = self.sum_rows(table, clauses)
        except StatementError as error:
            return {"table": name, "clauses": "WHERE FALSE", "hasSnapshots": True, "sum": describe_error(error)}, None
        piece: Answer = {"table": name, "clauses": clauses, "hasSnapshots": table.has_snapshots, "sum": found}
        rows = max(FIRST_ROWS, int(rows * min(8, PIECE_SECONDS / (time.monotonic() - began))))
        return piece, None if rest is None else Cursor(start=rest, pieceRows=rows, estimatedRows=table.estimated_rows)

    def cut_pieces(self, tables: list[list[str]], cursor: Cursor | None, seconds: float) -> Answer:
        deadline = time.monotonic() + seconds
        pieces: list[Answer] = []
        finished = 0
        while finished < len(tables) and (not pieces or time.monotonic() < deadline):
            piece, cursor = self.cut_piece(tables[finished], cursor)
            pieces.append(piece)
            finished += cursor is None
        return {"pieces": pieces, "finished": finished, "cursor": cursor}

    def align(self, piece: Piece, token: str, standby: str | None) -> str:
        if (self.server.select_value("@@read_only + 0") == "0") != (standby is not None):
            raise DatabaseError("the active database has changed")
        locked = None if piece["hasSnapshots"] else quote_name(*piece["table"])
        if standby is None:
            return align_standby(self.server, token, locked)
        return align_active(self.server, connect(reach_peer(standby, sys.argv[1], 10, SILENCE_SECONDS)), token, locked)


def answer(request: dict[str, Any]) -> object:
    reader = Reader(request.get("restFactor", 0))
    if "tables" in request:
        return reader.cut_pieces(request["tables"], request["cursor"], request["seconds"])
    if "pieces" not in request:
        return reader.list_tables()
    pieces = request["pieces"]
    outcome = reader.align(pieces[0], **request["alignment"]) if "alignment" in request else "aligned"
    return [reader.sum_piece(piece) if outcome == "aligned" else {"kind": outcome} for piece in pieces]


try:
    print(json.dumps(answer(json.load(sys.stdin))))
except DatabaseError as failure:
    sys.exit(str(failure))
