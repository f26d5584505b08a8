# shellcheck shell=sh
# Prints the packages of the kernels that are older than the running one, but for the newest of them, which stays to fall back on. Those
# that are held or that another package needs stay, too. Prints nothing where the running kernel is not from a package of this machine.
list_old_kernels() {
  running=$(dpkg-query --show --showformat='${Version}' "linux-image-$(uname -r)" 2>/dev/null) || return 0
  dpkg-query --show --showformat='${Version} ${Package} ${db:Status-Abbrev}\n' 'linux-image-[0-9]*' |
    sed -n '/-dbg /d; s/ ii *$//p' | sort -V | while read -r version name; do
    if dpkg --compare-versions "$version" lt "$running"; then echo "$name"; fi
  done | sed '$d' | while read -r name; do
    if dpkg --no-act --log=/dev/null --purge "$name" >/dev/null 2>&1; then echo "$name"; fi
  done
}
