"""This node's half of the replicated disk. DRBD freezes it when the peer is lost, until its handler has the guard's consent."""
import re
import time
from pathlib import Path

from .node import read_output
from .probe import WriteProbe
from .replica import Replica

STATUS = Path("/proc/drbd")
# DRBD gives a silent peer up after ping-int and ping-timeout, 6 s in all.
DISCONNECT_SECONDS = 10
# Seconds for which a write must have waited, while the disk has finished no other one either.
STUCK_SECONDS = 15


class Disk(Replica):
    def __init__(self, resource: str, probe: WriteProbe) -> None:
        self.resource = resource
        self.probe = probe
        self.written = ""
        self.progress_at = time.monotonic()
        self.refresh()

    def refresh(self) -> None:
        status = STATUS.read_text(encoding="ascii") if STATUS.exists() else ""
        found = re.search(r" ro:(\w+)/(\w+) ds:(\w+)/(\w+)", status)
        self.role, self.peer_role, self.disk, self.peer_disk = found.groups() if found else ("Unknown",) * 4
        counters = dict(re.findall(r" (dw|pe):(\d+)", status))
        # Writes that wait for the peer would wait there as well.
        if counters.get("dw") != self.written or counters.get("pe") != "0" or self.peer_disk != "UpToDate":
            self.written, self.progress_at = counters.get("dw", ""), time.monotonic()

    def is_active(self) -> bool:
        return self.role == "Primary"

    def is_complete(self) -> bool:
        return self.disk == "UpToDate"

    def misses_peer(self) -> bool:
        # A primary whose own disk has failed writes to that of the secondary alone.
        return "Primary" in (self.role, self.peer_role) and self.is_complete() and self.peer_disk != "UpToDate"

    def is_stuck(self) -> bool:
        # A file system that is full is just as full on the peer.
        seconds = min(self.probe.count_stalled_seconds(), time.monotonic() - self.progress_at)
        return self.is_active() and seconds > STUCK_SECONDS

    def takes_writes(self) -> bool:
        return self.is_complete()

    def is_frozen(self) -> bool:
        return self.is_active() and self.peer_disk == "DUnknown"

    def synchronize(self) -> bool:
        return self.peer_disk == "UpToDate"

    def mark_outdated(self) -> None:
        """Spares Pacemaker promotions that would be refused."""
        if (self.role, self.peer_disk) == ("Secondary", "DUnknown") and self.disk in ("UpToDate", "Consistent"):
            read_output("drbdadm", "outdate", self.resource)

    def await_disconnection(self) -> None:
        deadline = time.monotonic() + DISCONNECT_SECONDS
        while self.peer_role != "Unknown" and time.monotonic() < deadline:
            time.sleep(0.1)
            self.refresh()
