"""Written by Nonet. Changes a database of a site while visitors use it."""

import os
import time
from functools import cached_property

from exact_dump.manifest import read_database_options
from exact_dump.table_definitions import open_session
from nonet.mariadb import CONNECTION_ERRORS, LOCK_ERRORS, LOCK_WAIT_TIMEOUT, DatabaseError, Server, reach_as_site
from nonet.session import Session, StatementError
from nonet.sql import quote_name, quote_text

PATIENCE_SECONDS = 30
WAIT_SECONDS = 1
RETRY_SECONDS = 0.003
DISK_FULL, TABLE_FULL, READ_ONLY, INTERRUPTED = 1021, 1114, 1290, 1317
PASSING_ERRORS = {DISK_FULL, TABLE_FULL, READ_ONLY, INTERRUPTED, *LOCK_ERRORS, *CONNECTION_ERRORS}


def is_refusal(error: DatabaseError) -> bool:
    """Whether the fault is in the statement, so that another run would fare no better."""
    return error.code != 0 and error.code not in PASSING_ERRORS


def is_version(database: str) -> bool:
    return database.startswith(f"{os.environ.get('DB_USERNAME', '')}_nonet_")


def reach_owner(database: str) -> Server:
    """With the account that has to be the definer of the stored code in a database."""
    live = reach_as_site()
    if not is_version(database):
        return live
    # The client takes the last of two options.
    user, password = (os.environ.get(f"COPY_DB_{name}", "") for name in ("USERNAME", "PASSWORD"))
    return live._replace(options=(*live.options, f"--user={user}"), password=password)


def match_table(database: str, table: str | None = None, schema: str = "table_schema") -> str:
    """A condition for information_schema, with which the server opens no other tables."""
    condition = f"{schema} = {quote_text(database)}"
    if table is None:
        return condition
    return f"{condition} AND table_name = {quote_text(table)} AND BINARY table_name = {quote_text(table)}"


class Database:
    """A session of the account that owns a database. That of the live database may change the tables of all others."""

    def __init__(self, name: str) -> None:
        self.name = name

    @cached_property
    def session(self) -> Session:
        session = open_session(reach_owner(self.name), self.name, "--force")
        # Without the checks, adding a foreign key reads no rows.
        session.query("SET foreign_key_checks = 0, system_versioning_alter_history = KEEP")
        return session

    def close(self) -> None:
        if "session" in vars(self):
            self.session.close(1)
            del self.session

    def change(self, sql: str) -> None:
        """Runs a statement that needs tables for itself.

        While it waits for a lock, all visitors wait behind it, and a transaction that reads a table and then writes to it
        ends in a deadlock. So it first looks for a moment in which the tables are free, and waits only briefly in between.
        """
        start = waited = time.monotonic()
        while True:
            waits = time.monotonic() - waited >= WAIT_SECONDS
            self.session.query(f"SET lock_wait_timeout = {WAIT_SECONDS if waits else 0}")
            try:
                self.session.query(sql)
                return
            except StatementError as error:
                if error.code not in LOCK_ERRORS:
                    raise
            finally:
                self.session.query(f"SET lock_wait_timeout = {PATIENCE_SECONDS}")
            if time.monotonic() - start >= PATIENCE_SECONDS:
                reason = f"a long query or an open transaction has kept a table in use for {PATIENCE_SECONDS} s"
                raise DatabaseError(reason, LOCK_WAIT_TIMEOUT)
            if waits:
                waited = time.monotonic()
            time.sleep(RETRY_SECONDS)

    def list_databases(self) -> list[str]:
        rest = "FROM information_schema.schemata WHERE schema_name <> 'information_schema'"
        return [name for [name] in self.session.select(["schema_name"], rest)]

    def list_names(self, database: str) -> set[str]:
        """Returns those of all tables, sequences and views."""
        rest = f"FROM information_schema.tables WHERE {match_table(database)}"
        return {name for [name] in self.session.select(["table_name"], rest)}

    def rename(self, moves: list[tuple[tuple[str, str], tuple[str, str]]]) -> None:
        """Moves all tables or none. Each is named with its database."""
        self.change("RENAME TABLE " + ", ".join(f"{quote_name(*old)} TO {quote_name(*new)}" for old, new in moves))

    def set_options(self, collation: str, comment: str | None = None) -> None:
        _, has_collation, has_comment = read_database_options(self.session)
        if collation != has_collation:
            self.change(f"ALTER DATABASE COLLATE {collation}")
        if comment not in (None, has_comment):
            self.change(f"ALTER DATABASE COMMENT {quote_text(comment or '')}")
