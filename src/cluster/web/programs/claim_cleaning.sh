#!/bin/sh
# Written by Nonet. Debian's session cleaner starts on all web servers each half hour, and their sessions are in one folder:
#   claim_cleaning FOLDER
# Ends with 1 if another one has begun within 20 minutes. Where no claim can be made, as on a full storage, all of them clean.
claim=$1/.cleaned
[ -e "$claim" ] || (set -C && : >"$claim") 2>/dev/null
[ -w "$claim" ] || exit 0
exec 9>>"$claim"
# The lock also makes NFS read the file anew.
flock 9 || exit 0
[ -z "$(find "$claim" -size +0 -mmin -20)" ] || exit 1
uname -n >"$claim" || true
