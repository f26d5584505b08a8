# shellcheck shell=sh
# Puts the text of a file into $text, nothing if there is none. The shell reads it byte by byte itself, which for a few
# hundred bytes takes a quarter of the time that cat needs to start.
# read_small_file PATH
read_small_file() {
  text=
  [ -e "$1" ] || return 0
  while IFS= read -r line; do text="$text$line
"; done <"$1"
  text=$text$line
}
