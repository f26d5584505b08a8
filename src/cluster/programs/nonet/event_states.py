"""
The true status of scheduled events on a server that got them by replication.

A replica stores every event as SLAVESIDE_DISABLED, whether it is enabled or disabled (`check_originator_id` in
MariaDB's sql/event_parse_data.cc). The true status is that which the active server had at some time, followed by the
statements that the binary log has since.
"""

from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from typing import Any

from .event_log import DISABLED, ENABLED, REPLICA_DISABLED, EventKey, EventStatement
from .sql import quote_bytes, quote_name

# Runs statements that end with `//`, and returns the rows.
Ask = Callable[[str], list[list[str]]]

CLAUSES = {ENABLED: "ENABLE", DISABLED: "DISABLE", REPLICA_DISABLED: "DISABLE ON SLAVE"}

# The schedule is stored in UTC.
SELECT_EVENTS = """SELECT db, name, definer, status, UNIX_TIMESTAMP(modified), last_executed,
  execute_at IS NOT NULL, on_completion = 'PRESERVE' AND COALESCE(execute_at, ends) <= UTC_TIMESTAMP(),
  status = 'SLAVESIDE_DISABLED' AND originator <> @@server_id, character_set_client, collation_connection
  FROM mysql.event ORDER BY db, name//"""


@dataclass(frozen=True)
class EventState:
    status: str
    # Seconds since 1970 of the event's last change. The state says nothing about an event with another time.
    modified: int
    last_executed: str | None = None


EventStates = dict[EventKey, EventState]


@dataclass(frozen=True)
class Event:
    """A row of mysql.event."""

    database: str
    name: str
    definer: str
    state: EventState
    runs_once: bool
    # Its schedule has ended, and it is kept. The scheduler disables such an event, and writes that to no log.
    is_expired: bool
    # Its status is that which a replica gives to all events, not one that a site has chosen.
    is_replicated: bool
    character_set: str
    collation: str

    @property
    def key(self) -> EventKey:
        return self.database, self.name.lower()

    def find_state(self, states: EventStates) -> EventState | None:
        state = states.get(self.key)
        return state if state is not None and state.modified == self.state.modified else None


def read_events(ask: Ask) -> list[Event]:
    return [parse_event(row) for row in ask(SELECT_EVENTS)]


def parse_event(row: list[str]) -> Event:
    database, name, definer, status, modified, last_executed, *flags, character_set, collation = row
    runs_once, is_expired, is_replicated = (flag == "1" for flag in flags)
    state = EventState(status, int(modified), None if last_executed == "NULL" else last_executed)
    return Event(database, name, definer, state, runs_once, is_expired, is_replicated, character_set, collation)


def collect_states(events: Iterable[Event]) -> EventStates:
    """The states that a server knows by itself."""
    return {event.key: event.state for event in events if not event.is_replicated}


def apply_statements(states: EventStates, statements: Iterable[EventStatement]) -> None:
    """Brings states up to date. It does no harm if they already include some of the statements."""
    for statement in statements:
        key = statement.key
        if statement.action == "drop database":
            for dropped in [other for other in states if other[0] == key[0]]:
                del states[dropped]
        elif statement.action == "drop":
            states.pop(key, None)
        elif statement.action == "alter":
            apply_alteration(states, statement)
        elif statement.action == "create" or key not in states:
            states[key] = EventState(statement.status or ENABLED, statement.time)


def apply_alteration(states: EventStates, statement: EventStatement) -> None:
    new_key = statement.new_key or statement.key
    before = states.pop(statement.key, None) or states.get(new_key)
    if before is not None:
        states[new_key] = replace(before, status=statement.status or before.status, modified=statement.time)
    elif statement.status is not None:
        states[new_key] = EventState(statement.status, statement.time)


def encode_states(states: EventStates) -> list[list[Any]]:
    """For JSON."""
    return [[*key, state.status, state.modified, state.last_executed] for key, state in sorted(states.items())]


def decode_states(rows: list[list[Any]]) -> EventStates:
    return {(database, name): EventState(*state) for database, name, *state in rows}


def quote_utf8(text: str) -> str:
    """For the session of `set_state`, which has the character set of its event."""
    return quote_bytes(text.encode(), "utf8mb3")


def format_character_sets(event: Event) -> str:
    """For SET, before `format_alteration`."""
    return f"character_set_client = {quote_utf8(event.character_set)}, collation_connection = {quote_utf8(event.collation)}"


def format_alteration(event: Event, status: str) -> str:
    """A statement that changes the status of an event, and keeps its definer."""
    user, _, host = event.definer.rpartition("@")
    name = quote_name(event.database, event.name)
    alter = f"ALTER DEFINER={quote_name(user)}@{quote_name(host)} EVENT {name} {CLAUSES[status]}"
    return f"EXECUTE IMMEDIATE {quote_utf8(alter)}"


def set_state(ask: Ask, event: Event, state: EventState, as_replicated: bool = False) -> None:
    """
    Gives an event a status on this server alone, unless it was changed since it was read.

    Only ALTER EVENT tells the scheduler. It also overwrites the event's definer, character sets and time of change with
    those of the session, so the session takes them over, or they are put back.
    """
    row = f"db = {quote_utf8(event.database)} AND name = {quote_utf8(event.name)}"
    last_executed = "last_executed" if state.last_executed is None else quote_utf8(state.last_executed)
    originator = "0" if as_replicated else "originator"
    ask(f"""SET sql_log_bin = 0, lock_wait_timeout = 10, time_zone = '+00:00', {format_character_sets(event)}//
    FOR found IN (SELECT created, modified, definer, db_collation FROM mysql.event
        WHERE {row} AND status = '{event.state.status}' AND UNIX_TIMESTAMP(modified) = {event.state.modified}) DO
      UPDATE mysql.event SET last_executed = {last_executed} WHERE {row};
      {format_alteration(event, state.status)};
      UPDATE mysql.event SET created = found.created, modified = found.modified, definer = found.definer,
        db_collation = found.db_collation, originator = {originator} WHERE {row};
    END FOR//""")
