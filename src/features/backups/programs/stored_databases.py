"""
What a repository has of databases: copies, and the logs that lead from them to any second.

Positions alone do not show that a log continues a copy. A server that loses transactions in a takeover issues their
GTIDs again once it has been copied anew, and a restored cluster begins at 1. So times count, too: a log whose
transaction 1-1-12 was written after a copy that has a 1-1-12 belongs to another history than that copy.
"""

from collections.abc import Callable, Iterable
from copy import copy as duplicate
from typing import Any, NamedTuple

from log_files import Hole
from nonet.gtid import Position, is_within, parse_position

Snapshot = dict[str, Any]


class Stretch(NamedTuple):
    """Any second from one to the other can be restored, both included."""

    since: int
    until: int


class Copy:
    """A copy that ended well, with the ones on which it builds."""

    def __init__(self, record: Snapshot, parts: list[Snapshot]) -> None:
        facts = record["facts"]
        self.record, self.parts = record["id"], parts
        # Nothing in it is later than `at`, and all from before `until` is in it.
        self.at, self.until = int(facts["at"]), int(facts["until"])
        self.position = parse_position(facts["position"])
        # A log up to the second in which the copy ended may have what the copy has not.
        self.end_state = EndState(self.position, self.at, self.at)

    def compute_room(self) -> int:
        """The most bytes that it takes while it is unpacked: each increment lies beside the tables until it is applied."""
        full, *increments = (part["facts"] for part in self.parts)
        size = most = int(full["bytes"])
        for facts in increments:
            # Earlier versions did not note the size of the tables, so all of an increment may be new.
            before, size = size, int(facts.get("size", size + int(facts["bytes"])))
            most = max(most, max(before, size) + int(facts["bytes"]) if "size" in facts else size)
        return most


class EndState(NamedTuple):
    """Where a copy or a log ends."""

    position: Position
    # All of its transactions were written before this second.
    closed: int
    # A log adds something if it reaches this second.
    next_second: int


class ReusedGtid(NamedTuple):
    """A transaction with a GTID that another one had before it, and when it was written."""

    gtid: str
    written: int

    def rules_out(self, state: EndState) -> bool:
        """Whether a state has the former transaction."""
        return state.closed <= self.written and is_within(parse_position(self.gtid), state.position)


def format_reused(reused: Iterable[ReusedGtid]) -> str:
    """As a tag has them: `1-1-12@1798516054+2-2-7@1798519000`."""
    return "+".join(f"{gtid}@{written}" for gtid, written in reused)


def read_reused(text: str) -> list[ReusedGtid]:
    pairs = (part.split("@") for part in text.split("+") if part)
    return [ReusedGtid(gtid, int(written)) for gtid, written in pairs]


# Logs of earlier versions do not say when they were closed. That followed `until` after a wait of a minute at most.
CLOSED_WITHIN = 120


class Log:
    """Files of the log of one server: everything between two positions, and all that was written before `until`."""

    def __init__(self, snapshot: Snapshot) -> None:
        facts = snapshot["facts"]
        self.id, self.server = snapshot["id"], facts["server"]
        self.until, self.bytes = int(facts["until"]), int(facts["bytes"])
        self.first, self.last = parse_position(facts["from"]), parse_position(facts["to"])
        self.end = facts["end"]
        # This may become a part of the stored log, on one side of a hole.
        self.stored = self
        # When its first file was created. Earlier versions noted neither that nor reused GTIDs.
        self.created = int(facts["created"]) if "created" in facts else None
        self.closed = int(facts.get("closed", self.until + CLOSED_WITHIN))
        self.reused = read_reused(facts.get("reused", ""))

    @property
    def end_state(self) -> EndState:
        return EndState(self.last, self.closed, self.until + 1)

    def repeats(self, earlier: "Log") -> bool:
        """Whether it has the same files as an earlier one, and all that was in them."""
        is_same = (self.server, self.first, self.created) == (earlier.server, earlier.first, earlier.created)
        return is_same and self.until >= earlier.until and is_within(earlier.last, self.last)

    def spans(self, position: Position) -> bool:
        """Whether it has the transaction that follows a position."""
        return is_within(self.first, position) and is_within(position, self.last) and not is_within(self.last, position)

    def split(self, hole: Hole) -> list["Log"]:
        """The parts that can be read."""
        if not self.spans(hole.before):
            return [self]
        head, tail = duplicate(self), duplicate(self)
        head.last, head.until = hole.before, min(hole.until, self.until)
        tail.first = hole.after
        return [head, tail] if is_within(tail.first, tail.last) else [head]


class Damage:
    """The record of a hole that was found in logs after they were stored, because a stored log cannot be changed."""

    def __init__(self, snapshot: Snapshot) -> None:
        facts = snapshot["facts"]
        self.hole = Hole(parse_position(facts["before"]), int(facts["until"]), parse_position(facts["after"]))
        # It is in those logs of a server whose own `until` is between these two.
        self.server, self.oldest, self.newest = facts["server"], int(facts["oldest"]), int(facts["newest"])

    def is_in(self, log: Log) -> bool:
        return bool(log.server == self.server and self.oldest <= log.until <= self.newest)


class StoredDatabases:
    """Reads the snapshots of a repository, which are given with the oldest first."""

    def __init__(self, snapshots: list[Snapshot]) -> None:
        self.snapshots = snapshots
        ids = {snapshot["id"] for snapshot in snapshots}
        records = {
            snapshot["facts"]["of"]: snapshot
            for snapshot in snapshots
            if "record" in snapshot["tags"] and snapshot["facts"].get("job") == "copies"
        }
        chains = (list_parts(records, record, ids) for record in records.values())
        self.copies = sorted((Copy(parts[-1], parts) for parts in chains if parts), key=lambda copy: copy.at)
        self.logs: list[Log] = []
        # Logs in a row of which each repeats the one before. Only the last of a series is kept for long.
        self.series: list[list[Log]] = []
        self.successors: dict[Copy | Log, list[list[Log]]] = {}
        self.damage = [Damage(snapshot) for snapshot in snapshots if snapshot["facts"].get("job") == "damage"]
        for snapshot in snapshots:
            # Earlier versions stored NULL where the server could not read its own file.
            if snapshot["facts"].get("job") == "logs" and snapshot["facts"]["to"] != "NULL":
                for part in self.list_readable(Log(snapshot)):
                    self.add_log(part)

    def with_record(self, record: Snapshot) -> "StoredDatabases":
        return StoredDatabases([*self.snapshots, record])

    def list_readable(self, log: Log) -> list[Log]:
        parts = [log]
        for damage in self.damage:
            if damage.is_in(log):
                parts = [piece for part in parts for piece in part.split(damage.hole)]
        return parts

    def add_log(self, log: Log) -> None:
        if self.logs and log.repeats(self.logs[-1]):
            self.series[-1].append(log)
        else:
            self.series.append([log])
        self.logs.append(log)
        self.successors.clear()

    def find_successors(self, start: Copy | Log) -> list[list[Log]]:
        """The series that go on where a copy or a log ends."""
        if start not in self.successors:
            state = start.end_state
            fitting = [series for series in self.series if continues(series[-1], state)]
            # Logs of earlier versions name no reused GTIDs. But one that lacks older transactions shows their loss.
            if any(series[-1].created is None for series in fitting):
                lost = min((log.until for log in self.logs if has_lost(log, state)), default=None)
                fitting = [series for series in fitting if lost is None or series[-1].until < lost]
            self.successors[start] = fitting
        return self.successors[start]

    def list_routes(self, copy: Copy) -> list[tuple[list[Log], list[Log]]]:
        """Each series to which a copy leads, after the fewest logs that lie between them."""
        routes: list[tuple[list[Log], list[Log]]] = [([], series) for series in self.find_successors(copy)]
        reached = {series[-1] for _, series in routes}
        # The list grows meanwhile: a breadth-first search.
        for between, series in routes:
            for successor in self.find_successors(series[-1]):
                if successor[-1] not in reached:
                    reached.add(successor[-1])
                    routes.append(([*between, series[-1]], successor))
        return routes

    def find_logs(self, copy: Copy, is_enough: Callable[[Log], bool] = lambda log: False) -> list[Log]:
        """
        The logs that lead from a copy to the earliest that is enough, or else as far as they go. Mostly that is one.
        Where a server was made anew, it takes more, each of which goes on where the last one ended.
        """
        routes = self.list_routes(copy)
        enough = []
        for between, series in routes:
            state = between[-1].end_state if between else copy.end_state
            last = next((log for log in series if is_enough(log) and continues(log, state)), None)
            if last is not None:
                enough.append([*between, last])
        if enough:
            return min(enough, key=lambda logs: logs[-1].until)
        return max(([*between, series[-1]] for between, series in routes), key=lambda logs: logs[-1].until, default=[])

    def find_reach(self, copy: Copy) -> int:
        """Everything that was written before this second can be restored by way of a copy."""
        logs = self.find_logs(copy)
        return logs[-1].until if logs else copy.until

    def list_stretches(self) -> list[Stretch]:
        """All that can be restored, the oldest first. A copy without logs is a stretch of one second."""
        stretches: list[Stretch] = []
        for copy in self.copies:
            until = max(copy.at, self.find_reach(copy))
            if stretches and copy.at <= stretches[-1].until + 1:
                stretches[-1] = Stretch(stretches[-1].since, max(until, stretches[-1].until))
            else:
                stretches.append(Stretch(copy.at, until))
        return stretches

    def summarize(self) -> dict[str, Any]:
        """What can be restored, as a node notes it for the bot."""
        stretches = self.list_stretches()
        return {"since": stretches[-1].since, "until": max(map(self.find_reach, self.copies)), "stretches": stretches}

    def list_gap_starts(self) -> list[EndState]:
        """Where the logs break off although later ones are stored."""
        newest = max((log.stored.until for log in self.logs), default=0)
        ends = {stretch.until for stretch in self.list_stretches()}
        routes = [(copy, self.find_logs(copy)) for copy in self.copies if max(copy.at, self.find_reach(copy)) in ends]
        states = [logs[-1].end_state if logs else copy.end_state for copy, logs in routes]
        return [state for state in states if state.next_second <= newest]

    def find_reused(self, transactions: Iterable[tuple[str, int]], now: int) -> list[ReusedGtid]:
        """
        The reused GTIDs that a new log has to name: those known, and those among some transactions with their times.
        One stands for all that follow it, and is named for as long as anything is stored that it rules out.
        """
        states = [copy.end_state for copy in self.copies] + [log.end_state for log in self.logs]
        known = sorted({reused for log in self.logs for reused in log.reused})
        found = [reused for reused in known if any(map(reused.rules_out, states))]
        ending_with: dict[str, list[EndState]] = {}
        for state in states:
            for gtid in state.position.values():
                ending_with.setdefault(gtid, []).append(state)
        for gtid, written in transactions:
            for state in ending_with.get(gtid, []):
                # A session can give its transactions a time in the future, which proves nothing.
                if state.closed <= written <= now and not any(reused.rules_out(state) for reused in found):
                    found.append(ReusedGtid(gtid, written))
        return found


def continues(log: Log, state: EndState) -> bool:
    """Whether a log has what was written next after a state."""
    if log.until < state.next_second or not is_within(log.first, state.position):
        return False
    # The log of each new cluster begins where nothing was written yet.
    if not state.position and log.created is not None and log.created >= state.closed:
        return False
    return is_within(state.position, log.last) and not any(reused.rules_out(state) for reused in log.reused)


def has_lost(log: Log, state: EndState) -> bool:
    """Whether a log lacks transactions of a state, although it has all that counts of that time."""
    return log.until >= state.closed and not is_within(state.position, log.last)


def list_parts(records: dict[str, Snapshot], last: Snapshot, ids: set[str]) -> list[Snapshot]:
    """The records of a full copy and of its increments up to one of them; none where a part is missing."""
    parts: list[Snapshot] = []
    record: Snapshot | None = last
    while record is not None and record["facts"]["of"] in ids:
        parts.insert(0, record)
        if not record["facts"].get("base"):
            return parts
        record = records.get(record["facts"]["base"])
    return []
