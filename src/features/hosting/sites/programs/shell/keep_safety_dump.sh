# shellcheck shell=sh
# Writes what a command prints into a file among the copies of a site, while a tenth of the storage stays free for other sites:
#   keep_safety_dump FILE DAYS TABLE_BYTES COMMAND...
# It looks for room first, by the estimate of `estimateDump`. Only dumps that are more than DAYS whole days old make way: plans have promised the others.
keep_safety_dump() {
  dump=$1 days=$2 tables=$3 copies=$(dirname "$1")
  shift 3
  list_dumps() { find "$copies/" -maxdepth 1 -name 'before-*.sql.gz' "$@" | sort; }
  measure_room() { df -B1 --output=avail,size "$copies" | awk 'END { room = $1 - $2 / 10; printf "%.0f", (room > 0 ? room : 0) }'; }
  refuse() {
    echo "Not enough space on the storage to copy the site's database: the copy needs $1 $(($2 / 1048576)) MB, and $((room / 1048576)) MB are free above the 10 % reserve for other sites. Enlarge the storage with /cluster scale." >&2
    exit 1
  }
  last=$(list_dumps -printf '%f %s\n' | awk 'END { print $2 }')
  need=$((${last:-0} > 0 ? ${last:-0} * 11 / 10 : tables / 5))
  need=$((need < tables ? need : tables))
  room=$(measure_room)
  expired=$(list_dumps -mtime "+$days" -printf '%s\n' | awk '{ sum += $1 } END { printf "%.0f", sum }')
  [ "$need" -lt $((room + expired)) ] || refuse about "$need"
  for old in $(list_dumps -mtime "+$days" -printf '%f\n'); do
    [ "$need" -ge "$room" ] || break
    room=$((room + $(stat -c %s "$copies/$old")))
    rm "$copies/$old"
  done
  status=$({ { "$@" 3>&- && echo whole >&3; } | head -c "$room" >"$dump"; } 3>&1) || exit 1
  [ "$(stat -c %s "$dump")" -lt "$room" ] || refuse 'more than' "$room"
  [ "$status" = whole ]
}
