"""Written by Nonet. The default of a column names a sequence with its database, and keeps that name when the table moves."""

import re
from dataclasses import dataclass

from exact_dump.sql_text import IDENTIFIER, STRING
from nonet.sql import quote_name, to_bytes, to_text
from .database import Database, match_table

CALL = re.compile(rb"\b((?:next|last|set)val\()(%s)\.(%s)|%s|%s" % (IDENTIFIER, IDENTIFIER, IDENTIFIER, STRING), re.DOTALL)


@dataclass(frozen=True)
class SequenceDefault:
    database: str
    table: str
    column: str
    expression: str

    def list_sequences(self) -> set[str]:
        """Returns those that it uses beside its table."""
        calls = [found for found in CALL.finditer(to_bytes(self.expression)) if self.is_own(found)]
        return {to_text(found[3][1:-1].replace(b"``", b"`")) for found in calls}

    def is_own(self, call: re.Match[bytes]) -> bool:
        return call[2] == to_bytes(quote_name(self.database))

    def render(self, database: str) -> str:
        """Returns the expression with the sequences of another database."""
        name = to_bytes(quote_name(database))
        moved = CALL.sub(lambda call: call[1] + name + b"." + call[3] if self.is_own(call) else call[0], to_bytes(self.expression))
        return to_text(moved)


def read_defaults(live: Database, database: str, table: str | None) -> list[SequenceDefault]:
    rest = f"FROM information_schema.columns WHERE {match_table(database, table)} AND column_default LIKE '%val(`%'"
    found = [SequenceDefault(database, *row) for row in live.session.select(["table_name", "column_name", "column_default"], rest)]
    return [default for default in found if default.list_sequences()]


def point_defaults(live: Database, defaults: list[SequenceDefault], tables_in: str, sequences_in: str) -> None:
    """Has columns use the sequences of a database, where that has them."""
    names = live.list_names(sequences_in) if defaults else set()
    clauses: dict[str, list[str]] = {}
    for default in defaults:
        if default.list_sequences() <= names:
            clause = f"ALTER COLUMN {quote_name(default.column)} SET DEFAULT ({default.render(sequences_in)})"
            clauses.setdefault(default.table, []).append(clause)
    for table, own in clauses.items():
        live.change(f"ALTER TABLE {quote_name(tables_in, table)} {', '.join(own)}")
