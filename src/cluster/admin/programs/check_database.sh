#!/bin/sh
# Written by Nonet.
PATH=/usr/lib/nonet/bin:$PATH
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

ask() { mariadb --defaults-file=/etc/nagios/nonet-mysql.cnf --connect-timeout=5 -e "$1" 2>&1; }
ask 'SELECT 1' >/dev/null || critical "MariaDB does not answer"
slave=$(ask 'SHOW SLAVE STATUS\G')
value() { echo "$slave" | sed -n "s/^ *$1: //p"; }
[ "$(value Slave_IO_Running)" = Yes ] || critical "not connected to the other server: $(value Last_IO_Error)"
[ "$(value Slave_SQL_Running)" = Yes ] || critical "replication stopped: $(value Last_SQL_Error)"
[ "$(value Seconds_Behind_Master)" -le 60 ] || critical "$(value Seconds_Behind_Master) s behind"
ok "replicating, $(value Seconds_Behind_Master) s behind"
