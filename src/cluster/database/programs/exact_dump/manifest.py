"""Written by Nonet. The manifest of a dump: what the source server had, in comment lines among the statements.

    -- Nonet exact dump 1 TOKEN
    -- nonet TOKEN entry ENTRY     what the source had of the object whose statements end here
    -- nonet TOKEN events          what follows is run only after the comparison
    -- nonet TOKEN end
    -- Dump completed

The token is random, so no comment in a routine can be taken for such a line. Entries are JSON in Base64, so that no
program that reads comments of dumps finds its words in them.
"""

import base64
import json
import re
import zlib
from dataclasses import asdict, dataclass, field

from nonet.mariadb import DatabaseError
from nonet.session import Session
from nonet.sql import quote_name, to_text
from .stored_programs import Program
from .table_checksums import Checksums
from .table_definitions import Table, list_comparable_lines, read_counter

FORMAT = 1
FIRST_LINE = re.compile(rb"-- Nonet exact dump (\d+) ([0-9a-f]+)\r?\n")
LAST_LINE = b"-- Dump completed\n"


@dataclass(frozen=True)
class Entry:
    # `database`, `table`, `sequence`, that of a program, or `source` for the server
    kind: str
    name: str
    # Lines that have to be equal.
    definition: list[str] = field(default_factory=list)
    checksums: Checksums | None = None
    # The next value of AUTO_INCREMENT.
    counter: int | None = None
    # The table of a trigger.
    table: str | None = None
    # Seconds since 1970 from which an event may be over.
    last_run: int | None = None
    # What of it no dump can bring back.
    note: str | None = None
    is_left_out: bool = False
    # Of the source: `10.11`, and the host that definers were given.
    version: str | None = None
    definer_host: str | None = None

    def label(self) -> str:
        return "the database" if self.kind == "database" else f"{self.kind} {quote_name(self.name)}"

    def key(self) -> tuple[str, str]:
        """Tables, views and sequences share their names."""
        return ("table" if self.kind in ("view", "sequence") else self.kind, self.name)


def encode_entry(entry: Entry) -> bytes:
    return base64.b64encode(zlib.compress(json.dumps(asdict(entry)).encode()))


def decode_entry(encoded: bytes) -> Entry:
    try:
        fields = json.loads(zlib.decompress(base64.b64decode(encoded)))
        checksums = fields.pop("checksums")
        return Entry(**fields, checksums=None if checksums is None else Checksums(**checksums))
    except (ValueError, TypeError, KeyError, zlib.error):
        raise DatabaseError("the manifest in the dump is damaged.") from None


def read_version(session: Session) -> str:
    return session.select_value("SUBSTRING_INDEX(VERSION(), '.', 2)")


def read_database_options(session: Session) -> tuple[str, str, str]:
    """Returns character set, collation and comment."""
    fields = ["default_character_set_name", "default_collation_name", "schema_comment"]
    rest = "FROM information_schema.schemata WHERE schema_name = DATABASE()"
    [[charset, collation, comment]] = session.select(fields, rest)
    return charset, collation, comment


def describe_database(charset: str, collation: str, comment: str) -> Entry:
    return Entry("database", "", [f"CHARACTER SET {charset} COLLATE {collation}", f"COMMENT {comment}"])


def describe_table(table: Table, checksums: Checksums | None) -> Entry:
    lines = [to_text(line) for line in list_comparable_lines(table.statement)]
    return Entry("table", table.name, lines, checksums, read_counter(table.statement))


def describe_sequence(name: str, statement: bytes, position: str) -> Entry:
    return Entry("sequence", name, [to_text(statement), f"position {position}"])


def describe_programs(programs: list[Program]) -> list[Entry]:
    entries = []
    previous = None
    for program in programs:
        lines = to_text(program.statement).split("\n")
        lines += [f"{name} = {value}" for name, value in program.settings.items()]
        lines.append(f"collation_database = {program.database_collation}")
        if program.table is not None and previous is not None and previous.table == program.table:
            lines.append(f"after trigger {previous.name}")
        entries.append(Entry(program.kind, program.name, lines, table=program.table))
        previous = program
    return entries
