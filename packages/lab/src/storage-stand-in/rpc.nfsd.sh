#!/bin/sh
# The lab's stand-in for rpc.nfsd: it only notes how many threads the server would have.
mkdir -p /run/lab/proc/fs/nfsd
echo "${1:-8}" >/run/lab/proc/fs/nfsd/threads
: >/var/lib/nfs/etab
