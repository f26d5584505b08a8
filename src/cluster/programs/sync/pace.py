"""Decides when a standby slows writes down so much that the database is better off without it, and when it may return."""
import contextlib
import socket
import time

# A confirmation takes about a millisecond on a VLAN.
SLOW_SECONDS = 0.2
QUICK_SECONDS = 0.05
# The server adds a wait to its total only when it ends.
SAMPLE_SECONDS = 2
# How long every write must have been slow; a longer pause between two writes starts the count again.
SLOW_FOR_SECONDS, MAX_PAUSE_SECONDS = 20, 10
# How long the link must have been quick. It doubles with each drop, because the cause may be another one.
FIRST_HOLD_SECONDS, MAX_HOLD_SECONDS = 10, 1800
PORT = 3306


class Pace:
    def __init__(self, peer_address: str) -> None:
        self.peer_address = peer_address
        self.totals = (0, 0.0)
        self.totals_at = self.slow_since = self.slow_at = 0.0
        self.is_dropped = False
        self.quick_since = self.dropped_at = -float("inf")
        self.hold_seconds = FIRST_HOLD_SECONDS

    def note_waits(self, count: int, seconds: float) -> None:
        """Takes the server's totals: groups of commits, each of which waits for one confirmation, and the time that they waited."""
        now = time.monotonic()
        if now - self.totals_at < SAMPLE_SECONDS:
            return
        new_count, new_seconds = count - self.totals[0], seconds - self.totals[1]
        self.totals, self.totals_at = (count, seconds), now
        if new_count <= 0:
            return
        if new_seconds / new_count < SLOW_SECONDS or now - self.slow_at > MAX_PAUSE_SECONDS:
            self.slow_since = now
        self.slow_at = now

    def is_too_slow(self) -> bool:
        is_current = time.monotonic() - self.slow_at <= MAX_PAUSE_SECONDS
        return is_current and self.slow_at - self.slow_since >= SLOW_FOR_SECONDS

    def drop(self) -> None:
        now = time.monotonic()
        is_repeated = now - self.dropped_at < 2 * MAX_HOLD_SECONDS
        self.hold_seconds = min(2 * self.hold_seconds, MAX_HOLD_SECONDS) if is_repeated else FIRST_HOLD_SECONDS
        self.is_dropped = True
        self.dropped_at = self.quick_since = self.slow_since = now
        print(f"Every commit has waited over {SLOW_SECONDS} s for the standby: going on without it until it is quick", flush=True)

    def may_return(self) -> bool:
        if self.is_dropped and not self.is_link_quick():
            self.quick_since = time.monotonic()
        self.is_dropped = self.is_dropped and time.monotonic() - self.quick_since < self.hold_seconds
        return not self.is_dropped

    def is_link_quick(self) -> bool:
        with socket.socket() as connection, contextlib.suppress(OSError):
            connection.settimeout(QUICK_SECONDS)
            with contextlib.suppress(ConnectionRefusedError):
                connection.connect((self.peer_address, PORT))
            return True
        return False
