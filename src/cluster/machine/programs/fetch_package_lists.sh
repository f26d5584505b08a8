# shellcheck shell=sh
# Fetches the lists of all sources, and writes those that failed to the file $1. Fails if one of them is Debian's own: updates of
# the system would be missing unnoticed. Further arguments are options of apt-get.
fetch_package_lists() {
  dead_file=$1
  shift
  mkdir -p "${dead_file%/*}"
  : >"$dead_file"
  said=$(apt-get -q "$@" -o APT::Update::Error-Mode=any update 2>&1) && return
  # shellcheck disable=SC2016
  own=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' | sed 's,/$,,' | sort -u)
  dead=$(printf '%s\n' "$said" | sed -n 's/^Err:[0-9]* \([^ ]*\) .*/\1/p' | sort -u)
  if [ -z "$own" ] || [ -z "$dead" ] || printf '%s\n' "$dead" | grep -qxF "$own"; then
    printf '%s\n' "$said" >&2
    return 1
  fi
  printf '%s\n' "$dead" >"$dead_file"
}
