#!/bin/sh
# Written by Nonet. An address that moves between two nodes.
success=0 generic=1 unimplemented=3 configured=6 not_running=7
failed() {
  echo "ocf-exit-reason:$*" >&2
  return "$generic"
}
# shellcheck disable=SC2154
address=$OCF_RESKEY_address prefix=$OCF_RESKEY_prefix nic=$OCF_RESKEY_nic connections=$OCF_RESKEY_connections

meta_data() {
  cat <<'END'
<?xml version="1.0"?>
<!DOCTYPE resource-agent SYSTEM "ra-api-1.dtd">
<resource-agent name="floating_address" version="1.0">
  <version>1.0</version>
  <longdesc lang="en">Puts an IPv4 address on a network card and announces it by gratuitous ARP.</longdesc>
  <shortdesc lang="en">Floating address</shortdesc>
  <parameters>
    <parameter name="address" required="1" unique="1">
      <longdesc lang="en">The IPv4 address.</longdesc>
      <shortdesc lang="en">Address</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="prefix" required="1" unique="0">
      <longdesc lang="en">Length of its network's prefix.</longdesc>
      <shortdesc lang="en">Prefix</shortdesc>
      <content type="integer"/>
    </parameter>
    <parameter name="nic" required="1" unique="0">
      <longdesc lang="en">The network card; on lo nothing is announced.</longdesc>
      <shortdesc lang="en">Network card</shortdesc>
      <content type="string"/>
    </parameter>
    <parameter name="connections" required="0" unique="0">
      <longdesc lang="en">File that goes where the address goes, and tells who is connected. Without it, whoever is hears that the address goes; with it, whoever was hears at once where it went.</longdesc>
      <shortdesc lang="en">Who is connected</shortdesc>
      <content type="string" default=""/>
    </parameter>
  </parameters>
  <actions>
    <action name="start" timeout="60s"/>
    <action name="stop" timeout="60s"/>
    <action name="monitor" timeout="60s" interval="15s" depth="0"/>
    <action name="meta-data" timeout="5s"/>
    <action name="validate-all" timeout="5s"/>
  </actions>
</resource-agent>
END
}

holds() {
  found=$(ip -o -4 address show dev "$nic" to "$address/32") || failed "$nic cannot be looked at" || return
  [ -n "$found" ] || return "$not_running"
}

# Lines of "our end, their end". On the disks before the power can go.
remember() {
  [ -n "$connections" ] || return 0
  now=$(ss -Htn state established src "$address" | while read -r _ _ ours theirs; do echo "$ours $theirs"; done)
  known=$(cat "$connections" 2>/dev/null)
  [ "$now" = "$known" ] || { echo "$now" >"$connections.new" && sync "$connections.new" && mv "$connections.new" "$connections"; }
}

monitor() {
  holds || return
  remember
  return "$success"
}

# More than once, because one packet may be lost. To a word of a connection that we do not have, its other end answers at
# once, hears that there is none, and begins anew. Otherwise it would do so when it next repeats what it had asked.
announce() {
  [ "$nic" = lo ] || arping -q -U -c 5 -I "$nic" "$address" &
  [ -n "$1" ] || return
  for _ in 1 2 3 4 5; do
    sleep 0.3
    echo "$1" | /usr/libexec/heartbeat/tickle_tcp -n 1
  done
}

start() {
  holds && return
  ip address add "$address/$prefix" dev "$nic" || failed "$address cannot be put on $nic" || return
  # Read before the first monitor finds nobody connected.
  before=
  [ -z "$connections" ] || before=$(cat "$connections" 2>/dev/null)
  announce "$before" </dev/null >/dev/null 2>&1 &
}

stop() {
  holds
  case $? in
    "$success")
      remember
      # Nobody gets in any more. Unless they are to hear where it went, who is connected hears that it goes.
      ip route del local "$address" dev "$nic" table local
      [ -n "$connections" ] || ss --kill src "$address" >/dev/null
      ip address del "$address/$prefix" dev "$nic" || failed "$address cannot be taken from $nic" || return
      [ -z "$connections" ] || ss --kill src "$address" >/dev/null
      # The address is gone, whatever became of its connections.
      return "$success"
      ;;
    "$not_running") return "$success" ;;
    *) return "$generic" ;;
  esac
}

validate() {
  if [ -n "$address" ] && [ -n "$prefix" ] && [ -n "$nic" ]; then return; fi
  echo "ocf-exit-reason:the parameters address, prefix and nic are needed" >&2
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
