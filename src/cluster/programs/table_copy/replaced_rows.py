"""Saves the rows of the standby's table that its new copy does not have."""

import gzip
from pathlib import Path
from typing import IO, cast

from copy_format import COPY, WORK_DATABASE, extract_definition
from exact_dump.dump_database import SETTINGS
from exact_dump.dump_rows import RowDump
from exact_dump.table_definitions import Table
from nonet.checksums import hash_with_sha1
from nonet.files import sync_path
from nonet.session import Session
from nonet.sql import quote_name, to_bytes

HASHES = f"{WORK_DATABASE}.{COPY}_hashes"


def hash_row(table: Table) -> str:
    return f"UNHEX({hash_with_sha1(column for column in table.columns if column.generation == '')})"


def save_replaced_rows(session: Session, old: Table, new: Table | None, path: Path) -> None:
    """The file makes the table with these rows in an empty database."""
    session.query(f"CREATE TABLE {HASHES} (nonet_hash BINARY(20) NOT NULL) ENGINE = MyISAM")
    if new is not None:
        session.query(f"INSERT INTO {HASHES} SELECT {hash_row(new)} FROM {WORK_DATABASE}.{COPY}")
    # An index is built faster by sorting.
    session.query(f"ALTER TABLE {HASHES} ADD KEY (nonet_hash)")
    is_replaced = f"(SELECT 1 FROM {HASHES} WHERE nonet_hash = {hash_row(old)} LIMIT 1) IS NULL"
    path.parent.mkdir(mode=0o700, parents=True, exist_ok=True)
    with gzip.open(path, "xb", compresslevel=1) as packed:
        packed.write(to_bytes(f"{SETTINGS}CREATE TABLE {quote_name(old.name)}"))
        packed.write(extract_definition(old.statement, old.name) + b";\n")
        RowDump(old, False, cast(IO[bytes], packed), where=is_replaced).run(session)
    sync_path(path)
