#!/bin/sh
# Written by Nonet. The writer role of a MariaDB pair.
# shellcheck source=/dev/null
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
# shellcheck disable=SC2154
servers=$OCF_RESKEY_servers option_file=$OCF_RESKEY_defaults catch_up=$OCF_RESKEY_catch_up node=$OCF_RESKEY_CRM_meta_on_node
[ -n "$catch_up" ] || catch_up=40
[ -n "$node" ] || node=$(uname -n)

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
      <longdesc lang="en">Seconds to wait, when the peer is gone, until everything received from it has been applied.</longdesc>
      <shortdesc lang="en">Patience for catching up</shortdesc>
      <content type="integer" default="40"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="30s"/>
    <action name="monitor" timeout="20s" interval="5s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
}

local_sql() { mariadb --connect-timeout=3 --batch --skip-column-names --delimiter=// 2>&1; }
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

monitor() {
  answer=$(echo 'SELECT @@read_only' | local_sql)
  case "$answer" in
    0) return "$OCF_SUCCESS" ;;
    1) return "$OCF_NOT_RUNNING" ;;
  esac
  no_server "$answer" && return "$OCF_NOT_RUNNING"
  ocf_exit_reason "MariaDB does not tell whether it accepts writes: $answer"
  return "$OCF_ERR_GENERIC"
}

# SQL that ends the sessions for which a condition holds.
kill_where() {
  echo "FOR session IN (SELECT id FROM information_schema.processlist WHERE $1) DO
    BEGIN DECLARE CONTINUE HANDLER FOR 1094 SET @gone = 1; KILL session.id; END;
  END FOR;"
}
clients="id <> CONNECTION_ID() AND command NOT IN ('Binlog Dump', 'Daemon', 'Slave_IO', 'Slave_SQL', 'Slave_worker') AND user NOT IN ('system user', 'event_scheduler')"

# SQL that has events run here, which the other node got from this one asleep, or this one from it. Neither a broken event
# nor a scheduler that is forbidden keeps a node from its role.
run_events="BEGIN
    DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1;
    SET GLOBAL event_scheduler = ON;
    FOR found IN (SELECT CONCAT('ALTER DEFINER=', QUOTE(SUBSTRING_INDEX(definer, '@', 1)), '@', QUOTE(SUBSTRING_INDEX(definer, '@', -1)),
      ' EVENT \`', REPLACE(event_schema, '\`', '\`\`'), '\`.\`', REPLACE(event_name, '\`', '\`\`'), '\` ENABLE') AS command
      FROM information_schema.events WHERE status = 'SLAVESIDE_DISABLED') DO EXECUTE IMMEDIATE found.command; END FOR;
  END;"
stop_events="BEGIN NOT ATOMIC DECLARE CONTINUE HANDLER FOR SQLEXCEPTION SET @failed = 1; SET GLOBAL event_scheduler = OFF; END"

# Applies a position, for some seconds at most and not at all while replication is stopped; runs what must be done
# before, and opens for writing. What this server wrote itself it need not receive. Prints "open", "behind" or "stopped".
open_after() {
  local_sql <<SQL
BEGIN NOT ATOMIC
  DECLARE applies INT DEFAULT (SELECT COUNT(*) FROM information_schema.processlist WHERE command = 'Slave_SQL');
  DECLARE missing TEXT DEFAULT TRIM(LEADING ',' FROM
    REGEXP_REPLACE(CONCAT(',', '$1'), CONCAT(',', @@gtid_domain_id, '-[0-9]+-[0-9]+'), ''));
  IF missing = '' OR MASTER_GTID_WAIT(missing, IF(applies, $2, 0)) = 0 THEN
    $3
    SET GLOBAL rpl_semi_sync_master_enabled = ON;
    SET GLOBAL read_only = 0;
    $run_events
    SELECT 'open';
  ELSE
    SELECT IF(applies, 'behind', 'stopped');
  END IF;
END//
SQL
}

# This node lacks nothing when it was the last one to be written to, even with replication stopped.
was_last() { [ "$(crm_attribute --name last-db-writer --query --quiet --default '' 2>/dev/null)" = "$node" ]; }

# The peer runs: what it wrote can be had, and it can go on where this node fails.
start_beside() {
  opened=$(open_after "$1" 10 '')
  [ "$opened" != stopped ] || ! was_last || opened=$(open_after '' 0 '')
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

# The peer is gone: what was received is all there will be, and no write waits until a connection to it has timed out.
start_alone() {
  status=$(stop_receiving "$1")
  if echo "$status" | grep -q ' Slave_SQL_Running: Yes'; then
    written=$(echo "$status" | awk '$1 == "Gtid_IO_Pos:" { print $2 }')
    ocf_log warn "$1 does not answer: applying $written, received from it, and replicating no more until the nodes were compared"
    opened=$(open_after "$written" "$catch_up" "STOP SLAVE; $(kill_where "command = 'Binlog Dump'")")
  elif was_last; then
    ocf_log warn "$1 does not answer; this node was the last writer and goes on"
    opened=$(open_after '' 0 "$(kill_where "command = 'Binlog Dump'")")
  else
    opened=stopped
  fi
}

start() {
  peer=$(peer)
  answer=$(peer_sql "$peer" "SELECT CONCAT(@@read_only + 0, ' ', @@gtid_binlog_pos)")
  read -r closed written <<END
$answer
END
  case "$closed" in
    0)
      ocf_exit_reason "$peer still accepts writes; two writers are never allowed"
      return "$OCF_ERR_GENERIC" ;;
    1) start_beside "$written" ;;
    *)
      case "$answer" in
        *"Can't connect"* | *"Lost connection"*) start_alone "$peer" ;;
        *)
          ocf_exit_reason "$peer answers, but does not tell whether it accepts writes: $answer"
          return "$OCF_ERR_GENERIC" ;;
      esac ;;
  esac
  case "$opened" in
    open)
      crm_attribute --name last-db-writer --update "$node" || ocf_log warn "Pacemaker does not remember that $node is the writer"
      return "$OCF_SUCCESS" ;;
    behind) ocf_exit_reason "this node has not applied in time what $peer wrote; it would lose writes" ;;
    stopped) ocf_exit_reason "replication does not run here and another node was the last writer; this one would lose writes" ;;
    *) ocf_exit_reason "MariaDB did not become writable: $opened" ;;
  esac
  return "$OCF_ERR_GENERIC"
}

stop() {
  tries=0
  while [ $tries -lt 15 ]; do
    tries=$((tries + 1))
    answer=$({
      echo "SET SESSION lock_wait_timeout=1// SET GLOBAL read_only=1// SET GLOBAL rpl_semi_sync_master_enabled=OFF//"
      kill_where "$clients AND host <> 'localhost'"
      echo "// $stop_events// SELECT 'closed'//"
    } | local_sql)
    if [ "$answer" = closed ] || no_server "$answer"; then return "$OCF_SUCCESS"; fi
    ocf_log warn "read_only=1 has to wait: $answer"
    case "$answer" in
      *"ERROR 1205"*) kill_where "$clients" | local_sql >/dev/null ;;
      *) sleep 1 ;;
    esac
  done
  ocf_exit_reason "MariaDB does not become read-only"
  return "$OCF_ERR_GENERIC"
}

validate() {
  if [ -z "$servers" ] || [ ! -r "$option_file" ]; then
    ocf_exit_reason "the parameters servers and defaults (a readable file) are needed"
    return "$OCF_ERR_CONFIGURED"
  fi
}

case "$1" in
  meta-data) meta_data ;;
  start) validate && start ;;
  stop) stop ;;
  monitor) monitor ;;
  validate-all) check_binary mariadb && validate ;;
  *) exit "$OCF_ERR_UNIMPLEMENTED" ;;
esac
