"""Written by Nonet. Takes foreign keys off tables, and puts them back.

A key follows a renamed table at either end, and its name is unique in its database.
"""

from collections.abc import Iterable
from dataclasses import dataclass, replace

from nonet.mariadb import DatabaseError
from nonet.sql import quote_name, quote_text
from .database import Database, is_refusal, match_table


@dataclass(frozen=True)
class ForeignKey:
    database: str
    table: str
    name: str
    columns: list[str]
    parent_database: str
    parent: str
    parent_columns: list[str]
    # `ON DELETE CASCADE`
    rules: str

    def label(self) -> str:
        return f"foreign key {quote_name(self.name)} of table {quote_name(self.table)}"

    def move(self, database: str) -> "ForeignKey":
        """Returns it for its table in another database. A parent beside the table is the one beside it there."""
        is_beside = self.parent_database == self.database
        return replace(self, database=database, parent_database=database if is_beside else self.parent_database)

    def render(self) -> str:
        own, others = (", ".join(map(quote_name, names)) for names in (self.columns, self.parent_columns))
        parent = quote_name(self.parent_database, self.parent)
        return f"CONSTRAINT {quote_name(self.name)} FOREIGN KEY ({own}) REFERENCES {parent} ({others}) {self.rules}"


def read_keys(live: Database, database: str, table: str | None = None) -> list[ForeignKey]:
    fields = ["table_name", "constraint_name", "unique_constraint_schema", "referenced_table_name", "delete_rule", "update_rule"]
    rest = f"FROM information_schema.referential_constraints WHERE {match_table(database, table, 'constraint_schema')}"
    keys = {}
    for child, name, parent_database, parent, *actions in live.session.select(fields, rest):
        rules = [f"ON {change} {action}" for change, action in zip(("DELETE", "UPDATE"), actions) if action != "RESTRICT"]
        keys[child, name] = ForeignKey(database, child, name, [], parent_database, parent, [], " ".join(rules))
    if not keys:
        return []
    rest = f"""FROM information_schema.key_column_usage WHERE {match_table(database, table)}
      AND referenced_table_name IS NOT NULL ORDER BY ordinal_position"""
    fields = ["table_name", "constraint_name", "column_name", "referenced_column_name"]
    for child, name, column, parent_column in live.session.select(fields, rest):
        if key := keys.get((child, name)):
            key.columns.append(column)
            key.parent_columns.append(parent_column)
    return list(keys.values())


def group_by_table(keys: Iterable[ForeignKey]) -> dict[tuple[str, str], list[ForeignKey]]:
    groups: dict[tuple[str, str], list[ForeignKey]] = {}
    for key in keys:
        groups.setdefault((key.database, key.table), []).append(key)
    return groups


def drop_keys(live: Database, keys: Iterable[ForeignKey]) -> None:
    for table, own in group_by_table(keys).items():
        clauses = [f"DROP FOREIGN KEY {quote_name(key.name)}" for key in own]
        live.change(f"ALTER TABLE {quote_name(*table)} {', '.join(clauses)}")


def add_keys(live: Database, keys: Iterable[ForeignKey]) -> list[tuple[ForeignKey, DatabaseError]]:
    """Adds those that are missing, and returns those that the server refuses."""
    refused = []
    for table, own in group_by_table(keys).items():
        present = {key.name for key in read_keys(live, *table)}
        missing = [key for key in own if key.name not in present]
        if not missing or try_adding(live, missing) is None:
            continue
        refused += [(key, error) for key in missing if (error := try_adding(live, [key]))]
    return refused


def try_adding(live: Database, keys: list[ForeignKey]) -> DatabaseError | None:
    """Adds keys of one table."""
    database, table = keys[0].database, keys[0].table
    rest = f"""FROM information_schema.statistics WHERE {match_table(database, table)} AND non_unique AND seq_in_index = 1
      AND index_type = 'BTREE' AND column_name IN ({', '.join(quote_text(key.columns[0]) for key in keys)})"""
    # The server would replace an index that it once made for a key, but not after somebody has given that a name.
    indexes = [quote_name(name) for [name] in live.session.select(["index_name"], rest)]
    clauses = [f"RENAME INDEX {name} TO {name}" for name in indexes] + [f"ADD {key.render()}" for key in keys]
    try:
        live.change(f"ALTER TABLE {quote_name(database, table)} {', '.join(clauses)}")
    except DatabaseError as error:
        if not is_refusal(error):
            raise
        return error
    return None


def require_fit(live: Database, key: ForeignKey, parent_database: str, probe: tuple[str, str]) -> None:
    """Tries with an empty table like its own whether a key can refer to the parent that is about to go live."""
    live.change(f"CREATE TABLE {quote_name(*probe)} LIKE {quote_name(key.database, key.table)}")
    error = try_adding(live, [replace(key, database=probe[0], table=probe[1], parent_database=parent_database)])
    live.change(f"DROP TABLE {quote_name(*probe)}")
    if error is not None:
        columns = ", ".join(map(quote_name, key.parent_columns))
        raise DatabaseError(
            f"{key.label()} in {key.database} does not fit the new table {quote_name(key.parent)}, which has no index on "
            f"{columns} of the same type. Drop that key first"
        )
