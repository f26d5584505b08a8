"""Written by Nonet. The checksum of a table is the sum of those of its rows, so their order does not count."""

from dataclasses import dataclass

from nonet.checksums import DECLARE_CRC, hash_with_crc
from nonet.columns import GEOMETRIES, Column
from nonet.session import Session
from nonet.sql import quote_name
from .table_definitions import Table

# The sum of two checksums still fits into a BIGINT.
MODULUS = 1 << 60
# The end of a row that is current: before MariaDB 11.5, and since.
END_OF_TIME = "('2038-01-19 03:14:07.999999', '2106-02-07 06:28:15.999999')"


@dataclass(frozen=True)
class Checksums:
    rows: int
    values: int
    # Stored generated columns, which no dump can set: the server computes them anew.
    generated: int


def select_bytes_of(column: Column, is_hiding: bool) -> str:
    """Returns SQL for the bytes of a string. While hiding, the session has @hidden and @stand_in."""
    name = quote_name(column.name)
    if is_hiding and column.type not in GEOMETRIES:
        return f"REPLACE(CAST({name} AS BINARY), @hidden, @stand_in)"
    return f"CAST({name} AS BINARY)"


def hash_row(table: Table, is_hiding: bool) -> tuple[str, str]:
    """Returns SQL for the checksums of one row: of its own values, and of the stored generated ones."""

    def select_string(column: Column) -> str:
        return select_bytes_of(column, is_hiding) if is_hiding else quote_name(column.name)

    own = [column for column in table.columns if column.generation == ""]
    generated = [column for column in table.columns if column.generation != "" and column.is_replicated()]
    times = []
    if period := table.find_period():
        start, end = map(quote_name, period)
        times = [start, f"IF({end} IN {END_OF_TIME}, 'current', {end})"]
    return hash_with_crc(own, select_string, *times), hash_with_crc(generated, select_string)


def select_all_rows(table: Table) -> str:
    """Returns the FROM clause for all rows, with their history, in the order in which they are stored."""
    history = "" if table.find_period() is None else " FOR SYSTEM_TIME ALL"
    return f"FROM {quote_name(table.name)}{history} USE INDEX ()"


def read_checksums(session: Session, table: Table) -> Checksums:
    session.query(DECLARE_CRC)
    sums = [f"IFNULL(SUM({one}), 0)" for one in hash_row(table, is_hiding=False)]
    [[rows, values, generated]] = session.select(["COUNT(*)", *sums], select_all_rows(table))
    return Checksums(int(rows), int(values) % MODULUS, int(generated) % MODULUS)
