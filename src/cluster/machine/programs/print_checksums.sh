# shellcheck shell=sh
# Prints SHA-256 sums of the regular files among the paths, and keeps them in $sums. Anything else might be endless.
# print_checksums PATH...
print_checksums() {
  for path do
    shift
    if is_regular "$path"; then set -- "$@" "$path"; fi
  done
  nl='
'
  sums=
  if [ $# -gt 0 ]; then sums=$nl$(LC_ALL=C sha256sum -- "$@")$nl; fi
  echo "$sums"
}

# Prints in base64 what files hold whose sum is not the expected one, if they are short. After print_checksums.
# print_other_contents BYTES { SUM PATH }...
print_other_contents() {
  limit=$1
  shift
  while [ $# -gt 0 ]; do
    case $sums in *"$nl$1  $2$nl"*) ;; *)
      if is_regular "$2" && [ "$(stat -c %s -- "$2")" -le "$limit" ]; then
        content=$(base64 -w0 <"$2")
        echo "content ${content:-=} $2"
      fi ;;
    esac
    shift 2
  done
}

is_regular() { [ -f "$1" ] && [ ! -L "$1" ]; }
