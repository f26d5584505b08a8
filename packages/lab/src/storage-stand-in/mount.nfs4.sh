#!/bin/sh
# The lab's stand-in for mount.nfs4 SERVER:FOLDER TARGET: once the server's port is open, it mounts the shared disk itself.
set -eu
python3 -Ic 'import socket, sys; socket.create_connection((sys.argv[1], 2049), 10)' "${1%%:*}" 2>/dev/null ||
  { echo "mount.nfs4: ${1%%:*} does not answer" >&2; exit 32; }
mkdir -p /run/lab/disk /run/lab/proc
mount -t ext4 -o noatime /dev/lab-storage /run/lab/disk
mount --bind -o nosuid,nodev "/run/lab/disk/${1##*/}" "$2"
umount /run/lab/disk
echo "$1 $2 nfs4 rw 0 0" >/run/lab/proc/mounts
