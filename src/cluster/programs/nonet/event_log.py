"""Reads from a binary log what happened to scheduled events. Its statements have the status that a replica loses."""

import re
from collections.abc import Iterator
from dataclasses import dataclass
from itertools import islice
from typing import Literal, NamedTuple

from .binary_log import GTID, HEADER, QUERY, QUERY_HEADER, count_checksum_bytes, open_log, read_entries, read_head

ENABLED = "ENABLED"
DISABLED = "DISABLED"
REPLICA_DISABLED = "SLAVESIDE_DISABLED"

# See https://mariadb.com/kb/en/query_event/.
SQL_MODE_VARIABLE = 1
NO_BACKSLASH_ESCAPES = 1 << 20

# An executable comment such as /*!50106 … */ counts as SQL: the log has those that the server skipped as plain ones.
TOKEN = r"""(?P<skipped>\s+|/\*M?!\d*|\*/|/\*.*?\*/|(?:\#|--\s)[^\n]*)
  |(?P<quoted>`(?:[^`]|``)*`|{strings})
  |(?P<word>@*[\w$\x80-\U0010ffff]+|.)"""
TOKEN_WITH_ESCAPES = re.compile(TOKEN.format(strings=r"""'(?:[^'\\]|\\.|'')*'|"(?:[^"\\]|\\.|"")*" """), re.S | re.X)
TOKEN_WITHOUT_ESCAPES = re.compile(TOKEN.format(strings=r"""'(?:[^']|'')*'|"(?:[^"]|"")*" """), re.S | re.X)
# More than `CREATE OR REPLACE DEFINER = user@10.10.0.% EVENT IF NOT EXISTS database.name` has.
LONGEST_BEGINNING = 32

# Database, and name in lower case: MariaDB ignores the case of an event's name.
EventKey = tuple[str, str]


@dataclass(frozen=True)
class Token:
    text: str
    # In upper case; empty for what was in quotes.
    keyword: str


@dataclass(frozen=True)
class EventStatement:
    action: Literal["create", "create if missing", "alter", "drop", "drop database"]
    key: EventKey
    # Seconds since 1970. MariaDB stores the same as the time of the event's last change.
    time: int
    status: str | None = None
    new_key: EventKey | None = None


class Entry(NamedTuple):
    time: int
    kind: int
    server_id: int
    body: bytes


class Query(NamedTuple):
    database: str
    # How long it ran.
    seconds: int
    tokens: Iterator[Token]


def read_statements(path: str, start: int = 0, end: int | None = None) -> Iterator[EventStatement]:
    """The statements about events between two offsets of a log file."""
    for entry in read_queries(path, start, end):
        if entry.kind == QUERY:
            query = read_query(entry.body)
            statement = parse_statement(query.tokens, query.database, entry.time)
            if statement is not None:
                yield statement


def read_queries(path: str, start: int = 0, end: int | None = None) -> Iterator[Entry]:
    """The queries, and the beginnings of transactions. An entry that a crash has cut off is left out."""
    with open_log(path) as log:
        checksum_bytes = count_checksum_bytes(read_head(log))
        for time, kind, server_id, at, after in read_entries(log, end, start, verifies=False):
            if kind in (QUERY, GTID):
                yield Entry(time, kind, server_id, log[at + HEADER.size : after - checksum_bytes])


def read_query(entry: bytes) -> Query:
    _, seconds, database_bytes, _, variable_bytes = QUERY_HEADER.unpack_from(entry)
    variables = entry[QUERY_HEADER.size :][:variable_bytes]
    rest = entry[QUERY_HEADER.size + variable_bytes :]
    # The SQL mode follows five bytes of flags.
    has_mode = variables[5:6] == bytes([SQL_MODE_VARIABLE])
    sql_mode = int.from_bytes(variables[6:14], "little") if has_mode else 0
    pattern = TOKEN_WITHOUT_ESCAPES if sql_mode & NO_BACKSLASH_ESCAPES else TOKEN_WITH_ESCAPES
    tokens = split_tokens(decode_sql(rest[database_bytes + 1 :]), pattern)
    return Query(rest[:database_bytes].decode(errors="replace"), seconds, tokens)


def decode_sql(sql: bytes) -> str:
    """A name in a third character set is misread. That event then counts as one whose status is unknown."""
    try:
        return sql.decode()
    except UnicodeDecodeError:
        return sql.decode("cp1252", errors="replace")


def split_tokens(sql: str, pattern: re.Pattern[str]) -> Iterator[Token]:
    for match in pattern.finditer(sql):
        text = match[0]
        if match.lastgroup == "quoted":
            yield Token(text[1:-1].replace(text[0] * 2, text[0]), "")
        elif match.lastgroup == "word":
            yield Token(text, text.upper())


def parse_statement(stream: Iterator[Token], database: str, time: int) -> EventStatement | None:
    tokens = list(islice(stream, LONGEST_BEGINNING))
    verb = next((word for word in ("CREATE", "ALTER", "DROP") if take(tokens, word)), None)
    if verb is None:
        return None
    is_replacing = take(tokens, "OR", "REPLACE")
    if (verb == "DROP" or is_replacing) and (take(tokens, "DATABASE") or take(tokens, "SCHEMA")):
        take(tokens, "IF", "EXISTS")
        return EventStatement("drop database", (tokens[0].text, ""), time)
    if take(tokens, "DEFINER", "="):
        skip_account(tokens)
    if not take(tokens, "EVENT"):
        return None
    is_optional = take(tokens, "IF", "NOT", "EXISTS") or take(tokens, "IF", "EXISTS")
    key = take_key(tokens, database)
    if verb == "DROP":
        return EventStatement("drop", key, time)
    status, new_key = parse_clauses([*tokens, *stream], database)
    if verb == "ALTER":
        return EventStatement("alter", key, time, status, new_key)
    return EventStatement("create if missing" if is_optional else "create", key, time, status or ENABLED)


def parse_clauses(tokens: list[Token], database: str) -> tuple[str | None, EventKey | None]:
    """The status and the new name, which stand between the event's name and its body."""
    new_key = None
    while tokens and not take(tokens, "DO"):
        if take(tokens, "RENAME", "TO"):
            new_key = take_key(tokens, database)
        elif take(tokens, "ENABLE"):
            return ENABLED, new_key
        elif take(tokens, "DISABLE"):
            return REPLICA_DISABLED if take(tokens, "ON") else DISABLED, new_key
        else:
            del tokens[0]
    return None, new_key


def take(tokens: list[Token], *keywords: str) -> bool:
    """Removes these keywords if the tokens begin with them."""
    is_there = tuple(token.keyword for token in tokens[: len(keywords)]) == keywords
    if is_there:
        del tokens[: len(keywords)]
    return is_there


def take_key(tokens: list[Token], database: str) -> EventKey:
    name = tokens.pop(0).text
    if take(tokens, "."):
        return name, tokens.pop(0).text.lower()
    return database, name.lower()


def skip_account(tokens: list[Token]) -> None:
    del tokens[:1]
    while tokens and tokens[0].keyword not in ("EVENT", "PROCEDURE", "FUNCTION", "TRIGGER", "VIEW", "PACKAGE"):
        del tokens[0]
