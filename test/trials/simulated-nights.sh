#!/bin/sh
# `npm run trial -- simulated-nights`: the tests of the nights with their full counts, on simulated clusters and a moved clock. Each
# incident five times, 20 power cuts, and 30 nights with 100 faults; NIGHTS_SEED=2 draws other faults.
NIGHTS_IN_FULL=1 exec vitest run test/integration/nights "$@"
