#!/bin/sh
# Written by Nonet.
ok() { echo "OK: $*"; exit 0; }
critical() { echo "CRITICAL: $*"; exit 2; }

status=$(crm_mon -1 --output-as=xml 2>&1) || critical "Pacemaker does not answer"
echo "$status" | grep -q 'with_quorum="true"' || critical "the pair has no quorum"
offline=$(echo "$status" | sed -n 's/.*<node name="\([^"]*\)".* online="false".*/\1/p' | tr '\n' ' ')
[ -z "$offline" ] || critical "offline: $offline"
failed=$(echo "$status" | sed -n 's/.*<resource id="\([^"]*\)".* failed="true".*/\1/p' | tr '\n' ' ')
[ -z "$failed" ] || critical "failed: $failed"
# One that is stopped is an element without an end, and has no nodes.
holders=$(echo "$status" | sed -n '/<resource id="vip".*[^/]>$/,/<\/resource>/s/.*<node name="\([^"]*\)".*/\1/p' | tr '\n' ' ')
case $holders in
'') critical "the floating address is on no node" ;;
*' '*' ') critical "the floating address is on $holders" ;;
esac
ok "both nodes online, quorum, address on $holders"
