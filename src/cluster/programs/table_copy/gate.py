"""Holds the standby's replication at the transaction at which the active database has read a table."""

import fcntl
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from copy_format import BACKUP_SECONDS, WORK_DATABASE, Request, require_role
from nonet.files import write_in_place
from nonet.mariadb import ROW_ERRORS, DatabaseError, Server
from nonet.session import Session

RECONNECT_SECONDS = 60
APPLIERS = "FROM information_schema.processlist WHERE command IN ('Slave_SQL', 'Slave_worker')"


class IncompleteMark:
    """While this file is there, the node is not promoted. The bot removes a repair's own once all tables are equal."""

    def __init__(self, data: str) -> None:
        self.path = Path(data, "nonet-filtered")

    def set(self) -> bool:
        """Returns whether it is new. It outlasts a power cut."""
        if self.path.exists():
            return False
        write_in_place(self.path, b"repair\n")
        return True


class Gate:
    def __init__(self, request: Request, session: Session, mark: IncompleteMark, role_lock: str) -> None:
        self.request, self.mark, self.role_lock = request, mark, role_lock
        self.holder = request.connect()
        self.table = f"{WORK_DATABASE}.{request.gate}"
        # A backup must not fall into the swap.
        self.holder.query(f"SET lock_wait_timeout = {BACKUP_SECONDS}")
        self.holder.query("BACKUP STAGE START")
        session.query(f"CREATE TABLE {self.table} (id INT PRIMARY KEY) ENGINE = InnoDB")
        self.holder.query("START TRANSACTION")
        self.holder.query(f"SELECT 1 FROM {self.table} LIMIT 0")
        # The sender waits for this.
        self.holder.query(f"DO GET_LOCK('{request.gate}', 0)")

    def require_closed(self) -> None:
        try:
            require_role(self.holder, is_active=False)
        except DatabaseError as error:
            raise DatabaseError(f"A takeover, a restart or a person has ended the copy. {error}") from None

    @contextmanager
    def delay_promotion(self) -> Iterator[None]:
        with open(self.role_lock, "a", encoding="ascii") as lock:
            fcntl.flock(lock, fcntl.LOCK_EX)
            self.require_closed()
            yield

    def wait_for_replication(self) -> bool:
        """Returns whether it has come here. Otherwise it has stopped before."""
        is_here = f"SUM(state = 'Waiting for table metadata lock' AND info LIKE '%{self.request.gate}%') > 0"
        connected_at = time.monotonic()
        while time.monotonic() < connected_at + RECONNECT_SECONDS:
            self.require_closed()
            [[appliers, has_arrived]] = self.holder.select(["COUNT(*)", is_here], APPLIERS)
            if appliers == "0" or has_arrived == "1":
                return has_arrived == "1"
            if self.holder.query("SHOW GLOBAL STATUS LIKE 'Slave_running'").endswith(b"ON"):
                connected_at = time.monotonic()
            time.sleep(0.2)
        raise DatabaseError("The standby receives nothing from the active database.")

    def skip_rows_until_here(self) -> None:
        """Restarts replication that has stopped at a row that differs. It may then lack writes of other tables, too."""
        if Server().read_replication_error().code in ROW_ERRORS:
            try:
                with self.delay_promotion():
                    self.mark.set()
                    Server().ask("SET GLOBAL slave_exec_mode = IDEMPOTENT// START SLAVE SQL_THREAD")
                if self.wait_for_replication():
                    return
            finally:
                Server().ask("SET GLOBAL slave_exec_mode = STRICT")
        raise DatabaseError(f"Replication has stopped (error {Server().read_replication_error().code}), and not at a row that differs.")

    def open(self) -> None:
        self.holder.close()
