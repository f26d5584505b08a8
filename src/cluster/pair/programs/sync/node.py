"""What the guard asks of Corosync and of the machine."""
import os
import re
import subprocess
from pathlib import Path
from typing import Literal

from nonet.machine import read_output


class Flag:
    """Outlasts a restart of the guard, but not one of the machine."""

    def __init__(self, path: Path) -> None:
        self.path = path

    def __bool__(self) -> bool:
        return self.path.exists()

    def set(self, value: bool) -> None:
        if value:
            self.path.touch()
        else:
            self.path.unlink(missing_ok=True)


def read_membership() -> Literal["unknown", "no quorum", "alone", "both"]:
    status = read_output("corosync-quorumtool", "-s")
    if re.search(r"^Quorate: +No", status, re.M):
        return "no quorum"
    if not re.search(r"^Quorate: +Yes", status, re.M):
        return "unknown"
    return "alone" if re.search(r"^Nodes: +1$", status, re.M) else "both"


def has_settled_quorum() -> bool:
    """A node that was just cut off keeps its quorum for seconds. If it claimed the record then, neither node could serve."""
    membership = read_membership()
    if membership == "both":
        return re.search(r"^nodeid: \d+ reachable$", read_output("corosync-cfgtool", "-n"), re.M) is not None
    return membership == "alone"


def would_peer_take_over() -> bool:
    """Whether the peer would keep quorum without this node, and Pacemaker would act."""
    have_vote = len(re.findall(r" A,V,", read_output("corosync-quorumtool", "-s"))) == 2
    maintenance = read_output("crm_attribute", "--name", "maintenance-mode", "--query", "--quiet")
    return have_vote and maintenance.strip().lower() not in ("true", "yes", "on", "y", "1")


def is_in_service() -> bool:
    """Whether nobody has drained this node."""
    return not os.path.exists("/var/lib/nonet-drained") or subprocess.run("/usr/lib/nonet/is_in_service", check=False).returncode == 0


def block_address(address: str) -> None:
    """Ends Corosync's link and all replication with an address. A route is no change to the firewall, and ends with a reboot."""
    subprocess.run(["ip", "route", "replace", "unreachable", address], check=True)


def unblock_address(address: str) -> None:
    read_output("ip", "route", "delete", "unreachable", address)


def set_port_blocked(address: str, port: int, is_blocked: bool) -> None:
    """Ends the connections of one service with an address, in both directions."""
    for side in ("dport", "sport"):
        read_output("ip", "rule", "add" if is_blocked else "delete", *f"to {address} ipproto tcp {side} {port} prohibit".split())
