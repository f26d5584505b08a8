"""Written by Nonet. Creates views apart from the rest of a dump, because what they read may be in another database."""

import json
from contextlib import closing
from dataclasses import dataclass, replace
from itertools import groupby

from nonet.mariadb import DELIMITER, Server
from nonet.session import Session, StatementError
from nonet.sql import quote_name
from .compare_database import DatabaseComparison
from .manifest import Entry, decode_entry, describe_programs, encode_entry
from .table_definitions import open_session


@dataclass(frozen=True)
class WaitingView:
    database: str
    # As the dump has it.
    sql: str
    entry: Entry
    source: Entry
    # Why the last attempt has failed.
    error: str = ""

    def describe_loss(self) -> str:
        return f"View {quote_name(self.entry.name)} is left out, because it could not be created: {self.error}."


def encode_view(view: WaitingView) -> str:
    return json.dumps([view.database, view.sql, encode_entry(view.entry).decode(), encode_entry(view.source).decode()])


def decode_view(line: str) -> WaitingView:
    database, sql, entry, source = json.loads(line)
    return WaitingView(database, sql, decode_entry(entry.encode()), decode_entry(source.encode()))


def try_views(server: Server, views: list[WaitingView]) -> list[WaitingView]:
    failed = []
    for database, own in groupby(views, lambda view: view.database):
        with closing(Session(server, "--force", f"--database={database}")) as session:
            for view in own:
                try:
                    session.query(f"DELIMITER ;\n{view.sql}\nDELIMITER {DELIMITER}\nDO 0")
                except StatementError as error:
                    failed.append(replace(view, error=str(error)))
    return failed


def create_views(server: Server, views: list[WaitingView]) -> list[WaitingView]:
    """Repeats those that fail as long as others succeed, which they may read. Returns those that cannot be created."""
    while len(failed := try_views(server, views)) < len(views):
        views = failed
    return failed


def finish_views(server: Server, views: list[WaitingView]) -> dict[str, list[str]]:
    """Creates views that have waited for other databases, and compares them. Returns what is not exact, by database."""
    failed = {(view.database, view.entry.name): view for view in create_views(server, views)}
    notes: dict[str, list[str]] = {}
    for database, own in groupby(views, lambda view: view.database):
        with closing(open_session(server, database)) as session:
            for view in own:
                loss = failed.get((database, view.entry.name))
                notes.setdefault(database, []).extend(compare_view(session, view) if loss is None else [loss.describe_loss()])
    return notes


def compare_view(session: Session, view: WaitingView) -> list[str]:
    comparison = DatabaseComparison(session, view.database, {}, view.source.definer_host)
    [loaded] = describe_programs([comparison.reader.read_view(view.entry.name)])
    comparison.compare_definitions(view.entry, loaded, view.source.version)
    for difference in comparison.result.differences:
        session.query(f"DROP VIEW {quote_name(view.entry.name)}")
        return [replace(view, error=difference).describe_loss()]
    return comparison.result.notes
