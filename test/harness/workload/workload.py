"""Draws operations from a seed, runs them from any number of threads, and keeps their history on the disk.

The history has a line for each operation that has ended: its outcome, how many lines there were when it began, the operation,
and the time.
"""
import itertools
import os
import random
import threading
import time
from collections.abc import Callable
from contextlib import AbstractContextManager

from operations import BATCH_ROWS, CREATE, DROP, SHOPS, SMALL, Operation, format_statement

Query = Callable[[str], list[str]]

# Errors which promise that nothing was committed: lock timeout, deadlock, read-only, SIGNAL.
REFUSALS = (1205, 1213, 1290, 1644)


class History:
    def __init__(self, path: str) -> None:
        self.lock = threading.Lock()
        self.file = open(path, "ab+", buffering=0)
        self.file.seek(0)
        # A power cut may leave half a line, or zeros.
        self.lines = self.file.read().decode().partition("\0")[0].split("\n")[:-1]
        self.file.truncate(sum(len(line) + 1 for line in self.lines))

    def add(self, line: str) -> None:
        with self.lock:
            self.lines.append(line)
            self.file.write(f"{line}\n".encode())

    def list_acknowledgement_times(self) -> list[float]:
        return [float(line.split()[-1]) for line in self.lines if line.startswith("acknowledged")]

    def sync(self) -> None:
        os.fdatasync(self.file.fileno())


class Workload:
    def __init__(self, connect: Callable[[], AbstractContextManager[Query]], failures: tuple[type[Exception], ...],
                 prefix: str, seed: int, history: History) -> None:
        self.connect, self.failures, self.prefix, self.history = connect, failures, prefix, history
        self.lock = threading.Lock()
        self.random = random.Random(seed)
        # They never repeat, not even after a restart.
        self.numbers = itertools.count(time.time_ns() // 1000)
        self.last_rows = dict.fromkeys(SMALL, (0, 1))
        self.repeats: list[str] = []

    def ask(self, statements: list[str]) -> list[str]:
        with self.connect() as query:
            return [row for statement in statements for row in query(statement.replace("$", self.prefix))]

    def create_tables(self) -> None:
        self.ask([DROP, *CREATE])

    def return_to_last_rows(self) -> None:
        """The next operations, one of each small kind, go to the rows that their kind wrote last."""
        with self.lock:
            self.repeats = list(SMALL)

    def draw(self, kind: str | None = None) -> Operation:
        """Batches and migrations come only when they are asked for."""
        with self.lock:
            drawn = self.random.choice(list(SMALL))
            rows = self.random.randrange(SHOPS), self.random.randint(1, BATCH_ROWS)
            if self.repeats and kind is None:
                drawn = self.repeats.pop()
                rows = self.last_rows[drawn]
            return Operation(next(self.numbers), kind or drawn, *rows, self.random.randrange(1_000_000))

    def run(self, operation: Operation) -> str:
        """Returns the outcome."""
        begun, outcome = len(self.history.lines), "failed"
        try:
            with self.connect() as query:
                outcome = "unknown"
                query(format_statement(operation).replace("$", self.prefix))
                outcome = "acknowledged"
        except self.failures as error:
            if getattr(error, "code", None) in REFUSALS:
                outcome = "failed"
            else:
                self.return_to_last_rows()
        if outcome != "failed":
            kind, row = ("reprice", BATCH_ROWS) if operation.kind == "batch" else (operation.kind, operation.row)
            self.last_rows[kind] = operation.shop, row
        self.history.add(f"{outcome} {begun} {operation} {time.time():.3f}")
        return outcome
