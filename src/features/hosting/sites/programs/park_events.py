"""Written by Nonet. Moves the events of a database that is not live into the file from which going live creates them:

  python3 park_events.py DATABASE STATE

Run by `in_site`, for versions that Nonet 0.4.0 or earlier has kept.
"""

import sys
from pathlib import Path

from nonet.files import replace_file
from nonet.mariadb import DatabaseError
from switch_database.database import Database
from switch_database.events import EVENTS_FILE, drop_events, dump_events


def park_events(database: Database, file: Path) -> None:
    if database.name not in Database("information_schema").list_databases():
        return
    # After an interruption, the database may have only some of them.
    if not file.exists():
        replace_file(file, dump_events(database))
    drop_events(database)


if __name__ == "__main__":
    try:
        park_events(Database(sys.argv[1]), Path(sys.argv[2]) / EVENTS_FILE)
    except DatabaseError as error:
        sys.exit(f"The events of {sys.argv[1]} could not be stopped: {error}")
