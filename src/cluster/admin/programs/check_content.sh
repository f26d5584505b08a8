#!/bin/sh
# Written by Nonet.
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

grep -q ' /srv/www nfs4 ' /proc/mounts || critical "the content is not mounted"
timeout 8 ls /srv/www >/dev/null || critical "the content does not answer"
ok "mounted"
