"""Writes names and values into SQL."""

# To MariaDB, each of them is a database, and none belongs to a site.
SYSTEM_DATABASES = "('mysql', 'sys', 'information_schema', 'performance_schema')"


def to_text(data: bytes) -> str:
    """Decodes so that `to_bytes` returns the same bytes, also where they are no UTF-8."""
    return data.decode(errors="surrogateescape")


def to_bytes(text: str) -> bytes:
    return text.encode(errors="surrogateescape")


def quote_name(*parts: str) -> str:
    """A name, or one with that of its database before it."""
    return ".".join("`" + part.replace("`", "``") + "`" for part in parts)


def quote_text(text: str) -> str:
    """For a session in UTF-8 that allows backslash escapes, as all of Nonet's do when they begin."""
    escaped = text.replace("\\", "\\\\").replace("'", "\\'").replace("\n", "\\n").replace("\r", "\\r")
    return "'" + escaped.replace("\0", "\\0") + "'"


def quote_bytes(data: bytes, charset: str = "") -> str:
    """With a character set, it is a text that means the same in any session."""
    return f"_{charset} X'{data.hex()}'" if charset else f"X'{data.hex()}'"
