"""
Finds the files of sites that have changed since a second since 1970, on the node that has the storage:
  later_files.py count FOLDER SECOND   prints their number and size; null on a node without the storage
  later_files.py print FOLDER SECOND   prints them as a tar archive, compressed with gzip

The time that counts is the ctime, because uploads and unpacked archives bring their own modification time.
"""

import io
import json
import os
import re
import stat
import sys
import tarfile
from collections.abc import Iterator
from typing import IO, cast

from packed_output import PackedOutput
from store_files import LEFT_OUT

# What backups leave out, and the test files of Nonet.
IGNORED = re.compile("|".join(re.escape(pattern).replace(r"\*", "[^/]*") for pattern in (*LEFT_OUT, ".nonet-*")))
# The last file of the archive. It names all that the changed folders hold, and so shows what was deleted.
LISTING = ".nonet-listing.txt"
# What tar needs for each entry, at most.
ENTRY_BYTES = 2048


def list_changed(since: int, folder: str = ".", is_moved: bool = False) -> Iterator[tuple[str, os.stat_result]]:
    """
    Renaming a folder leaves no trace on the files in it, only on the folder and its parent. So where both have changed,
    all that is in the folder counts. Nothing ever renames `sites`.
    """
    has_folder_changed = os.lstat(folder).st_ctime >= since
    for name in sorted(os.listdir(folder)):
        path = f"{folder}/{name}".removeprefix("./")
        if IGNORED.fullmatch(path):
            continue
        status = os.lstat(path)
        has_changed = status.st_ctime >= since
        if has_changed or is_moved:
            yield path, status
        if stat.S_ISDIR(status.st_mode):
            yield from list_changed(since, path, is_moved or (has_changed and has_folder_changed and path != "sites"))


def print_count(folder: str, since: int) -> None:
    if not os.path.isdir(folder):
        print("null")
        return
    os.chdir(folder)
    count = size = 0
    for _, status in list_changed(since):
        count += not stat.S_ISDIR(status.st_mode)
        size += status.st_size + ENTRY_BYTES
    print(json.dumps({"count": count, "bytes": size}))


def print_archive(folder: str, since: int) -> None:
    os.chdir(folder)
    output, listing = PackedOutput(), bytearray()
    with tarfile.open(fileobj=cast(IO[bytes], output), mode="w|") as archive:
        for path, status in list_changed(since):
            archive.add(path, recursive=False)
            if stat.S_ISDIR(status.st_mode):
                listing += b"".join(os.fsencode(f"{path}/{name}\n") for name in sorted(os.listdir(path)))
        entry = tarfile.TarInfo(LISTING)
        entry.size = len(listing)
        archive.addfile(entry, io.BytesIO(listing))
    output.finish()


if __name__ == "__main__":
    {"count": print_count, "print": print_archive}[sys.argv[1]](sys.argv[2], int(sys.argv[3]))
