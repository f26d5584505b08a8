#!/bin/sh
# Written by Nonet. DRBD's handler for a lost peer. Writes stay frozen, and a promotion fails, unless it ends with 4: "the peer is
# outdated". That is so once the sync record on admin1 names this node.
if grep -q ' ro:Primary/' /proc/drbd; then
  /usr/lib/nonet/ask_sync_guard go-alone infinity || exit 1
else
  /usr/lib/nonet/ask_sync_guard promote 45 || exit 1
fi
exit 4
