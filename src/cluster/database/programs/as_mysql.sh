#!/bin/sh
# Written by Nonet. Runs the MariaDB client of the same name, and logs in to a local server as mysql@localhost. Debian gives that
# account all rights through the socket, so nothing depends on root's account or on /root/.my.cnf.
program=/usr/bin/${0##*/}
# Sessions on the peer get these settings, too. mariadb-backup sets its own time limits.
if [ "${0##*/}" = mariadb ]; then
  settings=
  while read -r line; do settings="$settings $line"; done <"${0%/*}/../session_settings.sql"
  [ -z "$settings" ] || set -- "$@" "--init-command=$settings"
fi
for word; do
  case $word in --defaults-file=* | --user=* | --host=* | --prepare | --version) exec "$program" "$@" ;; esac
done
# It keeps root's access to files, because copies are written to root's folders.
HOME=/nonexistent exec setpriv --reuid=mysql --regid=mysql --clear-groups --inh-caps=+dac_override --ambient-caps=+dac_override \
  "$program" "$@" --user=mysql
