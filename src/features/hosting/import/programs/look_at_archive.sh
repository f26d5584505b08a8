#!/bin/sh
# Written by Nonet. Looks at an archive that people want to bring in, without changing anything of the site:
#   look_at_archive SITE LOOK KIND CHOICE       the kind is `address`, `file` or `copy`; standard input says which one
# That may take long, so it goes on in the background. Each call prints how far it is: `running`, `failed` or `done`, and in the
# next lines what there is to say. A look that a restart has interrupted begins anew.
set -eu
looks=/var/lib/nonet/looks
site=$1 look=$looks/$1-$2 kind=$3 choice=$4
home=/srv/sites/$site/home
if [ "${5:-}" = run ]; then
  # Asked for in the moment when it ended: what it has to say is there already.
  if [ -e "$look/status" ]; then
    rm -f "$look/source"
    exit
  fi
  # The address may let everybody fetch the whole site, so it is on no command line.
  given=$look/source
  [ "$kind" != copy ] || given=/srv/www/sites/.copies/$site/$(cat "$look/source")
  status=0
  # One after the other: what an earlier look has fetched need not be fetched again.
  WATCH_PROGRESS=true flock "$looks/$site.lock" /usr/lib/nonet/in_site "$site" 14400 "$home" php /usr/lib/nonet/import_site.php look "/srv/www/sites/$site/files/import" "$kind" "$choice" \
    <"$given" >"$look/said" 2>"$look/failure" || status=$?
  rm -f "$look/source"
  echo "$status" >"$look/status.new"
  mv "$look/status.new" "$look/status"
  exit
fi
mkdir -p "$looks"
chmod 0700 "$looks"
find "$looks" -mindepth 1 -maxdepth 1 -mtime +1 ! -name '*.lock' -exec rm -rf {} +
mkdir -p "$look"
if [ ! -e "$look/status" ]; then
  (umask 077 && cat >"$look/source.new")
  # Whoever looks already holds the lock.
  flock -n "$look" mv "$look/source.new" "$look/source" &&
    setsid -f flock -n "$look" "$0" "$@" run </dev/null >/dev/null 2>&1
  echo running
  # What has arrived of it so far, in bytes.
  stat -c %s "$home/.import/archive.part" 2>/dev/null || echo 0
elif [ "$(cat "$look/status")" = 0 ]; then
  echo 'done'
  cat "$look/said"
else
  echo failed
  tail -n 3 "$look/failure"
fi
