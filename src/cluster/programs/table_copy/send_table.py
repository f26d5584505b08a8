"""Prints a table of the active database for `receive_table.py`. It changes no row."""

import io
import json
import sys
import threading
import time
from contextlib import suppress
from dataclasses import asdict, replace

from copy_format import (
    BACKUP_SECONDS,
    COPY,
    FOREIGN_KEY,
    LAST_LINE,
    WORK_DATABASE,
    Header,
    Request,
    extract_definition,
    find_table,
    measure_table,
    require_role,
    run_program,
)
from exact_dump.dump_database import DatabaseDump, DumpOptions
from exact_dump.dump_rows import RowDump
from exact_dump.table_definitions import Table, read_table, show_create
from nonet.mariadb import LOCK_ERRORS, DatabaseError, reach_peer
from nonet.session import Session
from nonet.sql import quote_name, to_bytes, to_text

# Writers of the table queue behind an attempt for a second, and then have some to themselves.
LOCK_ATTEMPTS, PAUSE_SECONDS = 10, 4


def wait_for_gate(request: Request, peer_account: str, standby: str) -> None:
    deadline = time.monotonic() + BACKUP_SECONDS + 60
    while time.monotonic() < deadline:
        try:
            if reach_peer(standby, peer_account, 10).select_value(f"IS_FREE_LOCK('{request.gate}')") == "0":
                return
        except DatabaseError as error:
            raise DatabaseError(f"The standby does not answer: {error}") from None
        time.sleep(0.5)
    raise DatabaseError("The standby has not begun to receive.")


def lock_table(request: Request) -> Session:
    """Without autocommit, InnoDB locks the table, too: that waits for open transactions, and stops cascades."""
    for _ in range(LOCK_ATTEMPTS):
        locker = request.connect()
        try:
            # The server frees the table by itself if this program hangs.
            locker.query("SET autocommit = 0, wait_timeout = 5, net_write_timeout = 60")
            locker.query(f"LOCK TABLES {quote_name(request.table)} READ WAIT 1")
            return locker
        except DatabaseError as error:
            if error.code not in LOCK_ERRORS:
                raise
        time.sleep(PAUSE_SECONDS)
    raise DatabaseError("A long transaction keeps the table locked.")


def log_gate(session: Session, request: Request) -> None:
    """A server that is no longer active must log nothing."""
    session.query(f"IF NOT @@read_only THEN DROP TABLE IF EXISTS {WORK_DATABASE}.{request.gate}; END IF")
    require_role(session, is_active=True)


def open_reader(session: Session, request: Request) -> tuple[Session, Table]:
    """Returns a session that sees the table as it is at the gate."""
    locker = lock_table(request)
    listed = find_table(locker, request.table)
    assert listed is not None
    log_gate(session, request)
    if listed.engine == "InnoDB" and listed.type != "SEQUENCE":
        session.query("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        session.query(f"SELECT 1 FROM {quote_name(request.table)} LIMIT 0")
        # This fails if the lock has not lasted.
        locker.query("UNLOCK TABLES")
        locker.finish()
    else:
        session.finish()
        session = locker
        session.query("SET wait_timeout = 60")
    return session, read_table(session, request.database, listed)


def write_completion(reader: Session, request: Request, table: Table) -> bytes:
    output = io.BytesIO()
    if keys := FOREIGN_KEY.findall(table.statement):
        output.write(b"ALTER TABLE %s ADD %s;\n" % (to_bytes(quote_name(table.name)), b", ADD ".join(keys)))
    dump = DatabaseDump(reader, request.database, DumpOptions([], None, b""), output)
    for trigger in dump.reader.read_triggers():
        if trigger.table == table.name:
            # Unlike in a dump, it keeps its definer.
            statement = show_create(reader, "TRIGGER", trigger.name).split(b"\t", 1)[1].rsplit(b"\t", 4)[0]
            dump.print_program(replace(trigger, statement=statement))
    return output.getvalue()


def give_way(watcher: Session, reader_id: str, table: str, is_done: threading.Event) -> None:
    """All queries of a table queue behind an ALTER that waits for the reader. This one would, too, and then ends the reader."""
    watcher.query("SET lock_wait_timeout = 2")
    probe = f"""BEGIN NOT ATOMIC
      DECLARE EXIT HANDLER FOR 1205 BEGIN KILL {reader_id}; SELECT 'blocked'; END;
      SELECT 1 FROM {quote_name(table)} LIMIT 0;
    END"""
    with suppress(DatabaseError):
        while not is_done.wait(0.5):
            if watcher.query(probe):
                print("The copy gave way to queries that waited for the table.", file=sys.stderr)
                return


def print_json(value: object, prefix: bytes = b"") -> None:
    sys.stdout.buffer.write(prefix + json.dumps(value).encode() + b"\n")
    sys.stdout.buffer.flush()


def send_table(request: Request, peer_account: str, standby: str) -> None:
    wait_for_gate(request, peer_account, standby)
    session, watcher = request.connect(), request.connect()
    session.query("SET lock_wait_timeout = 2")
    if find_table(session, request.table) is None:
        log_gate(session, request)
        if find_table(session, request.table) is not None:
            raise DatabaseError("The table has just been created.")
        return print_json(asdict(Header(None)))

    reader, table = open_reader(session, request)
    definition, completion = extract_definition(table.statement, table.name), write_completion(watcher, request, table)
    is_done = threading.Event()
    watching = (watcher, reader.select_value("CONNECTION_ID()"), table.name, is_done)
    threading.Thread(target=give_way, args=watching, daemon=True).start()
    print_json(asdict(Header(to_text(definition), to_text(completion), measure_table(reader, table.name))))
    checksums = RowDump(table, False, sys.stdout.buffer, into=COPY).run(reader) if table.has_own_rows() else None
    is_done.set()
    reader.finish()
    print_json(checksums and asdict(checksums), LAST_LINE)


if __name__ == "__main__":
    run_program(send_table)
