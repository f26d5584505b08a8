#!/bin/sh
# Written by Nonet. Retires this node for good, because other machines have taken over its cluster. It may run any number of times.
# Usage: retire db|nfs PEER_ADDRESS, or retire web|admin
#
# It syncs single files and waits for no unit, because the shared storage may hang.
set -eu
umask 022
role=$1 peer=${2:-}
folder=/etc/nonet/retired
units=/etc/systemd/system

# Writes standard input to a file, so that it outlasts a power cut.
save() {
  mkdir -p "${1%/*}"
  cat >"$1.new"
  sync "$1.new"
  mv "$1.new" "$1"
  sync "${1%/*}"
}

# Prints the rules for IPv4 or IPv6. They are in the table mangle, which no change of the usual firewall touches, and they do not
# ask for the state of a connection, so they also cut those that are established.
print_rules() {
  printf '%s\n' '*mangle' ':INPUT ACCEPT [0:0]' ':OUTPUT DROP [0:0]' '-A INPUT -i lo -j ACCEPT' '-A OUTPUT -o lo -j ACCEPT'
  for address in $peer ${peer:+$(awk '!/^#/ && /[ \t]admin1([ \t]|$)/ { print $1 }' /etc/hosts)}; do
    case $address in *:*) family=6 ;; *) family=4 ;; esac
    [ "$family" != "$1" ] || echo "-A OUTPUT -d $address -j ACCEPT"
  done
  # MariaDB and NFS are for the peer alone.
  if [ "$1" = 4 ] && [ -n "$peer" ]; then echo "-A INPUT -s $peer -j ACCEPT"; fi
  echo '-A INPUT -p tcp -m multiport --dports 2049,3306 -j DROP'
  # SSH, and what keeps the node on the network. Resets spare balancers the wait for a web server.
  echo '-A OUTPUT -p tcp --sport 322 -j ACCEPT'
  echo '-A OUTPUT -p tcp --tcp-flags RST RST -j ACCEPT'
  if [ "$1" = 4 ]; then
    printf '%s\n' '-A OUTPUT -p icmp -j ACCEPT' '-A OUTPUT -p udp --sport 68 --dport 67 -j ACCEPT'
  else
    echo '-A OUTPUT -p ipv6-icmp -j ACCEPT'
  fi
  echo COMMIT
}

# The running rules come first, because they need no room on the disk.
close_network() {
  print_rules 4 | iptables-restore --wait
  print_rules 6 | ip6tables-restore --wait
  print_rules 4 | save "$folder/rules.v4"
  print_rules 6 | save "$folder/rules.v6"
  save "$units/nonet-retired.service" <<END
[Unit]
Description=Keep this retired node from serving
DefaultDependencies=no
After=local-fs.target netfilter-persistent.service
Wants=network-pre.target
Before=network-pre.target corosync.service
[Service]
Type=oneshot
RemainAfterExit=yes
ExecStart=/usr/sbin/iptables-restore $folder/rules.v4
ExecStart=/usr/sbin/ip6tables-restore $folder/rules.v6
END
  mkdir -p "$units/multi-user.target.wants"
  ln -sf "$units/nonet-retired.service" "$units/multi-user.target.wants/"
  sync "$units/multi-user.target.wants"
}

# Stops units, and keeps them from starting again. “site-.service” stands for all services whose names begin with “site-”.
end_units() {
  mkdir -p "$folder"
  for unit; do printf '[Unit]\nConditionPathExists=!%s\n' "$folder" | save "$units/$unit.d/retired.conf"; done
  sync "$units" "${folder%/*}"
  systemctl daemon-reload
  # As a pattern, a name may match no unit: not every node has all of them.
  for unit; do systemctl stop --no-block "${unit%.*}*.${unit##*.}"; done
}

ask_database() { timeout 5 mariadb --default-character-set=utf8mb4 --binary-mode --batch --raw --skip-column-names "$@"; }

# Stops scheduled events, and keeps the binary logs for the export. The option file counts from the next start. Until then a
# promotion would start the scheduler again, so each event is disabled, too.
freeze_database() {
  printf '[mariadbd]\nevent_scheduler = DISABLED\nbinlog_expire_logs_seconds = 0\n' | save /etc/mysql/mariadb.conf.d/99-nonet-retired.cnf
  case $(systemctl is-active mariadb.service) in inactive | failed) return ;; esac
  ask_database -e 'SET GLOBAL binlog_expire_logs_seconds = 0'
  [ "$(ask_database -e 'SELECT @@event_scheduler')" != DISABLED ] || return 0
  statements=$(ask_database -e "SET GLOBAL event_scheduler = OFF;
    SELECT CONCAT('ALTER EVENT \`', REPLACE(db, '\`', '\`\`'), '\`.\`', REPLACE(name, '\`', '\`\`'), '\` DISABLE;')
    FROM mysql.event WHERE status <> 'DISABLED'")
  printf 'SET sql_log_bin = 0; %s\n' "$statements" | ask_database
}

# The sync guard and the bot may both run this.
exec 9>/run/nonet-retire.lock
flock 9

case $role in
  db)
    close_network
    end_units nonet-backup-.timer nonet-backup-.service nonet-binary-logs.timer nonet-events.timer
    freeze_database
    ;;
  nfs)
    close_network
    end_units nonet-backup-.timer nonet-backup-.service
    ;;
  web)
    close_network
    end_units cron.service site-.socket site-.service nginx.service nginx-storage.service nonet-sftp.service \
      nullmailer.service nonet-mail.socket nonet-mail.service nonet-releases.timer nonet-content.service
    ;;
  admin)
    # The fencing service tells each sync guard that asks for its record.
    save /var/lib/nonet-fencing/retired </dev/null
    end_units nonet-watch-bot.timer nonet-watch-bot.service nullmailer.service nonet-availability.service
    ;;
  *)
    echo "A node of the role $role cannot be retired. Nothing was changed." >&2
    exit 2
    ;;
esac
save "$folder/done" </dev/null
