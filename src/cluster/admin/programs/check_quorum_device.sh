#!/bin/sh
# Written by Nonet.
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

status=$(corosync-qdevice-tool -s 2>&1) || critical "corosync-qdevice does not answer"
echo "$status" | grep -q '^State:[[:space:]]*Connected' || critical "the quorum server is not connected"
ok "connected to the quorum server"
