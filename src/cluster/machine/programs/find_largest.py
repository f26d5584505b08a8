"""Finds what fills a file system, within a time limit: find_largest.py PATH SECONDS

Prints lines of a kind, bytes and a path: the largest folders without what is listed below them, the largest files, and deleted files that
a program keeps open. The last line is `complete`, after `partial` if the time ran out.
"""
import collections
import heapq
import os
import stat
import sys
import time
from collections.abc import Iterator

# Entries of one folder that are read before the next one gets its turn.
TURN = 1000
FOLDERS, FILES = 8, 5
# Smaller things are not worth a line.
LEAST_BYTES = 1 << 20


class Walk:
    def __init__(self, root: str, deadline: float) -> None:
        self.root, self.deadline = root, deadline
        self.device = os.lstat(root).st_dev
        # Bytes of the files directly in each folder.
        self.sizes: dict[str, int] = {}
        self.files: list[tuple[int, str]] = []
        self.linked: set[int] = set()
        self.queue: collections.deque[tuple[str, Iterator[os.DirEntry[str]] | None]] = collections.deque([(root, None)])
        # It hardly grows, and has most of the files.
        self.last: list[str] = []

    def read_all(self) -> bool:
        """Returns whether it ended in time."""
        while self.queue or self.last:
            if time.monotonic() > self.deadline:
                return False
            folder, entries = self.queue.popleft() if self.queue else (self.last.pop(), None)
            try:
                self.read_turn(folder, entries or os.scandir(folder))
            except OSError:
                continue
        return True

    def read_turn(self, folder: str, entries: Iterator[os.DirEntry[str]]) -> None:
        self.sizes.setdefault(folder, 0)
        for count, entry in enumerate(entries):
            self.add(folder, entry)
            if count == TURN:
                self.queue.append((folder, entries))
                return

    def add(self, folder: str, entry: os.DirEntry[str]) -> None:
        try:
            found = entry.stat(follow_symlinks=False)
        except OSError:
            return
        is_folder = stat.S_ISDIR(found.st_mode)
        if (is_folder and found.st_dev != self.device) or found.st_ino in self.linked:
            return
        size = found.st_blocks * 512
        self.sizes[folder] += size
        if entry.path == "/usr":
            self.last.append(entry.path)
        elif is_folder:
            self.queue.append((entry.path, None))
        elif size >= LEAST_BYTES:
            self.files.append((size, entry.path))
            if found.st_nlink > 1:
                self.linked.add(found.st_ino)

    def list_folders(self) -> list[tuple[int, str]]:
        """From the deepest up, a folder is listed once it has a thirtieth of all; what is smaller counts toward its parent."""
        least = max(sum(self.sizes.values()) // 30, LEAST_BYTES)
        rest = dict(self.sizes)
        listed = []
        for folder in sorted(rest, key=len, reverse=True):
            if rest[folder] >= least:
                listed.append((rest[folder], folder))
            elif folder != self.root:
                rest[os.path.dirname(folder)] += rest[folder]
        return listed


def list_deleted(device: int) -> Iterator[tuple[int, str]]:
    seen = set()
    for process in filter(str.isdigit, os.listdir("/proc")):
        try:
            for link in os.scandir(f"/proc/{process}/fd"):
                target = os.readlink(link.path)
                # Only now, because a file on a storage that is away would keep this waiting.
                if not target.endswith(" (deleted)") or target.startswith("/srv/www/"):
                    continue
                found = os.stat(link.path)
                if found.st_dev == device and found.st_blocks * 512 >= LEAST_BYTES and found.st_ino not in seen:
                    seen.add(found.st_ino)
                    with open(f"/proc/{process}/comm", encoding="utf-8", errors="replace") as name:
                        yield found.st_blocks * 512, f"{target.removesuffix(' (deleted)')}, open in {name.read().strip()}"
        except OSError:
            continue


def print_largest(kind: str, count: int, found: list[tuple[int, str]]) -> None:
    for size, path in heapq.nlargest(count, found):
        text = os.fsencode(path).decode("utf-8", "replace").replace("\n", " ")
        sys.stdout.buffer.write(f"{kind} {size} {text}\n".encode())


def main(root: str, seconds: str) -> None:
    walk = Walk(root, time.monotonic() + float(seconds))
    is_complete = walk.read_all()
    print_largest("folder", FOLDERS, walk.list_folders())
    print_largest("file", FILES, walk.files)
    print_largest("deleted", FILES, list(list_deleted(walk.device)))
    sys.stdout.buffer.write(b"complete\n" if is_complete else b"partial\ncomplete\n")


main(*sys.argv[1:])
