# shellcheck shell=sh
# Prints the TCP ports on which sshd listens for other hosts: `ports 22 322`. `ss -p` would look at every process, and
# /proc/net/tcp at every slot of the kernel's table of connections; here the process is known.
print_sshd_ports() {
  if [ -e /run/sshd.pid ]; then read -r pid </run/sshd.pid; else pid=$(pgrep -o -x sshd); fi
  sockets=
  for descriptor in /proc/"$pid"/fdinfo/*; do
    while read -r name value; do [ "$name" != ino: ] || sockets="$sockets [$value]"; done <"$descriptor"
  done
  listening=$(ss -Hltne) || return
  ports=
  while read -r _ _ _ address details; do
    case $address in 127.0.0.1:* | '[::1]':*) continue ;; esac
    inode=${details##* ino:}
    case $sockets in *"[${inode%% *}]"*) ports="$ports ${address##*:}" ;; esac
  done <<END
$listening
END
  echo "ports$ports"
}
