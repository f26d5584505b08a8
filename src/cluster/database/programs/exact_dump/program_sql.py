"""Written by Nonet. Writes the SQL with which the client creates a view, routine, trigger or event."""

from nonet.sql import quote_bytes, quote_name, quote_text, to_bytes, to_text
from .stored_programs import Program

CHARSETS_WITH_SIGNS_IN_LETTERS = {"big5", "cp932", "gbk", "sjis"}
RESET_SETTINGS = "SET NAMES utf8mb4, sql_mode = ''"


def may_confuse_clients(program: Program) -> bool:
    """Whether a client may find the end of the statement elsewhere than the server does, or change its text."""
    if b"\0" in program.statement:
        return True
    if program.settings["character_set_client"] in CHARSETS_WITH_SIGNS_IN_LETTERS:
        return not program.statement.isascii()
    modes = program.settings["sql_mode"].split(",")
    return b"\\" in program.statement and ("NO_BACKSLASH_ESCAPES" in modes or "ANSI_QUOTES" in modes)


def render_settings(program: Program) -> str:
    return "SET " + ", ".join(f"{name} = {quote_text(value)}" for name, value in program.settings.items())


def render_program(program: Program, collation: str | None) -> bytes:
    """`collation` is that of the database in which it will be created, if that is known."""
    needs_collation = program.database_collation not in (None, collation)
    lines = []
    if needs_collation:
        lines.append("SET @nonet_collation = CONCAT('ALTER DATABASE COLLATE ', @@collation_database);")
        lines.append(f"ALTER DATABASE COLLATE {program.database_collation};")
    if program.kind in ("function", "procedure", "event"):
        lines.append(f"DROP {program.kind.upper()} IF EXISTS {quote_name(program.name)};")
    lines.append(f"{render_settings(program)};")
    if may_confuse_clients(program):
        lines.append(f"EXECUTE IMMEDIATE {quote_bytes(program.statement)};")
    else:
        # It may end with a comment.
        lines += ["DELIMITER ;;", to_text(program.statement), ";;", "DELIMITER ;"]
    lines.append(f"{RESET_SETTINGS};")
    if needs_collation:
        lines.append("EXECUTE IMMEDIATE @nonet_collation;")
    return to_bytes("".join(f"{line}\n" for line in lines))
