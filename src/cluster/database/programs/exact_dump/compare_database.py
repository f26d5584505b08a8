"""Written by Nonet. Compares a loaded database with the manifest of its dump."""

import os
from dataclasses import dataclass, field
from itertools import zip_longest

from nonet.session import Session
from nonet.sql import quote_name
from .manifest import Entry, describe_database, describe_programs, describe_sequence, describe_table, read_database_options, read_version
from .stored_programs import ProgramReader
from .table_checksums import read_checksums
from .table_definitions import Table, list_tables, read_position, read_table, show_create

EXCERPT_LENGTH = 80


@dataclass
class Comparison:
    tables: int = 0
    rows: int = 0
    # Parts of a sentence. With any, the database must not be used.
    differences: list[str] = field(default_factory=list)
    # Sentences about what no dump can bring back.
    notes: list[str] = field(default_factory=list)


class DatabaseComparison:
    def __init__(
        self,
        session: Session,
        database: str,
        manifest: dict[tuple[str, str], tuple[Entry, Entry]],
        definer_host: str | None,
    ) -> None:
        self.session = session
        self.database = database
        self.manifest = manifest
        self.reader = ProgramReader(session, database, definer_host)
        self.version = read_version(session)
        self.tables: dict[str, Table] = {}
        self.result = Comparison()

    def compare_all_but_events(self) -> None:
        found = self.read_tables()
        found += describe_programs(self.reader.read_routines())
        found += describe_programs(self.reader.read_triggers())
        # The dump of a single table says nothing of its database.
        if ("database", "") in self.manifest:
            found.append(describe_database(*read_database_options(self.session)))
        self.compare_entries([key for key in self.manifest if key[0] != "event"], found)

    def compare_events(self) -> None:
        found = {entry.key(): entry for entry in describe_programs(self.reader.read_events())}
        now = int(self.session.select_value("UNIX_TIMESTAMP()"))
        keys = []
        for key, (wanted, _) in self.manifest.items():
            if wanted.kind != "event":
                continue
            is_equal = key in found and found[key].definition == wanted.definition
            if is_equal or wanted.last_run is None or wanted.last_run > now:
                keys.append(key)
                continue
            outcome = "dropped" if found.pop(key, None) is None else "disabled"
            self.result.notes.append(f"The time of {wanted.label()} is over, so MariaDB has {outcome} it.")
        self.compare_entries(keys, list(found.values()))

    def read_tables(self) -> list[Entry]:
        listed = list_tables(self.session)
        found = describe_programs(self.reader.read_views([one.name for one in listed if one.type == "VIEW"]))
        for one in listed:
            if one.type == "SEQUENCE":
                statement = show_create(self.session, "SEQUENCE", one.name)
                found.append(describe_sequence(one.name, statement, read_position(self.session, one.name)))
            elif one.type != "VIEW":
                table = read_table(self.session, self.database, one)
                checksums = read_checksums(self.session, table) if table.has_own_rows() else None
                found.append(describe_table(table, checksums))
                self.tables[table.name] = table
                self.result.tables += 1
                self.result.rows += 0 if checksums is None else checksums.rows
        return found

    def compare_entries(self, keys: list[tuple[str, str]], entries: list[Entry]) -> None:
        found = {entry.key(): entry for entry in entries}
        for key in keys:
            wanted, source = self.manifest[key]
            if wanted.note is not None:
                self.result.notes.append(wanted.note)
            loaded = found.pop(key, None)
            if loaded is not None:
                self.compare_definitions(wanted, loaded, source.version)
                self.compare_rows(wanted, loaded)
                self.compare_counters(wanted, loaded)
            elif not wanted.is_left_out:
                self.result.differences.append(f"{wanted.label()} is missing")
        self.result.differences += [f"{entry.label()} was not in the source" for entry in found.values()]

    def compare_definitions(self, wanted: Entry, loaded: Entry, source_version: str | None) -> None:
        if wanted.definition == loaded.definition:
            return
        difference = f"{wanted.label()} has {describe_first_difference(wanted.definition, loaded.definition)}"
        # Versions print the same table or view in different words. Programs are kept as they were typed.
        if source_version != self.version and wanted.kind in ("table", "view", "sequence"):
            self.result.notes.append(f"From MariaDB {source_version} to {self.version}, {difference}.")
        else:
            self.result.differences.append(difference)

    def compare_rows(self, wanted: Entry, loaded: Entry) -> None:
        had, has = wanted.checksums, loaded.checksums
        if had is None or had == has:
            return
        if has is None or has.rows != had.rows:
            count = 0 if has is None else has.rows
            self.result.differences.append(f"the number of rows in {wanted.label()} is {count} instead of {had.rows}")
        elif has.values != had.values:
            self.result.differences.append(f"{wanted.label()} has other values in its rows")
        else:
            self.result.notes.append(f"MariaDB computed the generated columns of {wanted.label()} to other values.")

    def compare_counters(self, wanted: Entry, loaded: Entry) -> None:
        if wanted.counter is None or loaded.counter is None or wanted.counter == loaded.counter:
            return
        # A table without transactions may have got rows after its counter was read.
        if loaded.counter > wanted.counter and loaded.counter == self.read_highest_id(loaded.name) + 1:
            return
        self.result.differences.append(
            f"AUTO_INCREMENT of {wanted.label()} is {loaded.counter} instead of {wanted.counter}"
        )

    def read_highest_id(self, name: str) -> int:
        table = self.tables[name]
        history = " FOR SYSTEM_TIME ALL" if table.is_versioned else ""
        for column in table.columns:
            if "auto_increment" in column.extra:
                highest = f"CAST(IFNULL(MAX({quote_name(column.name)}), 0) AS DECIMAL(65))"
                return int(self.session.select_value(highest, f"FROM {quote_name(name)}{history}"))
        return 0


def describe_first_difference(wanted: list[str], loaded: list[str]) -> str:
    had, has = next(pair for pair in zip_longest(wanted, loaded, fillvalue=None) if pair[0] != pair[1])
    start = max(0, len(os.path.commonprefix([had or "", has or ""])) - EXCERPT_LENGTH // 2)

    def excerpt(line: str | None) -> str:
        return "nothing" if line is None else f"“{line[start : start + EXCERPT_LENGTH].strip()}”"

    return f"{excerpt(has)} instead of {excerpt(had)}"
