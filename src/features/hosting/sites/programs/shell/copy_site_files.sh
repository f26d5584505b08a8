# shellcheck shell=sh
# Keeps the files of a site as they are now, where its own code cannot reach them:
#   copy_site_files FOLDER COPIES NAME USER DAYS        USER is a number, because storage nodes know no names
# What has not changed since the last such copy is linked to it, so only the first one takes as much room as the site. Between copies that is
# safe: nobody writes to them. Links to the living files would not be, because a program that writes into one would change the copy, too.
copy_site_files() {
  set -eu
  export LC_ALL=C
  living=$(realpath "$1") copies=$(realpath "$2") name=$3 user=$4 days=$5
  rm -rf "$copies"/.files-*
  # Plans have promised all copies of the last DAYS days, so none of those makes way. The last five stay even if they are older.
  (cd "$copies" && find . -maxdepth 1 -name 'before-*' ! -name "$name*" -printf '%f\n') | sed 's/\.sql\.gz$//' | sort -ru | tail -n +5 | sort |
    awk -v oldest="$(date -u -d "$days days ago" +%F)" 'substr($0, 8, 10) < oldest' |
    while read -r old; do rm -rf "${copies:?}/$old" "$copies/$old.sql.gz"; done
  last=$(find "$copies" -maxdepth 1 -name 'before-*' -type d | sort | tail -n 1)
  work=$(mktemp -d "$copies/.files-XXXXXX")
  trap 'rm -rf "$work"' EXIT
  mkdir "$work/files"
  # Whatever the site's own code has linked there opens nothing that its user may not have.
  as_user() { setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs "$@"; }
  # shellcheck disable=SC2016
  list='cd "$0" && find . -type f -printf "%s %T@ %p\0"'
  as_user sh -c "$list" "$living" | sort -z >"$work/now"
  if [ -n "$last" ]; then sh -c "$list" "$last" | sort -z >"$work/then"; else : >"$work/then"; fi
  # tar takes each line for a name.
  comm -z -12 "$work/now" "$work/then" | grep -zvP '\n' | cut -z -d ' ' -f 3- >"$work/same" || true
  need=$(comm -z -23 "$work/now" "$work/then" | tr '\0\n' '\n ' | awk '{ sum += $1 + 4096 } END { printf "%d", sum / 1048576 }')
  free=$(df -BM --output=avail,size "$copies" | awk 'END { printf "%d", $1 - $2 / 10 }')
  if [ "$need" -ge "$free" ]; then
    echo "Not enough space on the storage to copy the site's files: the copy needs $need MB, and $((free > 0 ? free : 0)) MB are free above the 10 % reserve for other sites." >&2
    exit 1
  fi
  # No quota stops root. Some file systems have no fixed number of inodes.
  need=$(($(comm -z -23 "$work/now" "$work/then" | tr -cd '\0' | wc -c) + $(cd "$living" && as_user find . ! -type f -printf . | wc -c)))
  free=$(df --output=iavail,itotal "$copies" | awk -v need="$need" 'END { printf "%d", ($2 > 0 ? $1 - $2 / 10 : need) }')
  if [ "$need" -gt "$free" ]; then
    echo "Not enough inodes on the storage to copy the site's files: the copy needs $need, and $((free > 0 ? free : 0)) are free above the 10 % reserve for other sites." >&2
    exit 1
  fi
  [ ! -s "$work/same" ] || (cd "$last" && xargs -0 cp -al --parents -t "$work/files" <"$work/same")
  # Visitors go on, so a file may change or go meanwhile: then tar ends with status 1.
  { tr '\0' '\n' <"$work/same" | as_user tar --format=posix -c --anchored --no-wildcards -X - -C "$living" . || [ $? = 1 ] || : >"$work/failed"; } |
    tar -xp --no-same-owner -C "$work/files"
  [ ! -e "$work/failed" ] || exit 1
  touch "$work/files"
  mv -T "$work/files" "$copies/$name"
}
