"""Written by Nonet. Lets the clients of the active database wait while its role moves: hold_connections.py ADDRESS CARD

The firewall drops new connections to the floating address, and those that are open get a moment to end. A child process stays
behind, and passes the dropped SYNs to the node that announces the address next: TCP would repeat them only after 1 s and 3 s.

The firewall ends the hold by itself, so this program may die at any point. It changes nothing in MariaDB.
Prints "drained" or "busy", and nothing where the server accepts no writes.
"""
import array
import contextlib
import os
import select
import socket
import struct
import sys
import time
from pathlib import Path

from nonet.machine import read_output
from nonet.mariadb import Server

HELD = Path("/proc/net/xt_recent/db_held")
PORT = 3306
# A short request has its connection for this long at most.
SHORT_SECONDS = 1.0
# A lasting connection that is silent for this long is taken to be between two requests.
IDLE_MS = 100
# How long the address may take to arrive, and clients to learn of that.
MOVE_SECONDS, STALE_ARP_SECONDS = 10.0, 0.5
# From linux/if_ether.h and asm-generic/socket.h.
ETH_P_IP, ETH_P_ARP, SO_ATTACH_FILTER, SO_RCVBUFFORCE = 0x0800, 0x0806, 26, 33

# An open transaction has a metadata lock.
IDLE_CLIENTS = f"""SELECT host FROM information_schema.processlist WHERE command = 'Sleep' AND time_ms > {IDLE_MS}
  AND id NOT IN (SELECT thread_id FROM information_schema.metadata_lock_info)"""


def query(sql: str) -> list[str]:
    return [value for value, in Server(seconds=SHORT_SECONDS).try_ask(sql)]


def list_clients(address: str) -> set[str]:
    """Each as HOST:PORT. The kernel also knows those that MariaDB has not accepted yet."""
    listed = read_output("ss", "-4Htn", "state", "established", "state", "syn-recv", "src", f"{address}:{PORT}", seconds=SHORT_SECONDS)
    return set(listed.split()[4::5])


def find_lasting_clients(address: str) -> set[str]:
    """Those that outlast a short request, such as queue workers. Nobody is held yet, so this wait costs visitors nothing."""
    end = time.monotonic() + SHORT_SECONDS
    clients = list_clients(address)
    while clients and time.monotonic() < end:
        time.sleep(0.1)
        clients &= list_clients(address)
    return clients


def disconnect(address: str, clients: set[str]) -> None:
    """Resets their sockets. Unlike KILL, that cannot acknowledge a commit which has just begun to wait for the peer."""
    if clients:
        chosen = " or ".join(f"dst {client}" for client in clients)
        read_output("ss", "-4Htn", "--kill", f"src {address}:{PORT} and ( {chosen} )", seconds=SHORT_SECONDS)


def drain(address: str, lasting: set[str]) -> bool:
    """Whether all clients have left in time. Lasting ones would not, and are disconnected when they have nothing under way."""
    end = time.monotonic() + SHORT_SECONDS
    while clients := list_clients(address):
        if time.monotonic() >= end:
            return False
        if clients & lasting:
            disconnect(address, lasting.intersection(query(IDLE_CLIENTS)))
        time.sleep(0.02)
    return True


def open_syn_queue(address: str) -> socket.socket:
    """Once it is bound, its buffer collects the SYNs for the database, also after the address has left."""
    load_word, load_half, load_byte, if_equal, keep = 0x20, 0x28, 0x30, 0x15, 0x06
    conditions = [
        (load_byte, 0, 0x45),  # IPv4 without options, so TCP begins at 20.
        (load_byte, 9, socket.IPPROTO_TCP),
        (load_word, 16, int.from_bytes(socket.inet_aton(address), "big")),
        (load_half, 22, PORT),
        (load_byte, 33, 0x02),  # No flag but SYN.
    ]
    steps = []
    for load, offset, value in conditions:
        steps += [(load, 0, 0, offset), (if_equal, 1, 0, value), (keep, 0, 0, 0)]
    steps.append((keep, 0, 0, 1500))
    bpf = array.array("B", b"".join(struct.pack("HBBI", *step) for step in steps))
    syns = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    syns.setsockopt(socket.SOL_SOCKET, SO_ATTACH_FILTER, struct.pack("HP", len(steps), bpf.buffer_info()[0]))
    # Room for thousands instead of some hundred; a container may not ask for it.
    with contextlib.suppress(PermissionError):
        syns.setsockopt(socket.SOL_SOCKET, SO_RCVBUFFORCE, 8 << 20)
    return syns


def receive(source: socket.socket, end: float) -> bytes | None:
    left = end - time.monotonic()
    return source.recv(1500) if left > 0 and select.select([source], [], [], left)[0] else None


def wait_for_successor(arp: socket.socket, address: str) -> bytes | None:
    """The hardware address of the machine that announces the address. Pacemaker gives it the address once it accepts writes."""
    end = time.monotonic() + MOVE_SECONDS
    while packet := receive(arp, end):
        sender_card, sender_address = packet[8:14], packet[14:18]
        if sender_address == socket.inet_aton(address):
            return sender_card
    return None


def complete_checksum(syn: bytes) -> bytes:
    """Virtual network cards deliver packets with an unfinished TCP checksum (RFC 9293 3.1)."""
    header, segment = syn[:20], syn[20:int.from_bytes(syn[2:4], "big")]
    summed = header[12:] + struct.pack("!HH", socket.IPPROTO_TCP, len(segment)) + segment[:16] + segment[18:]
    # The one's complement sum of 16-bit words is the remainder by 0xFFFF.
    checksum = -int.from_bytes(summed, "big") % 0xFFFF
    return header + segment[:16] + checksum.to_bytes(2, "big") + segment[18:]


def pass_on(syns: socket.socket, card: str, successor: bytes) -> None:
    end = time.monotonic() + MOVE_SECONDS
    while syn := receive(syns, min(end, time.monotonic() + STALE_ARP_SECONDS)):
        syns.sendto(complete_checksum(syn), (card, ETH_P_IP, 0, 0, successor))
        # All at once would overflow MariaDB's listen queue.
        time.sleep(0.001)


def main(address: str, card: str) -> None:
    if query("SELECT @@read_only + 0") != ["0"]:
        return
    lasting = find_lasting_clients(address)
    syns, arp = open_syn_queue(address), socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM)
    syns.bind((card, ETH_P_IP))
    HELD.write_text(f"+{address}")
    print("drained" if drain(address, lasting) else "busy", flush=True)
    arp.bind((card, ETH_P_ARP))
    if os.fork() == 0:
        # The agent and Pacemaker wait until these are closed.
        os.closerange(0, 3)
        if successor := wait_for_successor(arp, address):
            pass_on(syns, card, successor)


if __name__ == "__main__":
    main(*sys.argv[1:])
