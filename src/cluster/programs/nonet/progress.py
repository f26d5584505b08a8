"""Tells a process that works from one that has stalled."""

import os
import subprocess
import threading
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager, suppress

from .machine import read_counters, read_stat

# How much of each counter makes one step of progress: seconds of the processor, and the bytes in /proc/PID/io. Their shares add up.
Step = dict[str, float]

# In one second, an idle MariaDB does less.
SERVER_STEP: Step = {"cpu": 0.04, "read_bytes": 256 << 10, "write_bytes": 256 << 10}
# For the reader of a pipe. Its writer may show no stall: mariadb-backup keeps polling the redo log.
STREAM_STEP: Step = {"rchar": 1 << 20}
IDLE_SECONDS = 900


def choose_command_step(seconds: float) -> Step:
    """More than any program does in so many seconds while it waits, and wakes up now and then."""
    return {"cpu": 0.002 * seconds, **dict.fromkeys(("rchar", "wchar", "read_bytes", "write_bytes"), 1000 * seconds)}


class Meter:
    def __init__(self, step: Step) -> None:
        self.step = step
        self.before: dict[int, float] = {}

    def count_steps(self, pids: Iterable[int]) -> float:
        """Those that the processes have made since the last call."""
        before, self.before = self.before, {pid: self.read_total(pid) for pid in pids}
        return sum(max(0, total - before.get(pid, 0)) for pid, total in self.before.items())

    def read_total(self, pid: int) -> float:
        counters: dict[str, float] = {}
        with suppress(OSError):
            counters["cpu"] = sum(map(int, read_stat(f"/proc/{pid}")[11:15])) / os.sysconf("SC_CLK_TCK")
            counters.update(read_counters(f"/proc/{pid}/io"))
        return sum(counters.get(name, 0) / amount for name, amount in self.step.items())


def wait_for_stall(seconds: float, wait_for_end: Callable[[float], bool], count_steps: Callable[[], float], pause: float = 0) -> bool:
    """True once a step has taken so many seconds, and False if the work ends first."""
    pause = pause or min(seconds / 10, 30)
    # Counted in pauses, so that the time in which the whole machine stood still does not count.
    waited = steps = 0.0
    while waited < seconds:
        if wait_for_end(pause):
            return False
        waited, steps = waited + pause, steps + count_steps()
        if steps >= 1:
            waited = steps = 0
    return True


def describe_stall(seconds: float = IDLE_SECONDS) -> str:
    span = f"{seconds:g} s" if seconds < 120 else f"{seconds / 60:g} minutes"
    return f"It made no progress for {span} and was stopped. It may have waited for a lock or another server."


@contextmanager
def kill_on_stall(process: subprocess.Popen[str], seconds: float = IDLE_SECONDS, step: Step | None = None) -> Iterator[threading.Event]:
    """Watches a process until the block ends. The event is set if it had to be killed."""
    meter, ended, stalled = Meter(step or choose_command_step(seconds)), threading.Event(), threading.Event()

    def watch() -> None:
        if wait_for_stall(seconds, ended.wait, lambda: meter.count_steps([process.pid])):
            stalled.set()
            process.kill()

    threading.Thread(target=watch, daemon=True).start()
    try:
        yield stalled
    finally:
        ended.set()
