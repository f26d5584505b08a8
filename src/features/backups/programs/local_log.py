"""The binary log of the server on this node, as far as a restore could read it."""

import os

from database_pair import DatabasePair
from log_files import LogFile, list_files
from nonet.binary_log import read_creation
from nonet.gtid import Position, is_within, parse_position
from repository import BackupError, Repository
from stored_databases import Damage

# The note with the files that were checked, so that each is read only until it stops growing.
NOTE = "checked-logs"


class LocalLog:
    def __init__(self, repository: Repository, pair: DatabasePair, damage: list[Damage]) -> None:
        self.repository, self.pair = repository, pair
        self.damage = [one for one in damage if one.server == repository.settings["node"]]
        self.checked: dict[str, bool] = repository.read_note(NOTE).get("files", {})
        self.has_new_hole = False
        self.files = self.list_files()
        if not self.files or not self.is_whole(self.files[-1]):
            # What is written from now on must not go into a damaged file.
            pair.ask("FLUSH LOCAL BINARY LOGS")
            self.files = self.list_files()
        if not self.files:
            raise BackupError("The binary log of this server cannot be read, not even a new file of it.")

    def list_files(self) -> list[LogFile]:
        """None at all if the newest cannot be read."""
        ((name, size, *_),) = self.pair.ask("SHOW MASTER STATUS")
        ((position,),) = self.pair.ask(f"SELECT BINLOG_GTID_POS('{name}', {size})")
        if position == "NULL":
            return []
        names = [row[0] for row in self.pair.ask("SHOW BINARY LOGS")]
        files = list_files(self.pair.data, names[: names.index(name) + 1], f"{name}:{size}", parse_position(position))
        return files if files and files[-1].end is not None else []

    def is_whole(self, file: LogFile) -> bool:
        key = identify(file)
        if key not in self.checked:
            hole, _ = file.find_hole()
            self.checked[key] = hole is None
            self.has_new_hole |= hole is not None
        # restic would store no second copy of what has gone bad in the bucket.
        holes = [one.hole for one in self.damage if read_creation(file.path) <= one.newest]
        return self.checked[key] and not any(hole.is_between(file.first, file.last) for hole in holes)

    def choose_files(self, positions: list[Position]) -> list[LogFile]:
        """The files that lead on from some positions, or all that follow the last hole."""
        *older, newest = self.files
        chosen = [newest]
        for file in reversed(older):
            if all(is_within(chosen[0].first, position) for position in positions) or not self.is_whole(file):
                break
            chosen.insert(0, file)
        keys = {identify(file) for file in self.files if os.path.exists(file.path)}
        self.repository.note(NOTE, files={key: is_whole for key, is_whole in self.checked.items() if key in keys})
        return chosen


def identify(file: LogFile) -> str:
    """Changes with the content of a file, and with what is expected of it."""
    return f"{file.path} {os.stat(file.path).st_ctime_ns} {file.end} {sorted(file.last.values())}"
