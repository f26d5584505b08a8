# shellcheck shell=sh
# Prints fingerprints of the authority (two, joined by +, where another one is trusted as well) and of the certificate, whether
# there is a key, and owner and group of the folder.
# read_nss_database DIRECTORY NICKNAME AUTHORITY
read_nss_database() {
  nss_folder=$1 nss_nickname=$2 nss_authority=$3
  # Asking takes twenty times as long as checking that the files are those of the last answer, which is kept under their
  # inodes and the times of their last change.
  # shellcheck disable=SC2046
  set -- $(stat -c '%U %G %i.%.9Z' "$1" "$1"/cert9.db "$1"/key4.db 2>/dev/null)
  cache=/run/nonet/certificates/${6-}.${9-}
  if [ $# = 9 ] && [ -e "$cache" ]; then read -r answer <"$cache"
  else
    answer=$(ask_certutil)
    # A certificate may look missing because certutil failed.
    case "$#$answer" in *none* | *nokey) ;; 9*)
      mkdir -p /run/nonet/certificates
      # Monitoring and a run may be here at once.
      echo "$answer" >"$cache.$$.new"
      mv -f "$cache.$$.new" "$cache" ;;
    esac
  fi
  echo "$answer ${1:-none} ${2:-none}"
}

ask_certutil() {
  nss_listed=$(certutil -L -d "$nss_folder" 2>/dev/null)
  nss_other=
  case $nss_listed in *"Other $nss_authority "*) nss_other=+$(ask_fingerprint "Other $nss_authority") ;; esac
  if echo "$nss_listed" | grep "^$nss_nickname " | grep -q 'u,u,u'; then nss_key=key; else nss_key=nokey; fi
  echo "$(ask_fingerprint "$nss_authority")$nss_other $(ask_fingerprint "$nss_nickname") $nss_key"
}

ask_fingerprint() {
  if certutil -L -d "$nss_folder" -n "$1" >/dev/null 2>&1; then
    certutil -L -d "$nss_folder" -n "$1" -r | sha256sum | cut -d' ' -f1
  else
    echo none
  fi
}
