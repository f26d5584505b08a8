"""Lists and reads what a database has besides rows: the definitions of tables, triggers, views, routines and events."""

import hashlib
import re

from nonet.session import Session
from nonet.sql import SYSTEM_DATABASES, quote_name, quote_text

# Each server counts by itself, in steps of two.
COUNTER = re.compile(r"(\n\) ENGINE=\w+) AUTO_INCREMENT=\d+")
TRIGGER_FIELDS = "trigger_name, event_manipulation, action_timing, action_order, action_statement, definer, sql_mode"
ROUTINE_FIELDS = "param_list, returns, body, definer, sql_mode, security_type, is_deterministic, sql_data_access, aggregate, comment"
# The status is left out: a standby disables all events, and `keep_events.py` knows which of them to enable after a takeover.
EVENT_FIELDS = "body, definer, sql_mode, execute_at, interval_value, interval_field, starts, ends, on_completion, time_zone, comment"


def list_objects(server: Session) -> list[list[str]]:
    """Returns database and name of each table. Views, routines and events have their kind as a third part."""
    of_sites = f"table_schema NOT IN {SYSTEM_DATABASES}"
    tables = f"FROM information_schema.tables WHERE table_type IN ('BASE TABLE', 'SYSTEM VERSIONED', 'SEQUENCE') AND {of_sites}"
    views = f"FROM information_schema.tables WHERE table_type = 'VIEW' AND {of_sites}"
    return [
        *server.select(["table_schema", "table_name"], tables),
        *server.select(["table_schema", "table_name", "'view'"], views),
        *server.select(["db", "name", "LOWER(type)"], f"FROM mysql.proc WHERE db NOT IN {SYSTEM_DATABASES}"),
        *server.select(["db", "name", "'event'"], f"FROM mysql.event WHERE db NOT IN {SYSTEM_DATABASES}"),
    ]


def read_table(server: Session, database: str, name: str) -> list[list[str]]:
    [[_, statement]] = server.ask(f"SHOW CREATE TABLE {quote_name(database, name)}")
    own = f"event_object_schema = {quote_text(database)} AND event_object_table = {quote_text(name)}"
    triggers = server.select(TRIGGER_FIELDS.split(", "), f"FROM information_schema.triggers WHERE {own}")
    return [[COUNTER.sub(r"\1", statement)], *sorted(triggers)]


def read_view(server: Session, database: str, name: str) -> list[list[str]]:
    own = f"table_schema = {quote_text(database)} AND table_name = {quote_text(name)} AND table_type = 'VIEW'"
    if server.select_value("COUNT(*)", f"FROM information_schema.tables WHERE {own}") == "0":
        return []
    return server.ask(f"SHOW CREATE VIEW {quote_name(database, name)}")


def read_definition(server: Session, database: str, name: str, kind: str = "table") -> list[list[str]]:
    """Returns nothing for a view, routine or event that does not exist. A table must exist."""
    if kind == "table":
        return read_table(server, database, name)
    if kind == "view":
        return read_view(server, database, name)
    own = f"db = {quote_text(database)} AND name = {quote_text(name)}"
    if kind == "event":
        return server.select(EVENT_FIELDS.split(", "), f"FROM mysql.event WHERE {own}")
    return server.select(ROUTINE_FIELDS.split(", "), f"FROM mysql.proc WHERE {own} AND type = {quote_text(kind)}")


def hash_definition(definition: object) -> str:
    return hashlib.sha1(ascii(definition).encode()).hexdigest()
