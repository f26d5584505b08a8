#!/bin/sh
# Written by Nonet. Says why load balancers leave this web server out: check_room REPORT, which watch_room.py writes.
if why=$(cat "$1" 2>/dev/null); then
  echo "CRITICAL: load balancers leave it out, because $why"
  exit 2
fi
echo "OK: load balancers use it"
