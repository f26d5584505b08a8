"""Runs the sync guard of a node, and answers the agents that ask it. Argument: the file with its settings."""
import contextlib
import json
import select
import socket
import sys
import time
from pathlib import Path

from nonet.machine import notify_systemd
from sync.client import Client, Unavailable
from sync.database import Database
from sync.disk import Disk
from sync.guard import Guard
from sync.probe import WriteProbe
from sync.record import Refused

# Seconds between two looks at the local data, and at the record on admin1.
ACTIVE_INTERVAL, STANDBY_INTERVAL = 0.25, 1
RECORD_INTERVAL, RECORD_INTERVAL_OUT_OF_SYNC = 3, 1


def create_guard(path: Path) -> Guard:
    settings = json.loads(path.read_text(encoding="utf-8"))
    name, address, folder = settings["name"], settings["peer_address"], Path(settings["folder"])
    data = Path(settings["data"])
    probe = WriteProbe(data)
    is_disk = "disk" in settings
    replica = Disk(settings["disk"], address, folder, probe) if is_disk else Database(name, address, settings["peer_account"], folder, data, probe)
    reset, retire = settings["reset_command"], settings["retire_command"]
    return Guard(name, settings["peer"], address, reset, retire, folder, replica, Client(**settings["admin"]))


def serve_agent(guard: Guard, connection: socket.socket) -> None:
    """The guard speaks first, so that it never acts on the request of an agent that gave up waiting."""
    connection.settimeout(5)
    connection.sendall(b"ready")
    request = connection.recv(100).decode()
    try:
        guard.answer(request)
        answer = "yes"
    except Refused as refusal:
        answer = f"no {refusal}"
    except Unavailable as error:
        answer = f"later {error}"
    connection.sendall(answer.encode())


def main() -> None:
    guard = create_guard(Path(sys.argv[1]))
    address = guard.folder / "socket"
    address.unlink(missing_ok=True)
    listener = socket.socket(socket.AF_UNIX)
    listener.bind(str(address))
    listener.listen()
    record_due = 0.0
    while True:
        guard.watch_replica()
        if time.monotonic() >= record_due:
            guard.watch_record()
            record_due = time.monotonic() + (RECORD_INTERVAL if guard.is_in_sync() else RECORD_INTERVAL_OUT_OF_SYNC)
            notify_systemd("READY=1\nWATCHDOG=1")
        is_urgent = guard.replica.is_active() or guard.has_claim
        if select.select([listener], [], [], ACTIVE_INTERVAL if is_urgent else STANDBY_INTERVAL)[0]:
            connection, _ = listener.accept()
            with connection, contextlib.suppress(ConnectionError, TimeoutError):
                serve_agent(guard, connection)


main()
