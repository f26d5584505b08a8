# shellcheck shell=sh
# Makes a database and puts it in the place of the old one. Standard input: the certificate and its key as PEM.
# write_nss_database DIRECTORY NICKNAME AUTHORITY AUTHORITY_PEM TRUST OWNER:GROUP OTHER_AUTHORITY_PEM
write_nss_database() {
  set -eu
  umask 077
  work=$(mktemp -d /run/nonet-nss.XXXXXX)
  trap 'rm -rf "$work"' EXIT
  cat >"$work/own.pem"
  printf '%s\n' "$4" >"$work/ca.pem"
  : >"$work/empty"
  mkdir "$work/db"
  certutil -N -d "$work/db" -f "$work/empty"
  certutil -A -d "$work/db" -f "$work/empty" -n "$3" -t "$5" -a -i "$work/ca.pem"
  if [ -n "$7" ]; then
    printf '%s\n' "$7" >"$work/other.pem"
    certutil -A -d "$work/db" -f "$work/empty" -n "Other $3" -t "$5" -a -i "$work/other.pem"
  fi
  openssl pkcs12 -export -in "$work/own.pem" -name "$2" -out "$work/own.p12" -passout pass:
  pk12util -i "$work/own.p12" -d "$work/db" -k "$work/empty" -W ''
  cp "$work/empty" "$work/db/pwdfile.txt"
  chown -R "$6" "$work/db"
  mkdir -p "$(dirname "$1")"
  rm -rf "$1.new"
  cp -a "$work/db" "$1.new"
  rm -rf "$1"
  mv "$1.new" "$1"
}
