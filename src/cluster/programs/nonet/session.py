"""Connections to MariaDB that last for more than one question."""

import contextlib
import os
import select
import subprocess
from collections.abc import Callable, Iterator

from .mariadb import CONNECTION_ERRORS, DELIMITER, DatabaseError, Server, parse_error, parse_rows
from .sql import to_bytes, to_text

CHUNK_BYTES = 1 << 20
ERROR_BYTES = 4000


class StatementError(DatabaseError):
    """The server has refused a statement, and the session goes on."""


class Client:
    """Runs the script that is written to it, and ends at the first error."""

    def __init__(self, server: Server, *options: str, output: int = subprocess.DEVNULL) -> None:
        # In memory, because the disk may be full.
        self.errors = open(os.memfd_create("errors"), "rb+", buffering=0)
        self.process = server.start_client(*options, output=output, errors=self.errors.fileno())
        assert self.process.stdin is not None
        self.input = self.process.stdin

    def write(self, sql: bytes) -> None:
        try:
            self.input.write(sql)
            self.input.flush()
        except BrokenPipeError:
            raise self.read_error(self.process.wait()) from None

    def finish(self) -> None:
        """Waits until all that was written has run."""
        self.input.close()
        if status := self.process.wait():
            raise self.read_error(status)

    def close(self, seconds: float = 0) -> None:
        """MariaDB logs a client that gets no time to say goodbye."""
        with contextlib.suppress(BrokenPipeError, subprocess.TimeoutExpired):
            if seconds == 0:
                self.process.kill()
            self.input.close()
            self.process.wait(seconds)
        self.process.kill()
        self.process.wait()
        self.errors.close()

    def read_error(self, status: int | None = None) -> DatabaseError:
        said = os.pread(self.errors.fileno(), ERROR_BYTES, max(0, self.errors.tell() - ERROR_BYTES))
        return parse_error(said, status, names_line=not isinstance(self, Session))


class Session(Client):
    """Answers queries. With the option `--force`, it outlasts those that fail."""

    def __init__(self, server: Server, *options: str) -> None:
        super().__init__(server, f"--delimiter={DELIMITER}", *options, output=subprocess.PIPE)
        self.seconds = server.seconds
        self.end_mark = os.urandom(16).hex()

    def send(self, sql: str) -> None:
        self.write(to_bytes(f"{sql}\n{DELIMITER}\nSELECT '{self.end_mark}' AS answered{DELIMITER}\n"))

    def receive(self, watch: Callable[[], None] | None = None) -> Iterator[bytes]:
        """Yields what the client prints for what was sent. With `watch`, which is called every second, that may take any time."""
        end, pending = to_bytes(f"{self.end_mark}\n"), bytearray()
        while not pending.endswith(end):
            if len(pending) > CHUNK_BYTES:
                yield bytes(pending[: -len(end)])
                del pending[: -len(end)]
            pending += self.read_chunk(watch)
        if (error := self.read_error()).code:
            self.errors.truncate(self.errors.seek(0))
            raise StatementError(f"{str(error).partition(': ')[2]} (error {error.code})", error.code)
        yield bytes(pending[: -len(end)])

    def read_chunk(self, watch: Callable[[], None] | None) -> bytes:
        assert self.process.stdout is not None
        waited = 0
        while not select.select([self.process.stdout], [], [], 1)[0]:
            waited += 1
            if (error := self.read_error()).code in CONNECTION_ERRORS:
                raise error
            if watch is not None:
                watch()
            elif self.seconds is not None and waited >= self.seconds:
                raise DatabaseError(f"MariaDB has not answered for {self.seconds} s")
        if received := os.read(self.process.stdout.fileno(), CHUNK_BYTES):
            return received
        raise self.read_error(self.process.wait())

    def query(self, sql: str) -> bytes:
        """Returns the answer as the client prints it, without its last line break."""
        self.send(sql)
        return b"".join(self.receive()).removesuffix(b"\n")

    def ask(self, sql: str, watch: Callable[[], None] | None = None) -> list[list[str]]:
        """Returns rows as `Server.ask` does. That needs a session without `--raw`."""
        self.send(sql)
        return parse_rows(b"".join(self.receive(watch)))

    def select_bytes(self, expressions: list[str], rest: str = "") -> list[list[bytes]]:
        """Returns rows whose values may hold any byte. NULL comes as an empty value."""
        encoded = ", ".join(f"CONCAT('x', IFNULL(HEX(CAST({one} AS BINARY)), ''))" for one in expressions)
        lines = self.query(f"SELECT {encoded} {rest}").decode().splitlines()
        return [[bytes.fromhex(value[1:]) for value in line.split("\t")] for line in lines]

    def select(self, expressions: list[str], rest: str = "") -> list[list[str]]:
        return [[to_text(value) for value in row] for row in self.select_bytes(expressions, rest)]

    def select_value(self, expression: str, rest: str = "") -> str:
        return self.select([expression], rest)[0][0]
