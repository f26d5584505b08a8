"""Prints when the newest complete backups were made: print_newest.py DATABASE_SETTINGS FILE_SETTINGS"""

import json
import sys

from repository import BackupError, Repository


def find_newest(settings: str, job: str) -> int | None:
    records = Repository(settings).snapshots("record", f"job={job}")
    return max((int(record["facts"]["at"]) for record in records), default=None)


try:
    print(json.dumps({"databases": find_newest(sys.argv[1], "copies"), "files": find_newest(sys.argv[2], "files")}))
except BackupError as error:
    sys.exit(str(error))
