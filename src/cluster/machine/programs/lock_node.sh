# shellcheck shell=sh
# Waits for the node's change lock, which the caller has open as file descriptor 9. Then rejects a run that is older than
# the last one that changed the node, or belongs to another store, and notes which run passed.
# lock_node FOLDER SECONDS RUN EPOCH STORE ACTOR
# Exits with 75 when the lock stayed busy, with 77 for a rejected run; both print which run was the last.
lock_node() {
  set -eu
  cd "$1"
  print_last_run() {
    [ -e fence ] || return 0
    read -r last_run last_epoch last_store time last_actor <fence
    echo "$last_run $last_epoch $last_store $(($(date +%s) - time)) $last_actor"
  }
  flock -E 75 -w "$2" 9 || { status=$?; print_last_run; exit "$status"; }
  if [ -e fence ]; then
    read -r _ last_epoch last_store _ <fence
    if [ "$last_store" != "$5" ] || [ "$4" -lt "$last_epoch" ]; then print_last_run; exit 77; fi
  fi
  printf '%s %s %s %s %s\n' "$3" "$4" "$5" "$(date +%s)" "$6" >fence.next
  mv -fT fence.next fence
}
