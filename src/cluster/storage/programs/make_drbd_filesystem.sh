# shellcheck shell=sh
# Makes the file system of a replicated disk that was never used, with folders in it. No node is primary afterwards.
# make_drbd_filesystem RESOURCE DEVICE TYPE FOLDER...
make_drbd_filesystem() {
  set -e
  resource=$1 device=$2 type=$3
  shift 3
  refuse() { echo "$1 Nothing was changed." >&2; exit 1; }
  [ "$(drbdadm cstate "$resource")" = Connected ] || refuse 'The two storage nodes are not connected.'
  [ "$(drbdadm role "$resource")" = Secondary/Secondary ] || refuse 'A node is primary already.'
  case $(drbdadm dstate "$resource") in
    UpToDate/UpToDate) ;;
    Inconsistent/Inconsistent)
      case $(drbdadm get-gi "$resource") in
        0000000000000004:*) drbdadm new-current-uuid --clear-bitmap "$resource" ;;
        *) refuse 'Neither disk is up to date, yet they were in use before: a person must choose which one counts.' ;;
      esac ;;
    *) refuse "The disks are $(drbdadm dstate "$resource")." ;;
  esac
  tree=$(mktemp -d)
  chmod 755 "$tree"
  trap 'rm -rf "$tree"; drbdadm secondary "$resource"' EXIT
  # Folders above them have the usual mode.
  # shellcheck disable=SC2174
  (cd "$tree" && mkdir -p -m 755 "$@")
  drbdadm primary "$resource"
  [ -z "$(blkid -p -o value -s TYPE "$device")" ] || refuse 'There is a file system already.'
  # It keeps these proportions when it grows. With an inode for each block, small files run out of space first. The inodes take 6 % of the
  # disk, most of which the smaller reserve for root makes up for.
  mkfs -t "$type" -q -b 4096 -i 4096 -m 1 -d "$tree" "$device"
  sync
}
