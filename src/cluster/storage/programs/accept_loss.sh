#!/bin/sh
# Written by Nonet. Lets this storage node take over with what it has. Writes that only its peer has are lost.
set -eu
# Without quorum, Pacemaker has not started DRBD.
grep -qs ' ds:' /proc/drbd || drbdadm up all
state=$(drbdadm dstate all)
case $state in
  UpToDate/* | Consistent/* | Outdated/*) ;;
  *)
    echo "The disk is ${state%/*}, so it holds no usable file system. Bring the other node back, or restore a backup." >&2
    exit 1 ;;
esac
/usr/lib/nonet/ask_sync_guard accept-loss 20
if ! grep -q ' ds:UpToDate/' /proc/drbd; then
  drbdadm primary --force all
  drbdadm secondary all
fi
# Pacemaker also finds out by itself, some minutes later.
timeout 20 crm_resource --refresh --resource drbd-clone --node "$(uname -n)" || true
