"""Written by Nonet. Ends a site's query before it takes the last memory or disk space of the database: limit_queries.py DATA PID_FILE NOTE

MariaDB's own limits do not serve here: a site can raise them, they also stop replication, and version 10 has none for sorting.
"""
import contextlib
import os
import sys
import time
from collections.abc import Callable
from dataclasses import dataclass, field
from pathlib import Path
from typing import NamedTuple, NoReturn

from nonet.machine import measure_free_memory, read_counters, read_stat
from nonet.mariadb import DatabaseError, Server

MB = 1024 * 1024
POLL_SECONDS = 0.1
# Each lasts for about half a second at full speed.
SPARE_DISK, SPARE_MEMORY = 512 * MB, 256 * MB
# A session that takes less of the spare is not to blame.
LARGE = 32 * MB

# KILL would acknowledge a commit that waits for the standby.
SESSIONS = """FROM information_schema.processlist WHERE user NOT IN ('mysql', 'root', 'replication', 'system user', 'event_scheduler')
  AND IFNULL(state, '') NOT RLIKE 'commit|semi-sync|binlog|query end|rollback' AND command <> 'Killed'"""

# Transactions that may be writing a temporary InnoDB table, also those of root. One that has only read has no id. A statement that
# writes a permanent table holds a backup lock; its triggers can write a temporary one only if it uses a table without locking it.
WRITES_PERMANENT = "id IN (SELECT thread_id FROM information_schema.metadata_lock_info WHERE lock_mode LIKE 'MDL_BACKUP%')"
TEMPORARY_WRITERS = f"""SELECT id, tid, trx_id, trx_rows_modified,
    info RLIKE 'temporary[[:space:]]+table' OR state <=> 'copy to tmp table', {WRITES_PERMANENT}
  FROM information_schema.innodb_trx JOIN information_schema.processlist ON id = trx_mysql_thread_id
  WHERE trx_id > 0 AND info <> '' AND (trx_tables_in_use > trx_tables_locked OR NOT {WRITES_PERMANENT})"""

# Bytes by session.
Usage = dict[int, int]
SERVER = Server(seconds=10)


def query_usage(sql: str) -> Usage:
    return {int(session): int(number) for session, number in SERVER.ask(sql)}


def measure_free_disk(folder: str) -> int:
    room = os.statvfs(folder)
    return room.f_bavail * room.f_frsize


def measure_temporary_files(process: str) -> int:
    """The nameless ones. They hold open transactions, each of which needs as much room again in the binary log."""
    size = 0
    for entry in os.scandir(f"{process}/fd"):
        with contextlib.suppress(OSError):
            found = entry.stat()
            size += found.st_size if found.st_nlink == 0 else 0
    return size


def measure_touched_memory(thread: str) -> int:
    """By its page faults, because MariaDB's own count leaves MEMORY tables out. They also count what it has given back."""
    return os.sysconf("SC_PAGESIZE") * int(read_stat(thread)[7])


def measure_threads(process: str, measure: Callable[[str], int]) -> Usage:
    usage = {}
    for session, thread in query_usage(f"SELECT id, tid {SESSIONS}").items():
        with contextlib.suppress(OSError):
            usage[session] = measure(f"{process}/task/{thread}")
    return usage


class Writer(NamedTuple):
    session: int
    rows: int
    # InnoDB does not count the rows of a table that is being created.
    creates: bool
    writes_permanent: bool
    processor_ticks: int


def read_temporary_writers(process: str) -> dict[int, Writer]:
    """By transaction."""
    writers = {}
    for row in SERVER.ask(TEMPORARY_WRITERS):
        session, thread, transaction, rows, creates, writes_permanent = map(int, row)
        with contextlib.suppress(OSError):
            ticks = sum(map(int, read_stat(f"{process}/task/{thread}")[11:13]))
            writers[transaction] = Writer(session, rows, bool(creates), bool(writes_permanent), ticks)
    return writers


@dataclass
class TemporaryTables:
    """InnoDB's own threads write those into one file, and MariaDB does not say for whom. What the file has grown between two looks
    counts for a transaction that has written rows meanwhile; of several, for the busiest."""

    data: str
    size: int = 0
    writers: dict[int, Writer] = field(default_factory=dict)
    usage: Usage = field(default_factory=dict)

    def measure(self, process: str) -> Usage:
        size = sum(file.stat().st_size for file in Path(self.data).glob("ibtmp*"))
        writers = read_temporary_writers(process)
        self.usage = {writer.session: self.usage.get(writer.session, 0) for writer in writers.values()}
        suspects = []
        for transaction, now in writers.items():
            before = self.writers.get(transaction, now)
            work = now.processor_ticks - before.processor_ticks
            if now.rows > before.rows or (now.creates and work > 0):
                suspects.append((not now.writes_permanent, work, now.session))
        if suspects:
            *_, session = max(suspects)
            self.usage[session] += size - self.size
        self.size, self.writers = size, writers
        return self.usage


@dataclass
class Meter:
    # It takes the server's folder in /proc.
    measure: Callable[[str], Usage]
    # When the resource became scarce.
    before: Usage = field(default_factory=dict)

    def list_greedy(self, process: str) -> list[int]:
        """The largest first."""
        usage = self.measure(process)
        self.before = {session: self.before.get(session, used) for session, used in usage.items()}
        taken = sorted(((used - self.before[session], session) for session, used in usage.items()), reverse=True)
        return [session for size, session in taken if size > LARGE]


@dataclass
class Resource:
    name: str
    measure_free: Callable[[], int]
    measure_spare: Callable[[str], int]
    # The most exact one first.
    meters: list[Meter]
    # Tells the bot of the last session that was ended.
    note: Path
    free: int = 0

    def protect(self, pid_file: str) -> None:
        """It asks MariaDB only while the resource is scarce and shrinking, and ends one session at a time."""
        free = self.measure_free()
        if free > self.free - LARGE / 2:
            self.free = max(self.free, free)
            return
        self.free = free
        process = f"/proc/{int(Path(pid_file).read_text(encoding='ascii'))}"
        if free > self.measure_spare(process):
            for meter in self.meters:
                meter.before = {}
            return
        greedy = [session for meter in self.meters for session in meter.list_greedy(process)]
        if any(self.end_session(session) for session in greedy):
            self.free = self.measure_free()

    def end_session(self, session: int) -> bool:
        """Only that frees its temporary tables and variables, too."""
        users = SERVER.try_ask(f"IF (@user := (SELECT user {SESSIONS} AND id = {session})) IS NOT NULL THEN KILL {session}; SELECT @user; END IF")
        for [user] in users:
            print(f"<4>Ended session {session} of {user}: it was about to use up the {self.name}", flush=True)
            self.note.write_text(f"{self.name} {user}\n", encoding="utf-8")
        return bool(users)


def main(data: str, pid_file: str, note: str) -> NoReturn:
    memory = Resource(
        "memory",
        measure_free=measure_free_memory,
        measure_spare=lambda _: SPARE_MEMORY,
        meters=[
            Meter(lambda _: query_usage(f"SELECT id, memory_used {SESSIONS}")),
            Meter(lambda process: measure_threads(process, measure_touched_memory)),
        ],
        note=Path(note),
    )
    disk = Resource(
        "disk",
        measure_free=lambda: measure_free_disk(data),
        measure_spare=lambda process: SPARE_DISK + measure_temporary_files(process),
        meters=[
            Meter(lambda process: measure_threads(process, lambda thread: read_counters(f"{thread}/io")["wchar"])),
            Meter(TemporaryTables(data).measure),
        ],
        note=Path(note),
    )
    while True:
        # MariaDB may be starting, or be replaced by a new copy.
        with contextlib.suppress(OSError, ValueError, DatabaseError):
            memory.protect(pid_file)
            disk.protect(pid_file)
        time.sleep(POLL_SECONDS)


if __name__ == "__main__":
    main(*sys.argv[1:])
