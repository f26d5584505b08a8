"""Brings the binary log to the backups, from which any second can be restored."""

import os
import shutil
import time
from collections.abc import Iterator
from contextlib import suppress

from copy_databases import read_request, start_full_copy
from database_pair import DatabasePair
from fetched_log import NewHole, fetch_log
from local_log import LocalLog
from log_files import LogFile
from nonet.binary_log import read_creation, read_gtids, read_start
from nonet.gtid import Position, format_position, is_within, parse_position
from nonet.mariadb import DatabaseError
from repository import Repository, run_job, start_job
from stored_databases import Copy, Log, StoredDatabases, format_reused

# Smaller files are read anew in less time, as long as they grow.
FILE_SIZE = 64 << 20
DAY = 86400
# The object storage refuses a node whose clock is further off.
CLOCK_SKEW = 900


def list_recent(copies: list[Copy]) -> list[Copy]:
    """A copy of yesterday, so that the newest may be damaged, and those after it."""
    old = sum(copy.at < time.time() - DAY for copy in copies)
    return copies[max(0, old - 1) :]


def read_new_gtids(files: list[LogFile], logs: list[Log]) -> Iterator[tuple[str, int]]:
    """The transactions that no stored log was checked for, and some before them."""
    checked = logs[-1].stored.until - CLOCK_SKEW if logs and logs[-1].created is not None else 0
    for file in files:
        # It may have expired meanwhile.
        with suppress(FileNotFoundError):
            if os.path.getmtime(file.path) >= checked:
                yield from read_gtids(file.path, file.end)


def list_own(repository: Repository, stored: StoredDatabases) -> list[Log]:
    return [log for log in stored.logs if log.server == repository.settings["node"]]


def store_log(local: LocalLog, stored: StoredDatabases, files: list[LogFile], until: int) -> Log:
    """Also where nothing was written since the last one: only the backups can tell that once this node is gone."""
    repository, pair = local.repository, local.pair
    ((now,),) = pair.ask_writer("SELECT UNIX_TIMESTAMP()")
    names = [os.path.basename(file.path) for file in files]
    reused = stored.find_reused(read_new_gtids(local.files, stored.logs), int(now))
    tags = {
        "job": "logs",
        "server": repository.settings["node"],
        "from": format_position(files[0].first, "+"),
        "to": format_position(files[-1].last, "+"),
        "created": read_creation(files[0].path),
        "until": until,
        "closed": int(now) + 1,
        **({"reused": format_reused(reused)} if reused else {}),
        "end": f"{names[-1]}:{files[-1].end}",
        "bytes": sum(os.path.getsize(file.path) for file in files),
    }
    parent = [f"--parent={log.id}" for log in list_own(repository, stored)[-1:]]
    snapshot = repository.store(tags, *parent, *names, folder=pair.data)
    if os.path.getsize(files[-1].path) > FILE_SIZE:
        pair.ask("FLUSH LOCAL BINARY LOGS")
    return Log({**snapshot, "facts": tags})


def list_closable_gaps(repository: Repository, pair: DatabasePair, stored: StoredDatabases) -> list[Position]:
    """Where the stored logs break off at a position that the log of this server has, and has not stored in vain already."""
    (oldest, *_), *_ = pair.ask("SHOW BINARY LOGS")
    ((written,),) = pair.ask("SELECT @@gtid_binlog_pos")
    start = read_start(os.path.join(pair.data, oldest)) or {}
    own = list_own(repository, stored)
    return [
        position
        for position, _, next_second in stored.list_gap_starts()
        if is_within(start, position)
        and is_within(position, parse_position(written))
        and not any(log.until >= next_second and log.spans(position) for log in own)
    ]


def check_last_stored(repository: Repository, stored: StoredDatabases) -> StoredDatabases:
    """After a hole was found on this node: the file may have been stored with it."""
    folder = f"{repository.state}/checking"
    try:
        for log in list_own(repository, stored)[-1:]:
            # Without room to spare, it is left to the next restore.
            if shutil.disk_usage(repository.state).free > 2 * log.bytes:
                fetch_log(repository, stored, log, folder)
    except NewHole as found:
        return stored.with_record(found.record)
    finally:
        shutil.rmtree(folder, ignore_errors=True)
    return stored


def is_active(pair: DatabasePair) -> bool:
    try:
        return bool(pair.accepts_writes())
    except DatabaseError:
        return False


def store_logs(repository: Repository) -> dict[str, object] | None:
    pair = DatabasePair(repository.settings)
    has_turn = pair.has_turn()
    if not has_turn and not is_active(pair):
        return None
    stored = StoredDatabases(repository.snapshots())
    # The log of a standby that is damaged, or was copied anew, lacks what that of the active database has.
    gaps = list_closable_gaps(repository, pair, stored)
    if not has_turn and not gaps:
        return None
    if not stored.copies:
        # The log goes on from a copy.
        return {}
    until = pair.wait_for_writer()
    local = LocalLog(repository, pair, stored.damage)
    files = local.choose_files([*gaps, *(copy.position for copy in list_recent(stored.copies))])
    if local.has_new_hole:
        stored = check_last_stored(repository, stored)
    if not has_turn and not any(is_within(files[0].first, position) for position in gaps):
        return None
    stored.add_log(store_log(local, stored, files, until))
    facts = stored.summarize()
    if has_turn and read_request(pair.data) is not None:
        start_job("copies")
    # A copy that ended in this very second leaves nothing for the log to add.
    if facts["until"] >= until or any(0 <= copy.at - until <= 1 for copy in stored.copies):
        return facts
    start_full_copy(repository)
    problem = "The log begins after the last copy, so what was written since can be restored only after the next copy."
    return {**facts, "problem": problem, "code": "gap"}


if __name__ == "__main__":
    run_job("logs", store_logs)
