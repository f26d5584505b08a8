# shellcheck shell=sh disable=SC2016
# Gives a version its files, in the SFTP root of the site. `FileSource` in staged-files.ts explains the kinds:
#   stage_files LIVE VERSION_FOLDER USER live|archive|addition
#   stage_files LIVE VERSION_FOLDER USER copy FOLDER
#   stage_files LIVE VERSION_FOLDER USER folders FOLDER...
# USER is a number, because storage nodes know no names.
stage_files() {
  live=$1 version=$2 user=$3 kind=$4
  shift 4
  part=$version/partial
  # Whatever the site's own code has linked there opens nothing that its user may not have.
  as_user() { setpriv --reuid="$user" --regid="$user" --clear-groups --no-new-privs "$@"; }
  if [ ! -d "$version/files" ]; then
    rm -rf "$part"
    install -d -o "$user" -g www-data -m 0750 "$part"
    if [ "$kind" = copy ]; then
      [ -d "$1" ] || { echo "The copy ${1##*/} no longer exists." >&2; exit 1; }
      { tar -cC "$1" . || : >"$version/failed"; } | as_user tar -xpC "$part"
      ! rm "$version/failed" 2>/dev/null || exit 1
    else
      as_user bash --norc -euo pipefail -c '
umask 022
live=$1 part=$2 offered=$3 kind=$4 archive=import/.staged/files.tar
shift 4
whole=" $* "
check_room() {
  need=$(du -sb "$1" | cut -f 1) free=$(df -B1 --output=avail . | tail -n1)
  [ "$free" -lt "$need" ] || return 0
  echo "Not enough space on the storage: the files need $((need >> 20)) MB, and $((free >> 20)) MB are free." >&2
  exit 1
}
unpack() { check_room "$archive" && tar -xf "$archive" -C "$part"; }
copy_missing() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    path=${entry#*/} new=$part/${entry#*/}
    if [ ! -e "$new" ] && [ ! -L "$new" ]; then
      check_room "$entry"
      # Visitors go on, so a file may be deleted meanwhile: then tar ends with status 1.
      tar --format=posix -cC "$live" --no-unquote "./$path" | tar -xpC "$part" || [ "${PIPESTATUS[*]}" = "1 0" ]
    elif [ -d "$new" ] && [ ! -L "$new" ]; then
      case $whole in *" $path "*) ;; *) copy_missing "$entry" ;; esac
    fi
  done
}
[ "$kind" = live ] || unpack
case $kind in
  addition) (cd "$part" && find . ! -type d -print0) >"$offered" ;;
  folders) for folder; do [ ! -d "$part/$folder" ] || printf "%s\0" "$folder"; done >"$offered" ;;
esac
[ "$kind" = archive ] || copy_missing "$live"' sh "$live" "$part" "$version/state/paths" "$kind" "$@"
    fi
    chown "$user:www-data" "$part"
    chmod 0750 "$part"
    mv -T "$part" "$version/files"
  fi
  as_user rm -rf import/.staged
}
