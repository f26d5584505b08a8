# shellcheck shell=sh
# Prints the files and links under these paths that no package has installed so, as `file PATH = CHECKSUM or TARGET`, and the held packages.
# Those that have not changed since the first boot, which wrote the machine's id, are also printed as `untouched`.
list_own_files() {
  hashes=/var/lib/ucf/hashfile
  [ -e $hashes ] || hashes=/dev/null
  {
    find "$@" ! -type d ! -cnewer /etc/machine-id -printf 'old %p\n' 2>/dev/null || true
    find "$@" -type f -size -1024k -exec md5sum {} + 2>/dev/null || true
    find "$@" -type l -printf 'link %p\t%l\n' 2>/dev/null || true
  } | awk -v paths="$*" '
    function report(path, value) {
      print "file " path " = " value
      if (path in old) print "untouched " path " = " value
    }
    BEGIN { count = split(paths, watched, " ") }
    FILENAME ~ /status$/ {
      if ($1 == "Package:") name = $2
      else if (/^Status: hold/) print "hold " name " = held"
      else if (/^ \// && NF == 2) packaged[$1] = $2
      else if (/^ \// && $3 == "obsolete") obsolete[$1] = $2
      next
    }
    FILENAME ~ /hashfile$/ { packaged[$2] = $1; next }
    $1 == "old" { old[substr($0, 5)]; next }
    $1 == "link" { split(substr($0, 6), link, "\t"); seen[link[1]]; report(link[1], "link to " link[2]); next }
    {
      path = substr($0, 35)
      seen[path]
      if (packaged[path] != $1 && obsolete[path] != $1) report(path, "content " substr($1, 1, 8))
    }
    END {
      for (path in packaged)
        for (at = 1; at <= count && !(path in seen) && packaged[path] != ""; at++)
          if (index(path "/", watched[at] "/") == 1) report(path, "deleted")
    }' /var/lib/dpkg/status $hashes -
}
