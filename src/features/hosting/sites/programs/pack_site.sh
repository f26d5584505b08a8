#!/bin/sh
# Written by Nonet. Prints a site with its database as one archive, or the database alone:
#   pack_site [database]
#   pack_site export ARGUMENT...   the same for any other host; prepare_export.php explains the arguments
# Run by `in_site` where the code of the site lies.
set -eu
umask 077
work=$(mktemp -d -p /var/tmp)
trap 'rm -rf "$work"' EXIT
programs=$(dirname "$0")
# Rows that hold the password would not match their checksums if it were hidden only afterwards.
if [ "${1:-}" = export ]; then hiding=--hide-password; fi
# Pipes a function into a command, and fails if either does.
pipe() {
  { "$1" || : >"$work/failed"; } | (shift && "$@")
  [ ! -e "$work/failed" ]
}
print_dump() { python3 -B "$programs/exact_dump" dump ${hiding:+"$hiding"} -- "$DB_DATABASE"; }
if [ "${1:-}" = database ]; then
  # The database keeps its snapshot open for as long as this takes.
  pipe print_dump gzip -1
  exit
fi
# An archive names the size of a file before its content, so the dump waits here, packed.
pipe print_dump gzip -1 >"$work/database.sql.gz"

mkdir "$work/site"
echo .nonet >"$work/without"
# Shared folders are links in a release; whoever unpacks the archive gets the files. Other links stay what they are.
find . -type l -lname '/*' -printf '%p\n%l\n' | while read -r link && read -r target; do
  above=${target%"${link#.}"}
  [ "$above" != "$target" ] || continue
  printf -- '-C%s\n%s\n' "$above" "$link"
  echo "$link" >>"$work/without"
done >"$work/shared"
compress=gzip mode=u+r read_me=
if [ "${1:-}" = export ]; then
  shift
  php "$programs/prepare_export.php" "$work" "$@"
  (cd "$work/site" && find . -type f) >>"$work/without"
  # They remember the database that the site has here.
  printf './%s\n' bootstrap/cache/config.php .env.local.php >>"$work/without"
  compress="php $programs/hide_password.php | gzip" mode=u+rwX,go=rX read_me=READ-ME.txt
fi
# tar writes the header of the dump for an empty file of its size.
bytes=$(gzip -dc "$work/database.sql.gz" | wc -c)
truncate -s "$bytes" "$work/database.sql"
print_archive() {
  tar -c --format=gnu --mode="$mode" -C "$work" database.sql 2>/dev/null | head -c 512
  gzip -dc "$work/database.sql.gz" || return
  head -c $(((512 - bytes % 512) % 512)) /dev/zero
  # Visitors go on, so a file may change meanwhile: then tar ends with status 1.
  tar -c --transform='s,^\.\(/\|$\),site\1,S' --mode="$mode" -C "$work" ${read_me:+"$read_me"} site -T "$work/shared" -X "$work/without" -C "$PWD" . || [ $? = 1 ]
}
pipe print_archive sh -c "$compress"
