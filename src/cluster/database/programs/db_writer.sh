#!/bin/sh
# Written by Nonet. The writer role of a MariaDB pair.
PATH=/usr/lib/nonet/bin:$PATH
success=0 generic=1 unimplemented=3 not_installed=5 configured=6 not_running=7
failed() {
  echo "ocf-exit-reason:$*" >&2
  return "$generic"
}
warn() {
  echo "$*" >&2
  logger --tag db_writer --priority daemon.warning -- "$*" 2>/dev/null
}
# shellcheck disable=SC2154
servers=$OCF_RESKEY_servers option_file=$OCF_RESKEY_defaults catch_up=$OCF_RESKEY_catch_up node=$OCF_RESKEY_CRM_meta_on_node
[ -n "$catch_up" ] || catch_up=40
[ -n "$node" ] || node=$(uname -n)
# Seconds for which MariaDB may neither answer nor work. A restart would take about as long.
stall_seconds=12
last_answer=/run/nonet-sync-guard/last-answer

meta_data() {
  cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="db_writer" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">Lets exactly one node of a MariaDB pair accept writes. MariaDB itself runs on both nodes all the time and replicates by GTID; this agent only switches read_only.</longdesc>
  <shortdesc lang="en">Writer role of a MariaDB pair</shortdesc>
  <parameters>
    <parameter name="servers" required="1" unique="0">
      <longdesc lang="en">Addresses of both servers, separated by a blank; the node's own is skipped.</longdesc>
      <shortdesc lang="en">Servers of the pair</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="defaults" required="1" unique="0">
      <longdesc lang="en">Client option file with the account used to ask the peer.</longdesc>
      <shortdesc lang="en">Client option file</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="catch_up" required="0" unique="0">
      <longdesc lang="en">Seconds to wait until everything received from a lost peer has been applied. It waits on while that makes progress and the peer stays away.</longdesc>
      <shortdesc lang="en">Patience for catching up</shortdesc>
      <content type="integer" default="40"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="4h"/>
    <action name="stop" timeout="4h"/>
    <action name="monitor" timeout="300s" interval="5s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
}

# On the local socket TLS protects nothing, and takes most of the time of a session.
local_sql() { mariadb --skip-ssl --connect-timeout=3 --batch --skip-column-names --delimiter=// 2>&1; }
# Sends a second packet before it takes the peer for dead.
peer_sql() { mariadb --defaults-file="$option_file" --connect-timeout=2 -h "$1" --batch --skip-column-names -e "$2" 2>&1; }

# Whether an answer says that no server is there; a server with too many connections is one.
no_server() {
  case "$1" in *"ERROR 2002"*"(2)" | *"ERROR 2002"*"(111)") return 0 ;; esac
  return 1
}

# Address of the other server.
peer() {
  for address in $servers; do
    [ -n "$(ip -o -4 addr show to "$address/32")" ] || echo "$address"
  done
}

# Whether an answer is the server's own refusal, such as of a login. That server is neither down nor hung.
is_refusal() {
  # A wrong login, too many connections, a missing right, a limit, an expired password, no socket login, a locked account.
  for code in 1045 1040 1227 1226 1820 1698 4151; do
    case "$1" in *"ERROR $code "*) return 0 ;; esac
  done
  return 1
}

read_server_id() {
  server_id=
  { read -r server_id </run/mysqld/mysqld.pid; } 2>/dev/null
}

watch_server() { python3 -IS /usr/lib/nonet/watch_server.py /run/mysqld/mysqld.pid "$@"; }
# Takes a second.
is_working() { watch_server; }

# Runs a command, and ends it once MariaDB has not worked for so many seconds. Its status is then 128 or more.
run_patiently() {
  patience=$1
  shift
  # timeout passes a signal on to all that the command has started.
  { timeout 4h "$@" <&3 & } 3<&0
  watched=$!
  (
    sleep 1
    # If it cannot run, the time alone counts.
    watch_server $((patience - 1)) "$watched" || sleep "$patience"
    kill "$watched"
  ) </dev/null >/dev/null 2>&1 &
  wait "$watched" 2>/dev/null
  ended=$?
  kill $! 2>/dev/null
  return "$ended"
}

# Like local_sql, but prints "hangs" if MariaDB neither answers nor works for so many seconds.
ask_patiently() {
  run_patiently "$1" mariadb --skip-ssl --connect-timeout=14400 --batch --skip-column-names --delimiter=// 2>&1
  [ $? -lt 128 ] || echo hangs
}

note_read_only() {
  read_server_id
  { echo "$1 $server_id" >/run/nonet-sync-guard/read-only; } 2>/dev/null
  return 0
}

# Prints what is known of read_only without asking; nothing if the server was never asked. One that has restarted since is read-only.
recall_read_only() {
  read_server_id
  { read -r noted noted_id </run/nonet-sync-guard/read-only; } 2>/dev/null || return 0
  if [ "$noted_id" = "$server_id" ]; then echo "$noted"; else echo 1; fi
}

monitor() {
  answer=$(echo 'SELECT @@read_only' | ask_patiently "$stall_seconds")
  { echo "$answer" >"$last_answer"; } 2>/dev/null
  state=$answer
  case "$answer" in 0 | 1) note_read_only "$answer" ;; esac
  if is_refusal "$answer"; then
    warn "MariaDB refuses the agent, which goes by its last answer: $answer"
    state=$(recall_read_only)
  fi
  case "$state" in
    0) return "$success" ;;
    1) return "$not_running" ;;
  esac
  no_server "$answer" && return "$not_running"
  failed "MariaDB does not tell whether it accepts writes: $answer"
}

# SQL that ends the sessions for which a condition holds.
kill_where() {
  echo "FOR session IN (SELECT id FROM information_schema.processlist WHERE $1) DO
    BEGIN DECLARE CONTINUE HANDLER FOR 1094 SET @gone = 1; KILL session.id; END;
  END FOR;"
}
clients="id <> CONNECTION_ID() AND command NOT IN ('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker') AND user NOT IN ('system user', 'event_scheduler')"

# SQL that ends the sessions of clients with such locks. A standby is for takeovers, and a dump on it can be made again.
end_lock_holders() {
  echo "BEGIN
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1;
    $(kill_where "$clients AND id IN (SELECT thread_id FROM information_schema.metadata_lock_info WHERE $1)")
  END;"
}
blocks_writes="lock_mode RLIKE 'FTWRL|READ_ONLY|NO_WRITE|NO_READ_WRITE'"
appliers="SELECT 1 FROM information_schema.processlist WHERE command IN ('Slave_SQL', 'Slave_worker')"
is_applier_blocked="(EXISTS ($appliers AND state LIKE 'Waiting for%lock')
  OR EXISTS (SELECT 1 FROM information_schema.innodb_lock_waits))"

# SQL that starts the scheduler, and counts the events that came by replication, which it does not run yet. Neither a
# broken table of events nor a scheduler that is forbidden keeps a node from its role.
run_events="BEGIN
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1;
    SET GLOBAL event_scheduler = ON;
    SET @replicated_events = (SELECT COUNT(*) FROM mysql.event WHERE status = 'SLAVESIDE_DISABLED');
  END;"
stop_events="BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1; SET GLOBAL event_scheduler = OFF; END"

# Applies a position, for some seconds at most and not at all while replication is stopped. What this server wrote itself it
# need not receive, but it must still have it, which a rebuilt one does not. Prints "applied", "applying", "behind" or "stopped".
apply_position() {
  local_sql <<SQL
BEGIN NOT ATOMIC
  DECLARE applies INT DEFAULT (SELECT COUNT(*) FROM information_schema.processlist WHERE command = 'Slave_SQL');
  DECLARE waited INT DEFAULT 0;
  DECLARE begun_at TEXT DEFAULT @@gtid_slave_pos;
  DECLARE missing TEXT DEFAULT TRIM(LEADING ',' FROM
    REGEXP_REPLACE(CONCAT(',', '$1'), CONCAT(',', @@gtid_domain_id, '-[0-9]+-[0-9]+'), ''));
  DECLARE own TEXT DEFAULT CONCAT('(?<=^|,)', @@gtid_domain_id, '-[0-9]+-[0-9]+');
  IF CONCAT(0, SUBSTRING_INDEX(REGEXP_SUBSTR('$1', own), '-', -1)) + 0 >
    CONCAT(0, SUBSTRING_INDEX(REGEXP_SUBSTR(@@gtid_current_pos, own), '-', -1)) + 0 THEN
    SELECT 'behind';
  ELSE
    WHILE missing <> '' AND applies AND waited < $2 AND MASTER_GTID_WAIT(missing, 1) <> 0 DO
      SET waited = waited + 1;
      IF $is_applier_blocked THEN $(end_lock_holders TRUE) END IF;
    END WHILE;
    SELECT CASE WHEN missing = '' OR MASTER_GTID_WAIT(missing, 0) = 0 THEN 'applied'
      WHEN NOT applies THEN 'stopped'
      WHEN EXISTS ($appliers AND state NOT RLIKE '^(Waiting|Slave has read)') OR BINARY @@gtid_slave_pos <> begun_at THEN 'applying'
      ELSE 'behind' END;
  END IF;
END//
SQL
}

# Gives replicated events their true status. The promotion neither waits for that nor depends on it: a timer repeats it.
activate_events() {
  (
    exec 9>&- </dev/null >/dev/null 2>&1
    python3 -BES /usr/lib/nonet/events/keep_events.py "$peer" "$option_file" 2>&1 |
      logger --tag nonet-events --priority daemon.warning --prio-prefix
  ) &
}

# Ends the hold of an earlier stop, where the role comes back before the firewall has ended it.
release_connections() {
  { echo / >/proc/net/xt_recent/db_held; } 2>/dev/null
  return 0
}

# Runs some SQL, then opens for writing. Commits wait for the peer for ten years: only the sync guard ends that.
open_for_writes() {
  # Before the first write, because the last writer counts as complete even after a restart.
  crm_attribute --name last-db-writer --update "$node" || failed "Pacemaker cannot record $node as the writer" || return
  note_read_only 0
  answer=$(local_sql <<SQL
BEGIN NOT ATOMIC
  $(end_lock_holders "$blocks_writes")
  $1
  SET GLOBAL rpl_semi_sync_master_wait_no_slave = ON, GLOBAL rpl_semi_sync_master_timeout = 315360000000;
  SET GLOBAL rpl_semi_sync_master_enabled = ON;
  SET GLOBAL read_only = 0;
  $run_events
  SELECT IF(@replicated_events > 0, 'open with events', 'open');
END//
SQL
  )
  case "$answer" in
    open) ;;
    'open with events') activate_events ;;
    *) failed "MariaDB did not become writable: $answer" || return ;;
  esac
  release_connections
}

# The peer runs: what it wrote can be had, and it can go on where this node fails.
start_beside() {
  outcome=applying
  # Rows that a filter or a repair has skipped count as applied.
  [ ! -e /var/lib/mysql/nonet-filtered ] || outcome=stopped
  while [ "$outcome" = applying ]; do outcome=$(apply_position "$1" 10); done
  case $outcome in
    applied) open_for_writes '' ;;
    stopped) start_alone ;;
    behind) failed "this node has not applied in time what $peer wrote; it would lose writes" ;;
    *) failed "MariaDB does not answer on this node: $outcome" ;;
  esac
}

# MariaDB would first wait for its attempts to connect to the peer, up to a minute where nobody answers.
stop_receiving() {
  mariadb --connect-timeout=3 -e 'STOP SLAVE IO_THREAD; SHOW SLAVE STATUS\G' 2>&1 &
  while :; do
    ss --kill state syn-sent dst "$1" >/dev/null 2>&1
    kill -0 $! 2>/dev/null || break
    sleep 0.1
  done
  wait
}

# What was received is all there will be. The sync guard knows whether that includes every acknowledged write.
start_alone() {
  if ! reason=$(/usr/lib/nonet/ask_sync_guard promote 15 2>&1); then
    # The peer takes the quorum when it returns, and waits until MariaDB has stopped here. Its dead connection can delay that stop.
    kill_where "command = 'Binlog Dump' AND host <> 'localhost'" | local_sql >/dev/null
    failed "this node waits for its peer: $reason"
    return
  fi
  status=$(stop_receiving "$peer")
  if echo "$status" | grep -q ' Slave_SQL_Running: Yes'; then
    received=$(echo "$status" | awk '$1 == "Gtid_IO_Pos:" { print $2 }')
    warn "$peer does not answer: applying $received, received from it, and replicating no more until the nodes were compared"
    while outcome=$(apply_position "$received" "$catch_up") && [ "$outcome" = applying ]; do
      # A peer that is back can serve sooner, but Pacemaker tries it only after this attempt.
      if corosync-quorumtool -s | grep -qE '^Nodes: +2$'; then break; fi
    done
    [ "$outcome" = applied ] || failed "this node has not applied in time what $peer wrote; it would lose writes" || return
  elif [ "$(crm_attribute --name last-db-writer --query --quiet 2>/dev/null)" = "$node" ]; then
    warn "this node was the last writer and goes on without $peer"
  else
    failed "replication does not run here and another node was the last writer; this one would lose writes" || return
  fi
  open_for_writes "STOP SLAVE; $(kill_where "command = 'Binlog Dump'")"
}

promote() {
  # Meanwhile, the sync guard releases no claim, and no timer starts replication.
  [ -d /run/nonet-sync-guard ] || mkdir -m 700 /run/nonet-sync-guard
  exec 9>>/run/nonet-sync-guard/role.lock
  flock 9
  peer=$(peer)
  answer=$(peer_sql "$peer" "SELECT CONCAT(@@read_only + 0, ' ', @@gtid_binlog_pos)")
  case "$answer" in
    "0 "*) failed "$peer still accepts writes; two writers are never allowed" ;;
    "1 "*) start_beside "${answer#1 }" ;;
    *"Can't connect"* | *"Lost connection"*) start_alone ;;
    *) failed "$peer answers, but does not tell whether it accepts writes: $answer" ;;
  esac
}

start() {
  run_patiently 60 "$0" promote-now </dev/null
  ended=$?
  [ "$ended" -lt 128 ] || failed "the promotion has made no progress for a minute" || return
  return "$ended"
}

# Ends the sessions for which a condition holds, unless commits keep waiting for the peer: MariaDB would acknowledge those.
end_sessions() {
  [ "$(ask_patiently 3 <<SQL
BEGIN NOT ATOMIC
attempts: FOR attempt IN 1..50 DO
  IF (SELECT variable_value FROM information_schema.global_status WHERE variable_name = 'Rpl_semi_sync_master_wait_sessions') = 0 THEN
    $(kill_where "$clients AND $1")
    SELECT 'ended';
    LEAVE attempts;
  END IF;
  DO SLEEP(0.01);
END FOR;
END//
SQL
  )" = ended ]
}

# Lets new clients wait and short requests end. The stop does not depend on it.
hold_connections() {
  outcome=$(timeout 5 /usr/lib/nonet/hold_connections 2>&1 </dev/null)
  case $outcome in
    '' | drained) ;;
    # These have had their second, and read_only would keep all who are held waiting for another.
    busy) end_sessions "host <> 'localhost' AND command <> 'Sleep' AND time_ms > 1000" ;;
    *) warn "clients are not held while the role moves: $outcome" ;;
  esac
}

# A session that was ended keeps its locks until it has rolled back. Fails if none does so; other clients are served meanwhile.
wait_for_rollbacks() {
  has_waited=false
  rolling_back="SELECT COUNT(*) > 0 FROM information_schema.processlist WHERE command = 'Killed'"
  while [ "$(echo "$rolling_back" | ask_patiently 3)" = 1 ] && is_working; do has_waited=true; done
  $has_waited
}

# A server whose commits wait for the peer is killed, because only a crash acknowledges none of them.
stop() {
  # The monitor has waited for it already.
  if grep -qsx hangs "$last_answer"; then seconds=1; else seconds=$stall_seconds; hold_connections; fi
  rm -f "$last_answer"
  tries=0 failures=0
  while [ $tries -lt 20 ]; do
    tries=$((tries + 1))
    # read_only waits for running commits, so none is left to be released without the peer's confirmation.
    answer=$({
      echo "SET SESSION lock_wait_timeout=1// SET GLOBAL read_only=1// SET GLOBAL rpl_semi_sync_master_enabled=OFF//"
      kill_where "$clients AND host <> 'localhost'"
      echo "// $stop_events// SELECT 'closed'//"
    } | ask_patiently "$seconds")
    if [ "$answer" = closed ] || no_server "$answer"; then
      note_read_only 1
      return
    fi
    if is_refusal "$answer" && [ "$(recall_read_only)" = 1 ]; then return "$success"; fi
    warn "read_only=1 has to wait: $answer"
    case "$answer" in
      *"ERROR 1205"*)
        if [ -e /run/nonet-sync-guard/sending ] && is_working; then
          tries=0
        elif ! end_sessions TRUE; then
          failures=$((failures + 1))
        elif wait_for_rollbacks; then
          tries=0
        fi ;;
      *hangs) failures=4 ;;
      *) failures=$((failures + 1)) && sleep 1 ;;
    esac
    [ $failures -ge 4 ] || [ $tries -ge 15 ] || continue
    failures=0
    warn "killing MariaDB, which must take no more writes: it hangs, refuses the agent, or its commits wait for the peer"
    systemctl kill --signal=KILL --kill-whom=main mariadb
  done
  failed "MariaDB does not become read-only"
}

validate() {
  if [ -n "$servers" ] && [ -r "$option_file" ]; then return; fi
  echo "ocf-exit-reason:the parameters servers and defaults (a readable file) are needed" >&2
  return "$configured"
}

case "$1" in
  meta-data) meta_data ;;
  start) validate && start ;;
  promote-now) promote ;;
  stop) stop ;;
  monitor) monitor ;;
  validate-all)
    command -v mariadb >/dev/null || exit "$not_installed"
    validate ;;
  *) exit "$unimplemented" ;;
esac
