#!/bin/sh
# The lab's stand-in for Pacemaker's agent ocf:linbit:drbd.
not_running=7 promoted=8 unimplemented=3

case $1 in
  meta-data)
    cat <<'END'
<?xml version="1.0"?>
<resource-agent name="drbd" version="1.0">
  <version>1.1</version>
  <parameters><parameter name="drbd_resource"><content type="string"/></parameter></parameters>
  <actions><action name="promote" timeout="90s"/><action name="demote" timeout="90s"/><action name="notify" timeout="90s"/></actions>
</resource-agent>
END
    ;;
  start) drbdadm up r0 && crm_attribute --promotion --update 10000 ;;
  stop) crm_attribute --promotion --delete && drbdadm down r0 ;;
  promote) drbdadm primary r0 ;;
  demote) drbdadm secondary r0 ;;
  monitor)
    roles=$(drbdadm role r0 2>/dev/null) || exit $not_running
    crm_attribute --promotion --update 10000
    [ "$roles" != Primary/Secondary ] || exit $promoted ;;
  notify | validate-all) ;;
  *) exit $unimplemented ;;
esac
