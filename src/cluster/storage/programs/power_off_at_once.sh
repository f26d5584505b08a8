#!/bin/sh
# Run when a storage node shuts down. One that has lost its pair is powered off at once: its peer waits for that to take over, and
# what is mounted here can no longer be written, so an orderly end would take minutes. Nobody was told of what is lost by it.
[ "$(systemctl is-system-running)" = stopping ] || exit 0
corosync-quorumtool -s | grep -q '^Quorate: *No' || exit 0
# Without writing anything (reboot(2), LINUX_REBOOT_CMD_POWER_OFF).
exec python3 -Ic 'import ctypes; ctypes.CDLL(None).reboot(0x4321FEDC)'
