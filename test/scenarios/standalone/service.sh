#!/bin/sh
# Tries the service of this checkout under a real systemd: npm run trial -- service [SUITE]
# SUITE is the Debian release, trixie unless told otherwise. Needs root, mmdebstrap, systemd-container and 2 GB in TMPDIR
# (/var/tmp). The service runs in a container without network.
set -eu
root=$(mktemp -d -p "${TMPDIR:-/var/tmp}" nonet-service-XXXXXX)
trap 'rm -rf --one-file-system "$root"' EXIT
trap 'exit 130' HUP INT TERM

echo "Installing Debian and Nonet in $root."
chmod 755 "$root"
mmdebstrap --quiet --variant=minbase --include=systemd-sysv,libatomic1 "${1:-trixie}" "$root"
# As a version manager keeps it, where the service can neither find nor read it.
install -D "$(node --print process.execPath)" "$root/root/node/bin/node"
npm pack --loglevel=error --pack-destination "$root/root" >/dev/null
npm install --prefix "$root/root/bot" --no-audit --no-fund --loglevel=error "$root"/root/nonet-*.tgz

cat >"$root/root/trial" <<'end'
set -eu
wait_for() { timeout 60 sh -c 'until systemctl show nonet -P StatusText | grep -q "^$1"; do sleep 0.2; done' sh "$1"; }
PATH=/root/node/bin:$PATH
cd /root/bot
echo 'people: []' >nonet.yaml
(umask 077 && node_modules/.bin/nonet service install >/dev/null)
echo "✓ installed with umask 077, and Node.js below a home folder"
for folder in /root/bot /etc/nonet /; do (cd $folder && nonet run '/cluster list' >/dev/null); done
[ ! -e /root/.local/state/nonet/nonet.db ]
echo "✓ commands from every folder reach it"
echo 'postgres://nonet@127.0.0.1:1/nonet' >/etc/nonet/database-url
! systemctl restart nonet
sleep 40
wait_for 'Does not start'
rm /etc/nonet/database-url
wait_for Ready
echo "✓ back after a database that was away"
kill -9 "$(systemctl show nonet -P MainPID)"
sleep 1
wait_for Ready && nonet update /root/bot >/dev/null && nonet update --back >/dev/null
echo "✓ updated, and back again"
end
cat >"$root/etc/systemd/system/trial.service" <<'end'
[Service]
Type=oneshot
Environment=HOME=/root USER=root
ExecStart=sh -c 'sh /root/trial >/root/said 2>&1 && touch /root/passed'
ExecStopPost=systemctl poweroff --no-block
end
ln -s ../trial.service "$root/etc/systemd/system/multi-user.target.wants/"

timeout 900 systemd-nspawn --quiet --register=no --keep-unit --boot --private-network --resolv-conf=off \
	--directory="$root" </dev/null >/dev/null || true
cat "$root/root/said"
[ -e "$root/root/passed" ]
