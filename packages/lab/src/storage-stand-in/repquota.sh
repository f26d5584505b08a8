#!/bin/sh
# The lab's stand-in for repquota -un -O csv FOLDER: it counts the files, because this computer's kernel may have no quotas.
set -eu
for folder; do :; done
find "$folder" -xdev -ignore_readdir_race -printf '%U %k\n' | awk '
  BEGIN { while ((getline <"/run/lab/quotas") > 0) { most_blocks[$1] = $3; most_files[$1] = $5 } }
  { blocks[$1] += $2; files[$1] += 1 }
  END { for (user in blocks) printf "#%d,ok,ok,%d,0,%d,,%d,0,%d,\n", user, blocks[user], most_blocks[user], files[user], most_files[user] }'
