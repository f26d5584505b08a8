#!/bin/sh
# Written by Nonet. Runs before and after each start of MariaDB: crash_recovery prepare|finish DATA_FOLDER
#
# The binary log of an active database that has crashed ends with commits that still waited for the standby. Nobody was told of them,
# and the peer may have taken over without them. With init_rpl_role=SLAVE, MariaDB's recovery rolls back all that InnoDB has not
# marked as committed. That may include acknowledged commits, which must come back from the peer; so the sync guard has to agree.
set -u
PATH=/usr/lib/nonet/bin:$PATH
options=/run/nonet-sync-guard/recovery-options
cd "$2" || exit

is_peer_being_promoted() {
  timeout 10 crm_mon -1 --output-as=xml | grep 'ocf:*nonet:db_writer' | grep -q 'pending="Starting"'
}

# Pacemaker may begin the peer's promotion at the same moment. If it does not, the peer gets the whole log from this server, and its
# promotion waits for this start. So time counts too: while admin1 is away, each answer of the sync guard takes seconds.
may_roll_back() {
  turns=0 since=$(date +%s)
  until reason=$(/usr/lib/nonet/ask_sync_guard roll-back 0 2>&1); do
    if is_peer_being_promoted; then turns=0 since=$(date +%s); else turns=$((turns + 1)); fi
    if [ $turns -gt 3 ] || [ $(($(date +%s) - since)) -ge 5 ]; then
      echo "Recovering the whole binary log: $reason"
      return 1
    fi
    sleep 0.5
  done
}

prepare() {
  [ ! -e nonet-running ] || touch nonet-crashed
  if [ -e "$options" ]; then
    # MariaDB does not start if it would have to take back what it cannot, such as an ALTER TABLE. People decide then.
    rm "$options"
  elif [ -e nonet-running ] && [ -e nonet-active ] && may_roll_back && touch nonet-rolled-back; then
    echo "Rolling back the commits that waited at the crash: the peer has taken over with all acknowledged writes"
    echo MYSQLD_OPTS=--init-rpl-role=SLAVE >"$options"
  fi
  touch nonet-running
  sync .
}

# A commit may have come back from the peer before InnoDB marked it. It would count as received, and never be sent again.
finish() {
  rm -f "$options"
  # resume_replication may be here at the same time, and the position reads as empty while it is set.
  exec 9<.
  flock 9 || return
  [ -e nonet-rolled-back ] || return 0
  mariadb --skip-ssl <<'SQL' && rm nonet-rolled-back
SET @own = CONCAT('(?<=^|,)', @@gtid_domain_id, '-[0-9]+-[0-9]+');
SET @logged = REGEXP_SUBSTR(@@gtid_binlog_pos, @own);
SET @others = TRIM(BOTH ',' FROM REPLACE(REGEXP_REPLACE(@@gtid_slave_pos, @own, ''), ',,', ','));
SET GLOBAL gtid_slave_pos = IF(@logged = '', @@gtid_slave_pos, CONCAT_WS(',', @logged, NULLIF(@others, '')));
SQL
}

case $1 in
  prepare) prepare ;;
  finish) finish ;;
  *) exit 2 ;;
esac
