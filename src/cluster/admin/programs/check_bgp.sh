#!/bin/sh
# Written by Nonet.
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

status=$(timeout 10 vtysh -c 'show bgp ipv4 unicast summary json' 2>/dev/null) || critical "FRR does not answer"
sessions=$(echo "$status" | grep -cE '"state": ?"Established"')
[ "$sessions" -gt 0 ] || critical "no session with any route server"
ok "$sessions of $(echo "$status" | grep -c '"state"') route servers"
