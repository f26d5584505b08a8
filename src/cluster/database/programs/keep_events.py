"""
Keeps the status of scheduled events through failovers. Usage: keep_events.py PEER OPTION_FILE

A timer runs it on both databases, and the agent after a promotion. It notes the true status of each event with a
position in this server's binary log; the log from there on has the rest. On the active database it gives events that
came by replication that status. It writes nothing to the binary log, so it never waits for the peer's confirmation.
"""

import fcntl
import json
import os
import sys
from dataclasses import asdict, dataclass, replace

from nonet.binary_log import read_creation
from nonet.event_log import DISABLED, ENABLED, REPLICA_DISABLED, read_statements
from nonet.event_states import (
    Ask,
    Event,
    EventStates,
    apply_statements,
    collect_states,
    decode_states,
    encode_states,
    read_events,
    set_state,
)
from nonet.files import write_json
from nonet.mariadb import DatabaseError, Server, reach_peer

# In the folder of the data, so that a new copy of the data takes it away.
NOTE = "nonet-events.json"
SQL_SECONDS = 20


@dataclass(frozen=True)
class LogPosition:
    file: str
    created: int
    offset: int


def follow_note(folder: str, end: LogPosition) -> EventStates:
    """The noted states, brought up to a position. Nothing is known where the log no longer leads on from the note."""
    try:
        with open(f"{folder}/{NOTE}", encoding="utf-8") as file:
            note = json.load(file)
        start = LogPosition(**note["position"])
        if read_creation(f"{folder}/{start.file}") != start.created:
            return {}
        states = decode_states(note["states"])
        base, first = start.file.rsplit(".", 1)
        for number in range(int(first), int(end.file.rsplit(".", 1)[1]) + 1):
            name = f"{base}.{number:06}"
            begin = start.offset if name == start.file else 0
            statements = read_statements(f"{folder}/{name}", begin, end.offset if name == end.file else None)
            apply_statements(states, statements)
        return states
    except (FileNotFoundError, ValueError):
        return {}


def write_note(folder: str, position: LogPosition, states: EventStates) -> None:
    write_json(f"{folder}/{NOTE}", {"position": asdict(position), "states": encode_states(states)})


def read_peer(ask_peer: Ask, events: list[Event]) -> tuple[bool, EventStates]:
    """Whether the peer is the active database, and what it knows about these events; nothing if it does not answer."""
    try:
        is_active = ask_peer("SELECT @@read_only + 0//") == [["0"]]
        states = collect_states(read_events(ask_peer))
    except DatabaseError:
        return False, {}
    return is_active, {event.key: states[event.key] for event in events if event.find_state(states) is not None}


def activate_event(ask: Ask, event: Event, states: EventStates, is_confirmed: bool) -> None:
    """
    Gives a replicated event its true status. In doubt it is disabled: a run that is missed can be made up for.
    @param is_confirmed the peer has just told the status
    """
    state = event.find_state(states)
    doubt = None
    if state is None:
        state = replace(event.state, status=DISABLED)
        doubt = "whether it was enabled"
    elif state.status == ENABLED and event.is_expired and not (event.runs_once and is_confirmed):
        state = replace(state, status=DISABLED)
        doubt = "whether the other database has run it" if event.runs_once else None
    set_state(ask, event, state)
    if doubt is not None:
        # systemd and logger take the number for the importance of the line.
        print(f"<4>Event {event.database}.{event.name} is now disabled, because it is unknown {doubt}.")


def keep_events(ask: Ask, ask_peer: Ask, folder: str) -> None:
    # The position comes first: all that is before it is included in what the servers answer afterwards.
    (read_only,), (log, offset, *_) = ask("SELECT @@read_only + 0// SHOW MASTER STATUS//")
    position = LogPosition(log, read_creation(f"{folder}/{log}"), int(offset))
    events = read_events(ask)
    if not events:
        write_note(folder, position, {})
        return
    is_active = read_only == "0"
    replicated = [event for event in events if event.is_replicated]
    is_peer_active, of_peer = (False, {}) if is_active and not replicated else read_peer(ask_peer, events)
    own = collect_states(events)
    states = follow_note(folder, position) | (of_peer | own if is_active else own | of_peer)
    write_note(folder, position, states)
    for event in events:
        try:
            if is_active and event.is_replicated:
                activate_event(ask, event, states, event.key in of_peer)
            elif is_peer_active and not is_active and event.state.status == ENABLED:
                # Otherwise this scheduler would later run again what the other one has run meanwhile.
                set_state(ask, event, replace(event.state, status=REPLICA_DISABLED), as_replicated=True)
        except DatabaseError as error:
            print(f"<4>The status of event {event.database}.{event.name} could not be set, and is tried again: {error}")


def main(peer: str, option_file: str) -> None:
    ask = Server(seconds=SQL_SECONDS).ask
    ask_peer = reach_peer(peer, option_file, 2, SQL_SECONDS).ask
    try:
        ((folder,),) = ask("SELECT @@datadir//")
        fcntl.flock(os.open(folder, os.O_RDONLY), fcntl.LOCK_EX)
        keep_events(ask, ask_peer, folder)
    except DatabaseError as error:
        # A server that is stopped or busy has alerts of its own.
        print(f"<6>The events were not read: {error}")


if __name__ == "__main__":
    main(*sys.argv[1:])
