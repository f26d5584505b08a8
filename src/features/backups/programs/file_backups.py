"""The backups of the files of sites, for those who bring them back."""

import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Iterator
from datetime import datetime, timedelta, timezone
from typing import Any, NamedTuple

from damaged_files import DamagedFiles
from file_changes import Changes, Comparison, Entry, list_living
from repository import BackupError, NoRestorePoint, Repository, explain

# For one call of restic.
MOST_PATTERNS = 500
LONGEST = 7 * 86400
EPOCH = datetime.fromtimestamp(0, timezone.utc)

# The tags of a complete backup.
Record = dict[str, str]


class Source(NamedTuple):
    """Where a backup has the files that are wanted."""

    record: Record
    folder: str


def describe_present() -> Record:
    """Stands for a backup of the files of now."""
    now = str(int(time.time()) + 1)
    return {"began": now, "at": now}


class ReadRepository(Repository):
    """Who only reads need not wait for others, nor for the lock of a machine that has died."""

    def run(self, *words, **options):
        return super().run("--no-lock", *words, **options)


class FileBackups:
    """The complete backups that show the files of a moment, the oldest first."""

    def __init__(self, settings, moment):
        self.repository = ReadRepository(settings)
        self.storage = self.repository.settings["folder"]
        self.moment = moment
        # Where this is set, damaged files of sites are noted there and left out, instead of failing the restore.
        self.damaged: DamagedFiles | None = None
        records = [snapshot["facts"] for snapshot in self.repository.snapshots("record", "job=files")]
        self.all_records: list[Record] = sorted(records, key=lambda record: int(record["at"]))
        self.records = self.choose_records()

    def choose_records(self):
        """
        The last one that had ended by then, and those after it up to the first that began since. The later ones have
        what was changed between the first one and the moment.
        """
        records = self.all_records
        if not records:
            raise BackupError("There is no complete backup of the files yet.")
        if self.moment == "latest":
            return records[-1:]
        moment = int(self.moment)
        ended = sum(int(record["at"]) <= moment for record in records)
        if ended == 0:
            first = time.strftime("%Y-%m-%d %H:%M:%S", time.gmtime(int(records[0]["at"])))
            raise NoRestorePoint(f"The oldest backup of the files shows them as on {first} UTC.", [int(records[0]["at"])])
        under_way = sum(int(record["began"]) < moment for record in records[ended:])
        return records[ended - 1 : ended + under_way + 1]

    def list_nodes(self, record, path, *options):
        """What a backup has in a folder; with `--recursive` also below."""
        return (node for node in self.list_with_folder(record, path, *options) if node["path"] != path)

    def list_with_folder(self, record: Record, path: str, *options: str) -> Iterator[dict[str, Any]]:
        command = ["restic", "--quiet", "--no-lock", "ls", "--json", *options, record["of"], path]
        # There may be millions.
        with subprocess.Popen(command, env=self.repository.environment, stdout=subprocess.PIPE) as listed:
            for node in map(json.loads, listed.stdout or []):
                if node["struct_type"] == "node":
                    yield node
        if listed.returncode != 0:
            raise BackupError("A backup of the files cannot be read.")

    def list_entries(self, record: Record, folder: str) -> Iterator[Entry]:
        """A folder of a backup with all that is in it; the empty path stands for the whole storage."""
        if "of" not in record:
            yield from list_living(self.storage + folder)
            return
        for node in self.list_with_folder(record, folder or "/", "--recursive"):
            if node["type"] in ("file", "dir", "symlink"):
                times = (read_microseconds(node["mtime"]), read_microseconds(node["ctime"]))
                yield Entry(node["path"][len(folder) :], node["type"] == "dir", node.get("size", 0), *times)

    def find_type(self, record: Record, path: str) -> str | None:
        """`dir`, `file` or `symlink`; None where there is nothing."""
        if "of" not in record:
            entry = next(list_living(self.storage + path), None)
            return entry and ("dir" if entry.is_folder else "file")
        return {node["path"]: node["type"] for node in self.list_with_folder(record, path)}.get(path)

    def compare(self, sources: list[Source]) -> list[tuple[Source, Changes]]:
        """What each later backup changes of the one before it."""
        steps = []
        for earlier, later in zip(sources, sources[1:]):
            listings = (self.list_entries(*earlier), self.list_entries(*later))
            steps.append((later, Comparison(*listings, int(earlier.record["began"]), int(self.moment)).list_changes()))
        return steps

    def find_version(self, record, home, link):
        """The folder that visitors got, and since when if that is known; None where there was none."""
        node = next((node for node in self.list_nodes(record, home) if node["name"] == link), None)
        if node is None or node["type"] != "symlink":
            return node and link, None
        found = json.loads(self.repository.restic("find", "--json", "--snapshot", record["of"], node["path"]))
        return found[0]["matches"][0]["linktarget"], datetime.fromisoformat(node["mtime"]).timestamp()

    def find_served(self, site, link):
        """The folder that visitors of a site got at the moment, and the backups from the one on that has it as it was."""
        version, source = None, 0
        for at, record in enumerate(self.records):
            found, since = self.find_version(record, f"/sites/{site}/files", link)
            # Visitors may have got another version between that backup and the moment.
            if found and (version is None or (since and found != version and since <= int(self.moment))):
                version, source = found, at
        if version is None:
            raise BackupError(f"The backups have no files of {site} from then.")
        return version, self.records[source:]

    def find_sources(self, site: str, link: str) -> list[Source]:
        """Where the backups have the files that visitors of a site got at the moment."""
        home = f"/sites/{site}/files"
        version, (served, *later) = self.find_served(site, link)
        # A version may have waited as a preview, or was served before.
        earlier = self.records[: self.records.index(served)] if version.startswith(".") else []
        sources = [Source(record, self.find_former(record, home, version)) for record in [*earlier, served, *later]]
        # Or it was deleted after the moment, and a link to the live folder may have its name.
        return [
            Source(record, f"{home}/{name}")
            for record, name in sources
            if record is served or self.find_type(record, f"{home}/{name}") == "dir"
        ]

    def find_former(self, record, home, version):
        """Where a later backup has a version: files that were there before all imports get a folder of their own with the first one."""
        if version.startswith("."):
            return version
        names = [node["name"] for node in self.list_nodes(record, home) if node["type"] == "dir"]
        first = min((name for name in names if re.fullmatch(r"\.site-\d+-0", name)), default=version)
        return version if version in names else first

    def bring(self, record, paths, target):
        """Brings files and folders with all that is in them."""
        # restic shows one sign for each byte of a name that is no text.
        patterns = [re.sub(r"([\\*?\[])", r"\\\1", path).replace("\ufffd", "?") for path in paths]
        for at in range(0, len(patterns), MOST_PATTERNS):
            words = [f"--include={pattern}" for pattern in patterns[at : at + MOST_PATTERNS]]
            done = self.repository.run("restore", record["of"], "--target", target, *words, seconds=LONGEST)
            if done.returncode < 0:
                raise BackupError("The storage moved to the other node meanwhile. Repeat this there.")
            if done.returncode != 0 and not (self.damaged and self.damaged.accept(done.stderr, target)):
                file = re.search(r"ignoring error for (.+?): ", done.stderr)
                raise BackupError(f"{file[1] if file else 'A backup'} cannot be brought back: {explain(done.stderr)}")

    def apply(self, source: Source, changes: Changes, target: str) -> None:
        """Brings the files in a folder up to the moment, as far as a later backup tells."""
        for path in changes.removed:
            # Never where a link leads.
            if os.path.realpath(os.path.dirname(target + path)) == os.path.dirname(os.path.realpath(target) + path):
                remove(target + path)
        later = f"{target}.later"
        for paths, move in ((changes.taken, move_over), (changes.uploads, move_missing)):
            remove(later)
            if paths:
                self.bring(source.record, [source.folder + path for path in paths], later)
                move(later + source.folder, target)
        remove(later)

    def check_room(self, record, path, more=0, spare=0.0):
        """Refuses what the storage has no room for. A part of it is spared for others."""
        nodes = self.list_nodes(record, path, "--recursive")
        need = more + sum(node.get("size", 0) + 4096 for node in nodes)
        room = os.statvfs(self.storage)
        free = max(0, int((room.f_bavail - spare * room.f_blocks) * room.f_frsize))
        if need > free:
            enlarge = f"/cluster scale {self.repository.settings['cluster']} nfs enlarges it."
            raise BackupError(
                f"There is no room on the storage: {need >> 20} MB are needed, and {free >> 20} MB are free. {enlarge}"
            )


def read_microseconds(time: str) -> int:
    return (datetime.fromisoformat(time) - EPOCH) // timedelta(microseconds=1)


def move_over(source: str, target: str) -> None:
    """Moves everything, in the place of what is there; never to where a link leads."""
    for entry in os.scandir(source):
        place = f"{target}/{entry.name}"
        if entry.is_dir(follow_symlinks=False) and os.path.isdir(place) and not os.path.islink(place):
            move_over(entry.path, place)
        else:
            remove(place)
            os.rename(entry.path, place)


def move_missing(source, target):
    """Moves what is not there yet: never over anything, and never to where a link leads."""
    for entry in os.scandir(source):
        place = f"{target}/{entry.name}"
        if not os.path.lexists(place):
            os.rename(entry.path, place)
        elif entry.is_dir(follow_symlinks=False) and os.path.isdir(place) and not os.path.islink(place):
            move_missing(entry.path, place)


def remove(path):
    if os.path.isdir(path) and not os.path.islink(path):
        shutil.rmtree(path)
    elif os.path.lexists(path):
        os.remove(path)
