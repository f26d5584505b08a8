#!/bin/sh
# Written by Nonet. Lets this database take over with what it has. Writes that only its peer has are lost.
set -eu
/usr/lib/nonet/ask_sync_guard accept-loss 20
crm_attribute --name last-db-writer --update "$(uname -n)"
# Pacemaker also tries again by itself, some minutes later.
timeout 20 crm_resource --cleanup --node "$(uname -n)" || true
