"""Decides when a standby slows writes down so much that its peer is better off without it, and when it may return."""
import sys
import time

from nonet.machine import read_output

# It waits 0.2 s for a reply; a packet takes less than a millisecond on a VLAN.
ASK_ARP = "/usr/lib/nonet/ask_arp.py"
SAMPLE_SECONDS = 2
# How long every write must have been slow; a longer pause between two writes starts the count again.
SLOW_FOR_SECONDS, MAX_PAUSE_SECONDS = 20, 10
# How long the link must have been quick. It doubles with each drop, because the cause may be another one.
FIRST_HOLD_SECONDS, MAX_HOLD_SECONDS = 10, 1800


class Pace:
    def __init__(self, peer_address: str) -> None:
        self.peer_address = peer_address
        self.sampled_at = self.probed_at = self.slow_since = self.slow_at = 0.0
        self.is_dropped = False
        self.quick_since = self.dropped_at = -float("inf")
        self.hold_seconds = FIRST_HOLD_SECONDS

    def start_sample(self) -> bool:
        """False while the last one is recent."""
        now = time.monotonic()
        if now - self.sampled_at < SAMPLE_SECONDS:
            return False
        self.sampled_at = now
        return True

    def note_writes(self, are_slow: bool) -> None:
        now = time.monotonic()
        if not are_slow or now - self.slow_at > MAX_PAUSE_SECONDS:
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
        print(f"The standby has slowed every write for {SLOW_FOR_SECONDS} s: going on without it until it is quick", flush=True)

    def may_return(self) -> bool:
        now = time.monotonic()
        if self.is_dropped and now - self.probed_at >= SAMPLE_SECONDS:
            self.probed_at = now
            if not self.is_link_quick():
                self.quick_since = now
            self.is_dropped = now - self.quick_since < self.hold_seconds
        return not self.is_dropped

    def is_link_quick(self) -> bool:
        """ARP needs no open port, and disturbs no service."""
        return ":" in read_output(sys.executable, "-BES", ASK_ARP, f"{self.peer_address}@eth1")
