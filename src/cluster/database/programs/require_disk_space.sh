#!/bin/sh
# Written by Nonet. Fails the start of MariaDB on a full disk: require_disk_space DATA_FOLDER
#
# Its crash recovery would wait for space, and Pacemaker promotes no peer while a start is under way.
set -eu
# A start writes 12 MB for temporary tables, and a little to its logs.
needed_mb=16

# Each start replaces this file, but only after Aria's recovery. It may be what has filled the disk.
rm -f "$1/ibtmp1"
free_mb=$(($(stat --file-system --format='%a * %S' "$1") / 1024 / 1024))
if [ "$free_mb" -lt "$needed_mb" ]; then
  echo "MariaDB was not started: $1 has $free_mb MB free, and it needs $needed_mb MB. Free some space, for instance with /repair disk." >&2
  exit 1
fi
