#!/bin/sh
# Written by Nonet. A file system and the NFS server for it.
success=0 generic=1 unimplemented=3 configured=6 not_running=7
failed() {
  echo "ocf-exit-reason:$*" >&2
  return "$generic"
}
# shellcheck disable=SC2154
device=$OCF_RESKEY_device directory=$OCF_RESKEY_directory export=$OCF_RESKEY_export clients=$OCF_RESKEY_clients options=$OCF_RESKEY_options

meta_data() {
  cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="nfs_content" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">Mounts a file system and serves a folder of it over NFS version 4.</longdesc>
  <shortdesc lang="en">Content served over NFS</shortdesc>
  <parameters>
    <parameter name="device" required="1" unique="1">
      <longdesc lang="en">Block device with an ext4 file system.</longdesc>
      <shortdesc lang="en">Device</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="directory" required="1" unique="1">
      <longdesc lang="en">Where it is mounted.</longdesc>
      <shortdesc lang="en">Mount point</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="export" required="1" unique="0">
      <longdesc lang="en">The folder that clients mount.</longdesc>
      <shortdesc lang="en">Exported folder</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="clients" required="1" unique="0">
      <longdesc lang="en">Who may mount it, in the words of exports(5).</longdesc>
      <shortdesc lang="en">Clients</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="options" required="1" unique="0">
      <longdesc lang="en">How it is exported, in the words of exports(5).</longdesc>
      <shortdesc lang="en">Export options</shortdesc>
      <content type="string"/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="monitor" timeout="20s" interval="10s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
}

is_mounted() {
  while read -r _ target _; do
    [ "$target" != "$directory" ] || return 0
  done </proc/mounts
  return 1
}

is_exported() {
  while read -r folder _; do
    [ "$folder" != "$export" ] || return 0
  done </var/lib/nfs/etab
  return 1
}

# Threads of the server are the kernel's own; systemd does not see when they are gone.
is_serving() {
  threads=0
  [ ! -r /proc/fs/nfsd/threads ] || read -r threads </proc/fs/nfsd/threads
  [ "$threads" -gt 0 ]
}

is_peer_outdated() {
  [ -r /proc/drbd ] || return 1
  while read -r line; do
    case $line in *ro:Primary/Unknown*/Outdated* | *ro:Primary/Unknown*/Inconsistent*) return 0 ;; esac
  done </proc/drbd
  return 1
}

# Without this file, “exportfs -r” would end the export. It exists only where the server runs.
exports_file=/etc/exports.d/nonet.exports
keep_export() {
  [ -s "$exports_file" ] || { mkdir -p "${exports_file%/*}" && echo "$export $clients($options)" >"$exports_file"; } 2>/dev/null
  return 0
}

# The kernel remembers a client that is gone, such as a deleted web server, and the next server would wait for it for the whole grace
# period. Forgets those whose lease has expired, and that have been silent for so many seconds.
expire_clients() {
  for client in /proc/fs/nfsd/clients/*; do
    is_expired=false silent=0
    { while IFS=: read -r name value; do
      case $name in
        status) [ "$value" != ' courtesy' ] || is_expired=true ;;
        'seconds from last renew') silent=${value# } ;;
      esac
    done <"$client/info"; } 2>/dev/null
    if $is_expired && [ "$silent" -ge "$1" ]; then { echo expire >"$client/ctl"; } 2>/dev/null; fi
  done
  return 0
}

monitor() {
  if is_mounted; then
    is_serving || failed "$directory is mounted, but the NFS server does not run" || return
    is_exported || failed "the NFS server runs, but $export is not exported" || return
    keep_export
    expire_clients 300
    return "$success"
  fi
  is_serving || return "$not_running"
  failed "the NFS server runs, but $directory is not mounted"
}

# Quotas that limit_sites has set up are in the journal, so they hold from the first write, and no file has to be counted again.
# Serving does not depend on them.
mount_with_quotas() {
  if mount -t ext4 -o noatime,usrjquota=aquota.user,jqfmt=vfsv1 "$device" "$directory"; then
    [ ! -e "$directory/aquota.user" ] || quotaon -u "$directory" 2>/dev/null
    return 0
  fi
  mount -t ext4 -o noatime "$device" "$directory"
}

start() {
  monitor 2>/dev/null && return
  # DRBD asks no handler if it remembers its peer as outdated, although people may have let that peer take over since.
  if is_peer_outdated && [ ! -e /run/nonet-sync-guard/claimed ]; then
    reason=$(/usr/lib/nonet/ask_sync_guard promote 30 2>&1) || failed "$reason" || return
  fi
  is_mounted || mount_with_quotas || failed "$device cannot be mounted" || return
  # Brings nfsdcld along, which keeps on this file system who has files open.
  systemctl start nfs-server || failed "the NFS server does not start; see journalctl -u nfs-server" || return
  exportfs -i -o "$options" "$clients:$export" || failed "$export cannot be exported" || return
  monitor
}

stop() {
  expire_clients 0
  [ ! -e "$exports_file" ] || rm "$exports_file"
  # Once the server is gone, nfsdcld logs an error as fast as it can, and would slow down the rest until systemd gets to it.
  if is_serving && echo 0 >/proc/fs/nfsd/threads; then systemctl kill nfsdcld; fi
  systemctl stop nfs-server nfsdcld || failed "the NFS server does not stop; see journalctl -u nfs-server" || return
  tries=0
  while is_mounted; do
    umount "$directory" && continue
    tries=$((tries + 1))
    [ $tries -lt 30 ] || failed "$directory is in use and cannot be unmounted" || return
    # The sync guard has a file open for a moment every few seconds.
    [ $tries -gt 2 ] || { sleep 0.3 && continue; }
    # Clients that the kernel remembers keep it busy, and so does whoever looks around in it.
    exportfs -f
    fuser --kill --ismountpoint --mount "$directory"
    sleep 1
  done
}

validate() {
  if [ -n "$device" ] && [ -d "$directory" ] && [ -n "$export" ] && [ -n "$clients" ] && [ -n "$options" ]; then return; fi
  echo "ocf-exit-reason:the parameters device, directory (which must exist), export, clients and options are needed" >&2
  return "$configured"
}

case "$1" in
  meta-data) meta_data ;;
  start) validate && start ;;
  stop) stop ;;
  monitor) monitor ;;
  validate-all) validate ;;
  *) exit "$unimplemented" ;;
esac
