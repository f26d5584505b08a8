#!/bin/sh
# `npm run trial -- restore [MB …]`: how long databases of so many megabytes take to the backups, and back to a second
# server. Then it restores them whole, in turns as the released version did and as today's does with its comparison, and
# prints the ratio of the times and the peak memory. All of it is kept in memory.
NONET_RESTORE_MB="${*:-250 1000}" exec vitest run --reporter=default --project integration \
  test/integration/backups/programs/large-databases.test.ts
