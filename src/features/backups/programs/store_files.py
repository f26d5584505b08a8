"""Brings the files of all sites to the backups, from the node that has the storage: store_files.py SETTINGS"""

import json
import math
import os
import select
import time

from repository import BackupError, explain, run_job

# The timer begins this each minute. With these seconds between two backups, none is older than 16 minutes, also when the storage moves.
PAUSE = 13 * 60
PAUSE_AFTER_FAILURE = 4 * 60
# From then on a backup counts as late.
GAP = 45 * 60
# The first one brings everything.
LONGEST = 11 * 3600

# What is not stored, below the folder of the storage.
LEFT_OUT = (
    # Copies and exports stay for 30 days, and repeat all the rest.
    "sites/.copies",
    "sites/*/files/export/*",
    "sites/*/sessions/*",
    "sites/*/preview-sessions/*",
    ".sessions/*",
    "sites/*/tmp/*",
    "sites/*/preview-tmp/*",
    ".tmp/*",
    # What an import, a deploy or a restore has half finished.
    "sites/*/files/versions/*/partial",
    "sites/*/files/import/.staged",
    "sites/*/releases/*.part",
    ".restored*",
)


def has_left(folder, seconds=60):
    """Whether the storage leaves this node, which ends whoever works there first."""
    with open("/proc/self/mounts", encoding="utf-8") as mounts:
        changes = select.poll()
        changes.register(mounts, select.POLLPRI)
        while os.path.isdir(folder):
            if not changes.poll(seconds * 1000):
                return False
            mounts.seek(0)
            mounts.read()
    return True


def find_unread(said, folder):
    """What could not be read, and why. Files that were deleted meanwhile do not count: that happens where people work."""
    for line in said.splitlines():
        if not line.startswith('{"message_type":"error"'):
            continue
        found = json.loads(line)
        error = found.get("error") or {}
        # restic 0.14 gives the number of the error, later versions its text; of some errors it gives neither.
        number = error.get("Err")
        cause = os.strerror(number) if isinstance(number, int) else error.get("message", "it has changed")
        is_gone = not os.path.lexists(os.path.join(folder, found["item"]))
        if not cause.lower().endswith("no such file or directory") and not (is_gone and not error):
            return f"{found['item'].removeprefix(f'{folder}/')} could not be read: {cause}"
    return None


def copy_files(repository, folder):
    """Stores everything, and returns what restic says of the snapshot. @raises BackupError unless it is complete"""
    words = [*repository.words_to_store({"job": "files"}), "--exclude-caches"]
    excludes = [f"--exclude={folder}/{pattern}" for pattern in LEFT_OUT]
    # restic works inside of the folder, so the storage cannot leave unnoticed.
    seconds = repository.settings.get("patience", LONGEST)
    done = repository.run(*words, *excludes, ".", folder=folder, seconds=seconds)
    if done.returncode < 0:
        moved = "The storage moved to the other node meanwhile, which begins anew."
        killed = "It was killed, as happens when memory is short. Give the storage nodes a larger plan with /cluster scale."
        raise BackupError(moved if has_left(folder) else killed)
    unread = find_unread(done.stderr, folder)
    if unread or done.returncode not in (0, 3):
        raise BackupError(unread or explain(done.stderr), done.stderr)
    return json.loads(done.stdout.splitlines()[-1])


def is_due(note, now):
    """Times that are ahead come from a clock that was wrong."""
    if note.get("problem") and 0 <= now - note["at"] < PAUSE_AFTER_FAILURE:
        return False
    return not 0 <= now - (note.get("until") or 0) < PAUSE


def take_request(state):
    """Whether somebody wants a backup at once, and has left a file that says so."""
    try:
        os.remove(f"{state}/files.wanted")
        return True
    except FileNotFoundError:
        return False


def list_stretches(times: list[int]) -> list[list[int]]:
    """From when to when backups followed one another without a gap."""
    stretches: list[list[int]] = []
    for at in times:
        if stretches and at - stretches[-1][1] <= GAP:
            stretches[-1][1] = at
        else:
            stretches.append([at, at])
    return stretches


def store_files(repository):
    folder = repository.settings["folder"]
    # The other node has the storage.
    if not os.path.isdir(folder):
        return None
    if not take_request(repository.state) and not is_due(repository.read_note("files"), time.time()):
        return None
    # Also waits for who has locked the backups.
    records = repository.snapshots("record", "job=files")
    began = int(time.time())
    copy = copy_files(repository, folder)
    # It has nothing that was written later.
    at = math.ceil(time.time())
    data = repository.find_stored(json.dumps(copy))
    details = {"files": copy["total_files_processed"], "bytes": data["bytes"]}
    tags = {"record": None, "job": "files", "of": data["id"], "at": at, "began": began}
    repository.store_text("record.json", json.dumps(details), tags)
    times = sorted([at, *(int(record["facts"]["at"]) for record in records)])
    return {"until": began, "since": times[0], "stretches": list_stretches(times)}


if __name__ == "__main__":
    run_job("files", store_files)
