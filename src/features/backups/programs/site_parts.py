"""The files that visitors of a site got at a moment, in parts that each have their own place in each backup."""

import os
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path
from typing import NamedTuple

from file_backups import FileBackups, Record, Source, read_microseconds, remove
from file_changes import MICROSECONDS, Changes, is_below
from file_switches import RECORD, SiteHistory, Switch, parse_switch


class Part(NamedTuple):
    # Below the live folder; empty for all of it. A part replaces what those above it have at its place.
    path: str
    # The oldest first. There is none if the part did not exist.
    sources: list[Source]
    is_folder: bool = True


class SiteParts:
    def __init__(self, backups: FileBackups, site: str) -> None:
        self.backups = backups
        self.site = site
        self.versions = f"/sites/{site}/files/versions"
        # The neighbours stand in for a backup that ran during a switch.
        first, last = (backups.all_records.index(backups.records[at]) for at in (0, -1))
        self.earlier, self.later = backups.all_records[:first][-1:], backups.all_records[last + 1 :][:1]
        since = int([*self.earlier, *backups.records][0].get("began", 0))
        until = int(self.later[0]["at"]) if self.later else float("inf")
        self.switches = sorted(one for one in self.read_switches(since) if since <= one.at < until)

    def read_switches(self, since: int) -> set[Switch]:
        texts = {}
        for file in Path(self.backups.storage + self.versions).glob(f"*/{RECORD}"):
            with suppress(FileNotFoundError):
                texts[file.parent.name] = file.read_text("utf-8")
        found = {name: switch for name, text in texts.items() if (switch := parse_switch(name, text))}
        for record in self.backups.records:
            for name, path in self.list_records(record, since):
                if name not in found and (switch := parse_switch(name, self.backups.repository.restic("dump", record["of"], path))):
                    found[name] = switch
        return set(found.values())

    def list_records(self, record: Record, since: int) -> Iterator[tuple[str, str]]:
        """The versions in a backup that may have been switched since then, with the path of their record."""
        for node in list(self.backups.list_nodes(record, self.versions)):
            path = f"{node['path']}/{RECORD}"
            if read_microseconds(node["mtime"]) >= since * MICROSECONDS and self.backups.find_type(record, path) == "file":
                yield node["name"], path

    def find(self, link: str, *further: Record) -> list[Part]:
        """@param further records that follow those of the backups, if there was a switch"""
        sources = self.backups.find_sources(self.site, link)
        if not self.switches:
            return [Part("", sources)]
        history = SiteHistory(sources[0].folder, self.versions, self.switches)
        return [self.find_part(history, path, further) for path in history.list_parts()]

    def find_part(self, history: SiteHistory, path: str, further: tuple[Record, ...]) -> Part:
        def is_torn(record: Record) -> bool:
            return history.is_switched(path, int(record["began"]), int(record["at"]))

        own = self.backups.records
        records = [*(self.earlier if is_torn(own[0]) else []), *own, *(self.later if is_torn(own[-1]) else []), *further]
        moment = int(self.backups.moment)
        places = [Source(record, history.locate(path, moment, int(record["began"]))) for record in records if not is_torn(record)]
        found = [(source, kind) for source in places if (kind := self.backups.find_type(*source))]
        if found and found[0][1] != "dir":
            return Part(path, [found[0][0]], is_folder=False)
        return Part(path, [source for source, kind in found if kind == "dir"])


def select_parts(parts: list[Part], below: str) -> list[Part]:
    """The innermost part that has a folder, and those within the folder."""
    return [[part for part in parts if is_below(below, part.path)][-1], *(part for part in parts if part.path.startswith(f"{below}/"))]


def bring_parts(backups: FileBackups, parts: list[Part], target: str, below: str = "", more: int = 0, spare: float = 0) -> None:
    """
    Puts the files at their places in a folder.
    @param below the only folder that is wanted
    @param more bytes for which the caller needs room besides
    """
    work = f"{target}.part"
    for path, sources, is_folder in select_parts(parts, below):
        place = target + path
        # Never where a link leads.
        if path and os.path.realpath(os.path.dirname(place)) != os.path.dirname(os.path.realpath(target) + path):
            continue
        remove(place)
        if not sources:
            continue
        first, inner = sources[0], below[len(path) :]
        steps: list[tuple[Source, Changes]] = [(source, changes.select(inner)) for source, changes in backups.compare(sources)]
        backups.check_room(first.record, first.folder + inner, more + sum(changes.size for _, changes in steps), spare)
        backups.bring(first.record, [first.folder + inner], work)
        files = work + first.folder
        if is_folder:
            # The folder may be younger than the first backup.
            os.makedirs(files, exist_ok=True)
        for source, changes in steps:
            backups.apply(source, changes, files)
        make_parents(place)
        os.rename(files, place)
        remove(work)


def make_parents(path: str) -> None:
    """Each gets the owner of the one above it."""
    parent = os.path.dirname(path)
    if not os.path.isdir(parent):
        make_parents(parent)
        remove(parent)
        os.mkdir(parent)
        above = os.stat(os.path.dirname(parent))
        os.chown(parent, above.st_uid, above.st_gid)
