"""Finds out whether the disk with the data takes writes."""
import os
import threading
import time
from pathlib import Path
from typing import NoReturn

INTERVAL_SECONDS = 2
# Without these bytes, MariaDB waits for room. Root could still write, to the blocks that are reserved for it.
MIN_FREE_BYTES = 1024 * 1024


class WriteProbe:
    """Writes and syncs a nameless file again and again. It has a thread of its own, because a write may never return."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.begun_at: float | None = None
        self.failing_since: float | None = None
        self.last_seconds = 0.0
        threading.Thread(target=self.repeat, daemon=True).start()

    def repeat(self) -> NoReturn:
        while True:
            self.begun_at = time.monotonic()
            self.failing_since = None if self.write() else self.failing_since or self.begun_at
            self.last_seconds = self.count_stalled_seconds()
            self.begun_at = None
            time.sleep(INTERVAL_SECONDS)

    def write(self) -> bool:
        try:
            with open(os.open(self.folder, os.O_TMPFILE | os.O_WRONLY, 0o600), "wb", buffering=0) as file:
                file.write(b"\n")
                os.fsync(file.fileno())
                room = os.fstatvfs(file.fileno())
        except OSError:
            return False
        return room.f_bavail * room.f_frsize >= MIN_FREE_BYTES

    def count_stalled_seconds(self) -> float:
        return count_seconds_since(self.begun_at)

    def read_latency(self) -> float:
        return max(self.last_seconds, self.count_stalled_seconds())

    def count_failing_seconds(self) -> float:
        return count_seconds_since(self.failing_since)


def count_seconds_since(moment: float | None) -> float:
    return 0 if moment is None else time.monotonic() - moment
