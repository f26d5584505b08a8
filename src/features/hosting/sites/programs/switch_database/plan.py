"""Written by Nonet. What a switch moves. It is read and stored before the first change, for a run that has to go on later."""

import secrets
from dataclasses import asdict, dataclass, field, replace
from pathlib import Path
from typing import Any

from exact_dump.manifest import read_database_options
from exact_dump.stored_programs import Program, ProgramReader
from nonet.files import read_json, write_json
from nonet.mariadb import DatabaseError
from nonet.sql import quote_name, to_bytes, to_text
from .database import Database, is_version, match_table
from .events import EVENTS_FILE, dump_events
from .foreign_keys import ForeignKey, read_keys
from .sequence_defaults import SequenceDefault, read_defaults
from .stored_code import label, list_triggers

PLAN_FILE = "switch.json"
# Written by the importer: the keys of a loaded version that refer to other databases.
KEYS_FILE = "foreign_keys.json"


@dataclass(frozen=True)
class Request:
    live: str
    source: str
    kept: str
    source_state: Path
    kept_state: Path
    # Everything, if there is none.
    table: str | None


@dataclass(frozen=True)
class Part:
    """What leaves a database."""

    database: str
    collation: str
    comment: str
    # Also sequences.
    tables: list[str]
    # In an order in which they can be created.
    programs: list[Program]
    # Only those that cannot move with their table.
    keys: list[ForeignKey]
    defaults: list[SequenceDefault]
    # SQL for the client.
    events: str

    def list_programs(self, kind: str) -> list[Program]:
        """`kind` is `view`, `trigger` or `routine`."""
        return [one for one in self.programs if (one.kind if one.kind in ("view", "trigger") else "routine") == kind]

    def list_names(self) -> set[str]:
        return {*self.tables, *(view.name for view in self.list_programs("view"))}


@dataclass(frozen=True)
class Aside:
    """What a kept database cannot or must not hold. It goes live again with that database."""

    programs: list[Program] = field(default_factory=list)
    keys: list[ForeignKey] = field(default_factory=list)


@dataclass(frozen=True)
class Plan:
    kept: str
    table: str | None
    # Begins all temporary names.
    prefix: str
    old: Part
    new: Part
    # Of tables that stay where they are, and refer to one that moves.
    outer_keys: list[ForeignKey]
    # What `new` has although the source database lacks it.
    source_aside: Aside
    kept_aside: Aside = field(default_factory=Aside)
    # What was printed, once the switch is finished.
    report: str | None = None

    def fits(self, request: Request) -> bool:
        own = (self.old.database, self.new.database, self.kept, self.table)
        return own == (request.live, request.source, request.kept, request.table)


def save_plan(state: Path, plan: Plan) -> None:
    def encode(fields: list[tuple[str, Any]]) -> dict[str, Any]:
        return {name: to_text(value) if isinstance(value, bytes) else value for name, value in fields}

    write_json(state / PLAN_FILE, asdict(plan, dict_factory=encode))


def load_plan(state: Path) -> Plan | None:
    if not (state / PLAN_FILE).exists():
        return None
    stored = read_json(state / PLAN_FILE)
    try:
        for name, kind in (("old", Part), ("new", Part), ("source_aside", Aside), ("kept_aside", Aside)):
            stored[name] = kind(**{key: decode_field(key, value) for key, value in stored[name].items()})
        stored["outer_keys"] = decode_field("keys", stored["outer_keys"])
        return Plan(**stored)
    except (KeyError, TypeError):
        raise DatabaseError(f"its record {state / PLAN_FILE} is damaged") from None


def decode_field(name: str, value: Any) -> Any:
    if name == "programs":
        return [replace(Program(**one), statement=to_bytes(one["statement"])) for one in value]
    if name == "keys":
        return [ForeignKey(**one) for one in value]
    return [SequenceDefault(**one) for one in value] if name == "defaults" else value


def make_plan(request: Request, live: Database, source: Database) -> Plan:
    """Raises an error for a switch that cannot work."""
    databases = live.list_databases()
    if request.source not in databases:
        raise DatabaseError(f"there is no database {request.source}")
    if request.kept in databases and live.list_names(request.kept):
        raise DatabaseError(f"the database {request.kept}, which would keep what is replaced, has tables already")
    # The account of versions has no right to refer to the live tables.
    scanned = [name for name in databases if name == request.source or not is_version(name)]
    keys = [key for name in scanned for key in read_keys(live, name)]
    old, new = (read_part(live, owner, request.table, keys) for owner in (live, source))
    aside = read_aside(request, new)
    events_file = request.source_state / EVENTS_FILE
    events = to_text(events_file.read_bytes()) if request.table is None and events_file.exists() else ""
    new = replace(new, programs=new.programs + aside.programs, keys=new.keys + aside.keys, events=new.events + events)

    def is_moved(database: str, table: str) -> bool:
        return database in (request.live, request.source) and request.table in (None, table)

    outer_keys = [key for key in keys if is_moved(key.parent_database, key.parent) and not is_moved(key.database, key.table)]
    if request.table is not None:
        check_single_table(live, request.table, old, new)
    return Plan(request.kept, request.table, f"nonet_{secrets.token_hex(4)}", old, new, outer_keys, aside)


def read_part(live: Database, owner: Database, table: str | None, keys: list[ForeignKey]) -> Part:
    rest = f"FROM information_schema.tables WHERE {match_table(owner.name, table)} AND table_type <> 'TEMPORARY'"
    listed = sorted(live.session.select(["table_name", "table_type"], rest))
    tables = [name for name, kind in listed if kind != "VIEW"]
    reader = ProgramReader(owner.session, owner.name, None)
    triggers = [trigger for trigger in reader.read_triggers() if table in (None, trigger.table)]
    views = reader.read_views([name for name, kind in listed if kind == "VIEW"])
    programs = [*(reader.read_routines() if table is None else []), *views, *triggers]
    moved, with_triggers = set(tables), {trigger.table for trigger in triggers}

    def moves_along(key: ForeignKey) -> bool:
        """A table with triggers shares the live database with its counterpart for a while, and keys would clash there."""
        return table is None and key.parent_database == owner.name and key.parent in moved and key.table not in with_triggers

    cut = [key for key in keys if key.database == owner.name and key.table in moved and not moves_along(key)]
    defaults = [default for default in read_defaults(live, owner.name, table) if default.table in moved]
    events = dump_events(owner) if table is None and not is_version(owner.name) else b""
    _, collation, comment = read_database_options(owner.session)
    return Part(owner.name, collation, comment, tables, programs, cut, defaults, to_text(events))


def read_aside(request: Request, new: Part) -> Aside:
    """Returns what the importer or an earlier switch has set aside when it made the source, as far as it belongs to the part."""
    earlier = load_plan(request.source_state)
    if earlier is None:
        keys = decode_field("keys", read_json(request.source_state / KEYS_FILE).get("keys", []))
        return Aside([], [key for key in keys if key.table in new.tables])
    if earlier.report is None:
        raise DatabaseError(f"the switch that has kept {request.source} is not finished. Repeat the command that began it")
    present = {label(program) for program in new.programs}

    def belongs(program: Program) -> bool:
        if program.kind == "trigger":
            return program.table in new.tables
        if program.kind == "view":
            return request.table in (None, program.name) and program.name not in new.tables
        return request.table is None

    programs = [one for one in earlier.kept_aside.programs if belongs(one) and label(one) not in present]
    return Aside(programs, [key for key in earlier.kept_aside.keys if key.table in new.tables])


def check_single_table(live: Database, table: str, old: Part, new: Part) -> None:
    name = quote_name(table)
    if not old.list_names() and not new.list_names():
        raise DatabaseError(f"neither {old.database} nor {new.database} has a table {name}")
    live_triggers = list_triggers(live)
    for trigger in new.list_programs("trigger"):
        if (other := live_triggers.get(trigger.name, table)) != table:
            raise DatabaseError(f"table {name} has a {label(trigger)}, and so has the live table {quote_name(other)}. Drop that one first")
    needed = {sequence for default in new.defaults for sequence in default.list_sequences()}
    for sequence in sorted(needed - live.list_names(live.name)):
        raise DatabaseError(f"table {name} needs the sequence {quote_name(sequence)}, which the live database lacks. Restore that first")
