"""Written by Nonet. Shortens the addresses of visitors in logs after seven days, and deletes old logs: age_logs.py TRAFFIC_FOLDER NGINX_FOLDER

Debian's logrotate makes a file of each day in the folder of nginx, and deletes it after 14. A file is as old as its first line.
"""
import glob
import gzip
import ipaddress
import os
import re
import shutil
import sys
import time

DAY = 86400
WHOLE_DAYS, KEPT_DAYS = 7, 30
# Not after a slash, where browsers have their versions.
ADDRESS = re.compile(rb"(?<![\w./:])(?:\d{1,3}(?:\.\d{1,3}){3}|[0-9a-f]{1,4}(?::[0-9a-f]{0,4}){2,7})(?![\w.])", re.I)
# Of a log that has to be cut.
KEPT_BYTES = 2**20
MARK = "user.nonet.shortened"


def shorten(found):
    try:
        address = ipaddress.ip_address(found[0].decode())
    except ValueError:
        return found[0]
    return str(ipaddress.ip_network((address, 24 if address.version == 4 else 48), strict=False).network_address).encode()


def shorten_file(path, target):
    before, part = os.stat(path), f"{os.path.dirname(path)}/.part"
    with (gzip.open if path.endswith(".gz") else open)(path, "rb") as source, (gzip.open if target.endswith(".gz") else open)(part, "wb") as file:
        file.writelines(ADDRESS.sub(shorten, line) for line in source)
    os.chown(part, before.st_uid, before.st_gid if os.getuid() == 0 else -1)
    os.chmod(part, before.st_mode & 0o660)
    os.utime(part, (before.st_atime, before.st_mtime))
    try:
        os.setxattr(part, MARK, b"")
    except OSError:
        # Then it is read again next time.
        pass
    os.rename(part, target)
    if target != path:
        os.remove(path)


def days_of(path):
    return (time.time() - os.path.getmtime(path)) / DAY


def age_traffic(folder):
    paths = sorted(glob.glob(f"{folder}/*.log*"), key=os.path.getmtime)
    # A flood must not fill the disk.
    excess = sum(map(os.path.getsize, paths)) - shutil.disk_usage(folder).total // 5
    for path in paths:
        if days_of(path) > KEPT_DAYS or (excess > 0 and days_of(path) > 1 / 24):
            excess -= os.path.getsize(path)
            os.remove(path)
        elif path.endswith(".log") and days_of(path) > WHOLE_DAYS - 2 / 24:
            shorten_file(path, f"{path}.gz")


def cut_log(path: str) -> None:
    """Empties a log that nginx appends to. Its last lines become the newest rotated log."""
    with open(path, "r+b") as log:
        log.seek(-KEPT_BYTES, os.SEEK_END)
        end = log.read(KEPT_BYTES).partition(b"\n")[2]
        # First, because the disk may be full.
        log.truncate(0)
    with open(os.open(f"{path}.1", os.O_WRONLY | os.O_CREAT | os.O_EXCL, 0o640), "wb") as rotated:
        rotated.write(end)


def limit_nginx_logs(folder: str) -> None:
    """Keeps them within a tenth of the disk: the oldest rotated logs go first, then the largest current ones."""
    sizes = {path: os.path.getsize(path) for path in glob.glob(f"{folder}/*.log*") if not os.path.islink(path)}
    rotated = sorted((path for path in sizes if not path.endswith(".log")), key=os.path.getmtime)
    current = sorted((path for path in sizes if path.endswith(".log") and sizes[path] > KEPT_BYTES), key=lambda path: -sizes[path])
    excess = sum(sizes.values()) - shutil.disk_usage(folder).total // 10
    for path in rotated + current:
        if excess <= 0:
            return
        excess -= sizes[path]
        if path in current:
            cut_log(path)
        else:
            os.remove(path)


def main(traffic, nginx):
    limit_nginx_logs(nginx)
    for path in glob.glob(f"{nginx}/*.log.*"):
        if days_of(path) > WHOLE_DAYS - 1 and not os.path.islink(path) and MARK not in os.listxattr(path):
            shorten_file(path, path)
    if os.path.isdir(traffic):
        # nginx can write there, and could leave a link to anything.
        owner = os.stat(traffic)
        os.setgid(owner.st_gid)
        os.setuid(owner.st_uid)
        age_traffic(traffic)


main(*sys.argv[1:])
