"""Written by Nonet. Creates and drops views, routines and triggers, none of which can be moved to another database."""

import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace

from exact_dump.program_sql import RESET_SETTINGS, render_settings
from exact_dump.sql_text import ANY_NAME, COMMENT
from exact_dump.stored_programs import Program
from nonet.mariadb import DatabaseError
from nonet.sql import quote_bytes, quote_name, to_bytes
from .database import Database, is_refusal

WORD = re.compile(rb"%s|(?P<word>%s)" % (COMMENT, ANY_NAME), re.DOTALL)


def label(program: Program) -> str:
    return f"{program.kind} {quote_name(program.name)}"


@contextmanager
def use_settings(database: Database, program: Program) -> Iterator[None]:
    database.session.query(render_settings(program))
    try:
        yield
    finally:
        database.session.query(RESET_SETTINGS)


def create_program(database: Database, program: Program) -> None:
    """Replaces one of that name. The database is left with the collation that the program needs."""
    statement = program.statement
    if program.kind == "trigger":
        drop_program(database, program)
    else:
        statement = re.sub(rb"\ACREATE (?:OR REPLACE )?", b"CREATE OR REPLACE ", statement)
    if program.database_collation is not None:
        database.set_options(program.database_collation)
    try:
        with use_settings(database, program):
            database.change(f"EXECUTE IMMEDIATE {quote_bytes(statement)}")
    except DatabaseError as error:
        raise DatabaseError(f"{label(program)}: {error}", error.code) from None


def try_creating(database: Database, programs: list[Program]) -> list[tuple[Program, DatabaseError]]:
    """Returns those that the server refuses."""
    refused = []
    for program in programs:
        try:
            create_program(database, program)
        except DatabaseError as error:
            if not is_refusal(error):
                raise
            refused.append((program, error))
    return refused


def drop_program(database: Database, program: Program) -> None:
    # MariaDB 10.11 knows packages only in that mode.
    is_package = program.kind.startswith("package")
    if is_package:
        database.session.query("SET sql_mode = 'ORACLE'")
    database.change(f"DROP {program.kind.upper()} IF EXISTS {quote_name(program.name)}")
    if is_package:
        database.session.query(RESET_SETTINGS)


def list_triggers(database: Database) -> dict[str, str]:
    """Returns the table of each."""
    rest = "FROM information_schema.triggers WHERE trigger_schema = DATABASE()"
    return {name: table for name, table in database.session.select(["trigger_name", "event_object_table"], rest)}


def parse_head(trigger: Program) -> tuple[re.Match[bytes], re.Match[bytes], int]:
    """Finds its name, its table, and the end of FOR EACH ROW."""
    found: list[re.Match[bytes]] = []
    words: list[bytes] = []
    name = None
    for word in (one for one in WORD.finditer(trigger.statement) if one["word"]):
        found.append(word)
        words.append(word[0].upper())
        if name is None and words[-1] in (b"INSERT", b"UPDATE", b"DELETE"):
            name = found[-3]
        if name is not None and words[-3:] == [b"FOR", b"EACH", b"ROW"]:
            return name, found[-4], word.end()
    raise DatabaseError(f"the definition of {label(trigger)} cannot be read")


def disguise_trigger(trigger: Program, name: str, table: str) -> Program:
    """Returns it with another name, and on another table."""
    old_name, old_table, _ = parse_head(trigger)
    text = trigger.statement
    parts = [text[: old_name.start()], text[old_name.end() : old_table.start()], text[old_table.end() :]]
    statement = parts[0] + to_bytes(quote_name(name)) + parts[1] + to_bytes(quote_name(table)) + parts[2]
    return replace(trigger, name=name, table=table, statement=statement)


def reveal_trigger(live: Database, trigger: Program, disguise: str, is_created: bool) -> None:
    """Puts a trigger in the place of its twin with another name. Each row meets exactly one of the two."""
    _, _, end = parse_head(trigger)
    create = trigger.statement[:end] + to_bytes(f" FOLLOWS {quote_name(disguise)}") + trigger.statement[end:]
    statements = [*([] if is_created else [create]), to_bytes(f"DROP TRIGGER {disguise}")]
    if trigger.database_collation is not None:
        live.set_options(trigger.database_collation)
    live.change(f"LOCK TABLES {quote_name(trigger.table or '')} WRITE")
    try:
        with use_settings(live, trigger):
            # As one statement, which the server finishes even if this program is killed and its lock is released.
            live.session.query(f"BEGIN NOT ATOMIC {''.join(f'EXECUTE IMMEDIATE {quote_bytes(one)}; ' for one in statements)}END")
    finally:
        live.session.query("UNLOCK TABLES")
