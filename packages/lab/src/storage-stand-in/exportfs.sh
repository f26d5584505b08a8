#!/bin/sh
# The lab's stand-in for exportfs -i -o OPTIONS CLIENTS:FOLDER: it only notes the export.
[ "$1" != -i ] || printf '%s\t%s(%s)\n' "${4#*:}" "${4%%:*}" "$3" >/var/lib/nfs/etab
