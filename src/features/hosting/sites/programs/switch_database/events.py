"""Written by Nonet. Only the live database has events. The others keep theirs as SQL for the client."""

import re
import subprocess

from exact_dump.manifest import read_database_options
from exact_dump.program_sql import render_program
from exact_dump.sql_text import ANY_NAME
from exact_dump.stored_programs import ProgramReader
from nonet.mariadb import DatabaseError, parse_error
from nonet.sql import quote_name, to_text
from .database import PATIENCE_SECONDS, Database, is_refusal, reach_owner

EVENTS_FILE = "events.sql"
FAILURE = re.compile(rb"^ERROR (\d+) \(\w+\) at line (\d+): (.*)", re.MULTILINE)
EVENT_NAME = re.compile(rb"\bEVENT\s+(?:IF\s+(?:NOT\s+)?EXISTS\s+)?(%s)" % ANY_NAME, re.IGNORECASE)
HEXADECIMAL = re.compile(rb"\AEXECUTE IMMEDIATE X'([0-9a-f]+)'")


def dump_events(database: Database) -> bytes:
    _, collation, _ = read_database_options(database.session)
    events = ProgramReader(database.session, database.name, None).read_events()
    return b"".join(render_program(event, collation) for event in events)


def drop_events(database: Database) -> None:
    for [name] in database.session.select(["event_name"], "FROM information_schema.events WHERE event_schema = DATABASE()"):
        database.change(f"DROP EVENT IF EXISTS {quote_name(name)}")


def create_events(live: Database, sql: bytes) -> list[str]:
    """Returns for each event that the server refuses its name and the reason."""
    if sql == b"":
        return []
    options = ("--force", f"--database={live.name}")
    with reach_owner(live.name).start_client(*options, output=subprocess.DEVNULL, errors=subprocess.PIPE) as client:
        _, said = client.communicate(b"SET lock_wait_timeout = %d;\n%s" % (PATIENCE_SECONDS, sql))
    failures = FAILURE.findall(said)
    if client.returncode != 0 and not failures:
        raise parse_error(said, client.returncode)
    refused: dict[str, str] = {}
    for code, line, reason in failures:
        error = DatabaseError(f"{to_text(reason)} (error {int(code)})", int(code))
        if not is_refusal(error):
            raise error
        refused.setdefault(name_event(sql, int(line) - 1), str(error))
    return [f"{name}: {reason}" for name, reason in refused.items()]


def name_event(sql: bytes, line: int) -> str:
    """Names the event that the statement in a line is about, or prepares."""
    rest = b"\n".join(sql.split(b"\n")[line - 1 :])
    found = EVENT_NAME.search(HEXADECIMAL.sub(lambda text: bytes.fromhex(text[1].decode()), rest))
    return f"line {line} of the events" if found is None else f"event {to_text(found[1])}"
