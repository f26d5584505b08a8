#!/bin/sh
# Written by Nonet.
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

disks=$(drbdadm dstate r0 2>&1) || critical "DRBD does not answer"
[ "$disks" = UpToDate/UpToDate ] || critical "the disks are $disks"
ok "$disks, $(drbdadm role r0)"
