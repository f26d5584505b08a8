# shellcheck shell=sh
# describe_set_up: prints a line each for the system, the kernel, the packages that boot the machine, what manages its network, and the
# kinds of addresses that its interfaces have.
describe_set_up() {
  echo "Debian $(cat /etc/debian_version)"
  echo "kernel $(uname -r)"
  # shellcheck disable=SC2016
  dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' cloud-init grub-pc ifupdown 2>/dev/null | sed -n 's/^installed //p'
  for unit in networking systemd-networkd NetworkManager systemd-resolved; do
    if systemctl --quiet is-active "$unit"; then echo "$unit active"; fi
  done
  for client in dhcpcd dhclient; do
    if pgrep -x "$client" >/dev/null; then echo "$client running"; fi
  done
  ip -o address show scope global |
    awk '{ print $2, (/ dynamic / ? "dynamic" : "static"), ($3 == "inet" ? "IPv4" : "IPv6") }' | sort -u
}
