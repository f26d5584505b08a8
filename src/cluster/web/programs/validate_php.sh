# shellcheck shell=sh
# validate_php PROGRAM PID_FILE FOLDER…: fails if PHP-FPM would not start. Loading the extensions takes most of the time, so php.ini and the
# extensions are left out if PHP has started since the last change in these folders. The pools are always tested.
validate_php() {
  program=$1 pid_file=$2
  shift 2
  if changed=$(find -L "$@" -cnewer "$pid_file" -print -quit 2>/dev/null) && [ -z "$changed" ]; then
    "$program" --no-php-ini --test
  else
    "$program" --test
  fi
}
