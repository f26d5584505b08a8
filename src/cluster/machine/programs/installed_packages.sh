# shellcheck shell=sh
# Prints `NAME installed` for each of the packages that is. dpkg-query would read all there is to know about all packages,
# so it is asked only while dpkg has not written its status file. An empty marker file with the time of the status file
# says that all of them were installed in it, and nothing has to be read again.
# installed_packages MARKER PATTERN NAME...   (PATTERN: the names as a basic regular expression)
installed_packages() {
  states=/var/lib/dpkg/status marker=$1 pattern=$2
  shift 2
  for update in /var/lib/dpkg/updates/*; do
    [ -e "$update" ] || continue
    dpkg-query --show --showformat='${Package} ${db:Status-Status}\n' "$@" 2>/dev/null
    return 0
  done
  if has_time_of_states "$marker"; then printf '%s installed\n' "$@"; return; fi
  mkdir -p /run/nonet
  # Monitoring and a run may be here at once.
  new_marker=$marker.$$.new
  touch -r $states "$new_marker"
  nl='
'
  found=$nl$(sed -n "/^Package: \\($pattern\\)\$/{s/^Package: //;h;:next;n;/^Status: /!b next;s/.* //;H;x;s/\\n/ /;p}" $states)$nl
  echo "$found"
  for name do
    case $found in *"$nl$name installed$nl"*) ;; *) rm -f "$new_marker"; return ;; esac
  done
  if has_time_of_states "$new_marker"; then mv -f "$new_marker" "$marker"; else rm -f "$new_marker"; fi
}

# dash has -nt and -ot.
# shellcheck disable=SC3013
has_time_of_states() { [ -e "$1" ] && ! [ "$1" -nt "$states" ] && ! [ "$1" -ot "$states" ]; }
