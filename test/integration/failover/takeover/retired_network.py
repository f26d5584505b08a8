"""Prints which established connections of a node outlast a command. For a network namespace of its own, which stands for the node.

retired_network.py COMMAND
"""

import ctypes
import json
import os
import select
import socket
import subprocess
import sys

CLONE_NEWNET = 0x40000000
NODE, PEER, WEB, ADMIN = "10.9.0.1", "10.9.0.2", "10.9.0.3", "10.9.0.4"
# By name: whether the node is the server, the other address, and the port.
LINKS = {
    "web to MariaDB": (True, WEB, 3306),
    "web to NFS": (True, WEB, 2049),
    "peer to MariaDB": (True, PEER, 3306),
    "SSH": (True, WEB, 322),
    "to peer": (False, PEER, 7788),
    "to admin1": (False, ADMIN, 8443),
    "to others": (False, WEB, 443),
}
libc = ctypes.CDLL(None)


def run(command: str) -> None:
    subprocess.run(["sh", "-ec", command], check=True, stdout=sys.stderr)


def open_socket(network: int, address: str, port: int = 0) -> socket.socket:
    assert libc.setns(network, CLONE_NEWNET) == 0
    end = socket.socket()
    end.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEPORT, 1)
    end.bind((address, port))
    return end


def connect(is_server: bool, other: str, port: int) -> tuple[socket.socket, socket.socket]:
    """Returns the node's end, and the other one."""
    ends = [(inside, NODE), (outside, other)]
    server, client = ends if is_server else reversed(ends)
    with open_socket(*server, port) as listener:
        listener.listen()
        calling = open_socket(*client)
        calling.connect((server[1], port))
        called = listener.accept()[0]
    return (called, calling) if is_server else (calling, called)


def exchange(senders: list[socket.socket], receivers: list[socket.socket]) -> list[bool]:
    """The last pair is always open, and packets keep their order on one CPU: what has not arrived with its byte was dropped."""
    for sender in senders:
        sender.send(b"1")
    receivers[-1].recv(1)
    arrived = select.select(receivers, [], [], 0)[0]
    return [receiver in arrived for receiver in receivers]


os.sched_setaffinity(0, [min(os.sched_getaffinity(0))])
inside = os.open("/proc/self/ns/net", os.O_RDONLY)
assert libc.unshare(CLONE_NEWNET) == 0
outside = os.open("/proc/self/ns/net", os.O_RDONLY)
run(f"ip link add vlan type veth peer name eth1 netns /proc/{os.getpid()}/fd/{inside}; ip link set vlan up")
run("; ".join(f"ip address add {address}/24 dev vlan" for address in (PEER, WEB, ADMIN)))
assert libc.setns(inside, CLONE_NEWNET) == 0
# The connections count as established only if the kernel tracks them from their start.
run(f"ip address add {NODE}/24 dev eth1; ip link set eth1 up; ip link set lo up; iptables -A INPUT -m conntrack --ctstate NEW")
own, others = map(list, zip(*(connect(*link) for link in [*LINKS.values(), LINKS["SSH"]])))
assert libc.setns(inside, CLONE_NEWNET) == 0
run(sys.argv[1])
heard, answered = exchange(others, own), exchange(own, others)
print(json.dumps({"hears": [name for name, does in zip(LINKS, heard) if does], "answers": [name for name, does in zip(LINKS, answered) if does]}))
