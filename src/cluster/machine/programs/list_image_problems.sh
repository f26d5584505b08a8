# shellcheck shell=sh
# list_image_problems PACKAGE…: prints a line for each thing that a cluster needs and this new machine lacks.
# The package lists go to a temporary folder, so nothing changes and no lock of apt is needed.
list_image_problems() {
  [ -e /sys/class/net/eth0 ] || echo "it has no public interface eth0"
  [ -e /sys/class/net/eth1 ] || echo "it has no VLAN interface eth1"
  systemctl --quiet is-enabled networking.service 2>/dev/null || echo "its network is not managed by ifupdown"
  for module in drbd nfsd; do
    grep -qs "/$module\.ko" /lib/modules/*/modules.dep /lib/modules/*/modules.builtin || echo "its kernel has no module $module"
  done
  lists=$(mktemp -d -p /var/tmp)
  chmod 755 "$lists"
  if ! output=$(run_apt update); then
    echo "it cannot fetch package lists ($(echo "$output" | grep -m1 '^E:'))"
  elif ! output=$(run_apt install --simulate --no-install-recommends "$@"); then
    echo "it cannot install the packages ($(echo "$output" | grep -m1 '^E:'))"
  fi
  rm -r "$lists"
}

run_apt() {
  apt-get -q -o Dir::State::Lists="$lists" -o Dir::Cache="$lists" -o APT::Update::Error-Mode=any -o Acquire::Languages=none \
    -o Acquire::Retries=1 -o Acquire::http::Timeout=20 -o Acquire::https::Timeout=20 "$@" 2>&1
}
