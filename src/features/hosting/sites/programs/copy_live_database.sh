#!/bin/bash
# Written by Nonet. Copies the live database of a site into that of a version:
#   copy_live_database VERSION
# Run by `in_site`.
set -euo pipefail
programs=${0%/*}
python3 -B "$programs/exact_dump" dump -- "$DB_DATABASE" |
  "$programs/as_version" "$1" python3 -B "$programs/exact_dump" load -- "${DB_USERNAME}_nonet_$1"
"$programs/as_version" "$1" php "$programs/import_site.php" detach "${DB_USERNAME}_nonet_$1"
