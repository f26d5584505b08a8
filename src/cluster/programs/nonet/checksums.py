"""Writes the SQL with which a server computes the checksum of a row, from the stored values and not from what it prints of them."""

from collections.abc import Callable, Iterable

from .columns import LONG_TYPES, SHORT_STRING_TYPES, Column
from .sql import quote_name

# Comes before `hash_with_crc`: a statement takes the type of a variable from the value that it had before.
DECLARE_CRC = "SET @crc = CAST(0 AS UNSIGNED)"


def is_negative_zero(name: str) -> str:
    """The server prints it as 0."""
    return f"{name} = 0 AND ATAN2({name}, -1) < 0"


def encode_scalar(column: Column) -> str:
    """Returns SQL for a text without commas that changes with each bit of a value other than a string."""
    name = quote_name(column.name)
    if column.type in ("float", "double"):
        # The server prints six digits of a FLOAT.
        return f"IF({is_negative_zero(name)}, '-0', CAST({name} AS DOUBLE))"
    return f"CAST({name} AS UNSIGNED)" if column.type in ("enum", "set", "bit") else name


def join_values(values: Iterable[str], *more: str) -> str:
    """CONCAT_WS skips NULL, but not the empty text that keeps its place."""
    places = [f"{value}, _binary''" for value in values]
    return f"CONCAT_WS(_binary',', {', '.join([*places, *more])})"


def hash_with_crc(columns: list[Column], select_string: Callable[[Column], str], *more: str) -> str:
    """60 bits, of which dumps store the sum, so this must never change.

    It is the square of a CRC-32: MD5 would cost as much as a third of a load, and the plain sum of a linear code may miss swapped values.
    """
    strings = LONG_TYPES | SHORT_STRING_TYPES
    values = [f"CRC32({select_string(column)})" if column.type in strings else encode_scalar(column) for column in columns]
    return f"((@crc := CAST(CRC32({join_values(values, *more)}) AS UNSIGNED)) * @crc >> 4)" if values or more else "0"


def hash_with_sha1(columns: Iterable[Column]) -> str:
    """40 hexadecimal digits. A CRC-32 would take one of a few thousand rows of a large table for another."""

    def encode(column: Column) -> str:
        name = quote_name(column.name)
        if column.type in SHORT_STRING_TYPES:
            return f"LENGTH({name}), CAST({name} AS BINARY)"
        # Long values together may exceed max_allowed_packet.
        return f"SHA1({name})" if column.type in LONG_TYPES else f"CONCAT({encode_scalar(column)})"

    return f"SHA1({join_values(map(encode, columns), 'NULL')})"
