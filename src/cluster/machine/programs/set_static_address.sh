# shellcheck shell=sh
# set_static_address ADDRESS/PREFIX GATEWAY FLOATING: makes an address of eth0 permanent, and takes the floating one off it.
# DHCP clients are killed, because one that ends in order removes its address and resolvers. Without promote_secondaries, the kernel
# removes all addresses of a subnet with its first one.
set_static_address() {
  pkill -KILL -x 'dhclient|dhcpcd' || [ $? = 1 ]
  ip -4 address replace "$1" dev eth0 broadcast + valid_lft forever preferred_lft forever
  echo 1 >/proc/sys/net/ipv4/conf/eth0/promote_secondaries
  ip -4 address flush dev eth0 to "$3/32"
  ip -4 route replace default via "$2" dev eth0 onlink
}
