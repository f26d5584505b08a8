"""Runs the workload and writes numbered files on a web server, and remembers what was acknowledged.

Arguments: its own folder, which holds the measuring program (whose database client is used) and `snapshot.sql`, the site's
settings, the mount of the content, the name of its tables and files, how many operations and files to write in a second, how
many further sessions write without a pause, and the seed.

The report `progress` is renewed each second. SIGUSR1 writes the report `count`, and measures gaps anew. SIGUSR2 runs a
migration and a batch, and writes the report `large`. Acknowledgements are noted on the disk, so the program goes on after a
restart or a power cut of its node.
"""
import contextlib
import itertools
import json
import os
import runpy
import signal
import sys
import threading
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor

from workload import History, Query, Workload

folder, settings, content, own_name = sys.argv[1:5]
rows_per_second, files_per_second = map(float, sys.argv[5:7])
busy_sessions, seed = map(int, sys.argv[7:9])
probe = runpy.run_path(f"{folder}/probe.py")
connections = probe["Pool"](probe["site_settings"](settings), answer_seconds=60)
FAILURES: tuple[type[Exception], ...] = (OSError, probe["DatabaseError"])
FILES = f"{content}/.{own_name}"
REQUESTS = [signal.SIGUSR1, signal.SIGUSR2]
REPORTS = os.environ.get("RUNTIME_DIRECTORY", folder)


class Pace:
    """When writes of one kind were acknowledged."""

    def __init__(self, earlier: list[float]) -> None:
        self.lock = threading.Lock()
        self.last_begun = 0.0
        self.last_ended = max(earlier, default=time.time())
        self.gap = max((after - before for before, after in itertools.pairwise(sorted(earlier))), default=0.0)

    def add(self, begun: float) -> None:
        with self.lock:
            ended = time.time()
            self.gap = max(self.gap, ended - self.last_ended)
            self.last_begun, self.last_ended = max(self.last_begun, begun), ended

    def describe(self) -> dict[str, float]:
        with self.lock:
            gap = max(self.gap, time.time() - self.last_ended)
            return {"gap": round(gap, 2), "lastBegun": self.last_begun}

    def forget_gaps(self) -> None:
        with self.lock:
            self.gap = 0.0


@contextlib.contextmanager
def connect() -> Iterator[Query]:
    """Connects within seconds, but waits long for the answer: a late acknowledgement is the likeliest to be false."""
    with connections.connection() as database:
        yield database.query


class Rows:
    def __init__(self, workload: Workload) -> None:
        self.workload, self.pace = workload, Pace(workload.history.list_acknowledgement_times())

    def attempt(self) -> bool:
        # What fails on purpose must make no gap.
        while (operation := self.workload.draw()).kind == "abort":
            self.workload.run(operation)
        begun = time.time()
        if self.workload.run(operation) != "acknowledged":
            return False
        self.pace.add(begun)
        self.workload.history.sync()
        return True

    def write(self) -> None:
        """Tries overlap. They slow down while many wait, so as not to use up the database's connections."""
        # A new thread costs an emulated machine as much as the try.
        pool = ThreadPoolExecutor(80)
        waiting: list[Future[bool]] = []
        while True:
            waiting = [attempt for attempt in waiting if not attempt.done()]
            time.sleep(1 / rows_per_second if len(waiting) < 6 else 1)
            waiting.append(pool.submit(self.attempt))

    def write_without_pause(self) -> None:
        while True:
            if not self.attempt():
                time.sleep(0.2)

    def read(self) -> dict[str, str]:
        """The history, and then the database as the site sees it."""
        history = "\n".join(self.workload.history.lines)
        source = ["SELECT DATABASE()", "SELECT @@server_id", "SELECT @@gtid_binlog_pos"]
        with open(f"{folder}/snapshot.sql") as statements:
            database, server, position, *lines = self.workload.ask([*source, *statements])
        self.pace.forget_gaps()
        return {"history": history, "snapshot": "\n".join(lines), "database": database, "server": server, "position": position}


class Files:
    def __init__(self) -> None:
        self.notes = os.open(f"{folder}/files", os.O_WRONLY | os.O_CREAT | os.O_APPEND | os.O_DSYNC)
        with open(f"{folder}/files") as lines:
            earlier = [line.split() for line in lines if line.endswith(".\n")]
        self.numbers = {int(words[0]) for words in earlier}
        self.counted: set[int] = set()
        self.pace = Pace([float(words[1]) for words in earlier])

    def write(self) -> None:
        """One at a time, because a hard mount blocks them all. Their numbers never repeat, not even after a restart."""
        for number in itertools.count(time.time_ns() // 1000):
            time.sleep(1 / files_per_second)
            begun = time.time()
            with contextlib.suppress(OSError):
                write_file(number)
                self.numbers.add(number)
                self.pace.add(begun)
                os.write(self.notes, f"{number} {time.time():.3f} .\n".encode())

    def count(self) -> dict[str, int]:
        """Looks for the files of earlier counts as well. Each loss is reported once."""
        expected = self.numbers.copy()
        new = expected - self.counted
        lost = expected.difference(find_files(new))
        self.counted = expected
        self.numbers -= lost
        self.pace.forget_gaps()
        return {"acknowledged": len(new), "lost": len(lost)}


def write_file(number: int) -> None:
    with open(f"{FILES}/{number}", "wb", buffering=0) as file:
        file.write(b"%d" % number)
        os.fsync(file.fileno())


def is_intact(number: int) -> bool:
    """Reads past this machine's cache, which may hold what the server has lost."""
    try:
        with open(f"{FILES}/{number}", "rb", buffering=0) as file:
            os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)
            return file.read(32) == b"%d" % number
    except OSError:
        return False


def find_files(new: set[int]) -> list[int]:
    """Reads the new files; for older ones, the name is enough."""
    listed = map(int, os.listdir(FILES)) if files_per_second else []
    return [number for number in listed if number not in new or is_intact(number)]


def report(name: str, value: object) -> None:
    with open(f"{REPORTS}/new", "w") as file:
        json.dump(value, file)
    os.rename(f"{REPORTS}/new", f"{REPORTS}/{name}")


def answer_requests(rows: Rows, files: Files) -> None:
    while True:
        report("progress", {"rows": rows.pace.describe(), "files": files.pace.describe()})
        request = signal.sigtimedwait(REQUESTS, 1)
        if request is None:
            continue
        if request.si_signo == signal.SIGUSR2:
            report("large", [rows.workload.run(rows.workload.draw(kind)) for kind in ("migration", "batch")])
            continue
        try:
            report("count", {"rows": rows.read(), "files": files.count()})
        except FAILURES as error:
            report("count", str(error))


def main() -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, REQUESTS)
    workload = Workload(connect, FAILURES, f"{own_name}_", seed, History(f"{folder}/history"))
    if files_per_second and not os.path.ismount(content):
        sys.exit(f"nothing is mounted at {content}")
    if not workload.history.lines:
        workload.create_tables()
        if files_per_second:
            os.makedirs(FILES, exist_ok=True)
    rows, files = Rows(workload), Files()
    os.fsync(os.open(folder, os.O_RDONLY))
    paced = [write for rate, write in ((rows_per_second, rows.write), (files_per_second, files.write)) if rate]
    for write in paced + [rows.write_without_pause] * busy_sessions:
        threading.Thread(target=write, daemon=True).start()
    answer_requests(rows, files)


if __name__ == "__main__":
    main()
