"""Written by Nonet. The steps of a switch.

One RENAME TABLE replaces the old tables with the new ones. It also renames an empty table in the kept database, so the
server itself tells whether it has happened. A run that finds it has not takes all preparations back and begins anew;
otherwise it repeats the steps after it, each of which may be repeated.

No table with triggers can move to another database. So a new one comes into the live database beforehand, under a
temporary name, and gets its triggers under temporary names; and an old one stays there until it has lost its own.
"""

from dataclasses import replace
from enum import Enum

from exact_dump.stored_programs import Program
from nonet.files import replace_file, sync_path
from nonet.mariadb import DatabaseError
from nonet.sql import quote_name, quote_text, to_bytes
from .database import PATIENCE_SECONDS, Database, is_version
from .events import EVENTS_FILE, create_events, drop_events
from .foreign_keys import add_keys, drop_keys, group_by_table, require_fit
from .plan import PLAN_FILE, Aside, Part, Plan, Request, load_plan, make_plan, save_plan
from .sequence_defaults import point_defaults
from .stored_code import create_program, disguise_trigger, drop_program, label, list_triggers, reveal_trigger, try_creating

# A card has no room for more.
NAMED_AT_MOST = 10


class State(Enum):
    """What to tell people after a failure."""

    UNTOUCHED = "The live database is as it was."
    UNKNOWN = "The live database has either all old tables or all new ones, but may lack foreign keys. Repeat the command to finish."
    SWITCHED = "The new tables are live, but foreign keys, views, routines or events may be missing. Repeat the command to finish."


class Switch:
    def __init__(self, request: Request) -> None:
        self.request = request
        self.live, self.source, self.kept = Database(request.live), Database(request.source), Database(request.kept)
        self.state = State.UNTOUCHED

    def close(self) -> None:
        for database in (self.live, self.source, self.kept):
            database.close()

    def run(self) -> str:
        request = self.request
        if len({request.live, request.source, request.kept}) < 3 or request.source_state == request.kept_state:
            raise DatabaseError("the live, the source and the kept database must differ, and so must their folders")
        if (request.kept_state / PLAN_FILE).exists():
            self.state = State.UNKNOWN
        self.wait_for_other_run()
        plan = load_plan(request.kept_state)
        if plan is not None and not plan.fits(request):
            self.state = State.UNTOUCHED
            raise DatabaseError(f"{request.kept_state} belongs to another switch")
        if plan is not None and plan.report is None and not Steps(self, plan).has_switched():
            self.take_back(plan)
            plan = None
        if plan is None:
            plan = self.begin()
        self.state = State.SWITCHED
        steps = Steps(self, plan)
        if plan.report is None:
            plan = steps.finish()
            save_plan(request.kept_state, plan)
        self.live.change(f"DROP TABLE IF EXISTS {quote_name(*steps.switched_mark)}")
        return plan.report or ""

    def wait_for_other_run(self) -> None:
        """The server may still be at the last statement of a run that was killed."""
        name = quote_text(f"nonet switch {self.live.name}")
        if self.live.session.select_value(f"GET_LOCK({name}, {4 * PATIENCE_SECONDS})") != "1":
            raise DatabaseError("another switch of this database is still running")

    def begin(self) -> Plan:
        """Returns once the new tables are live."""
        plan = make_plan(self.request, self.live, self.source)
        state = self.request.kept_state
        state.mkdir(parents=True, exist_ok=True)
        sync_path(state.parent)
        if plan.table is None:
            replace_file(state / EVENTS_FILE, to_bytes(plan.old.events))
        save_plan(state, plan)
        self.state = State.UNKNOWN
        steps = Steps(self, plan)
        try:
            steps.prepare()
            steps.exchange()
        except DatabaseError as error:
            try:
                if not steps.has_switched():
                    self.take_back(plan)
            except DatabaseError:
                pass
            raise error
        return plan

    def take_back(self, plan: Plan) -> None:
        Steps(self, plan).take_back()
        (self.request.kept_state / PLAN_FILE).unlink()
        sync_path(self.request.kept_state)
        self.state = State.UNTOUCHED


class Steps:
    def __init__(self, switch: Switch, plan: Plan) -> None:
        self.live, self.source, self.kept = switch.live, switch.source, switch.kept
        self.plan, self.old, self.new = plan, plan.old, plan.new
        self.waiting_mark = (plan.kept, f"{plan.prefix}_waiting")
        self.switched_mark = (plan.kept, f"{plan.prefix}_switched")
        # The temporary names in the live database, by the real ones.
        self.arriving = self.name_temporarily("new", {trigger.table or "" for trigger in plan.new.list_programs("trigger")})
        self.leaving = self.name_temporarily("old", {trigger.table or "" for trigger in plan.old.list_programs("trigger")})
        self.displaced_views = self.name_temporarily("view", {view.name for view in plan.old.list_programs("view")} & {*plan.new.tables})
        self.disguises = self.name_temporarily("trigger", {trigger.name for trigger in plan.new.list_programs("trigger")})
        # A default can only name a sequence that exists, so those that the live database lacks come first.
        needed = {name for default in plan.new.defaults for name in default.list_sequences()}
        self.early = {name: name for name in sorted(needed.intersection(plan.new.tables) - plan.old.list_names())}
        # What was left out, with the reason.
        self.refusals: list[str] = []

    def name_temporarily(self, kind: str, names: set[str]) -> dict[str, str]:
        return {name: f"{self.plan.prefix}_{kind}_{number}" for number, name in enumerate(sorted(names))}

    def has_switched(self) -> bool:
        return self.switched_mark[1] in self.live.list_names(self.kept.name)

    def prepare(self) -> None:
        """Does all that visitors do not notice."""
        live, source, new = self.live, self.source, self.new
        options = f"COLLATE {self.old.collation} COMMENT {quote_text(self.old.comment)}"
        live.change(f"CREATE DATABASE IF NOT EXISTS {quote_name(self.kept.name)} {options}")
        live.change(f"CREATE TABLE {quote_name(*self.waiting_mark)} (n INT PRIMARY KEY) ENGINE = InnoDB")
        for key in self.plan.outer_keys:
            if key.parent_database == live.name and key.parent in new.tables:
                require_fit(live, key, source.name, (self.kept.name, f"{self.plan.prefix}_probe"))
        drop_keys(live, [key for key in new.keys if key not in self.plan.source_aside.keys])
        drop_keys(live, [key for key in self.plan.outer_keys if key.parent_database == source.name])
        self.bring_in(self.early)
        point_defaults(live, new.defaults, source.name, live.name)
        # The new triggers may call them from the first moment.
        for routine in list_only_in(new, self.old, "routine"):
            create_program(live, routine)
        for trigger in new.list_programs("trigger"):
            drop_program(source, trigger)
        self.bring_in(self.arriving)
        for trigger in new.list_programs("trigger"):
            create_program(live, disguise_trigger(trigger, self.disguises[trigger.name], self.arriving[trigger.table or ""]))
        live.set_options(self.old.collation)

    def bring_in(self, names: dict[str, str]) -> None:
        if names:
            self.live.rename([((self.source.name, name), (self.live.name, there)) for name, there in names.items()])

    def exchange(self) -> None:
        live, source, kept = self.live.name, self.source.name, self.kept.name
        keys = [key for key in self.plan.outer_keys if key.parent_database == live] + self.old.keys
        if keys:
            # Long transactions have to end before the keys are gone, and not while they are.
            tables = {*group_by_table(keys), *((live, name) for name in self.old.tables)}
            self.live.change("LOCK TABLES " + ", ".join(f"{quote_name(*table)} WRITE" for table in sorted(tables)))
            self.live.session.query("UNLOCK TABLES")
            drop_keys(self.live, keys)
        leaving, arriving = self.leaving, self.arriving
        moves = [((live, name), (live, leaving[name]) if name in leaving else (kept, name)) for name in self.old.tables]
        moves += [((live, name), (live, temporary)) for name, temporary in self.displaced_views.items()]
        later = [name for name in self.new.tables if name not in self.early]
        moves += [((live, arriving[name]) if name in arriving else (source, name), (live, name)) for name in later]
        self.live.rename([*moves, (self.waiting_mark, self.switched_mark)])

    def take_back(self) -> None:
        """Undoes `prepare`, and `exchange` up to its RENAME TABLE, however far they have come."""
        live, source, new, aside = self.live, self.source, self.new, self.plan.source_aside
        refused = add_keys(live, [key for key in self.plan.outer_keys if key.parent_database == live.name] + self.old.keys)
        for key, error in refused:
            raise DatabaseError(f"{key.label()} cannot be put back: {error}")
        live.set_options(self.old.collation)
        for routine in list_only_in(new, self.old, "routine"):
            drop_program(live, routine)
        self.send_away(self.arriving | self.early, source)
        point_defaults(live, new.defaults, source.name, source.name)
        outer_keys = [key for key in self.plan.outer_keys if key.parent_database == source.name]
        add_keys(live, [key for key in new.keys if key not in aside.keys] + outer_keys)
        for trigger in new.list_programs("trigger"):
            if trigger not in aside.programs:
                create_program(source, trigger)
        source.set_options(new.collation)
        live.change(f"DROP DATABASE IF EXISTS {quote_name(self.kept.name)}")

    def send_away(self, temporary_names: dict[str, str], target: Database) -> None:
        """Moves tables out of the live database that are still there under a temporary name, without their triggers."""
        live = self.live
        present = live.list_names(live.name) & set(temporary_names.values())
        if not present:
            return
        for trigger, table in list_triggers(live).items():
            if table in present:
                live.change(f"DROP TRIGGER {quote_name(trigger)}")
        live.rename([((live.name, now), (target.name, name)) for name, now in temporary_names.items() if now in present])

    def finish(self) -> Plan:
        """Returns the plan with its results. What visitors would miss most comes first."""
        live, is_whole = self.live, self.plan.table is None
        keys = [key.move(live.name) for key in self.new.keys] + self.plan.outer_keys
        self.refusals += [f"{key.label()}: {error}" for key, error in add_keys(live, keys)]
        if is_whole:
            drop_events(live)
        self.replace_routines_and_views()
        self.send_away(self.leaving, self.kept)
        self.reveal_triggers()
        final = self.new if is_whole else self.old
        live.set_options(final.collation, final.comment if is_whole else None)
        aside = self.complete_kept()
        self.clear_source()
        self.refusals += create_events(live, to_bytes(self.new.events))
        return replace(self.plan, kept_aside=aside, report=self.describe(aside))

    def replace_routines_and_views(self) -> None:
        for routine in list_only_in(self.old, self.new, "routine"):
            drop_program(self.live, routine)
        for routine in self.new.list_programs("routine"):
            create_program(self.live, routine)
        for view, error in try_creating(self.live, self.new.list_programs("view")):
            self.refusals.append(str(error))
            drop_program(self.live, view)
        for view in list_only_in(self.old, self.new, "view"):
            drop_program(self.live, replace(view, name=self.displaced_views.get(view.name, view.name)))

    def reveal_triggers(self) -> None:
        present = list_triggers(self.live) if self.disguises else {}
        for trigger in self.new.list_programs("trigger"):
            if self.disguises[trigger.name] in present:
                reveal_trigger(self.live, trigger, self.disguises[trigger.name], trigger.name in present)

    def complete_kept(self) -> Aside:
        """Gives the kept tables what they had, but nothing that ties them to another database."""
        live, kept, old = self.live, self.kept, self.old
        if self.plan.table is not None:
            for name in sorted({name for default in old.defaults for name in default.list_sequences()}):
                live.change(f"CREATE SEQUENCE IF NOT EXISTS {quote_name(kept.name, name)}")
        point_defaults(live, old.defaults, kept.name, kept.name)
        keys = [key.move(kept.name) for key in old.keys]
        refused_keys = [key for key, _ in add_keys(live, [key for key in keys if key.parent_database == kept.name])]
        refused_programs = [program for program, _ in try_creating(kept, old.programs)]
        kept.set_options(old.collation, old.comment)
        return Aside(refused_programs, [key for key in keys if key.parent_database != kept.name] + refused_keys)

    def clear_source(self) -> None:
        if self.source.name not in self.live.list_databases():
            return
        for program in self.new.list_programs("routine") + self.new.list_programs("view"):
            drop_program(self.source, program)
        if self.plan.table is None and not is_version(self.source.name):
            drop_events(self.source)

    def describe(self, aside: Aside) -> str:
        sentences = [self.describe_move()]
        if self.refusals:
            sentences.append(f"Left out, because MariaDB refused: {shorten(self.refusals, '; ')}.")
        if aside.programs:
            names = shorten([label(program) for program in aside.programs], ", ")
            sentences.append(f"The kept database cannot hold {names}; an undo creates that again.")
        return " ".join(sentences)

    def describe_move(self) -> str:
        old, new = len(self.old.list_names()), len(self.new.list_names())
        if self.plan.table is None:
            return f"The live database now has {count_tables(new)}. It had {count_tables(old)}, and all of that is kept."
        name = f"Table {quote_name(self.plan.table)}"
        if not new:
            return f"{name} was moved out of the live database, and is kept."
        return f"{name} was replaced, and the one from before is kept." if old else f"{name} was added to the live database."


def list_only_in(part: Part, other: Part, kind: str) -> list[Program]:
    """Returns the views or routines of a part that the other lacks. The names of routines have no case."""

    def identify(program: Program) -> tuple[str, str]:
        return program.kind, program.name if kind == "view" else program.name.lower()

    others = {identify(program) for program in other.list_programs(kind)}
    return [program for program in part.list_programs(kind) if identify(program) not in others]


def count_tables(count: int) -> str:
    return "1 table" if count == 1 else f"{count:,} tables"


def shorten(items: list[str], separator: str) -> str:
    more = len(items) - NAMED_AT_MOST
    return separator.join(items if more <= 0 else [*items[:NAMED_AT_MOST], f"and {more} more"])
