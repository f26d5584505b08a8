"""The two databases of a pair, as a job on one of them sees them."""

import os

from nonet.binary_log import read_gtids
from nonet.gtid import format_position, parse_position
from nonet.mariadb import NO_SERVER, DatabaseError, Server, reach_peer
from nonet.sql import SYSTEM_DATABASES
from repository import BackupError

STATUS = "SELECT variable_value FROM information_schema.global_status WHERE variable_name = "


# Tables that change their columns meanwhile are left out, and so are those of engines that know no transactions.
# The savepoint frees each table again: a transaction searches all its locks for each new one, and they would hold up migrations.
COUNT = f"""BEGIN NOT ATOMIC
  IF NOT @@in_transaction THEN START TRANSACTION; END IF;
  SAVEPOINT unlocked;
  FOR found IN (SELECT table_schema, table_name FROM information_schema.tables WHERE table_type = 'BASE TABLE'
      AND table_schema NOT IN {SYSTEM_DATABASES}
      AND engine IN (SELECT engine FROM information_schema.engines WHERE transactions = 'YES')) DO
    BEGIN
      DECLARE CONTINUE HANDLER FOR 1146, 1412 SET @gone = 1;
      EXECUTE IMMEDIATE CONCAT('SELECT ', QUOTE(CONCAT(found.table_schema, '.', found.table_name)), ', COUNT(*) FROM `',
        REPLACE(found.table_schema, '`', '``'), '`.`', REPLACE(found.table_name, '`', '``'), '`');
    END;
    ROLLBACK TO SAVEPOINT unlocked;
  END FOR;
END//
"""


class DatabasePair:
    def __init__(self, settings):
        self.data, self.peer, self.access = settings["data"], settings["peer"], settings["peerAccess"]
        self.ask, self.accepts_writes = Server().ask, Server().accepts_writes

    def ask_peer(self, sql):
        if self.peer is None:
            raise DatabaseError("There is no other database.")
        return reach_peer(self.peer, self.access, connect_seconds=5).ask(sql)

    def has_turn(self):
        """Whether backups are made here: on the one that replicates, and on the active one where the other does not."""
        try:
            if not self.accepts_writes():
                return self.ask(f"{STATUS}'SLAVE_RUNNING'") == [["ON"]]
        except DatabaseError as error:
            # Where no server runs, the other one is asked.
            if error.code == NO_SERVER:
                return False
            raise
        try:
            return self.ask_peer(f"{STATUS}'SLAVE_RUNNING'") != [["ON"]]
        except DatabaseError:
            return True

    def wait_for_writer(self):
        """Waits until all that was written is in the log of this server. Returns the second before which that was."""
        if self.accepts_writes():
            ((now,),) = self.ask("SELECT UNIX_TIMESTAMP()")
            return int(now)
        ((now, written),) = self.ask_peer("SELECT UNIX_TIMESTAMP(), @@gtid_binlog_pos")
        position = parse_position(written)
        # What this server wrote itself it does not receive.
        ((own,),) = self.ask("SELECT @@gtid_domain_id")
        position.pop(int(own), None)
        if self.ask(f"SELECT MASTER_GTID_WAIT('{format_position(position)}', 60)") == [["0"]]:
            return int(now)
        # It is late. What is last in the log was written after all that is before it.
        for (name, *_) in reversed(self.ask("SHOW BINARY LOGS")):
            for _, moment in reversed(list(read_gtids(os.path.join(self.data, name)))):
                return moment
        raise BackupError("This database has received nothing yet.")

    def ask_writer(self, sql):
        """Asks the active database, whose clock the log has: this one, or the one from which it replicates."""
        return self.ask(sql) if self.accepts_writes() else self.ask_peer(sql)
