"""The status of scheduled events in backups, which are mostly made of a replica and therefore lack it."""

from collections.abc import Callable
from dataclasses import replace
from typing import Any

from nonet.event_log import DISABLED, ENABLED, read_statements
from nonet.event_states import Ask, EventStates, apply_statements, collect_states, decode_states, read_events, set_state


class RestoredEvents:
    """Is made before a restored server replays its logs, which overwrites what the copy knows and deletes the logs."""

    def __init__(self, ask: Ask, logs: list[str]) -> None:
        self.ask = ask
        self.of_copy = collect_states(read_events(ask))
        self.statements = [statement for log in logs for statement in read_statements(log)]

    def find_states(self, record: dict[str, Any]) -> EventStates:
        # Records of earlier versions have no events.
        states = self.of_copy | decode_states(record.get("events", []))
        apply_statements(states, self.statements)
        return states

    def restore_status(self, read_record: Callable[[], dict[str, Any]]) -> list[dict[str, str]]:
        """
        Gives each event its true status, after the replay. Returns those whose status the backups do not tell. They are
        disabled, because an event that runs by mistake may delete data.
        """
        events = read_events(self.ask)
        states = self.find_states(read_record()) if events else {}
        unknown = []
        for event in events:
            state = event.find_state(states) if event.is_replicated else event.state
            if state is None and not event.is_expired:
                unknown.append({"database": event.database, "name": event.name})
            if state is None or (state.status == ENABLED and event.is_expired):
                state = replace(state or event.state, status=DISABLED)
            if state.status != event.state.status:
                set_state(self.ask, event, state)
        return unknown
