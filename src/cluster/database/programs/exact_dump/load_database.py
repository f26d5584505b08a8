"""Written by Nonet. Loads dumps of `dump_database.py` as they are, and has the result compared with their manifests."""

import os
import re
from collections.abc import Callable
from contextlib import closing
from dataclasses import replace
from pathlib import Path
from typing import IO

from nonet.mariadb import DatabaseError, Server
from nonet.session import CHUNK_BYTES, Client
from nonet.sql import quote_name, to_text
from .compare_database import Comparison, DatabaseComparison
from .manifest import FIRST_LINE, FORMAT, Entry, decode_entry
from .table_definitions import open_session
from .waiting_views import WaitingView, create_views

CUT_OFF = "the dump ends too early: its last lines are missing."
# What people add before the tables to load a dump elsewhere.
USE = re.compile(rb"\nUSE\s+[`\w$]+\s*;", re.IGNORECASE)
USE_WITHIN_BYTES = 4096
# How the statements of a view, routine or trigger begin.
PROGRAM_START = b"SET sql_mode = "


class DumpReader:
    """Divides its input at the lines of the manifest, without holding more than a chunk of it."""

    def __init__(self, source: IO[bytes]) -> None:
        self.source = source
        # Taking from its beginning copies nothing, however many small tables a chunk has.
        self.pending = bytearray()
        self.mark = b""

    def begin_dump(self) -> bool:
        """Skips comments until the next dump begins. Returns whether there is one."""
        while (line := self.read_line()) != b"":
            found = FIRST_LINE.fullmatch(line)
            if found is not None and int(found[1]) != FORMAT:
                raise DatabaseError("a newer version of Nonet has made the dump. Update Nonet, then run /cluster build.")
            if found is not None:
                self.mark = b"-- nonet %s " % found[2]
                return True
            if line.strip() != b"" and not line.startswith(b"-- "):
                raise DatabaseError("the file has statements that are not part of a dump of Nonet.")
        return False

    def copy_until_mark(self, write: Callable[[bytes], object]) -> bytes:
        """Passes statements on, and returns what the next line of the manifest says."""
        while (start := self.pending.find(self.mark)) < 0:
            # The end may be the beginning of a mark.
            write(bytes(self.pending[: -len(self.mark)]))
            chunk = self.source.read(CHUNK_BYTES)
            if chunk == b"":
                raise DatabaseError(CUT_OFF)
            self.pending = self.pending[-len(self.mark) :] + chunk
        write(bytes(self.pending[:start]))
        del self.pending[: start + len(self.mark)]
        line = self.read_line()
        if not line.endswith(b"\n"):
            raise DatabaseError(CUT_OFF)
        return line.strip()

    def continues_with(self, start: bytes) -> bool:
        while len(self.pending) < len(start) and (chunk := self.source.read(CHUNK_BYTES)) != b"":
            self.pending += chunk
        return self.pending.startswith(start)

    def read_line(self) -> bytes:
        while b"\n" not in self.pending and (chunk := self.source.read(CHUNK_BYTES)) != b"":
            self.pending += chunk
        line = bytes(self.pending[: self.pending.find(b"\n") + 1 or None])
        del self.pending[: len(line)]
        return line


class DatabaseLoad:
    def __init__(self, server: Server, database: str, source: IO[bytes], may_views_wait: bool) -> None:
        """@param may_views_wait whether the caller takes care of `failed_views`; otherwise the comparison names them"""
        self.may_views_wait = may_views_wait
        self.failed_views: list[WaitingView] = []
        self.server = server
        self.database = database
        self.reader = DumpReader(source)
        # Each entry, with that of the server it is from.
        self.manifest: dict[tuple[str, str], tuple[Entry, Entry]] = {}
        self.source = Entry("source", "")
        self.events: list[bytes] = []

    def run(self) -> Comparison:
        if not self.reader.begin_dump():
            raise DatabaseError("there is no dump of Nonet in the input.")
        self.create_database()
        self.load_dump()
        while self.reader.begin_dump():
            self.load_dump()
        with closing(open_session(self.server, self.database)) as session:
            comparison = DatabaseComparison(session, self.database, self.manifest, self.source.definer_host)
            comparison.compare_all_but_events()
            if events_file := os.environ.get("NONET_EVENTS_FILE"):
                Path(events_file).write_bytes(b"".join(self.events))
            # Once they exist, events may change rows.
            elif not comparison.result.differences:
                self.create_events()
                comparison.compare_events()
            return comparison.result

    def create_database(self) -> None:
        with closing(open_session(self.server, None)) as session:
            # Tables of other databases may refer to its own.
            session.query("SET foreign_key_checks = 0")
            session.query(f"DROP DATABASE IF EXISTS {quote_name(self.database)}")
            session.query(f"CREATE DATABASE {quote_name(self.database)}")

    def load_dump(self) -> None:
        # For each object, the last line of its statements.
        ends: list[tuple[int, Entry]] = []
        lines = 1
        views: list[WaitingView] = []
        with closing(Client(self.server, f"--database={self.database}")) as client:

            def write(sql: bytes) -> None:
                nonlocal lines
                refuse_use(sql)
                lines += sql.count(b"\n")
                client.write(sql)

            try:
                # An empty line stands for each that is not passed on, so errors name the line of the dump.
                client.write(b"\n")
                while True:
                    # Only its entry tells whether a program is a view.
                    held = bytearray()
                    mark = self.reader.copy_until_mark(held.extend if self.reader.continues_with(PROGRAM_START) else write)
                    entry = None if mark == b"events" else self.add_entry(mark)
                    sql = bytes(held)
                    if entry is not None and entry.kind == "view" and sql:
                        refuse_use(sql)
                        views.append(WaitingView(self.database, to_text(sql), entry, self.source))
                        sql = b"\n" * sql.count(b"\n")
                    write(sql + b"\n")
                    if entry is None:
                        break
                    ends.append((lines, entry))
                client.finish()
            except DatabaseError as error:
                raise name_object(error, ends) from None
        self.add_views(views)
        while (mark := self.reader.copy_until_mark(self.events.append)) != b"end":
            self.add_entry(mark)

    def add_views(self, views: list[WaitingView]) -> None:
        for view in create_views(self.server, views):
            self.failed_views.append(view)
            note = None if self.may_views_wait else view.describe_loss()
            self.manifest[view.entry.key()] = (replace(view.entry, note=note, is_left_out=True), view.source)

    def add_entry(self, mark: bytes) -> Entry:
        entry = decode_entry(mark.removeprefix(b"entry "))
        if entry.kind == "source":
            self.source = entry
            return entry
        if entry.key() in self.manifest:
            # A later dump has replaced the table, and its triggers went with it.
            self.manifest = {key: pair for key, pair in self.manifest.items() if pair[0].table != entry.name}
        self.manifest[entry.key()] = (entry, self.source)
        return entry

    def create_events(self) -> None:
        with closing(Client(self.server, f"--database={self.database}")) as client:
            client.write(b"".join(self.events))
            client.finish()


def refuse_use(sql: bytes) -> None:
    # Comments in routines may say anything.
    beginning = sql[:USE_WITHIN_BYTES].partition(b"\nDELIMITER ")[0]
    if USE.search(b"\n" + beginning):
        raise DatabaseError("somebody has added USE to the dump, so it would change another database.")


def name_object(error: DatabaseError, ends: list[tuple[int, Entry]]) -> DatabaseError:
    """Adds to an error of the client the object whose statements have its line, if the dump was read that far."""
    found = re.search(r" at line (\d+)", str(error))
    labels = [entry.label() for end, entry in ends if found is not None and int(found[1]) <= end]
    return DatabaseError(f"{labels[0]}: {error}") if labels else error
