"""Written by Nonet. Reads the definitions of tables and sequences, with the values that SHOW CREATE TABLE loses."""

import re
from dataclasses import dataclass

from nonet.columns import Column, select_columns
from nonet.mariadb import DatabaseError, Server
from nonet.session import Session
from nonet.sql import quote_bytes, quote_name, quote_text, to_bytes
from .sql_text import IDENTIFIER, STRING, remove_database

# Their rows are those of other tables or servers.
ENGINES_WITHOUT_ROWS = {"MRG_MyISAM", "FEDERATED", "SPIDER", "CONNECT", "OQGRAPH", "SPHINX"}
COUNTER = re.compile(rb"(\n\) ENGINE=\w+) AUTO_INCREMENT=(\d+)")


@dataclass(frozen=True)
class Listed:
    """A table, view or sequence as information_schema lists it."""

    name: str
    type: str
    engine: str
    comment: str


@dataclass(frozen=True)
class Table:
    name: str
    engine: str
    is_versioned: bool
    columns: list[Column]
    statement: bytes

    def has_own_rows(self) -> bool:
        return self.engine not in ENGINES_WITHOUT_ROWS

    def find_period(self) -> tuple[str, str] | None:
        """Returns the columns between which a row was current; `None` where no history can be inserted."""
        if not self.is_versioned:
            return None
        named = {column.generation: column for column in self.columns}
        if "ROW START" not in named:
            return ("row_start", "row_end")
        if named["ROW START"].type != "timestamp":
            return None
        return (named["ROW START"].name, named["ROW END"].name)


def open_session(server: Server, database: str | None, *options: str) -> Session:
    """Its values come as the bytes that the server has, whatever the settings of that."""
    session = Session(server, "--raw", *options, *([] if database is None else [f"--database={database}"]))
    session.query("""SET character_set_results = binary, sql_mode = '', time_zone = '+00:00',
      sql_quote_show_create = 1, net_write_timeout = 86400, wait_timeout = 86400""")
    return session


def list_tables(session: Session, only: str | None = None) -> list[Listed]:
    rest = "FROM information_schema.tables WHERE table_schema = DATABASE() AND table_type <> 'TEMPORARY'"
    if only is not None:
        rest += f" AND table_name = {quote_text(only)} AND BINARY table_name = {quote_text(only)}"
    # For the format, the server opens each table. One that it cannot open has no engine, and the reason as comment.
    rows = session.select(["table_name", "table_type", "engine", "table_comment", "row_format"], rest)
    return [Listed(name, kind, engine, comment) for name, kind, engine, comment, _ in sorted(rows)]


def show_create(session: Session, kind: str, name: str) -> bytes:
    return session.query(f"SHOW CREATE {kind} {quote_name(name)}")[len(to_bytes(name)) + 1 :]


def read_columns(session: Session, table: str) -> list[Column]:
    name = quote_text(table)
    return select_columns(session, f"WHERE table_schema = DATABASE() AND table_name = {name} AND BINARY table_name = {name}")


def read_table(session: Session, database: str, listed: Listed) -> Table:
    statement = remove_database(show_create(session, "TABLE", listed.name), database)
    columns = read_columns(session, listed.name)
    for column in columns:
        statement = repair_column(session, listed.name, column, statement)
    return Table(listed.name, listed.engine, listed.type == "SYSTEM VERSIONED", columns, statement)


def repair_column(session: Session, table: str, column: Column, statement: bytes) -> bytes:
    """The server prints `?` for emoji and bytes in labels and defaults, and six digits of a FLOAT."""
    has_lost_labels = column.type in ("enum", "set") and may_be_lossy(column, column.full_type)
    has_lost_default = may_have_lost_default(column)
    if not has_lost_labels and not has_lost_default:
        return statement
    start = re.escape(to_bytes(f"\n  {quote_name(column.name)} "))
    found = re.search(rb"%s((?:%s|%s|[^\n'`])*)" % (start, STRING, IDENTIFIER), statement, re.DOTALL)
    if found is None:
        raise DatabaseError(f"the definition of table {quote_name(table)} lacks its column {quote_name(column.name)}.")
    line = found[1]
    if has_lost_labels:
        line = repair_labels(session, table, column, line)
    if has_lost_default:
        line = repair_default(session, table, column, line)
    return statement[: found.start(1)] + line + statement[found.end(1) :]


def may_be_lossy(column: Column, printed: str) -> bool:
    """Whether a printed text may stand for other bytes. Several characters of some charsets are one in Unicode."""
    is_unambiguous = column.charset.startswith("utf") or column.charset == "latin1"
    return "?" in printed or not (is_unambiguous or printed.isascii())


def may_have_lost_default(column: Column) -> bool:
    if column.type == "float":
        return re.fullmatch(r"-?[\d.]+(?:e[-+]?\d+)?", column.default) is not None and column.default != "0"
    # Defaults of TEXT and BLOB are expressions, which the server keeps as they were typed.
    is_stored = column.type in ("char", "varchar", "binary", "varbinary", "enum", "set")
    return is_stored and column.default.startswith("'") and may_be_lossy(column, column.default)


def repair_labels(session: Session, table: str, column: Column, line: bytes) -> bytes:
    listed = re.match(rb"(\w+\()((?:%s,?)+)" % STRING, line, re.DOTALL)
    if listed is None:
        # Newer servers print them in hexadecimal themselves.
        return line
    labels: list[bytes] = re.findall(STRING, listed[2], re.DOTALL)
    numbers = [1 << index if column.type == "set" else index + 1 for index in range(len(labels))]
    statements = "".join(f"SET label = {number}; SELECT CONCAT('x', HEX(label)); " for number in numbers)
    declaration = f"DECLARE label TYPE OF {quote_name(table)}.{quote_name(column.name)};"
    answers = session.query(f"BEGIN NOT ATOMIC {declaration} {statements}END").decode().splitlines()
    repaired = [
        to_bytes(f"X'{answer[1:]}'") if may_be_lossy(column, label.decode(errors="replace")) else label
        for label, answer in zip(labels, answers, strict=True)
    ]
    return listed[1] + b",".join(repaired) + line[listed.end() :]


def repair_default(session: Session, table: str, column: Column, line: bytes) -> bytes:
    default = f"CAST(DEFAULT({quote_name(column.name)}) AS {'DOUBLE' if column.type == 'float' else 'BINARY'})"
    # The table may have no row to select it with, but a constant condition is evaluated even then.
    session.query("SET @default = NULL")
    session.query(f"SELECT 1 FROM {quote_name(table)} WHERE (@default := HEX(CONCAT({default}))) = 'never'")
    [[value, is_missing]] = session.select_bytes(["UNHEX(@default)", "@default IS NULL"])
    if is_missing == b"1":
        raise DatabaseError(f"the server does not tell the default of column {quote_name(column.name)}.")
    literal = value if column.type == "float" else to_bytes(quote_bytes(value))
    pattern = rb"\A((?:%s|[^'])*? DEFAULT )(?:[xX]?%s|[-+.\de]+)" % (STRING, STRING)
    return re.sub(pattern, lambda found: found[1] + literal, line, flags=re.DOTALL)


def read_counter(statement: bytes) -> int:
    """Returns the next value of AUTO_INCREMENT."""
    found = COUNTER.search(statement)
    return 1 if found is None else int(found[2])


def list_comparable_lines(statement: bytes) -> list[bytes]:
    """Returns the lines of a table's definition without what differs between equal tables.

    The server sorts keys when it creates a table, but not at each ALTER TABLE; and it marks columns of old formats.
    """
    plain = COUNTER.sub(rb"\1", statement).replace(b" /* mariadb-5.3 */", b"")
    lines = [line.removesuffix(b",") for line in plain.split(b"\n")]
    is_key = re.compile(rb"  (?:\w+ )?(?:KEY|CONSTRAINT) ").match
    return [line for line in lines if not is_key(line)] + sorted(line for line in lines if is_key(line))


def read_position(session: Session, sequence: str) -> str:
    """Returns the only row of a sequence, as values for INSERT."""
    return session.query(f"SELECT * FROM {quote_name(sequence)}").decode().replace("\t", ",")
