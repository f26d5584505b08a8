"""
Loads all databases of the second server into the server of this node, and compares each with its source:
  load_databases.py SETTINGS ID ACCOUNTS
ID is that of the restore; a repetition with the same one changes nothing. ACCOUNTS is from where the accounts of sites
connect, such as 10.10.0.%. A database that does not come back exactly is left without tables, and the others go on.
What became of each is noted in loaded.json.
"""

import fcntl
import json
import os
import shutil
import subprocess
import sys
import tempfile
import time
from typing import Any

from nonet.files import read_json, write_json
from nonet.mariadb import DatabaseError, Server, reach_socket
from nonet.sql import SYSTEM_DATABASES, quote_name

EXACT_DUMP = [sys.executable, "-B", os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "exact_dump")]
LIST_SEQUENCES = f"""SELECT table_schema, table_name FROM information_schema.tables
  WHERE table_type = 'SEQUENCE' AND table_schema NOT IN {SYSTEM_DATABASES}"""
LIST_DATABASES = f"SELECT schema_name FROM information_schema.schemata WHERE schema_name NOT IN {SYSTEM_DATABASES} ORDER BY schema_name"


class LoadError(Exception):
    """What keeps all databases from being loaded."""


class NamedServer:
    def __init__(self, title: str, server: Server) -> None:
        self.title, self.server = title, server
        (self.socket,) = self.ask("SELECT @@socket")

    def ask(self, sql: str) -> list[str]:
        return [value for value, in self.ask_rows(sql)]

    def ask_rows(self, sql: str) -> list[list[str]]:
        try:
            return self.server.ask(sql)
        except DatabaseError as error:
            raise LoadError(f"{self.title} does not answer: {error}") from None

    def sum_tables(self, size: str) -> int:
        return int(self.ask(f"SELECT IFNULL(SUM({size}), 0) FROM information_schema.tables WHERE table_schema NOT IN {SYSTEM_DATABASES}")[0])

    def identify_run(self) -> list[str]:
        """Changes when the server restarts: the upper bits of UUID_SHORT are its start time."""
        return self.ask("SELECT UUID_SHORT() >> 24")


def find_last_line(text: str) -> str:
    return text.strip().rpartition("\n")[2]


def copy_database(source: NamedServer, target: NamedServer, name: str, accounts: str, views_file: str) -> tuple[bool, str]:
    """Whether the database is equal to its source afterwards, and what there is to say about it."""
    dump = [*EXACT_DUMP, "dump", "--from-backup", "--socket", source.socket, "--definer-host", accounts, "--", name]
    load = [*EXACT_DUMP, "load", "--socket", target.socket, "--waiting-views", views_file, "--", name]
    with tempfile.TemporaryFile() as dump_errors:
        with subprocess.Popen(dump, stdout=subprocess.PIPE, stderr=dump_errors) as dumping:
            loaded = subprocess.run(load, stdin=dumping.stdout, capture_output=True, check=False, encoding="utf-8")
            # It is still writing if the load was the first to fail. Then that has the cause.
            dumping.kill()
        dump_errors.seek(0)
        dump_problem = find_last_line(dump_errors.read().decode(errors="replace"))
    if loaded.returncode == 0:
        return True, loaded.stdout.strip()
    problem = dump_problem if dumping.returncode > 0 else find_last_line(loaded.stderr)
    return False, problem or "The load ended without a message."


def reserve_sequences(source: NamedServer, target: NamedServer) -> None:
    """The default of a column may name a sequence of a database that is loaded later. That load replaces these."""
    statements = [
        f"CREATE DATABASE IF NOT EXISTS {quote_name(database)}// CREATE SEQUENCE IF NOT EXISTS {quote_name(database, name)}//"
        for database, name in source.ask_rows(LIST_SEQUENCES)
    ]
    target.ask("\n".join(statements))


def finish_views(target: NamedServer, views_file: str) -> dict[str, str]:
    """Creates the views that read databases which were loaded after their own. Returns what is missing, by database."""
    with open(views_file, "rb") as views:
        command = [*EXACT_DUMP, "views", "--socket", target.socket]
        done = subprocess.run(command, stdin=views, capture_output=True, check=False, encoding="utf-8")
    if done.returncode != 0:
        raise LoadError(f"The views that read other databases were not created. {find_last_line(done.stderr)}")
    notes: dict[str, str] = json.loads(done.stdout)
    return notes


def check_writable(target: NamedServer) -> None:
    """The account of root could write on a standby, too."""
    if target.ask("SELECT @@read_only + 0") != ["0"]:
        raise LoadError("This node is not the active database any more, so nothing more was loaded.")


def check_room(source: NamedServer, target: NamedServer, folder: str) -> None:
    """The rows also go into the binary log; they fill at least half of their pages. What an earlier try has loaded is replaced."""
    logged = source.sum_tables("data_length") // 2 if target.ask("SELECT @@log_bin + 0") == ["1"] else 0
    need = source.sum_tables("data_length + index_length") + logged - target.sum_tables("data_length + index_length")
    free = shutil.disk_usage(folder).free
    if free < need:
        raise LoadError(
            f"There is no room to load the databases: they need at least {need >> 20} MB, and {free >> 20} MB are free. "
            "Nothing was loaded. Give the databases a larger plan."
        )


def clear_database(target: NamedServer, name: str, is_needed: bool) -> None:
    """@param is_needed the cluster was built with it"""
    create = f"CREATE DATABASE {quote_name(name)} CHARACTER SET utf8mb4 COLLATE utf8mb4_general_ci" if is_needed else ""
    target.ask(f"SET foreign_key_checks = 0// DROP DATABASE IF EXISTS {quote_name(name)}// {create}")


def load_all(folder: str, accounts: str, views_file: str) -> list[dict[str, Any]]:
    source = NamedServer("The temporary server", reach_socket(f"{folder}/own.sock"))
    target = NamedServer("The database of this node", Server())
    with open(f"{folder}/nonet-point.json", encoding="utf-8") as file:
        point = json.load(file)
    damaged: dict[str, str] = point.get("damaged", {})
    names = sorted({*source.ask(LIST_DATABASES), *damaged})
    if not names:
        raise LoadError("The backup has no databases of sites.")
    check_room(source, target, folder)
    existing = target.ask(LIST_DATABASES)
    runs = (source.identify_run(), target.identify_run())
    check_writable(target)
    reserve_sequences(source, target)
    results: list[dict[str, Any]] = []
    for name in names:
        check_writable(target)
        is_equal, message = (False, damaged[name]) if name in damaged else copy_database(source, target, name, accounts, views_file)
        if not is_equal:
            # A server that has failed is no fault of this database, and a repetition brings it back.
            if runs != (source.identify_run(), target.identify_run()):
                raise LoadError(f"MariaDB restarted while {name} was loaded: {message}")
            check_writable(target)
            clear_database(target, name, name in existing)
        events = [event["name"] for event in point.get("unknownEvents", []) if event["database"] == name]
        results.append({"name": name, "isEqual": is_equal, "message": message, "unknownEvents": events})
    if not any(result["isEqual"] for result in results):
        raise LoadError(f"No database could be restored. {results[0]['name']}: {results[0]['message']}")
    check_writable(target)
    notes = finish_views(target, views_file)
    return [{**result, "message": f"{result['message']} {notes.get(result['name'], '')}".strip()} for result in results]


def main(settings_path: str, restore_id: str, accounts: str) -> None:
    with open(settings_path, encoding="utf-8") as file:
        settings = json.load(file)
    path = f"{settings['state']}/loaded.json"
    with open(f"{settings['state']}/restore.lock", "w", encoding="utf-8") as lock:
        # A command of a bot that died may still run: who repeats it gets what that has brought.
        fcntl.flock(lock, fcntl.LOCK_EX)
        if read_json(path).get("id") == restore_id:
            return
        with tempfile.NamedTemporaryFile() as views:
            databases = load_all(f"{settings['data']}.restored", accounts, views.name)
        write_json(path, {"id": restore_id, "at": int(time.time()), "databases": databases})


if __name__ == "__main__":
    try:
        main(*sys.argv[1:])
    except LoadError as error:
        sys.exit(str(error))
