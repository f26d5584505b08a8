#!/bin/sh
# Written by Nonet. Starts replication that was stopped by a restart or a failover, unless a person has to decide.
# Usage: resume_replication PEER OPTION_FILE [DATA_FOLDER]
#
# Exactly one of both servers accepts writes, and the other one has nothing that this one lacks: then nothing old can
# arrive behind newer writes.
set -u
PATH=/usr/lib/nonet/bin:$PATH
peer=$1 option_file=$2 data=${3:-/var/lib/mysql}

own_sql() { mariadb --connect-timeout=3 --batch --skip-column-names "$@" 2>/dev/null; }
peer_sql() { mariadb --defaults-file="$option_file" --connect-timeout=3 -h "$peer" --batch --skip-column-names "$@" 2>/dev/null; }
# Whether it is read-only, what it has, and what it counts as received.
position="SELECT CONCAT_WS('|', @@read_only + 0, CONCAT_WS(',', NULLIF(@@gtid_binlog_state, ''), NULLIF(@@gtid_slave_pos, '')),
  @@gtid_slave_pos)"

# Whether the transactions $1 are all among $2, by domain and server.
has_all() {
  awk -v wanted="$1" -v present="$2" 'BEGIN {
    count = split(present, gtids, ",")
    for (i = 1; i <= count; i++) {
      split(gtids[i], part, "-")
      if (part[3] + 0 > last[part[1] "-" part[2]] + 0) last[part[1] "-" part[2]] = part[3]
    }
    count = split(wanted, gtids, ",")
    for (i = 1; i <= count; i++) {
      split(gtids[i], part, "-")
      if (part[3] + 0 > last[part[1] "-" part[2]] + 0) exit 1
    }
  }'
}

# A crash can take rows from tables other than InnoDB's, and leave the position as it is. /node rejoin compares them.
may_lack_rows() {
  [ -e "$data/nonet-crashed" ] || return 1
  for file in "$data"/*/*.MYD "$data"/*/*.MAD "$data"/*/*.CSV "$data"/*/*.ARZ; do
    case ${file#"$data"/} in mysql/* | sys/* | '*'* | */'#'*) ;; *) return 0 ;; esac
  done
  return 1
}

read_position() {
  IFS='|' read -r closed has received <<END
$1
END
}

status=$(mariadb --connect-timeout=3 -e 'SHOW SLAVE STATUS\G' 2>/dev/null)
field() { echo "$status" | awk -v name="$1:" '$1 == name { print $2 }'; }

case "$(field Slave_IO_Running) $(field Slave_SQL_Running)" in
  *No*) ;;
  'Yes Yes') [ ! -e "$data/nonet-crashed" ] || rm "$data/nonet-crashed"; exit 0 ;;
  *) exit 0 ;;
esac
# People have stopped it on purpose, as for a snapshot.
[ ! -x "${0%/*}/is_in_service" ] || "${0%/*}/is_in_service" || exit 0
# Errors that lost connections leave behind; all others are for people.
case "$(field Last_SQL_Errno) $(field Last_IO_Errno)" in "0 0" | "0 20"[01]?) ;; *) exit 0 ;; esac

[ ! -e "$data/nonet-rolled-back" ] || "${0%/*}/crash_recovery" finish "$data" || exit 0

# A promotion stops replication, and must not fall between the comparison and the start.
exec 9>>/run/nonet-sync-guard/role.lock
flock --wait 2 9 || exit 0

own=$(own_sql -e "$position") && other=$(peer_sql -e "$position") && later=$(own_sql -e "$position") || exit 0
read_position "$other"
peer_closed=$closed peer_has=$has
read_position "$own"
case "$closed$peer_closed" in
  10) has_all "$has" "$peer_has" && ! may_lack_rows || exit 0 ;;
  01)
    read_position "$later"
    # MariaDB sends only to a server whose last position it knows.
    has_all "$peer_has" "$has" && has_all "$received" "$peer_has" || exit 0 ;;
  *) exit 0 ;;
esac
# systemd takes the number for the importance of the line.
own_sql -e "START SLAVE" && echo "<5>Replicating from $peer again"
