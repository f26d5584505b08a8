"""Finds out whether the disk with the data takes writes."""
import os
import threading
import time
from pathlib import Path
from typing import NoReturn

INTERVAL_SECONDS = 2
# Without these bytes, MariaDB waits for room. Root could still write, to the blocks that are reserved for it.
MIN_FREE_BYTES = 1024 * 1024
# A disk that has written so many sectors since the last look is busy, not stuck.
BUSY_SECTORS = 2048


class WriteProbe:
    """Writes and syncs a nameless file again and again. It has a thread of its own, because a write may never return."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.begun_at: float | None = None
        self.failing_since: float | None = None
        self.last_seconds = 0.0
        self.device: int | None = None
        self.sectors, self.busy_at = 0, 0.0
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
                self.device = os.fstat(file.fileno()).st_dev
                file.write(b"\n")
                os.fsync(file.fileno())
                room = os.fstatvfs(file.fileno())
        except OSError:
            return False
        return room.f_bavail * room.f_frsize >= MIN_FREE_BYTES

    def count_stalled_seconds(self) -> float:
        return count_seconds_since(self.begun_at)

    def count_dead_seconds(self) -> float:
        """For how long its write has waited while the disk did no other work."""
        sectors = 0 if self.device is None else count_written_sectors(self.device)
        if sectors - self.sectors >= BUSY_SECTORS:
            self.busy_at = time.monotonic()
        self.sectors = sectors
        return min(self.count_stalled_seconds(), count_seconds_since(self.busy_at))

    def read_latency(self) -> float:
        return max(self.last_seconds, self.count_stalled_seconds())

    def count_failing_seconds(self) -> float:
        return count_seconds_since(self.failing_since)


def count_written_sectors(device: int) -> int:
    try:
        return int(Path(f"/sys/dev/block/{os.major(device)}:{os.minor(device)}/stat").read_text(encoding="ascii").split()[6])
    except OSError:
        return 0


def count_seconds_since(moment: float | None) -> float:
    return 0 if moment is None else time.monotonic() - moment
