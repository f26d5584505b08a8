"""Brings the binary log to the backups, from which any second can be restored."""

import os
import time

from binary_log import format_position, is_within, read_position, read_start
from database_pair import DatabasePair
from repository import run_job, start_job
from stored_databases import Log, StoredDatabases

# Smaller files are read anew in less time, as long as they grow.
FILE_SIZE = 64 << 20
DAY = 86400


def choose_files(pair, copies):
    """The files that lead on from a copy of yesterday, so that the newest may be damaged; or all that there are."""
    old = [copy for copy in copies if copy.at < time.time() - DAY]
    start = (old[-1] if old else copies[0]).position
    chosen = []
    for name, *_ in reversed(pair.ask("SHOW BINARY LOGS")):
        chosen.insert(0, name)
        if is_within(read_start(os.path.join(pair.data, name)), start):
            break
    return chosen


def store_logs(repository):
    pair = DatabasePair(repository.settings)
    if not pair.has_turn():
        return None
    stored = StoredDatabases(repository.snapshots())
    if not stored.copies:
        # The log goes on from a copy.
        return {}
    until = pair.wait_for_writer()
    ((name, end, *_),) = pair.ask("SHOW MASTER STATUS")
    ((position,),) = pair.ask(f"SELECT BINLOG_GTID_POS('{name}', {end})")
    own = [log for log in stored.logs if log.server == repository.settings["node"]]
    if own and own[-1].last == read_position(position):
        # Nothing was written since.
        own[-1].until = until
    else:
        files = choose_files(pair, stored.copies)
        parent = ["--parent", own[-1].id] if own else []
        tags = {
            "job": "logs",
            "server": repository.settings["node"],
            "from": format_position(read_start(os.path.join(pair.data, files[0])), "+"),
            "to": position.replace(",", "+"),
            "until": until,
            "end": f"{name}:{end}",
            "bytes": sum(os.path.getsize(os.path.join(pair.data, file)) for file in files),
        }
        snapshot = repository.store(tags, *parent, *files, folder=pair.data)
        stored.logs.append(Log({**snapshot, "facts": tags}))
        if int(end) > FILE_SIZE:
            pair.ask("FLUSH LOCAL BINARY LOGS")
    since, reached = stored.covered()
    # A copy that ended in this very second leaves nothing for the log to add.
    if reached == until or any(0 <= copy.at - until <= 1 for copy in stored.copies):
        return {"since": since, "until": reached}
    # A server that was made anew knows nothing of what was before.
    start_job("copies")
    problem = "The log begins after the last copy, so what was written since can be restored only after the next copy."
    return {"problem": problem, "since": since, "until": reached}


if __name__ == "__main__":
    run_job("logs", store_logs)
