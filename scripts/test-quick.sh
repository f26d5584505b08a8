#!/bin/sh
# `npm test`. The tests often wait for their servers, so the checks run meanwhile, and take only the processor time that is left.
set -eu

report=$(mktemp)
trap 'rm -f "$report"' EXIT
trap 'exit 130' INT
nice -n 19 npm run --silent check >"$report" 2>&1 &
checks=$!

status=0
vitest run --mode quick "$@" || status=$?
if ! wait "$checks"; then
  echo "The checks failed. npm run fix repairs what it can, and npm run check repeats them." >>"$report"
  status=1
fi
cat "$report"
exit "$status"
