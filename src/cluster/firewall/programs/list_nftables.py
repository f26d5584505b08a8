"""Prints family and name of all tables that nftables has: `nft inet fail2ban`.

Asks the kernel itself over netlink (NFT_MSG_GETTABLE), because the program nft is not on every node.
"""
import socket
import struct

FAMILIES = {1: "inet", 2: "ip", 3: "arp", 5: "netdev", 7: "bridge", 10: "ip6"}
NETLINK_NETFILTER, NLMSG_ERROR, NLMSG_DONE, NFTA_TABLE_NAME = 12, 2, 3, 1


def print_tables(data):
    """Prints the tables in a packet of messages; returns whether more packets follow."""
    start = 0
    while start + 16 <= len(data):
        length, kind = struct.unpack_from("=IH", data, start)
        if kind in (NLMSG_ERROR, NLMSG_DONE):
            return False
        family, attribute = data[start + 16], start + 20
        while attribute + 4 <= start + length:
            size, field = struct.unpack_from("=HH", data, attribute)
            if size < 4:
                break
            if field == NFTA_TABLE_NAME:
                name = data[attribute + 4:attribute + size].rstrip(b"\0").decode()
                print("nft", FAMILIES.get(family, family), name)
            attribute += (size + 3) & ~3
        start += (length + 3) & ~3
    return True


kernel = socket.socket(socket.AF_NETLINK, socket.SOCK_RAW, NETLINK_NETFILTER)
kernel.settimeout(2)
# NFT_MSG_GETTABLE with NLM_F_REQUEST and NLM_F_DUMP, for all families.
kernel.send(struct.pack("=IHHIIBBH", 20, (10 << 8) | 1, 0x301, 1, 0, 0, 0, 0))
while print_tables(kernel.recv(65536)):
    pass
