"""Finds in the active database's binary log the ALTER TABLE statements for which each server computes values by itself.

Only such a statement proves that the active database is right about a table that differs. So whatever is not understood here is
left to people.
"""

import json
import os
import sys

from nonet.binary_log import QUERY
from nonet.event_log import Token, read_queries, read_query, take
from nonet.mariadb import Server

# After DEFAULT, these are the same on each server. The time of a statement is in the log.
CONSTANTS = {"", "-", "+", ".", ",", "NULL", "TRUE", "FALSE", "B", "X", "CHARSET", "CHARACTER", "COLLATE", "CURRENT_TIMESTAMP", "NOW"}


def computes_values(tokens: list[Token]) -> bool:
    words = [token.keyword for token in tokens]
    for word, following in zip(words, [*words[1:], ""]):
        is_number = following[:1].isdigit()
        if word in ("SERIAL", "STORED", "PERSISTENT") or (word == "AUTO_INCREMENT" and following != "=" and not is_number):
            return True
        if word == "DEFAULT" and following not in CONSTANTS and not is_number:
            return True
    return False


def find_filled_table(tokens: list[Token], database: str) -> tuple[str, str] | None:
    """The tokens are those after ALTER. With IGNORE, each server chooses which of two duplicates it keeps."""
    take(tokens, "ONLINE")
    drops_rows = take(tokens, "IGNORE")
    if not take(tokens, "TABLE"):
        return None
    take(tokens, "IF", "EXISTS")
    name = tokens.pop(0).text
    table = (name, tokens.pop(0).text) if take(tokens, ".") else (database, name)
    return table if drops_rows or computes_values(tokens) else None


def find_migrations(since: int) -> list[dict[str, object]]:
    """Returns the first of each table, unless the other database has written that one, or anything after it."""
    server = Server(seconds=300)
    own_id, folder = int(server.select_value("@@server_id")), os.path.dirname(server.select_value("@@log_bin_basename"))
    paths = [os.path.join(folder, name) for name, *_ in server.ask("SHOW BINARY LOGS")]
    found: dict[tuple[str, str], int] = {}
    doubted: set[tuple[str, str]] = set()
    for path in (path for path in paths if os.path.getmtime(path) >= since):
        for entry in read_queries(path):
            if entry.kind == QUERY:
                query = read_query(entry.body)
                if entry.time + query.seconds >= since and next(query.tokens, Token("", "")).keyword == "ALTER":
                    if table := find_filled_table(list(query.tokens), query.database):
                        found.setdefault(table, entry.time)
            if entry.server_id != own_id:
                doubted.update(found)
    return [{"table": table, "at": at} for table, at in found.items() if table not in doubted]


print(json.dumps(find_migrations(json.load(sys.stdin)["since"])))
