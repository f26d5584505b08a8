"""
Follows the files of a site through its switches. Going live renames a part of the live folder into a kept version, and that part of
another version into its place. That leaves no trace on the files in there, so only the record of the switch tells when it was.
"""

import json
from typing import NamedTuple

from file_changes import is_below

RECORD = "switch.json"


class Switch(NamedTuple):
    # The second since 1970 in which it happened.
    at: int
    # Names of versions: the one that went live, and the one that got the replaced part.
    source: str
    kept: str
    # Each begins with a slash, or is empty for the whole folder.
    paths: tuple[str, ...]

    def covers(self, path: str) -> bool:
        return any(is_below(path, own) for own in self.paths)


def parse_switch(kept: str, text: str) -> Switch | None:
    """Returns None for a record that a backup has caught half written."""
    try:
        record = json.loads(text)
    except ValueError:
        return None
    paths = tuple("" if path == "." else f"/{path}" for path in record["paths"])
    return Switch(int(record["at"]), record["source"], kept, paths)


class SiteHistory(NamedTuple):
    """Folders are paths below the storage."""

    live: str
    versions: str
    # The oldest first.
    switches: list[Switch]

    def list_parts(self) -> list[str]:
        """The whole folder and all that was switched, each before what is in it."""
        return sorted({"", *(path for switch in self.switches for path in switch.paths)})

    def is_switched(self, path: str, began: int, ended: int) -> bool:
        return any(began <= switch.at < ended and switch.covers(path) for switch in self.switches)

    def locate(self, path: str, moment: int, then: int) -> str:
        """Where the part that was live at the start of one second is at the start of another."""
        version = None
        passed = [one for one in self.switches if min(moment, then) <= one.at < max(moment, then) and one.covers(path)]
        for switch in passed if then >= moment else reversed(passed):
            away, back = (switch.kept, switch.source) if then >= moment else (switch.source, switch.kept)
            version = away if version is None else None if version == back else version
        return (self.live if version is None else f"{self.versions}/{version}/files") + path
