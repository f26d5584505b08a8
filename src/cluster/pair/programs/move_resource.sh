# shellcheck shell=sh
# Moves a Pacemaker resource to the other node of its pair, and waits until it runs there. It uses a location
# constraint, which is removed when the shell exits, whether or not the move has succeeded.
# move_resource RESOURCE LAST FROM TO [--promoted]
#   LAST is the resource that starts last: the move is complete when LAST runs on the node TO.
#   Nothing is moved unless LAST runs on the node FROM. With --promoted, only the promoted role of a clone moves.

# When the constraint expires by itself, in case this script cannot remove it.
constraint_lifetime=PT5M
# How long the move may take, counted from its start or from when the resource agent was last seen working.
patience_seconds=180
poll_seconds=2
# Each query costs a small machine a quarter of a second of CPU time, which the move needs too. So these two checks
# are not made at every poll.
polls_per_failure_check=5
polls_per_renewal=15

# Prints the nodes on which LAST runs.
locate_last() { crm_resource --locate --resource "$last" --quiet 2>/dev/null; }

add_constraint() {
  crm_resource --move --resource "$resource" --node "$to" --lifetime "$constraint_lifetime" ${promoted:+"$promoted"} --quiet
}

remove_constraint() { crm_resource --clear --resource "$resource" --quiet; }

# Whether any resource has a fail count on the target node. Before a move, none has.
has_target_failed() {
  cibadmin -Q -A "//node_state[@uname='$to']//nvpair[starts-with(@name,'fail-count-')]" >/dev/null 2>&1
}

# Whether the resource agent is starting or stopping the resource. For a database, that takes as long as its
# replication lag or a rollback.
is_agent_working() {
  cibadmin -Q -A "//lrm_resource[@id='$resource']/lrm_rsc_op[@op-status='-1' and @operation!='monitor']" >/dev/null 2>&1
}

# Pacemaker lists a resource that failed to start as running until it has been stopped again, so its location alone
# proves nothing. A failed start is not retried: Pacemaker moves the resource back.
has_arrived() { [ "$(locate_last)" = "$to" ] && ! is_agent_working && ! has_target_failed; }

# While the agent works, the deadline and the constraint are renewed. Pacemaker refuses to renew the constraint once
# the resource is starting on the target node, where it then stays without one.
wait_for_arrival() {
  deadline=$(($(date +%s) + patience_seconds))
  polls=0
  until has_arrived; do
    polls=$((polls + 1))
    if [ $((polls % polls_per_renewal)) = 0 ] && is_agent_working && ! has_target_failed; then
      deadline=$(($(date +%s) + patience_seconds))
      add_constraint 2>/dev/null || true
    fi
    if [ $((polls % polls_per_failure_check)) = 0 ] && { has_target_failed || [ "$(date +%s)" -ge "$deadline" ]; }; then
      echo "$last did not come up on $to." >&2
      exit 1
    fi
    sleep "$poll_seconds"
  done
}

move_resource() {
  set -u
  resource=$1 last=$2 from=$3 to=$4 promoted=${5-}
  location=$(locate_last)
  case $location in
    "$from") ;;
    "$to")
      remove_constraint
      exit
      ;;
    *)
      echo "$last is no longer on $from; nothing was moved. It runs on:" "$location" >&2
      exit 1
      ;;
  esac
  trap remove_constraint EXIT
  add_constraint || exit 1
  wait_for_arrival
}
