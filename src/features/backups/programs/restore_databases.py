"""
Starts a second server beside the one that is in use, with databases from the backups:
  restore_databases.py SETTINGS MOMENT [ID]  as they were when a second since 1970 began, `latest` for all there is,
                                             or `counted` for when the rows of all tables were counted
  restore_databases.py SETTINGS stop         ends it and deletes its data
"""

import fcntl
import json
import os
import re
import shutil
import sys
from datetime import datetime, timezone
from typing import Any

from fetched_log import NewHole, fetch_log
from nonet.gtid import Position, format_position, has_transaction, is_within, parse_position
from nonet.mariadb import DatabaseError
from repository import BackupError, NoRestorePoint, Repository, start_job
from restored_server import RestoredServer
from stored_databases import StoredDatabases, Stretch

MB = 1 << 20
# What a server needs for itself.
OWN_ROOM = 300 * MB


class Choice:
    """A copy to begin with, the logs that lead on from it, and which of their transactions are wanted."""

    def __init__(self, copy, logs, until, is_wanted=lambda gtid, time: True):
        self.copy, self.logs, self.until, self.is_wanted = copy, logs, until, is_wanted


def choose(repository, stored, moment):
    if not stored.copies:
        raise BackupError("The backups have no complete copy of the databases yet.")
    if moment == "counted":
        return choose_counted(repository, stored)
    if moment == "latest":
        return choose_latest(stored)
    add_quiet_time(stored, repository.settings["node"], repository.read_note("logs"))
    return choose_second(stored, int(moment))


def choose_latest(stored: StoredDatabases) -> Choice:
    """The newest copy may have transactions that a takeover has lost: then an older one leads further."""
    copy = max(reversed(stored.copies), key=stored.find_reach)
    return Choice(copy, stored.find_logs(copy), stored.find_reach(copy))


def add_quiet_time(stored: StoredDatabases, node: str, note: dict[str, Any]) -> None:
    """Earlier versions stored no log while nothing was written, and noted on the node how far its last one reaches."""
    own = [log for log in stored.logs if log.server == node]
    noted = note.get("until") or 0
    if own and "stretches" not in note and not note.get("problem") and all(log.until < noted for log in stored.logs):
        own[-1].until = noted


def choose_second(stored: StoredDatabases, moment: int) -> Choice:
    is_over = False

    def is_wanted(_: str, time: int) -> bool:
        nonlocal is_over
        # What comes after a later transaction was written after it, whatever its own time.
        is_over = is_over or time >= moment
        return not is_over

    choices = []
    for copy in reversed([copy for copy in stored.copies if copy.at <= moment]):
        logs = stored.find_logs(copy, lambda log: log.until >= moment)
        if logs and logs[-1].until >= moment:
            choices.append(Choice(copy, logs, moment, is_wanted))
        elif copy.at == moment:
            # Of older weeks and months, copies are kept without the log.
            return Choice(copy, [], copy.until)
    if not choices:
        raise refuse_moment(stored.list_stretches(), moment)
    # The log that was stored first after the moment shows it as it was; later ones lack what a takeover has lost.
    return min(choices, key=lambda choice: choice.logs[-1].until)


def refuse_moment(stretches: list[Stretch], moment: int) -> NoRestorePoint:
    before = [until for _, until in stretches if until < moment][-1:]
    after = [since for since, _ in stretches if since > moment][:1]
    return NoRestorePoint(describe_gap(moment, [*map(format_time, before)], [*map(format_time, after)]), [*before, *after])


def describe_gap(moment: int, before: list[str], after: list[str]) -> str:
    """Says that a moment cannot be restored, and which ones next to it can."""
    refusal = f"The databases cannot be restored to {format_time(moment)}"
    if not before:
        return f"{refusal}. The earliest restore point is {after[0]}."
    if not after:
        return f"{refusal}. The latest restore point is {before[-1]}."
    return f"{refusal}: their backups have a gap there. The nearest restore points are {before[-1]} and {after[0]}."


def format_time(seconds: int) -> str:
    return datetime.fromtimestamp(seconds, timezone.utc).strftime("%Y-%m-%d %H:%M:%S UTC")


def choose_counted(repository, stored):
    """The last copy whose rows were counted at a moment that the logs have reached."""
    for copy in reversed(stored.copies):
        target = parse_position(read_record(repository, copy)["counted"])
        is_counted = is_within(target, copy.position)
        logs = [] if is_counted else stored.find_logs(copy, lambda log: is_within(target, log.last))
        if is_counted or (logs and is_within(target, logs[-1].last)):
            return Choice(copy, logs, copy.until, lambda gtid, _: is_within(parse_position(gtid), target))
    raise BackupError("The log has not reached the moment yet at which the rows of the last copy were counted.")


def read_record(repository, copy):
    return json.loads(repository.restic("dump", copy.record, "record.json"))


def check_room(choice, folder):
    need = choice.copy.compute_room() + 2 * sum(log.bytes for log in choice.logs) + OWN_ROOM
    free = shutil.disk_usage(folder).free
    if free < need:
        raise BackupError(
            f"There is no room for the databases of the backups in {folder}: they need {need // MB} MB, "
            f"{free // MB} MB are free, and {(need - free) // MB + 1} MB are missing."
        )


def bring_logs(repository: Repository, stored: StoredDatabases, choice: Choice, server: RestoredServer) -> Position:
    """Brings what the copy lacks. Returns how far that goes, by the domains in which there was anything."""
    position = dict(choice.copy.position)
    server.relay_logs.clear()
    for log in choice.logs:

        def is_wanted(gtid: str, time: int) -> bool:
            return has_transaction(log.last, gtid) and choice.is_wanted(gtid, time)

        folder = server.make_folder("logs")
        for file in fetch_log(repository, stored, log, folder):
            if file.select(server.next_relay_log(), position, is_wanted):
                server.keep_relay_log()
            os.remove(file.path)
        shutil.rmtree(folder)
    return {domain: gtid for domain, gtid in position.items() if gtid != choice.copy.position.get(domain)}


def bring_data(repository: Repository, server: RestoredServer, moment: str) -> tuple[Choice, Position]:
    """Brings a copy and its logs. Where a log turns out to have a hole, it looks for a way around."""
    stored = StoredDatabases(repository.snapshots())
    choice = promised = choose(repository, stored, moment)
    unpacked = None
    while True:
        if unpacked != choice.copy.record:
            server.remove()
            check_room(choice, os.path.dirname(server.folder))
            for part in choice.copy.parts:
                server.add_copy(repository, part["facts"]["of"])
            unpacked = choice.copy.record
        try:
            return choice, bring_logs(repository, stored, choice, server)
        except NewHole as found:
            stored = stored.with_record(found.record)
        # That job tells the bot what can still be restored.
        start_job("logs")
        choice = choose(repository, stored, moment)
        if moment == "latest" and choice.until < promised.until:
            raise refuse_moment(stored.list_stretches(), promised.until)


def restore(repository, server, moment, run):
    choice, brought = bring_data(repository, server, moment)
    record = read_record(repository, choice.copy)
    server.start(record["version"])
    server.replay(brought)
    rows = server.count_rows() if moment == "counted" else None
    differences = rows and [
        {"table": table, "noted": noted, "found": rows.get(table)}
        for table, noted in record["rows"].items()
        if rows.get(table) != noted
    ]
    server.write_point(
        {
            "id": run,
            "moment": moment if moment in ("latest", "counted") else int(moment),
            "until": choice.until,
            "position": format_position(choice.copy.position | brought),
            "copied": choice.copy.at,
            "tables": len(record["rows"]),
            "differences": differences,
        }
    )
    for difference in differences or []:
        print("{table} had {noted} rows and has {found}".format(**difference))


def main(path, moment, run="by-hand"):
    repository = Repository(path)
    server = RestoredServer(repository.settings)
    if not re.fullmatch(r"\d{1,12}|latest|counted|stop", moment):
        raise BackupError(f"A moment is given in seconds since 1970, or as latest or counted, and not as {moment}.")
    with open(f"{repository.state}/restore.lock", "w", encoding="utf-8") as lock:
        # A command of a bot that died may still run: who repeats it gets what that has brought.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if moment != "stop" and server.is_ready(run, moment):
            return
        server.remove()
        if moment == "stop":
            return
        try:
            restore(repository, server, moment, run)
        except BaseException:
            # Half a server would be taken for a whole one.
            server.remove()
            raise


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except BackupError as error:
        sys.exit(str(error))
    except DatabaseError as error:
        sys.exit(f"MariaDB: {error}")
