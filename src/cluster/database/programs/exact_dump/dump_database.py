"""Written by Nonet. Prints a database as SQL that any MariaDB client loads, with a manifest from the same snapshot."""

import secrets
from contextlib import closing
from dataclasses import dataclass, replace
from typing import IO

from nonet.mariadb import DatabaseError, Server
from nonet.session import Session
from nonet.sql import quote_bytes, quote_name, quote_text, to_bytes
from .dump_rows import RowDump
from .manifest import (
    FORMAT,
    LAST_LINE,
    Entry,
    describe_database,
    describe_programs,
    describe_sequence,
    describe_table,
    encode_entry,
    read_database_options,
    read_version,
)
from .program_sql import render_program
from .sql_text import names_database
from .stored_programs import Program, ProgramReader, read_last_runs
from .table_checksums import Checksums
from .table_definitions import Listed, Table, list_tables, open_session, read_columns, read_position, read_table, show_create

# The server has to take all that the source had, also what its checks would refuse today. innodb_strict_mode stays
# as it is: nodes have it off, and elsewhere a replica would ignore the session's value and stop at a table that needs it.
SETTINGS = """SET NAMES utf8mb4;
SET time_zone = '+00:00', sql_mode = 'NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES';
SET foreign_key_checks = 0, auto_increment_increment = 1, auto_increment_offset = 1;
/*M!100202 SET check_constraint_checks = 0 */;
/*M!101100 SET explicit_defaults_for_timestamp = 1, system_versioning_insert_history = 1 */;
"""
BROKEN_MERGE_TABLE = "Unable to open underlying table"


@dataclass(frozen=True)
class DumpOptions:
    # All, if there are none.
    tables: list[str]
    definer_host: str | None
    # A text that is replaced by as many `x`; nothing is hidden if it is empty.
    hidden: bytes
    # Whether the server was started from a backup, which has no rows of MEMORY tables.
    is_from_backup: bool = False


def dump_database(server: Server, database: str, options: DumpOptions, output: IO[bytes]) -> None:
    with closing(open_session(server, database)) as session:
        DatabaseDump(session, database, options, output).run()


class DatabaseDump:
    def __init__(self, session: Session, database: str, options: DumpOptions, output: IO[bytes]) -> None:
        self.session = session
        self.database = database
        self.options = options
        self.output = output
        self.reader = ProgramReader(session, database, options.definer_host)
        self.token = secrets.token_hex(8)
        self.is_whole = options.tables == []
        self.database_options = read_database_options(session)

    def run(self) -> None:
        self.begin_snapshot()
        listed = self.choose_tables()
        self.print_beginning(listed)
        # Defaults of columns need their sequences.
        sequences = [one.name for one in listed if one.type == "SEQUENCE"]
        statements = {name: self.print_sequence(name) for name in sequences}
        for table in listed:
            if table.type not in ("SEQUENCE", "VIEW"):
                self.print_table(table)
        # Read after the rows, a position is beyond each number in them.
        for name, statement in statements.items():
            self.print_position(name, statement)
        if self.is_whole:
            self.print_programs(self.reader.read_routines())
        self.print_views([one.name for one in listed if one.type == "VIEW"])
        # After the rows, for each of which they would fire.
        names = {one.name for one in listed}
        self.print_programs([trigger for trigger in self.reader.read_triggers() if trigger.table in names])
        self.print_mark("events")
        if self.is_whole:
            self.print_programs(self.reader.read_events(), read_last_runs(self.session))
        self.print_mark("end")
        self.output.write(LAST_LINE)

    def begin_snapshot(self) -> None:
        hidden = self.options.hidden
        self.session.query(f"SET @hidden = {quote_bytes(hidden)}, @stand_in = {quote_bytes(b'x' * len(hidden))}")
        self.session.query("SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ")
        self.session.query("START TRANSACTION WITH CONSISTENT SNAPSHOT")
        self.session.query("SAVEPOINT unlocked")

    def choose_tables(self) -> list[Listed]:
        listed = list_tables(self.session)
        for name in set(self.options.tables) - {one.name for one in listed}:
            raise DatabaseError(f"it has no table {quote_name(name)}.")
        return [one for one in listed if self.is_whole or one.name in self.options.tables]

    def print_beginning(self, listed: list[Listed]) -> None:
        self.print(f"-- Nonet exact dump {FORMAT} {self.token}\n")
        self.print("-- Any MariaDB client loads it. Nonet also compares what it has loaded with checksums in it.\n")
        self.print("-- If you edit it, delete its first line: then Nonet imports it like the dump of another host.\n")
        self.print(SETTINGS)
        self.print_entry(
            Entry("source", "", version=read_version(self.session), definer_host=self.options.definer_host)
        )
        if self.is_whole:
            charset, collation, comment = self.database_options
            self.print(f"ALTER DATABASE CHARACTER SET {charset} COLLATE {collation};\n")
            if comment != "":
                self.print(f"ALTER DATABASE COMMENT {quote_text(comment)};\n")
            self.print_entry(describe_database(charset, collation, comment))
        for one in listed:
            # What had this name may be of another kind.
            self.print(f"DROP VIEW IF EXISTS {quote_name(one.name)};\n")
            self.print(f"DROP TABLE IF EXISTS {quote_name(one.name)};\n")

    def print_sequence(self, name: str) -> bytes:
        statement = self.hide(show_create(self.session, "SEQUENCE", name))
        self.output.write(statement + b";\n")
        return statement

    def print_position(self, name: str, statement: bytes) -> None:
        position = read_position(self.session, name)
        self.print(f"INSERT INTO {quote_name(name)} VALUES ({position});\n")
        self.print_entry(describe_sequence(name, statement, position))

    def print_table(self, listed: Listed) -> None:
        name = quote_name(listed.name)
        if listed.engine == "" and listed.comment.startswith(BROKEN_MERGE_TABLE):
            note = f"MERGE table {name} is left out: the source could not open it either. It has no rows of its own."
            self.print_entry(Entry("table", listed.name, note=note, is_left_out=True))
            return
        try:
            # Until the savepoint, nobody can alter the table.
            self.session.query(f"SELECT 1 FROM {name} LIMIT 0")
            table = read_table(self.session, self.database, listed)
            table = replace(table, statement=self.hide(table.statement))
            self.output.write(table.statement + b";\n")
            entry = describe_table(table, self.print_rows(table))
            self.session.query("ROLLBACK TO SAVEPOINT unlocked")
        except DatabaseError as error:
            raise DatabaseError(f"table {name}: {error}") from None
        if table.is_versioned and table.find_period() is None:
            note = f"Table {name} has its current rows, but not their history: MariaDB cannot load one by transactions."
            entry = replace(entry, note=note)
        if table.engine == "MEMORY" and self.options.is_from_backup:
            entry = replace(entry, note=f"Table {name} may lack rows: backups do not hold those of MEMORY tables.")
        self.print_entry(entry)

    def print_rows(self, table: Table) -> Checksums | None:
        if not table.has_own_rows():
            return None
        # These engines build their indexes faster at the end.
        defers_keys = table.engine in ("MyISAM", "Aria") and not table.is_versioned
        if defers_keys:
            self.print(f"ALTER TABLE {quote_name(table.name)} DISABLE KEYS;\n")
        checksums = RowDump(table, self.options.hidden != b"", self.output).run(self.session)
        if defers_keys:
            self.print(f"ALTER TABLE {quote_name(table.name)} ENABLE KEYS;\n")
        return checksums

    def print_views(self, names: list[str]) -> None:
        # No server creates a view whose tables or columns are gone.
        broken = [name for name in names if read_columns(self.session, name) == []]
        for name in broken:
            note = f"View {quote_name(name)} is left out: it did not work in the source, which lacked what it reads."
            self.print_entry(Entry("view", name, note=note, is_left_out=True))
        self.print_programs(self.reader.read_views([name for name in names if name not in broken]))

    def print_programs(self, found: list[Program], last_runs: dict[str, int] | None = None) -> None:
        programs = [replace(program, statement=self.hide(program.statement)) for program in found]
        for program, entry in zip(programs, describe_programs(programs)):
            self.print_program(program)
            note = None
            if program.kind != "view" and names_database(program.statement, self.database):
                note = f"The code of {entry.label()} names the database {self.database}, and still uses that one."
            self.print_entry(replace(entry, note=note, last_run=(last_runs or {}).get(program.name)))

    def print_program(self, program: Program) -> None:
        _, collation, _ = self.database_options
        # A single table may be loaded into a database of any collation.
        self.output.write(render_program(program, collation if self.is_whole else None))

    def hide(self, statement: bytes) -> bytes:
        hidden = self.options.hidden
        return statement.replace(hidden, b"x" * len(hidden))

    def print_entry(self, entry: Entry) -> None:
        if entry.note is not None:
            self.print(f"-- Not exact. {' '.join(entry.note.splitlines())}\n")
        self.print_mark(f"entry {encode_entry(entry).decode()}")

    def print_mark(self, text: str) -> None:
        self.print(f"-- nonet {self.token} {text}\n")

    def print(self, text: str) -> None:
        self.output.write(to_bytes(text))
