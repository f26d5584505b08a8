"""Written by Nonet. Dumps a database without loss, and loads such a dump and compares it with its source.

  python3 exact_dump dump [--socket PATH] [--table NAME]... [--definer-host HOST] [--hide-password] [--from-backup]
                          DATABASE >DUMP
  python3 exact_dump load [--socket PATH] [--waiting-views FILE] DATABASE <DUMP
  python3 exact_dump views [--socket PATH] <FILE

With --socket it connects as root; otherwise with DB_HOST, DB_USERNAME and DB_PASSWORD. `load` replaces DATABASE.
A database that is not live must run no events: with NONET_EVENTS_FILE, `load` writes their SQL there instead of creating them.
A view that cannot be created is left out and named. With --waiting-views it is added to FILE instead, and `views` creates it
once the other databases are there. That prints JSON: for each database, sentences about the views that are still missing.
Exit status: 1 if it failed, 3 if the loaded database differs from its source.
"""

import argparse
import json
import os
import sys

from exact_dump.compare_database import Comparison
from exact_dump.dump_database import DumpOptions, dump_database
from exact_dump.load_database import DatabaseLoad
from exact_dump.waiting_views import decode_view, encode_view, finish_views
from nonet.mariadb import DatabaseError, Server, reach_as_site, reach_socket

FAILED = 1
DIFFERENT = 3
# A card has no room for more.
NAMED_AT_MOST = 20


def parse_arguments() -> argparse.Namespace:
    parser = argparse.ArgumentParser(prog="exact_dump")
    commands = parser.add_subparsers(dest="command", required=True)
    dump = commands.add_parser("dump")
    dump.add_argument("--table", action="append", default=[], help="dump only this table, with its triggers")
    dump.add_argument("--definer-host", help="keep definers, with this host in the place of numeric ones")
    dump.add_argument("--hide-password", action="store_true", help="replace DB_PASSWORD wherever it is stored")
    dump.add_argument("--from-backup", action="store_true", help="name the tables whose rows no backup holds")
    load = commands.add_parser("load")
    load.add_argument("--waiting-views", help="add the views that cannot be created yet to this file")
    commands.add_parser("views").add_argument("--socket")
    for command in (dump, load):
        command.add_argument("--socket")
        command.add_argument("database")
    return parser.parse_args()


def shorten(findings: list[str], rest: str) -> list[str]:
    more = len(findings) - NAMED_AT_MOST
    return findings if more <= 0 else [*findings[:NAMED_AT_MOST], rest.format(more)]


def pluralize(count: int, noun: str) -> str:
    return f"{count:,} {noun}" if count == 1 else f"{count:,} {noun}s"


def to_line(text: str) -> bytes:
    return " ".join(text.splitlines()).encode(errors="replace") + b"\n"


def report(comparison: Comparison) -> int:
    if comparison.differences:
        differences = "; ".join(shorten(comparison.differences, "and {} more"))
        sys.stderr.buffer.write(to_line(f"The loaded database differs from its source: {differences}."))
        return DIFFERENT
    verdict = "are equal, with these exceptions." if comparison.notes else "are equal."
    sentences = [
        f"Its database has {pluralize(comparison.tables, 'table')} with {pluralize(comparison.rows, 'row')}.",
        f"Definitions and checksums of all rows were compared with the source and {verdict}",
        *shorten(comparison.notes, "There are {} more."),
    ]
    sys.stdout.buffer.write(to_line(" ".join(sentences)))
    return 0


def load(server: Server, database: str, views_file: str | None) -> int:
    loading = DatabaseLoad(server, database, sys.stdin.buffer, may_views_wait=views_file is not None)
    status = report(loading.run())
    if status == 0 and views_file is not None:
        with open(views_file, "a", encoding="ascii") as file:
            file.writelines(f"{encode_view(view)}\n" for view in loading.failed_views)
    return status


def print_finished_views(server: Server) -> int:
    notes = finish_views(server, [decode_view(line) for line in sys.stdin])
    print(json.dumps({database: " ".join(shorten(own, "There are {} more.")) for database, own in notes.items()}))
    return 0


def main() -> int:
    arguments = parse_arguments()
    server = reach_as_site() if arguments.socket is None else reach_socket(arguments.socket)
    try:
        if arguments.command == "load":
            return load(server, arguments.database, arguments.waiting_views)
        if arguments.command == "views":
            return print_finished_views(server)
        hidden = os.environb.get(b"DB_PASSWORD", b"") if arguments.hide_password else b""
        options = DumpOptions(arguments.table, arguments.definer_host, hidden, arguments.from_backup)
        dump_database(server, arguments.database, options, sys.stdout.buffer)
        sys.stdout.buffer.flush()
        return 0
    except (DatabaseError, OSError) as error:
        action = "dumped" if arguments.command == "dump" else "loaded"
        sys.stderr.buffer.write(to_line(f"The database could not be {action}: {error}"))
        return FAILED


if __name__ == "__main__":
    sys.exit(main())
