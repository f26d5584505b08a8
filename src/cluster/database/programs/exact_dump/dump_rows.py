"""Written by Nonet. Prints the rows of a table as INSERT statements.

The server writes the literals and adds up the checksums in one statement. So both are of the same rows, also where
a table knows no transactions and is written to.
"""

import re
from collections.abc import Iterator
from typing import IO

from nonet.checksums import DECLARE_CRC, is_negative_zero
from nonet.columns import EXACT_NUMBER_TYPES, LONG_TYPES, SHORT_STRING_TYPES, Column
from nonet.mariadb import DatabaseError
from nonet.session import Session
from nonet.sql import quote_name, to_bytes
from .table_checksums import END_OF_TIME, MODULUS, Checksums, hash_row, select_all_rows, select_bytes_of
from .table_definitions import Table

# A row with more in TEXT and BLOB columns is sent in pieces: as one statement it may exceed max_allowed_packet.
LONG_ROW_BYTES = 2 << 20
PIECE_BYTES = 2 << 20
# QUOTE() escapes this byte, so it is in no literal. It ends each row; a long row goes on with `L` and its lengths.
ROW_END = b"\x1a"
LONG_ROW_END = ROW_END + b"L"
# Others take different letters for the same, such as `i` and `y` in Lithuanian.
PLAIN_COLLATION = re.compile(r"latin1_swedish_ci|utf8mb[34]_(?:bin|(?:general|unicode|unicode_520|uca1400_ai)_ci)")


def write_literal(column: Column, is_hiding: bool) -> str:
    """Returns SQL that computes the literal of a value."""
    name = quote_name(column.name)
    if column.type in LONG_TYPES or column.type in SHORT_STRING_TYPES:
        return write_string(column, select_bytes_of(column, is_hiding))
    if column.type in EXACT_NUMBER_TYPES:
        return f"IFNULL({name}, 'NULL')"
    if column.type == "float":
        # A FLOAT is printed with six digits, and becomes -0 only by underflow.
        return f"IFNULL(IF({is_negative_zero(name)}, '-1e-300', CAST({name} AS DOUBLE)), 'NULL')"
    if column.type == "double":
        return f"IFNULL(CAST({name} AS DOUBLE), 'NULL')"
    if column.type in ("enum", "set") and has_plain_labels(column):
        return f"IF({name} + 0 = 0, '0', QUOTE(CAST({name} AS BINARY)))"
    if column.type in ("enum", "set", "bit"):
        return f"IFNULL(CAST({name} AS UNSIGNED), 'NULL')"
    return f"QUOTE(CAST({name} AS CHAR))"


def write_string(column: Column, data: str) -> str:
    if column.charset in ("utf8mb3", "utf8mb4"):
        return f"QUOTE({data})"
    if column.charset == "latin1":
        return f"QUOTE(CAST(CONVERT(CONVERT({data} USING latin1) USING utf8mb4) AS BINARY))"
    # Other charsets have bytes that do not come back from Unicode.
    return f"IFNULL(CONCAT('X''', HEX({data}), ''''), 'NULL')"


def has_plain_labels(column: Column) -> bool:
    """Whether a label tells which one is meant. Otherwise its number is written, which people cannot read."""
    if PLAIN_COLLATION.fullmatch(column.collation) is None:
        return False
    listed = re.fullmatch(r"\w+\('([-\w]+(?:','[-\w]+)*)'\)", column.full_type, re.ASCII)
    labels = [] if listed is None else listed[1].lower().split("','")
    return labels != [] and len(set(labels)) == len(labels)


def join_literals(literals: list[str]) -> str:
    return "''" if not literals else f"CONCAT_WS(_binary',', {', '.join(literals)})"


class RowDump:
    def __init__(self, table: Table, is_hiding: bool, output: IO[bytes], where: str = "TRUE") -> None:
        self.table = table
        self.where = where
        self.is_hiding = is_hiding
        self.output = output
        self.columns = [column for column in table.columns if column.generation == ""]
        self.long_columns = [column for column in self.columns if column.type in LONG_TYPES]
        names = [*(column.name for column in self.columns), *(table.find_period() or ())]
        self.head = to_bytes(f"INSERT INTO {quote_name(table.name)} ({', '.join(map(quote_name, names))}) VALUES\n")
        # The client prints a tab before each further column, and those are empty unless the row is long.
        self.short_row_end = ROW_END + b"\t" * len(self.long_columns) + b"\n"
        self.chunks: Iterator[bytes] = iter(())
        self.pending = b""
        self.rows = 0

    def run(self, session: Session) -> Checksums:
        session.query(f"{DECLARE_CRC}, @values = 0, @generated = 0")
        session.send(self.write_query())
        self.chunks = session.receive()
        for chunk in self.chunks:
            self.pending += chunk
            while LONG_ROW_END in self.pending:
                self.print_short_rows(self.pending.index(LONG_ROW_END))
                self.print_long_row()
            self.print_short_rows(len(self.pending))
        if self.pending != b"":
            raise DatabaseError("the server sent a row that is not complete.")
        [[values, generated]] = session.select(["@values", "@generated"])
        return Checksums(self.rows, int(values), int(generated))

    def write_query(self) -> str:
        hashes = zip(("@values", "@generated"), hash_row(self.table, self.is_hiding))
        sums = [f"LEFT({total} := ({total} + {one}) & {MODULUS - 1}, 0)" for total, one in hashes if one != "0"]
        row = f"CONCAT('(', {join_literals(self.list_literals(is_long=False))}, ')', X'{ROW_END.hex()}')"
        further = []
        if self.long_columns:
            lengths = [f"IFNULL(LENGTH({quote_name(column.name)}), 0)" for column in self.long_columns]
            is_long = f"{' + '.join(lengths)} > {LONG_ROW_BYTES}"
            literals = join_literals(self.list_literals(is_long=True))
            long_row = f"CONCAT('(', {literals}, ')', X'{LONG_ROW_END.hex()}', {join_literals(lengths)})"
            row = f"IF({is_long}, {long_row}, {row})"
            for column in self.long_columns:
                further.append(f"IF({is_long}, IFNULL({select_bytes_of(column, self.is_hiding)}, ''), '')")
        selected = [f"CONCAT({', '.join([*sums, row])})", *further]
        return f"SELECT SQL_NO_CACHE {', '.join(selected)} {select_all_rows(self.table)} WHERE {self.where}"

    def list_literals(self, is_long: bool) -> list[str]:
        literals = []
        for column in self.columns:
            if is_long and column in self.long_columns:
                variable = f"@nonet_value_{self.long_columns.index(column)}"
                literals.append(f"IF({quote_name(column.name)} IS NULL, 'NULL', '{variable}')")
            else:
                literals.append(write_literal(column, self.is_hiding))
        period = self.table.find_period()
        if period is not None:
            start, end = map(quote_name, period)
            literals += [f"QUOTE({start})", f"IF({end} IN {END_OF_TIME}, 'DEFAULT', QUOTE({end}))"]
        return literals

    def print_short_rows(self, limit: int) -> None:
        """Prints the whole rows that are pending before `limit` as one statement, each row on a line."""
        end = self.pending.rfind(self.short_row_end, 0, limit)
        if end < 0:
            return
        rows = self.pending[:end].replace(self.short_row_end, ROW_END)
        self.pending = self.pending[end + len(self.short_row_end) :]
        self.print_statement(rows)

    def print_statement(self, rows: bytes) -> None:
        self.rows += rows.count(ROW_END) + 1
        lines = rows.replace(b"\n", b"\\n").replace(b"\r", b"\\r").replace(ROW_END, b",\n")
        self.output.writelines([self.head, lines, b";\n"])

    def print_long_row(self) -> None:
        row, self.pending = self.pending.split(LONG_ROW_END, 1)
        while b"\t" not in self.pending:
            self.receive_more()
        lengths, self.pending = self.pending.split(b"\t", 1)
        for index, length in enumerate(map(int, lengths.split(b","))):
            variable = b"@nonet_value_%d" % index
            self.output.write(b"SET %s = X'';\n" % variable)
            for start in range(0, length, PIECE_BYTES):
                piece = self.take(min(PIECE_BYTES, length - start)).hex().encode()
                self.output.write(b"SET %s = CONCAT(%s, X'%s');\n" % (variable, variable, piece))
            if self.take(1) not in (b"\t", b"\n"):
                raise DatabaseError("a value is longer than max_allowed_packet of the server.")
        self.print_statement(row)

    def take(self, length: int) -> bytes:
        while len(self.pending) < length:
            self.receive_more()
        taken, self.pending = self.pending[:length], self.pending[length:]
        return taken

    def receive_more(self) -> None:
        chunk = next(self.chunks, None)
        if chunk is None:
            raise DatabaseError("a value is longer than max_allowed_packet of the server.")
        self.pending += chunk
