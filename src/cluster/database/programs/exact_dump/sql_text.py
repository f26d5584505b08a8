"""Written by Nonet. Takes what belongs to one server out of definitions."""

import re

from nonet.sql import quote_name, to_bytes, to_text

IDENTIFIER = rb"`(?:[^`]|``)*`"
STRING = rb"'(?:[^'\\]|\\.|'')*'"
COMMENT = rb"/\*.*?\*/|(?:--\s|#)[^\n]*"
# Routines that were made with ANSI_QUOTES have their names in double quotes.
ANY_NAME = rb'(?:%s|"(?:[^"]|"")*"|[\w$\x80-\xff]+)' % IDENTIFIER
DEFINER = re.compile(rb"\A(CREATE (?:OR REPLACE )?(?:ALGORITHM=\w+ )?)DEFINER=(%s)(?:@(%s))? " % (ANY_NAME, ANY_NAME))


def replace_definer(statement: bytes, host: str | None) -> bytes:
    """Removes the definer, or with `host` keeps it and puts that in the place of a numeric host."""

    def replace(found: re.Match[bytes]) -> bytes:
        if host is None:
            return found[1]
        if re.fullmatch(rb'[`"][0-9.]+%?[`"]', found[3] or b"") is None:
            return found[0]
        quote = found[3][:1]
        return b"%sDEFINER=%s@%s " % (found[1], found[2], quote + to_bytes(host) + quote)

    return DEFINER.sub(replace, statement)


def remove_database(statement: bytes, database: str) -> bytes:
    """Removes the name of the database before tables, functions and sequences in what the server has printed."""
    name = to_bytes(quote_name(database))
    # `shop`.`id` may be a column of a table that has the name of its database; only the context tells.
    pattern = rb"(?P<before>(?:from|join|nextval|lastval|setval)[ (]+)?(?P<path>%s(?:\.%s)*)(?P<call>\()?|%s"

    def replace(found: re.Match[bytes]) -> bytes:
        path = found["path"] or b""
        if not path.startswith(name + b"."):
            return found[0]
        is_column_of_table = len(re.findall(IDENTIFIER, path)) == 2 and not found["before"] and not found["call"]
        if is_column_of_table:
            return found[0]
        return (found["before"] or b"") + path[len(name) + 1 :] + (found["call"] or b"")

    return re.sub(pattern % (IDENTIFIER, IDENTIFIER, STRING), replace, statement, flags=re.DOTALL)


def remove_database_of_trigger(statement: bytes) -> bytes:
    """The server keeps a trigger as it was typed, such as `CREATE TRIGGER shop.t … ON shop.orders FOR EACH ROW …`."""
    tokens = rb"%s|(?P<end>\bFOR\s+EACH\s+ROW\b.*)|(?P<database>%s\s*\.\s*)|%s" % (COMMENT, ANY_NAME, ANY_NAME)
    flags = re.DOTALL | re.IGNORECASE
    return re.sub(tokens, lambda found: b"" if found["database"] else found[0], statement, flags=flags)


def names_database(statement: bytes, database: str) -> bool:
    name = re.escape(to_bytes(database))
    return re.search(rb'(?<![\w$.])[`"]?%s[`"]?\.[`"\w]' % name, statement) is not None


def list_sources(view: bytes) -> list[str]:
    """Returns the names of the tables and views that a view reads."""
    names = re.findall(rb"(?:from|join) \(*(%s)(?![.`])|%s|%s" % (IDENTIFIER, IDENTIFIER, STRING), view, re.DOTALL)
    return [to_text(name[1:-1].replace(b"``", b"`")) for name in names if name]
