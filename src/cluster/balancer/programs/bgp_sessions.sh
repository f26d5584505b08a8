#!/bin/sh
# Written by Nonet. Counts the route servers that this node has a BGP session with.
# shellcheck source=/dev/null
. "$OCF_ROOT/lib/heartbeat/ocf-shellfuncs"
# shellcheck disable=SC2154
started=$HA_RSCTMP/bgp_sessions

meta_data() {
  cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="bgp_sessions" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">Keeps the node attribute bgp-sessions at the number of BGP sessions that FRR has established. FRR itself is neither started nor stopped.</longdesc>
  <shortdesc lang="en">Number of BGP sessions of a node</shortdesc>
  <parameters/>
  <actions>
    <action name="start" timeout="20s"/>
    <action name="stop" timeout="20s"/>
    <action name="monitor" timeout="20s" interval="5s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
}

# For a second changes are collected, so that the first counts of both nodes are told together.
tell() { attrd_updater -q -d 1s -n bgp-sessions -U "$1" || return "$OCF_ERR_GENERIC"; }

monitor() {
  [ -e "$started" ] || return "$OCF_NOT_RUNNING"
  if answer=$(timeout 5 vtysh -d bgpd -c 'show bgp ipv4 unicast summary json' 2>/dev/null) || [ $? -ne 124 ]; then
    : >"$started"
    tell "$(printf %s "$answer" | grep -cE '"state": ?"Established"')"
    return
  fi
  # A busy node answers late, which says nothing about its sessions; an FRR that never answers has none.
  echo late >>"$started"
  [ "$(wc -l <"$started")" -lt 3 ] || tell 0
}

start() {
  touch "$started" || return "$OCF_ERR_GENERIC"
  monitor
}

stop() {
  rm -f "$started"
  tell 0 || ocf_log warn "the number of sessions could not be taken back"
  return "$OCF_SUCCESS"
}

case "$1" in
  meta-data) meta_data ;;
  start | stop | monitor) "$1" ;;
  validate-all) have_binary vtysh ;;
  *) exit "$OCF_ERR_UNIMPLEMENTED" ;;
esac
