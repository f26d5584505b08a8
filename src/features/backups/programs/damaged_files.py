"""Lets a restore of the whole storage go on where only files of single sites are damaged in the backups."""

import os
import re

from nonet.files import write_json

# restic goes on after each of these, and fails at its end.
FILE_ERROR = re.compile(r"ignoring error for (.+?): (.*)")
# Only damage that a repetition cannot mend; not a full disk, or an object storage that does not answer.
DAMAGE = re.compile(r"ciphertext verification failed|wrong data returned|not found in repository|does not exist")
SITE_PATH = re.compile(r"/sites/([a-z][a-z0-9]*)/(.+)")
MOST_NAMED = 3


class DamagedFiles:
    def __init__(self) -> None:
        self.paths: dict[str, set[str]] = {}

    def accept(self, output: str, target: str) -> bool:
        """
        Whether all errors of a call of restic are damaged files of sites. Those are noted and deleted, because restic
        may leave them with zeros in the place of what it could not read.
        """
        errors = FILE_ERROR.findall(output)
        failed = {path.removeprefix(target) for path, _ in errors}
        # Further errors of a damaged file follow from the first: it is not there, so its time cannot be set.
        damaged = {path.removeprefix(target) for path, cause in errors if DAMAGE.search(cause)}
        paths = [SITE_PATH.fullmatch(path) for path in failed]
        if f"There were {len(errors)} errors" not in output or failed != damaged or not all(paths):
            return False
        for path in filter(None, paths):
            self.paths.setdefault(path[1], set()).add(path[2])
            if os.path.isfile(target + path[0]):
                os.remove(target + path[0])
        return True

    def save(self, state: str) -> None:
        """Notes a sentence for each site, which the bot reads."""
        write_json(f"{state}/damaged-files.json", {site: describe_paths(paths) for site, paths in self.paths.items()})


def describe_paths(paths: set[str]) -> str:
    named = ", ".join(sorted(paths)[:MOST_NAMED])
    more = f" and {len(paths) - MOST_NAMED} more" if len(paths) > MOST_NAMED else ""
    return f"These files are damaged in the backups and were left out: {named}{more}."
