"""
Brings files of sites back from the backups, on the node that has the storage:
  restore_files.py SETTINGS site MOMENT SITE LINK NAME [FOLDER]   as visitors got them then, to the copy NAME of the site; with FOLDER,
                                                                  the copy has the files of today, and only that folder as it was
  restore_files.py SETTINGS plan MOMENT SITE LINK [FOLDER]        prints which files cannot come back exactly
  restore_files.py SETTINGS version MOMENT SITE LINK              prints the database that visitors got then
  restore_files.py SETTINGS all MOMENT                            everything, into a storage without files of sites
  restore_files.py SETTINGS look [SITE NAME]                      prints which moment the storage shows, or the name of a copy if it is there
  restore_files.py SETTINGS began                                 prints when the backup began from which everything came
MOMENT is in seconds since 1970; for everything also `latest`. The database is told by the number of its version.
"""

import glob
import json
import os
import re
import shutil
import subprocess
import sys

from damaged_files import DamagedFiles
from file_backups import FileBackups, Source, describe_present, move_missing, remove
from file_changes import PROGRAM, Changes, Comparison, is_below, list_later, list_living
from repository import BackupError, Repository
from site_parts import Part, SiteParts, bring_parts, select_parts

# Attributes of the storage.
MOMENT = "user.nonet.moment"
BEGAN = "user.nonet.began"
# Of the files that cannot come back exactly, a plan names so many.
MOST_NAMED = 5


def copy_living(files, target):
    """Copies the files of today as the user of the site: whatever its code has linked there opens nothing that it may not have."""
    user = os.stat(files).st_uid
    as_user = ["setpriv", f"--reuid={user}", f"--regid={user}", "--clear-groups", "--no-new-privs"]
    os.mkdir(target)
    with subprocess.Popen([*as_user, "tar", "-cC", files, "."], stdout=subprocess.PIPE) as packed:
        unpacked = subprocess.run(["tar", "-xpC", target], stdin=packed.stdout, check=False)
    # Visitors go on, so a file may change meanwhile: then tar ends with status 1.
    if packed.returncode > 1 or unpacked.returncode != 0:
        raise BackupError("The files of today could not be copied.")


def bring_site(backups, work, site, link, folder):
    """Brings the files of a site, and returns where they are."""
    home = f"/sites/{site}/files"
    below = folder and f"/{folder}"
    parts = SiteParts(backups, site).find(link)
    if not folder and not parts[0].sources:
        raise BackupError(f"The backups have no files of {site} from then.")
    living = f"{backups.storage}{home}/{link}"
    today = int(subprocess.check_output(["du", "-sb", f"{living}/."]).split()[0]) if folder else 0
    files = f"{work}/then"
    bring_parts(backups, parts, files, below, today, spare=0.1)
    if not os.path.lexists(files + below):
        raise BackupError(f"{site} had no {folder} then.")
    if not folder:
        return files
    copy_living(living, f"{work}/today")
    place = f"{work}/today/{folder}"
    if os.path.realpath(os.path.dirname(place)) != os.path.dirname(place):
        raise BackupError(f"A link leads to {folder} today, so it cannot be put back alone.")
    remove(place)
    move_missing(files, f"{work}/today")
    return f"{work}/today"


def print_plan(settings: str, moment: str, site: str, link: str, folder: str = "") -> None:
    backups = FileBackups(settings, moment)
    below = folder and f"/{folder}"
    site_parts = SiteParts(backups, site)
    backup, steps = foresee_parts(backups, site_parts, link, below) if site_parts.switches else foresee_changes(backups, site, link)
    selected = [changes.select(below) for changes in steps]
    uncertain = {path for changes in selected for path in changes.uncertain}
    left_out = {path for changes in selected for path in changes.left_out}
    print(json.dumps({"backup": backup, "uncertain": summarize(uncertain), "leftOut": summarize(left_out)}))


def foresee_changes(backups: FileBackups, site: str, link: str) -> tuple[int | None, list[Changes]]:
    """
    When the backup was made with which a restore begins, and what later ones change of it. Where none has begun since
    the moment, the files of now stand for the next one; a restore that begins with that one has no such time.
    """
    moment = int(backups.moment)
    first, *_ = sources = backups.find_sources(site, link)
    steps = [changes for _, changes in backups.compare(sources)]
    if int(first.record["at"]) > moment:
        steps.append(list_later(backups.list_entries(*first), moment))
    if int(backups.records[-1]["began"]) < moment:
        last = sources[-1]
        home, version = os.path.split(backups.storage + last.folder)
        served = f"{home}/{link}"
        if os.path.islink(served) and os.readlink(served) != version and os.lstat(served).st_mtime <= moment:
            return None, [list_later(list_living(f"{home}/{os.path.basename(os.readlink(served))}"), moment)]
        # Files that were there before all imports get a folder of their own with the first one.
        renamed = sorted(glob.glob(f"{home}/.site-*-0")) if version == link and os.path.islink(served) else []
        listings = (backups.list_entries(*last), list_living([*renamed, f"{home}/{version}"][0]))
        steps.append(Comparison(*listings, int(last.record["began"]), moment).list_changes())
    return int(first.record["at"]), steps


def foresee_parts(backups: FileBackups, site_parts: SiteParts, link: str, below: str) -> tuple[int | None, list[Changes]]:
    """The same for a site that was switched around the moment. Only the files that cannot come back exactly are listed."""
    moment = int(backups.moment)
    further = [describe_present()] if int(backups.records[-1]["began"]) < moment else []
    parts = select_parts(site_parts.find(link, *further), below)

    def place(part: Part, paths: list[str]) -> list[str]:
        inner = [one.path for one in parts if one.path > part.path]
        return [part.path + path for path in paths if not any(is_below(part.path + path, one) for one in inner)]

    steps = []
    for part in parts:
        own = [changes for _, changes in backups.compare(part.sources)]
        if part.sources and int(part.sources[0].record["at"]) > moment:
            own.append(list_later(backups.list_entries(*part.sources[0]), moment))
        steps += [Changes(uncertain=place(part, one.uncertain), left_out=place(part, one.left_out)) for one in own]
    first = next((source.record for source in parts[0].sources if "of" in source.record), None)
    return first and int(first["at"]), steps


def summarize(paths: set[str]) -> dict[str, object]:
    """Programs come first, because they change what a site does."""
    named = sorted(paths, key=lambda path: (not PROGRAM.search(path), path.count("/"), path))[:MOST_NAMED]
    return {"count": len(paths), "paths": [path[1:] for path in named]}


def print_database(settings, moment, site, link):
    version, _ = FileBackups(settings, moment).find_served(site, link)
    print((re.findall(r"^\.site-\d+-(\d+)$", version) or ["0"])[0])


def restore_site(settings, moment, site, link, name, folder=""):
    backups = FileBackups(settings, moment)
    copies = os.path.realpath(f"{backups.storage}/sites/.copies") + f"/{site}"
    # That of an interrupted restore goes with the next one, or with the next copy.
    for left in glob.glob(f"{copies}/.files-*"):
        shutil.rmtree(left)
    work = f"{copies}/.files-{name}"
    os.makedirs(work, mode=0o700)
    try:
        files = bring_site(backups, work, site, link, folder)
        # It is kept for 30 days from now on.
        os.utime(files)
        os.rename(files, f"{copies}/{name}")
    finally:
        shutil.rmtree(work)


def follow_switches(backups: FileBackups, target: str) -> None:
    """Corrects the sites in a restored storage that were switched between the backups."""
    for home in glob.glob(f"{target}/sites/*/files/versions"):
        site = home.split("/")[-3]
        site_parts = SiteParts(backups, site)
        if not site_parts.switches:
            continue
        files = f"{target}/sites/{site}/files"
        link = "shared" if os.path.lexists(f"{files}/shared") else "site"
        parts = site_parts.find(link)
        if parts[0].sources:
            # Where the link of an earlier release names the live folder, it stays.
            name = os.path.basename(os.path.realpath(f"{files}/{link}"))
            bring_parts(backups, parts, f"{files}/{name}")
        for switch in site_parts.switches:
            if switch.at >= int(backups.moment):
                remove(f"{home}/{switch.kept}")


def restore_all(settings, moment):
    backups = FileBackups(settings, moment)
    storage, work = backups.storage, f"{backups.storage}/.restored"
    # Once all is there, an interrupted restore has only to go on moving it.
    if not os.path.isdir(work):
        for files in glob.glob(f"{storage}/sites/*/files"):
            if any(names for _, _, names in os.walk(files)):
                raise BackupError(f"{files} has files, which everything from the backups would replace. Nothing was changed.")
        remove(f"{work}.part")
        backups.damaged = DamagedFiles()
        steps = backups.compare([Source(record, "") for record in backups.records])
        backups.check_room(backups.records[0], "/", sum(changes.size for _, changes in steps))
        backups.bring(backups.records[0], ["/"], f"{work}.part")
        for source, changes in steps:
            backups.apply(source, changes, f"{work}.part")
        if moment != "latest":
            follow_switches(backups, f"{work}.part")
        backups.damaged.save(backups.repository.state)
        # Here, because a restore that goes on after an interruption may find a newer backup than the one that it has brought.
        os.setxattr(storage, BEGAN, backups.records[0].get("began", "0").encode())
        os.rename(f"{work}.part", work)
    # A cluster with its single site alone has no such folder.
    for site in glob.glob(f"{work}/sites/*"):
        remove(f"{storage}/sites/{os.path.basename(site)}")
    move_missing(work, storage)
    os.setxattr(storage, MOMENT, moment.encode())
    shutil.rmtree(work)


def read_attribute(storage: str, name: str) -> str:
    try:
        return os.getxattr(storage, name).decode()
    except OSError:
        return ""


def print_began(settings: str) -> None:
    print(read_attribute(Repository(settings).settings["folder"], BEGAN))


def look(settings, site=None, name=None):
    storage = Repository(settings).settings["folder"]
    moment = read_attribute(storage, MOMENT)
    print(moment if site is None else name if os.path.isdir(f"{storage}/sites/.copies/{site}/{name}") else "")


if __name__ == "__main__":
    _, path, command, *rest = sys.argv
    try:
        commands = {
            "site": restore_site,
            "plan": print_plan,
            "version": print_database,
            "all": restore_all,
            "look": look,
            "began": print_began,
        }
        commands[command](path, *rest)
    except BackupError as error:
        sys.exit(str(error))
