"""Written by Nonet. Moves a table, or all that a database has, into the live database, and keeps what that replaces.

  python3 switch_database --live DB --source DB --kept DB --source-state DIR --kept-state DIR [--table NAME]

It creates the kept database. To undo a switch, run it with that as the source. After any interruption, the same command finishes.
DB_HOST, DB_USERNAME and DB_PASSWORD name the live account; COPY_DB_USERNAME and COPY_DB_PASSWORD that of the site's versions.
A database that is not live has its events in STATE/events.sql. KEPT_STATE/switch.json is the record of the switch.
"""

import argparse
import sys
from pathlib import Path

from nonet.mariadb import DatabaseError
from switch_database.plan import Request
from switch_database.switch import Switch


def parse_request() -> Request:
    parser = argparse.ArgumentParser(prog="switch_database")
    for name in ("live", "source", "kept", "source-state", "kept-state"):
        parser.add_argument(f"--{name}", required=True)
    parser.add_argument("--table", help="move only this table, view or sequence")
    words = sys.argv[1:]
    # The name of a table may look like an option.
    if "--table" in words[:-1]:
        at = words.index("--table")
        words[at : at + 2] = [f"--table={words[at + 1]}"]
    given = parser.parse_args(words)
    return Request(given.live, given.source, given.kept, Path(given.source_state), Path(given.kept_state), given.table)


def to_line(text: str) -> bytes:
    return " ".join(text.splitlines()).encode(errors="replace") + b"\n"


def main() -> int:
    switch = Switch(parse_request())
    try:
        sys.stdout.buffer.write(to_line(switch.run()))
        return 0
    except (DatabaseError, OSError) as error:
        sys.stderr.buffer.write(to_line(f"The switch of the database failed: {str(error).rstrip('.')}. {switch.state.value}"))
        return 1
    finally:
        switch.close()


if __name__ == "__main__":
    sys.exit(main())
