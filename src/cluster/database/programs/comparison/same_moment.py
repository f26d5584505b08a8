"""Gives a session on each database the same view of tables that are being written to. Replication keeps running.

InnoDB: the standby holds back its next commit while the active server opens a snapshot. It then applies the
transactions in there, holds back the one after them, and opens its own. Only the position within that snapshot counts: if a
hold came too late, both try again.
Other engines have no snapshots: the active server locks the table until the standby has caught up and locked it, too.

No hold may lock a gap between rows. When two replicated transactions wait at one InnoDB lock, MariaDB may roll the later one
back and repeat it, and a write to a MyISAM, Aria or MEMORY table is then applied twice.

Both programs talk through the names of user locks on the standby, which need no right and end with their session.
"""

import atexit
import re
import time
from itertools import count

from nonet.gtid import get_last_number, parse_gtid, parse_position
from nonet.mariadb import LOCK_ERRORS, LOCK_WAIT_TIMEOUT, DatabaseError, Server
from nonet.session import Session, StatementError

# Seconds after which a server that owes a short answer counts as hung.
SILENCE_SECONDS = 300
# Seconds for all attempts, and so the most that the standby may lag.
PATIENCE_SECONDS = 60
# Seconds for which the standby holds back a commit. The server ends that, whatever becomes of this program.
HOLD_SECONDS = 0.5
# Seconds for the active server to name its snapshot. After the hold, that still helps a standby that lags.
ANSWER_SECONDS = 10
# Seconds for which a locked table waits for the standby.
LOCK_SECONDS = 1
# Both are so unless people have changed them: replication outwaits a hold, and a hold is a transaction.
MAY_HOLD = f"""@@global.innodb_lock_wait_timeout > {HOLD_SECONDS} AND EXISTS (SELECT 1 FROM information_schema.tables
  WHERE table_schema = 'mysql' AND table_name = 'gtid_slave_pos' AND engine = 'InnoDB')"""
OUTCOMES = ("aligned", "missed", "busy", "stopped")
OPEN_SNAPSHOT = "START TRANSACTION WITH CONSISTENT SNAPSHOT"


def connect(server: Server = Server(seconds=SILENCE_SECONDS)) -> Session:
    session = Session(server, "--force", "--connect-timeout=10")
    atexit.register(session.close, seconds=1)
    session.ask("SET time_zone = '+00:00', sql_mode = '', sql_notes = 0, lock_wait_timeout = 2, slow_query_log = 0")
    return session


def poll(expression: str, seconds: float) -> str:
    """Returns SQL that sets @heard to the first value other than NULL."""
    return f"""SET @until = SYSDATE(6) + INTERVAL {seconds} SECOND, @pause = 0.001;
      REPEAT SET @heard = ({expression}), @pause = LEAST(@pause * 1.2, 0.02);
      UNTIL @heard IS NOT NULL OR SYSDATE(6) > @until OR SLEEP(@pause) END REPEAT;"""


class Attempt:
    """The messages of one attempt, over a connection to the standby."""

    def __init__(self, standby: Session, token: str, number: int) -> None:
        self.standby = standby
        self.prefix = f"nonet {token} {number}"

    def format_message(self, words: str) -> str:
        return f"DO GET_LOCK('{self.prefix} {words}', 0)"

    def send(self, words: str) -> None:
        self.standby.ask(self.format_message(words))

    def select_value(self, word: str) -> str:
        """Returns SQL for what follows the word in a message. Only the standby's own account may run it."""
        return f"""SELECT MAX(SUBSTRING_INDEX(table_schema, ' ', -1)) FROM information_schema.metadata_lock_info
          WHERE table_schema LIKE '{self.prefix} {word} %'"""

    def wait_for(self, expression: str) -> str:
        [[heard]] = self.standby.ask(f"BEGIN NOT ATOMIC {poll(expression, 2 * PATIENCE_SECONDS)} SELECT @heard; END")
        if heard == "NULL":
            raise DatabaseError("the comparison on the other database does not answer")
        return heard

    def receive(self, *words: str) -> str:
        cases = " ".join(f"WHEN IS_USED_LOCK('{self.prefix} {word}') THEN '{word}'" for word in words)
        return self.wait_for(f"CASE {cases} END")


def read_last_number(server: Session, domain: str) -> int:
    return get_last_number(parse_position(server.select_value("@@gtid_current_pos")), int(domain))


def open_snapshot(server: Session, domain: str) -> int | None:
    """Returns the number of its last transaction, if known. BINLOG_GTID_POS would read up to a gigabyte for that."""
    server.ask(OPEN_SNAPSHOT)
    [[_, file], [_, offset]] = server.ask("SHOW STATUS LIKE 'Binlog_snapshot%'")
    last = read_last_number(server, domain)
    while events := server.ask(f"SHOW BINLOG EVENTS IN '{file}' FROM {offset} LIMIT 1"):
        [[_, _, kind, _, offset, text]] = events
        if kind in ("Gtid", "Rotate"):
            following = re.search(rf"GTID ({domain}-\S+)", text)
            return parse_gtid(following[1])[2] - 1 if following else None
    return last


def lock_table(server: Session, table: str) -> bool:
    """Fails only where it has to wait. The reading reports a table that is missing or broken."""
    try:
        server.ask(f"LOCK TABLES {table} READ WAIT {LOCK_SECONDS}")
    except StatementError as error:
        return error.code not in LOCK_ERRORS
    return True


def align_active(server: Session, standby: Session, token: str, locked: str | None) -> str:
    domain = server.select_value("@@gtid_domain_id")
    for number in count():
        attempt = Attempt(standby, token, number)
        attempt.send(f"asks {domain}-0-{read_last_number(server, domain)}")
        attempt.receive("ready")
        if locked is None:
            last = open_snapshot(server, domain)
        else:
            last = read_last_number(server, domain) if lock_table(server, locked) else None
            # The server frees the table by itself if the standby or this program hangs.
            server.ask(f"SET wait_timeout = {5 * LOCK_SECONDS}")
        attempt.send(f"at {-1 if last is None else last}")
        outcome = attempt.receive(*OUTCOMES)
        if outcome != "missed":
            break
    standby.ask("DO RELEASE_ALL_LOCKS()")
    return outcome


def hold_successor(attempt: Attempt, domain: int) -> str:
    """Returns SQL that keeps the transaction after the snapshot from committing in one group with those in it.

    It occupies the row in which that transaction will note its position. START SLAVE UNTIL would end the SQL thread, and
    such a standby is not promoted. The row is deleted and committed, because a rollback would turn the waiting lock into
    one on a gap. The insert asks for an exclusive lock and never waits, so it causes no deadlock.
    """
    return f"""BEGIN NOT ATOMIC
      DECLARE EXIT HANDLER FOR SQLEXCEPTION ROLLBACK;
      ROLLBACK;
      SET sql_log_bin = 0, innodb_lock_wait_timeout = 0, idle_transaction_timeout = 1;
      SET @is_over = NOT ({MAY_HOLD});
      {poll(attempt.select_value("at"), ANSWER_SECONDS)}
      WHILE @heard > 0 AND NOT @is_over DO
        SELECT sub_id + CAST(@heard AS UNSIGNED) + 1 - seq_no INTO @successor
          FROM mysql.gtid_slave_pos WHERE domain_id = {domain} ORDER BY sub_id DESC LIMIT 1;
        START TRANSACTION;
        INSERT INTO mysql.gtid_slave_pos VALUES ({domain}, @successor, 0, 0) ON DUPLICATE KEY UPDATE seq_no = seq_no;
        DELETE FROM mysql.gtid_slave_pos WHERE domain_id = {domain} AND sub_id = @successor AND seq_no = 0;
        SET @is_over = ROW_COUNT() = 0 OR GET_LOCK('{attempt.prefix} follows', {HOLD_SECONDS});
        COMMIT;
      END WHILE;
    END"""


def follow_snapshot(server: Session, holder: Session, attempt: Attempt, domain: int, seconds: float) -> bool:
    attempt.send("follows")
    holder.send(hold_successor(attempt, domain))
    # Each replicated transaction adds a row there, so a lock on that table holds all of them back. The first snapshot keeps
    # InnoDB from purging the holder's row, which would leave a lock on a gap.
    applied = f"FROM mysql.gtid_slave_pos WHERE domain_id = {domain}"
    [[is_same]] = server.ask(f"""BEGIN NOT ATOMIC
      DECLARE CONTINUE HANDLER FOR {LOCK_WAIT_TIMEOUT} BEGIN END;
      COMMIT;
      IF {MAY_HOLD} THEN EXECUTE IMMEDIATE 'LOCK TABLES mysql.gtid_slave_pos READ WAIT {LOCK_SECONDS}'; END IF;
      {attempt.format_message("ready")};
      {poll(attempt.select_value("at"), HOLD_SECONDS)}
      EXECUTE IMMEDIATE 'UNLOCK TABLES';
      {OPEN_SNAPSHOT};
      IF @heard IS NULL THEN {poll(attempt.select_value("at"), ANSWER_SECONDS)} END IF;
      IF @heard > 0 THEN DO MASTER_GTID_WAIT(CONCAT('{domain}-0-', @heard), {seconds}); END IF;
      {OPEN_SNAPSHOT};
      DO RELEASE_LOCK('{attempt.prefix} follows');
      SELECT IFNULL((SELECT seq_no {applied} ORDER BY sub_id DESC LIMIT 1), 0) = CAST(@heard AS SIGNED);
    END""")
    list(holder.receive())
    return is_same == "1"


def wait_until_applied(server: Session, domain: int, number: int, seconds: float) -> bool:
    return number == 0 or server.select_value(f"MASTER_GTID_WAIT('{domain}-0-{number}', {seconds})") == "0"


def follow_lock(server: Session, attempt: Attempt, domain: int, table: str) -> bool:
    attempt.send("ready")
    last = int(attempt.wait_for(attempt.select_value("at")))
    return last >= 0 and wait_until_applied(server, domain, last, LOCK_SECONDS) and lock_table(server, table)


def align_standby(server: Session, token: str, locked: str | None) -> str:
    holder = connect()
    deadline = time.monotonic() + PATIENCE_SECONDS
    for number in count():
        attempt = Attempt(server, token, number)
        domain, _, last = parse_gtid(attempt.wait_for(attempt.select_value("asks")))
        is_replicating = server.ask("SHOW GLOBAL STATUS LIKE 'Slave_running'")[0][1] == "ON"
        seconds = round(max(0, deadline - time.monotonic()), 3) if is_replicating else 0
        if locked is None:
            is_aligned = follow_snapshot(server, holder, attempt, domain, seconds)
        else:
            wait_until_applied(server, domain, last, seconds)
            is_aligned = follow_lock(server, attempt, domain, locked)
        if is_aligned or seconds == 0 or locked is not None:
            break
        attempt.send("missed")
    outcome = "aligned" if is_aligned else "busy" if is_replicating else "stopped"
    attempt.send(outcome)
    # The message ends with this session, so the other one must have read it.
    attempt.wait_for(f"IF(({attempt.select_value('asks')}) IS NULL, 'read', NULL)")
    return outcome
