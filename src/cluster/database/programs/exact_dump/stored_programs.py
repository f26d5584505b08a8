"""Written by Nonet. Reads views, routines, triggers and events, with the settings under which they were created."""

import re
from dataclasses import dataclass

from nonet.mariadb import DatabaseError
from nonet.session import Session
from nonet.sql import quote_bytes, quote_name, to_bytes, to_text
from .sql_text import IDENTIFIER, STRING, list_sources, remove_database, remove_database_of_trigger, replace_definer
from .table_definitions import show_create

UNKNOWN_EVENT = 1539
# The server prints these parts in UTF-8, and the others in the character set of the client that created the program.
EVENT_HEAD = re.compile(rb"\A(?:%s|%s|[^'`])*? DO " % (STRING, IDENTIFIER), re.DOTALL)
ROUTINE_OPTIONS = re.compile(rb"\) RETURNS (?:enum|set)\((?:%s,?)+\)|\n    COMMENT %s\n" % (STRING, STRING), re.DOTALL)


@dataclass(frozen=True)
class Program:
    # `view`, `function`, `procedure`, `package`, `package body`, `trigger` or `event`
    kind: str
    name: str
    statement: bytes
    # Session variables, by their names.
    settings: dict[str, str]
    # Arguments and variables of a program have the collation that the database had when it was created.
    database_collation: str | None = None
    # The table of a trigger.
    table: str | None = None


class ProgramReader:
    def __init__(self, session: Session, database: str, definer_host: str | None) -> None:
        self.session = session
        self.database = database
        self.definer_host = definer_host

    def read_views(self, names: list[str]) -> list[Program]:
        """Returns each view after those that it reads."""
        waiting = {name: self.read_view(name) for name in names}
        ordered: list[Program] = []

        def add(name: str) -> None:
            view = waiting.pop(name, None)
            if view is None:
                return
            for source in list_sources(view.statement):
                add(source)
            ordered.append(view)

        for name in names:
            add(name)
        return ordered

    def read_view(self, name: str) -> Program:
        statement, charset, collation = show_create(self.session, "VIEW", name).rsplit(b"\t", 2)
        statement = replace_definer(statement, self.definer_host)
        # Where definers are kept, so is the name of the database. It tells tables from those of the same name in other databases.
        if self.definer_host is None:
            statement = remove_database(statement, self.database)
        return Program("view", name, statement, list_settings(b"", charset, collation))

    def read_routines(self) -> list[Program]:
        rest = "FROM information_schema.routines WHERE routine_schema = DATABASE()"
        listed = self.session.select(["routine_type", "routine_name"], rest)
        return [self.read_routine(kind, name) for kind, name in sorted(listed)]

    def read_routine(self, kind: str, name: str) -> Program:
        # MariaDB 10.11 knows packages only in that mode.
        self.session.query("SET sql_mode = 'ORACLE'" if kind.startswith("PACKAGE") else "DO 0")
        sql_mode, rest = show_create(self.session, kind, name).split(b"\t", 1)
        self.session.query("SET sql_mode = ''")
        statement, charset, collation, database_collation = rest.rsplit(b"\t", 3)
        if statement == b"NULL":
            raise DatabaseError(f"{kind.lower()} {quote_name(name)} belongs to another account, which alone may read it.")
        portable = replace_definer(self.convert(statement, ROUTINE_OPTIONS, charset), self.definer_host)
        settings = list_settings(sql_mode, charset, collation)
        return Program(kind.lower(), name, portable, settings, to_text(database_collation))

    def read_triggers(self) -> list[Program]:
        """Returns them in the order in which they fire."""
        rest = """FROM information_schema.triggers WHERE trigger_schema = DATABASE()
          ORDER BY BINARY event_object_table, event_manipulation, action_timing, action_order"""
        listed = self.session.select(["trigger_name", "event_object_table"], rest)
        return [self.read_trigger(name, table) for name, table in listed]

    def read_trigger(self, name: str, table: str) -> Program:
        sql_mode, rest = show_create(self.session, "TRIGGER", name).split(b"\t", 1)
        statement, charset, collation, database_collation, _created = rest.rsplit(b"\t", 4)
        portable = remove_database_of_trigger(replace_definer(statement, self.definer_host))
        settings = list_settings(sql_mode, charset, collation)
        return Program("trigger", name, portable, settings, to_text(database_collation), table)

    def read_events(self) -> list[Program]:
        listed = self.session.select(["event_name"], "FROM information_schema.events WHERE event_schema = DATABASE()")
        events = [self.read_event(name) for [name] in sorted(listed)]
        return [event for event in events if event is not None]

    def read_event(self, name: str) -> Program | None:
        """Returns `None` for an event that has just run for the last time, and was dropped."""
        handler = f"DECLARE CONTINUE HANDLER FOR {UNKNOWN_EVENT} BEGIN END;"
        shown = self.session.query(f"BEGIN NOT ATOMIC {handler} SHOW CREATE EVENT {quote_name(name)}; END")
        if shown == b"":
            return None
        sql_mode, zone, rest = shown[len(to_bytes(name)) + 1 :].split(b"\t", 2)
        statement, charset, collation, database_collation = rest.rsplit(b"\t", 3)
        settings = {**list_settings(sql_mode, charset, collation), "time_zone": to_text(zone)}
        portable = replace_definer(self.convert(statement, EVENT_HEAD, charset), self.definer_host)
        return Program("event", name, portable, settings, to_text(database_collation))

    def convert(self, statement: bytes, parts: re.Pattern[bytes], charset: bytes) -> bytes:
        """Converts parts of a statement from UTF-8."""

        def replace(found: re.Match[bytes]) -> bytes:
            if found[0].isascii() or charset.startswith(b"utf8"):
                return found[0]
            converted = f"CONVERT(_utf8mb4 {quote_bytes(found[0])} USING {to_text(charset)})"
            return self.session.select_bytes([converted])[0][0]

        return parts.sub(replace, statement)


def list_settings(sql_mode: bytes, charset: bytes, collation: bytes) -> dict[str, str]:
    return {
        "sql_mode": to_text(sql_mode),
        "character_set_client": to_text(charset),
        "collation_connection": to_text(collation),
    }


def read_last_runs(session: Session) -> dict[str, int]:
    """Returns for each event that ends the earliest second since 1970 at which it may run for the last time."""
    fields = ["event_name", "CONVERT_TZ(IFNULL(execute_at, ends), time_zone, '+00:00')", "interval_value"]
    rest = "FROM information_schema.events WHERE event_schema = DATABASE() AND IFNULL(execute_at, ends) IS NOT NULL"
    last_runs = {}
    for name, end, count, unit in session.select([*fields, "interval_field"], rest):
        moment = f"'{end}'" if unit == "" else f"'{end}' - INTERVAL {count} {unit}"
        last_runs[name] = int(session.select_value(f"IFNULL(TIMESTAMPDIFF(SECOND, '1970-01-01', {moment}), 0)"))
    return last_runs
