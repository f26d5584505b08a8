"""Fetches a binary log from the backups, and records the holes that it has, so that no restore is promised across them."""

import os
import shutil
from bisect import bisect_left
from collections.abc import Sequence
from contextlib import suppress

from log_files import Hole, LogFile, find_holes, list_files
from nonet.gtid import format_position, is_within
from repository import BackupError, Repository
from stored_databases import Log, Snapshot, StoredDatabases


class NewHole(Exception):
    """A log has a hole that was not known, so the way through the backups has to be chosen again."""

    def __init__(self, record: Snapshot) -> None:
        super().__init__()
        self.record = record


def fetch_files(repository: Repository, log: Log, folder: str, without: Sequence[str] = ()) -> list[str]:
    """Replaces a folder with the files of a log, as far as the storage has them intact. Returns their names."""
    shutil.rmtree(folder, ignore_errors=True)
    os.makedirs(folder, mode=0o700)
    try:
        repository.restic("restore", log.id, "--target", folder, *(f"--exclude={name}" for name in without), seconds=20 * 3600)
    except BackupError as error:
        if error.code != "damaged":
            raise
    return os.listdir(folder)


def fetch_log(repository: Repository, stored: StoredDatabases, log: Log, folder: str) -> list[LogFile]:
    """The files of a log, checked. Raises NewHole."""
    whole = log.stored
    files = list_files(folder, fetch_files(repository, whole, folder), whole.end, whole.last)
    known = [damage.hole for damage in stored.damage if damage.is_in(whole)]
    for hole in find_holes(files, whole.first, whole.last):
        if hole not in known and hole.is_between(log.first, log.last):
            intact = [os.path.basename(file.path) for file in files if not hole.is_between(file.first, file.last)]
            raise NewHole(record_hole(repository, hole, list_affected(repository, stored, whole, hole, folder, intact)))
    return files


def list_affected(
    repository: Repository, stored: StoredDatabases, log: Log, hole: Hole, folder: str, intact: list[str]
) -> list[Log]:
    """The logs that share a hole with one. A file is stored hundreds of times as it grows, so they are found by bisection."""

    def has_hole(other: Log) -> bool:
        has_same_files = (other.first, other.created) == (log.first, log.created)
        names = fetch_files(repository, other, folder, intact if has_same_files else [])
        holes = find_holes(list_files(folder, names, other.end, other.last), hole.before, other.last)
        return any(is_within(found.before, hole.before) and not is_within(found.after, hole.before) for found in holes)

    others = {other.stored for other in stored.logs if other.server == log.server and other.spans(hole.before)}
    suspects = sorted({log, *others}, key=lambda other: other.until)
    index = suspects.index(log)
    begin = bisect_left(suspects, True, hi=index, key=has_hole)
    end = bisect_left(suspects, True, lo=index + 1, key=lambda other: not has_hole(other))
    return suspects[begin:end]


def record_hole(repository: Repository, hole: Hole, logs: list[Log]) -> Snapshot:
    """Stores what `Damage` reads."""
    tags = {
        "job": "damage",
        "server": logs[0].server,
        "oldest": logs[0].until,
        "newest": logs[-1].until,
        "before": format_position(hole.before, "+"),
        "until": hole.until,
        "after": format_position(hole.after, "+"),
    }
    # A restore goes on even if it may only read the bucket.
    with suppress(BackupError):
        repository.store_text("damage.txt", f"The binary log of {logs[0].server} has a hole.\n", tags)
    return {"id": None, "tags": [], "facts": tags}
