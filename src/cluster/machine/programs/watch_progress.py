"""Runs a command until all its processes have ended, or have made no progress for a time: watch_progress.py SECONDS COMMAND...

Progress is CPU time, bytes read or written, or a statement on which MariaDB works for the command. The server is that of DB_HOST,
DB_USERNAME and DB_PASSWORD, or else the local one. The exit status is that of the command, or 124 as with timeout(1).
"""

import ctypes
import os
import signal
import sys
import time
from contextlib import suppress
from pathlib import Path

from nonet.machine import read_stat
from nonet.mariadb import Server, reach_as_site
from nonet.progress import Meter, choose_command_step, describe_stall, wait_for_stall

GRACE_SECONDS = 10
PR_SET_CHILD_SUBREAPER = 36
# Local sessions cannot be told apart, so the short statements of monitoring must not count.
WORKING_CLIENTS = """SELECT host FROM information_schema.processlist
WHERE id <> CONNECTION_ID() AND user = SUBSTRING_INDEX(USER(), '@', 1) AND command IN ('Query', 'Execute', 'Bulk_execute', 'Killed')
AND COALESCE(state, '') NOT REGEXP '^(Waiting|User |Writing to net|Reading from net)' AND (host <> 'localhost' OR time_ms > 500)"""


def list_processes() -> list[int]:
    """Those of the command."""
    parent_of = {}
    for pid in filter(str.isdigit, os.listdir("/proc")):
        with suppress(OSError, IndexError):
            parent_of[int(pid)] = int(read_stat(f"/proc/{pid}")[1])
    found, parents = list[int](), {os.getpid()}
    while parents := {pid for pid, parent in parent_of.items() if parent in parents}:
        found += parents
    return found


def list_sockets(pids: list[int]) -> set[str]:
    links = []
    for pid in pids:
        with suppress(OSError):
            for number in os.listdir(f"/proc/{pid}/fd"):
                if int(number) > 2:
                    links.append(os.readlink(f"/proc/{pid}/fd/{number}"))
    return {link[len("socket:[") : -1] for link in links if link.startswith("socket:")}


def is_database_working(pids: list[int]) -> bool:
    sockets = list_sockets(pids)
    if not sockets:
        return False
    server, own = Server(seconds=30), {"localhost"}
    if "DB_HOST" in os.environ:
        # The pages of a site have the same account, but other ports.
        rows = [line.split() for table in Path("/proc/net").glob("tcp*") for line in table.read_text("ascii").splitlines()]
        server, own = reach_as_site(30), {str(int(row[1].rpartition(":")[2], 16)) for row in rows if row[9] in sockets}
    with suppress(OSError):
        return any(host.rpartition(":")[2] in own for [host] in server.try_ask(WORKING_CLIENTS))
    return False


class Command:
    def __init__(self, words: list[str]) -> None:
        # What it leaves in the background stays below this process.
        ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)
        mask = signal.pthread_sigmask(signal.SIG_BLOCK, [signal.SIGCHLD])
        shell = ["sh", "-c", 'exec "$@"', "sh", *words]
        self.pid = os.posix_spawn("/bin/sh", shell, os.environ, setsigmask=mask, setsigdef=[signal.SIGPIPE, signal.SIGXFSZ])
        self.status = 1

    def wait(self, seconds: float) -> bool:
        """Whether all its processes end within this time."""
        end = time.monotonic() + seconds
        while True:
            try:
                pid, status = os.waitpid(-1, os.WNOHANG)
            except ChildProcessError:
                return True
            if pid == self.pid:
                code = os.waitstatus_to_exitcode(status)
                self.status = code if code >= 0 else 128 - code
            if pid == 0 and signal.sigtimedwait([signal.SIGCHLD], max(0, end - time.monotonic())) is None:
                return False

    def stop(self) -> None:
        for number in (signal.SIGTERM, signal.SIGKILL):
            for pid in list_processes():
                with suppress(OSError):
                    os.kill(pid, number)
            if self.wait(GRACE_SECONDS):
                return


def watch(seconds: float, command: Command) -> int:
    meter = Meter(choose_command_step(seconds))

    def count_steps() -> float:
        pids = list_processes()
        steps = meter.count_steps(pids)
        return 1 if steps >= 1 or is_database_working(pids) else steps

    if not wait_for_stall(seconds, command.wait, count_steps):
        return command.status
    command.stop()
    print(f"\n{describe_stall(seconds)}", file=sys.stderr)
    return 124


if __name__ == "__main__":
    sys.exit(watch(float(sys.argv[1]), Command(sys.argv[2:])))
