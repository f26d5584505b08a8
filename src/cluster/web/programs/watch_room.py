#!/usr/bin/python3
"""Written by Nonet. Keeps load balancers from a web server that could not take what visitors send: watch_room.py ADDRESS MB REPORT

While the disk that this program lies on has fewer than so many MB, hardly any inodes, or cannot be written to, the address is on a list of the
firewall, which then refuses new connections to its port 443. REPORT says why. The firewall forgets the address after 20 s, so a web server is
never left out for longer than this program runs.
"""
import os
import sys
import time

LIST = "/proc/net/xt_recent/no_room"
# Each upload takes two: nginx has it first, and then PHP.
LEAST_INODES = 100


def find_shortage(least_mb):
    """Returns what is wrong with the disk, or nothing."""
    try:
        # After an error, newer kernels refuse to write without calling the disk read-only. To write nothing asks them, and changes nothing.
        file = os.open(__file__, os.O_WRONLY)
        try:
            os.write(file, b"")
        finally:
            os.close(file)
    except OSError as error:
        return f"its disk cannot be written to: {error.strerror}"
    disk = os.statvfs(__file__)
    free_mb = disk.f_bavail * disk.f_frsize // 2**20
    if free_mb < least_mb:
        return f"its disk has {free_mb} MB left"
    # Some file systems have no fixed number of them.
    if disk.f_files > 0 and disk.f_favail < LEAST_INODES:
        return f"its disk has {disk.f_favail} inodes left"
    return None


def write(path, text):
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)


def main(address, least_mb, report):
    told = None
    while True:
        shortage = find_shortage(int(least_mb))
        if shortage is not None:
            write(LIST, f"+{address}")
            write(report, f"{shortage}\n")
        elif told is not None:
            write(LIST, f"-{address}")
            os.remove(report)
        if (shortage is None) != (told is None):
            print("load balancers come again" if shortage is None else f"load balancers are refused: {shortage}", flush=True)
        told = shortage
        time.sleep(5)


main(*sys.argv[1:])
