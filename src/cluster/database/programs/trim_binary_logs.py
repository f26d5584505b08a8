"""Written by Nonet. Deletes the oldest binary logs that neither the other database nor the backups need.

Usage: trim_binary_logs.py PEER OPTION_FILE limit|list|free [BACKUP_PROGRAM BACKUP_SETTINGS]

`limit` goes only as far as to bring them down to a quarter of the disk, `free` as far as possible, and `list` deletes nothing. Prints the
bytes. What cannot be asked counts as needing everything.
"""
import os
import subprocess
import sys
import time

from nonet.gtid import Position, is_within, parse_position
from nonet.mariadb import DatabaseError, Server, reach_peer

SHARE_OF_DISK = 0.25
# keep_events.py reads what is new every 30 s.
LEAST_AGE_SECONDS = 120
SERVER = Server(seconds=120)


def list_reader_positions(peer: str, option_file: str, backup: list[str]) -> list[Position]:
    """A replica asks for what follows its gtid_slave_pos, and is refused if the log begins later in any domain."""
    texts = [reach_peer(peer, option_file, 3, SERVER.seconds).select_value("@@gtid_slave_pos")]
    if backup and os.path.exists(backup[1]):
        texts.append(subprocess.check_output(["python3", "-B", *backup], text=True, timeout=SERVER.seconds))
    return [parse_position(text) for text in texts]


def has_read(readers: list[Position], following: str) -> bool:
    """Whether all have everything before a file."""
    start = SERVER.select_value(f"BINLOG_GTID_POS('{following}', 4)")
    return start != "NULL" and all(is_within(parse_position(start), reader) for reader in readers)


def list_logs() -> list[tuple[str, int]]:
    return [(row[0], int(row[1])) for row in SERVER.ask("SHOW BINARY LOGS")]


def main(peer: str, option_file: str, action: str, *backup: str) -> None:
    folder = os.path.dirname(SERVER.select_value("@@log_bin_basename"))
    disk = os.statvfs(folder)
    logs = list_logs()
    total = sum(size for _, size in logs)
    excess = total - (disk.f_blocks * disk.f_frsize * SHARE_OF_DISK if action == "limit" else 0)
    readers = list_reader_positions(peer, option_file, list(backup)) if excess > 0 and len(logs) > 1 else []
    freed, first_kept = 0, None
    for (name, size), (following, _) in zip(logs, logs[1:]):
        is_recent = time.time() - os.path.getmtime(os.path.join(folder, name)) < LEAST_AGE_SECONDS
        if freed >= excess or is_recent or not has_read(readers, following):
            break
        freed, first_kept = freed + size, following
    if action != "list" and first_kept is not None:
        SERVER.ask(f"PURGE BINARY LOGS TO '{first_kept}'")
        # MariaDB keeps a file that it still needs itself.
        left = {name for name, _ in list_logs()}
        freed = sum(size for name, size in logs if name not in left)
    print(freed)


try:
    main(*sys.argv[1:])
except (DatabaseError, subprocess.SubprocessError):
    print(0)
