# shellcheck shell=sh
# Prints the transactions of some domains after a position, and reads no older binary log than the first that has one of them:
#   decode_binlog START DOMAINS
decode_binlog() {
  set -e
  start=$1 domains=$2
  ask() { mariadb --batch --raw --skip-column-names -e "$1"; }
  # Fails if a log that begins at this position lacks something. The tool refuses a start before its first log, in any domain.
  move_start() {
    awk -v start="$start" -v begin="$1" -v domains=",$domains," 'BEGIN {
      if (begin !~ /^[0-9,-]+$/) exit 1
      for (at = split(start, all, ","); at; at--) { split(all[at], part, "-"); gtid[part[1]] = all[at]; last[part[1]] = part[3] }
      for (at = split(begin, all, ","); at; at--) {
        split(all[at], part, "-")
        if (part[3] + 0 <= last[part[1]] + 0) continue
        if (index(domains, "," part[1] ",")) exit 1
        gtid[part[1]] = all[at]
      }
      for (domain in gtid) printf "%s%s", (count++ ? "," : ""), gtid[domain]
    }'
  }
  path=$(ask 'SELECT @@log_bin_basename')
  cd "${path%/*}"
  set --
  for log in $(ask 'SHOW BINARY LOGS' | cut -f 1 | tac); do
    set -- "$log" "$@"
    if moved=$(move_start "$(ask "SELECT BINLOG_GTID_POS('$log', 4)")"); then
      start=$moved
      break
    fi
  done
  mariadb-binlog --no-defaults -vv ${start:+"--start-position=$start"} --do-domain-ids="$domains" "$@"
}
