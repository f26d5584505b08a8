"""Frees the space of logs: free_logs.py old|large list|free [FOLDER]

`old` deletes the logs that were rotated, `large` empties current ones of more than 100 MB. Prints their bytes and the largest paths as
JSON. Sites write into some of these folders, so no link is followed.
"""
import contextlib
import glob
import json
import os
import re
import stat
import sys

# What logrotate and savelog append to the name of a log.
ROTATED = re.compile(r"(.+)(\.\d{1,3}|\.old|-\d{8})(\.gz|\.xz|\.zst)?")
LARGE_BYTES = 100_000_000
NAMED_FILES = 3


def list_open_paths() -> set[str]:
    """Reads only the links: to follow one would hang on a file whose NFS server is away."""
    paths = set()
    for link in glob.iglob("/proc/[0-9]*/fd/*"):
        with contextlib.suppress(OSError):
            paths.add(os.readlink(link))
    return paths


def classify(name: str, found: os.stat_result, siblings: set[str], is_open: bool) -> str | None:
    """A file counts as rotated only beside the log that it came from. While a program has it open, it is still a current one."""
    if not stat.S_ISREG(found.st_mode) or found.st_nlink > 1:
        return None
    rotated = ROTATED.fullmatch(name)
    if rotated and rotated[1] in siblings:
        if not is_open:
            return "old"
        name = rotated[1]
    is_log = name.endswith("log") or name == "messages"
    return "large" if is_log and found.st_blocks * 512 > LARGE_BYTES else None


def empty(name: str, folder: int, seen: os.stat_result) -> None:
    """Its writer keeps it open, so deleting it would free nothing."""
    file = os.open(name, os.O_WRONLY | os.O_NOFOLLOW | os.O_NONBLOCK, dir_fd=folder)
    try:
        if os.path.samestat(os.fstat(file), seen):
            os.ftruncate(file, 0)
    finally:
        os.close(file)


def main(kind: str, action: str, root: str = "/var/log") -> None:
    sizes: dict[str, int] = {}
    open_paths = list_open_paths()
    for parent, folders, names, folder in os.fwalk(root):
        # journalctl looks after the journal. People may have moved MariaDB's own files here, such as tc.log.
        folders[:] = [name for name in folders if name not in ("journal", "mysql")]
        siblings = set(names)
        for name in names:
            path = os.path.join(parent, name)
            try:
                found = os.stat(name, dir_fd=folder, follow_symlinks=False)
                if classify(name, found, siblings, path in open_paths) != kind:
                    continue
                if action == "free" and kind == "old":
                    os.unlink(name, dir_fd=folder)
                elif action == "free":
                    empty(name, folder, found)
                sizes[path] = found.st_blocks * 512
            except FileNotFoundError:
                continue
    largest = sorted(sizes, key=lambda path: -sizes[path])[:NAMED_FILES]
    print(json.dumps({"bytes": sum(sizes.values()), "largest": largest}))


main(*sys.argv[1:])
