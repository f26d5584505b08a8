#!/bin/sh
# Written by Nonet. Runs a command with the database of a version that is not live, and with the account that cannot write elsewhere:
#   as_version VERSION COMMAND...
# Run by `in_site`, which sets the variables of the live site.
set -eu
export NONET_VERSION_STATE="/srv/www/sites/${DB_USERNAME#site_}/files/versions/$1/state"
export NONET_EVENTS_FILE="$NONET_VERSION_STATE/events.sql"
export DB_DATABASE="${DB_USERNAME}_nonet_$1" DB_USERNAME="$COPY_DB_USERNAME" DB_PASSWORD="$COPY_DB_PASSWORD"
shift
exec "$@"
