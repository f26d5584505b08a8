"""Loads the stream of `send_table.py` beside a table of the standby, checks it, and swaps both. Nothing is logged."""

import json
import shutil
import signal
import sys
import time
from contextlib import suppress
from dataclasses import asdict
from pathlib import Path

from copy_format import COPY, LAST_LINE, WORK_DATABASE, Header, Request, find_table, measure_table, require_role, run_program
from exact_dump.dump_database import SETTINGS
from exact_dump.table_checksums import read_checksums
from exact_dump.table_definitions import Table, read_table
from gate import Gate, IncompleteMark
from nonet.mariadb import DELIMITER, DatabaseError
from nonet.session import Session
from nonet.sql import quote_name, to_bytes
from replaced_rows import save_replaced_rows

# Below this, MariaDB is about to refuse writes.
RESERVE_BYTES = 512 << 20
SCRIPT_START, SCRIPT_END = b"DELIMITER ;\n", to_bytes(f"DELIMITER {DELIMITER}\n")
ENDED_EARLY = "The active database has not sent the whole table."


def connect_unlogged(request: Request) -> Session:
    session = request.connect()
    session.write(SCRIPT_START + SETTINGS.encode() + SCRIPT_END)
    session.query("SET sql_log_bin = 0, lock_wait_timeout = 60, enforce_storage_engine = NULL")
    return session


def drop_work_tables(request: Request) -> None:
    """Also those that a crash has left."""
    session = connect_unlogged(request)
    own = f"table_schema = '{WORK_DATABASE}' AND table_name RLIKE '^nonet_(copy|gate_)'"
    for [name] in session.select(["table_name"], f"FROM information_schema.tables WHERE {own}"):
        session.query(f"DROP TABLE IF EXISTS {WORK_DATABASE}.{quote_name(name)}")
    session.finish()


def require_room(data: str, size: int) -> None:
    needed, free = size + RESERVE_BYTES, shutil.disk_usage(data).free
    if free < needed:
        raise DatabaseError(f"The copy needs {needed >> 20} MB on the standby, and {free >> 20} MB are free.")


def load_rows(session: Session, gate: Gate, data: str) -> object:
    """Returns their checksums on the active database."""
    session.write(SCRIPT_START)
    checked_at = time.monotonic()
    for line in sys.stdin.buffer:
        if line.startswith(LAST_LINE) and line.endswith(b"\n"):
            session.write(SCRIPT_END)
            return json.loads(line.removeprefix(LAST_LINE))
        session.write(line)
        if time.monotonic() > checked_at + 1:
            gate.require_closed()
            require_room(data, 0)
            checked_at = time.monotonic()
    raise DatabaseError(ENDED_EARLY)


def read_if_there(session: Session, database: str, name: str) -> Table | None:
    listed = find_table(session, name)
    return None if listed is None else read_table(session, database, listed)


def load_copy(session: Session, gate: Gate, definition: str, data: str) -> Table:
    session.query(f"CREATE TABLE {WORK_DATABASE}.{COPY}{definition}")
    session.query(f"USE {WORK_DATABASE}")
    checksums = load_rows(session, gate, data)
    copy = read_if_there(session, WORK_DATABASE, COPY)
    assert copy is not None
    if copy.has_own_rows() and asdict(read_checksums(session, copy)) != checksums:
        raise DatabaseError("The copy has other values than the table of the active database.")
    session.query(f"USE {quote_name(gate.request.database)}")
    return copy


def swap_tables(session: Session, gate: Gate, header: Header) -> None:
    """Foreign keys of other tables would follow the old one under another name, so it is dropped. That takes several statements."""
    name = quote_name(gate.request.table)
    # A promotion must not wait for readers of the table.
    if find_table(session, gate.request.table) is not None:
        session.query(f"LOCK TABLES {name} WRITE")
    with gate.delay_promotion():
        is_marked_now = gate.mark.set()
        session.query(f"DROP TABLE IF EXISTS {name}")
        session.query("UNLOCK TABLES")
        if header.definition is not None:
            session.query(f"RENAME TABLE {WORK_DATABASE}.{COPY} TO {name}")
            session.write(SCRIPT_START + to_bytes(header.completion) + SCRIPT_END)
        session.finish()
        gate.require_closed()
        if is_marked_now:
            gate.mark.path.unlink()


def replace_table(session: Session, gate: Gate, data: str, kept: Path) -> None:
    request = gate.request
    first_line = sys.stdin.buffer.readline()
    if not first_line.endswith(b"\n"):
        raise DatabaseError(ENDED_EARLY)
    header = Header(**json.loads(first_line))
    require_room(data, header.size + measure_table(session, request.table))
    copy = None if header.definition is None else load_copy(session, gate, header.definition, data)
    has_arrived = gate.wait_for_replication()
    old = read_if_there(session, request.database, request.table)
    if old is not None and old.has_own_rows():
        save_replaced_rows(session, old, copy, kept)
    if not has_arrived:
        gate.skip_rows_until_here()
    swap_tables(session, gate, header)


def receive_table(request: Request, data: str, role_lock: str, kept: str) -> None:
    for number in (signal.SIGTERM, signal.SIGHUP):
        signal.signal(number, lambda *_: sys.exit("The copy was stopped."))
    session = connect_unlogged(request)
    require_role(session, is_active=False)
    drop_work_tables(request)
    gate = Gate(request, session, IncompleteMark(data), role_lock)
    try:
        replace_table(session, gate, data, Path(kept))
    finally:
        session.close()
        gate.open()
        # The next repair does it, if MariaDB is gone.
        with suppress(DatabaseError):
            drop_work_tables(request)


if __name__ == "__main__":
    run_program(receive_table)
