#!/bin/sh
# Puts back the rules that were saved before a change, once. Its first move claims them, so two of it never meet.
cd /run/nonet/firewall || exit 1
mv old.v4 revert.v4 2>/dev/null || exit 0
iptables-restore revert.v4
[ ! -e old.v6 ] || ip6tables-restore old.v6
rm -f revert.v4 old.v6
