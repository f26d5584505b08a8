# shellcheck shell=sh
# Prepares a disk for DRBD, only if it is empty: nothing that blkid recognises, zeros in its first and last MiB.
# create_drbd_metadata RESOURCE DISK
create_drbd_metadata() {
  set -e
  [ -b "$2" ] || { echo "There is no disk $2." >&2; exit 1; }
  # On a disk that has grown, they are where it ended before.
  if drbdadm check-resize "$1" >/dev/null 2>&1 && drbdadm get-gi "$1" >/dev/null 2>&1; then return; fi
  if [ -n "$(wipefs --noheadings "$2")" ] || [ -n "$(blkid -p -o value -s TYPE "$2" || true)" ]; then
    echo "$2 holds data already; it was not touched." >&2
    exit 1
  fi
  size=$(blockdev --getsize64 "$2")
  for skip in 0 $((size / 1048576 - 1)); do
    [ "$(dd if="$2" bs=1M count=1 skip="$skip" 2>/dev/null | tr -d '\0' | wc -c)" = 0 ] ||
      { echo "$2 is not empty; it was not touched." >&2; exit 1; }
  done
  drbdadm create-md --force "$1"
}
