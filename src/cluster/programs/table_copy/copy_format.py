"""What both ends of a table's copy agree on.

The standby may swap a table only at the transaction at which the active database has read it. So it locks an empty table, the
gate, and the active database writes a DROP of that table into its binary log at that moment. Replication keeps receiving, and
waits there. A promotion ends whatever session makes it wait, and so the copy.

The stream has a line of JSON with the header, the rows as SQL, and a comment with their checksums.
"""

import re
import sys
from collections.abc import Callable
from dataclasses import dataclass

from exact_dump.sql_text import IDENTIFIER
from exact_dump.table_definitions import Listed, open_session
from nonet.mariadb import DatabaseError, Server
from nonet.session import Session
from nonet.sql import quote_name, quote_text, to_bytes

# No site, comparison or restore looks into this database.
WORK_DATABASE = "sys"
COPY = "nonet_copy"
LAST_LINE = b"-- "
# How long the standby waits for a backup that is under way.
BACKUP_SECONDS = 600
FOREIGN_KEY = re.compile(rb",\n  (CONSTRAINT %s FOREIGN KEY (?:%s|[^`\n])*?)(?=,?\n)" % (IDENTIFIER, IDENTIFIER))


@dataclass(frozen=True)
class Request:
    database: str
    table: str
    # New for each attempt.
    token: str

    @property
    def gate(self) -> str:
        return f"nonet_gate_{self.token}"

    def connect(self) -> Session:
        return open_session(Server(), self.database)


@dataclass(frozen=True)
class Header:
    # What follows the name in CREATE TABLE. None if the active database has no such table.
    definition: str | None
    # Adds foreign keys and triggers, whose names the old table has until the swap.
    completion: str = ""
    size: int = 0


def select_table(name: str) -> str:
    return f"FROM information_schema.tables WHERE table_schema = DATABASE() AND table_name = {quote_text(name)}"


def find_table(session: Session, name: str) -> Listed | None:
    found = session.select(["table_name", "table_type", "engine", "table_comment"], select_table(name))
    return Listed(*found[0]) if found else None


def measure_table(session: Session, name: str) -> int:
    return int(session.select_value("IFNULL(SUM(data_length + index_length), 0)", select_table(name)))


def extract_definition(statement: bytes, name: str) -> bytes:
    """Returns what follows the name in CREATE TABLE, without foreign keys."""
    return FOREIGN_KEY.sub(b"", statement.removeprefix(to_bytes(f"CREATE TABLE {quote_name(name)}")))


def require_role(session: Session, is_active: bool) -> None:
    """read_only does not stop Nonet's account."""
    if (session.select_value("@@read_only + 0") == "0") != is_active:
        raise DatabaseError("The active database has changed.")


def run_program(main: Callable[..., None]) -> None:
    try:
        main(Request(*sys.argv[1:4]), *sys.argv[4:])
    except (DatabaseError, OSError) as error:
        # MariaDB quotes values of rows in its errors, and this goes to a chat.
        sys.exit(re.sub(r"(?s)(entry|value:|near) '.*", r"\1 …", str(error)))
