"""The part of the fencing service that answers for the sync records, and finishes the power cycles that they list."""
import contextlib
import json
import time
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from typing import NoReturn

from .record import Order, Record, Refused
from .store import Store

# Seconds after which a job that Linode accepted, but has not begun, is ordered again.
REPEAT_AFTER = 300
POLL_SECONDS = 2
# Seconds for which a standby counts as ready. It says so every three seconds.
READY_SECONDS = 5
# Seconds for which the nodes of a pair are told of a hand-over, at most.
HAND_OVER_SECONDS = 600

# Takes method and path, and returns status and content.
AskApi = Callable[[str, str], tuple[int, bytes]]


@dataclass(frozen=True)
class Member:
    """A node of a pair, and what it may switch."""

    pair: str
    name: str
    peer: str
    peer_linode: int
    peer_label: str


@contextlib.contextmanager
def log_errors(what: str) -> Iterator[None]:
    """No error may end the thread that follows power orders: the service would stay up without it."""
    try:
        yield
    except Exception as error:
        print(f"{what}: {error!r}", flush=True)


class Service:
    def __init__(self, store: Store, ask_api: AskApi) -> None:
        self.store = store
        self.ask_api = ask_api
        # The last job that Linode accepted for each machine, and when.
        self.accepted: dict[int, tuple[str, float]] = {}
        # Until when each standby counts as able to take over.
        self.ready_until: dict[str, float] = {}
        # Until when each node is known to have handed over. Its own disk cannot keep that through the reset.
        self.handed_over_until: dict[str, float] = {}

    def find_hand_over(self, member: Member) -> str | None:
        """The node of a pair that has handed over, and has not recovered. Only for alerts."""
        return next((name for name in (member.name, member.peer) if time.monotonic() < self.handed_over_until.get(name, 0)), None)

    def edit(self, member: Member) -> contextlib.AbstractContextManager[Record]:
        return self.store.edit(member.pair, sorted([member.name, member.peer]))

    def answer(self, member: Member, request: str, version: str = "", is_shutdown_sent: bool = False) -> Record:
        """Returns the record after a request of a node. Raises Refused."""
        shutdown = Order(node=member.peer, linode=member.peer_linode, step="shutdown", sent=is_shutdown_sent)
        with self.edit(member) as record:
            match request:
                case "read":
                    pass
                case "ready":
                    self.ready_until[member.name] = time.monotonic() + READY_SECONDS
                    self.handed_over_until.pop(member.name, None)
                case "hand-over":
                    if record.ahead or record.order is not None or time.monotonic() > self.ready_until.get(member.peer, 0):
                        raise Refused(f"{member.peer} could not do better than {member.name}")
                    self.handed_over_until[member.name] = time.monotonic() + HAND_OVER_SECONDS
                case "claim":
                    record.claim(member.name, member.peer)
                case "reclaim":
                    # In the place of a version, it sends the time of its claim.
                    record.reclaim(member.name, int(version or "0", 16))
                case "release":
                    record.release(member.name, member.peer, version)
                case "fence":
                    record.fence(member.name, shutdown)
                case "accept-loss":
                    record.accept_loss(member.name, shutdown)
                case "restarted":
                    record.note_restart(member.name, version)
                case "boot":
                    record.order = record.order or Order(node=member.peer, linode=member.peer_linode, step="boot", sent=False)
                case _:
                    raise Refused(f"there is no request {request}")
            return record

    def follow_orders(self, list_members: Callable[[], Sequence[Member]]) -> NoReturn:
        while True:
            with log_errors("The pairs cannot be read"):
                for member in list_members():
                    with log_errors(f"The power order for {member.peer} cannot be followed"):
                        self.follow_order(member)
            time.sleep(POLL_SECONDS)

    def follow_order(self, member: Member) -> None:
        """Takes the next step for the peer of a node."""
        seen = self.answer(member, "read")
        if seen.order is None or seen.order["node"] != member.peer:
            self.accepted.pop(member.peer_linode, None)
            return
        status = self.read_status(member) if seen.order["linode"] == member.peer_linode else "replaced"
        with self.edit(member) as record:
            if record != seen:
                return
            job = advance_order(record, status)
        if job is not None:
            self.order_job(member, job)

    def read_status(self, member: Member) -> str:
        code, content = self.ask_api("GET", f"/v4/linode/instances/{member.peer_linode}")
        linode = json.loads(content) if code == 200 else {}
        return str(linode.get("status")) if linode.get("label") == member.peer_label else "unknown"

    def order_job(self, member: Member, job: str) -> None:
        last_job, accepted_at = self.accepted.get(member.peer_linode, ("", 0.0))
        if job == last_job and time.monotonic() - accepted_at < REPEAT_AFTER:
            return
        code, _ = self.ask_api("POST", f"/v4/linode/instances/{member.peer_linode}/{job}")
        if code == 200:
            print(f"Ordered the {job} of {member.peer}", flush=True)
            self.accepted[member.peer_linode] = (job, time.monotonic())


def advance_order(record: Record, status: str) -> str | None:
    """Updates the order by the status of its machine. Returns the job to ask Linode for."""
    order = record.order
    if order is None:
        return None
    order["underway"] = status == "shutting_down" and order["step"] == "shutdown"
    if status in ("replaced", "rebuilding", "provisioning"):
        record.fenced = record.order = None
    elif status == "offline":
        # Linode runs the jobs of a machine in order, so no earlier shutdown can follow this boot.
        record.fenced = None
        order["step"] = "boot"
        order["sent"] = False
        return "boot"
    elif order["step"] == "boot" and status in ("booting", "running"):
        record.order = None
    elif status == "running":
        order["sent"] = True
        return "shutdown"
    return None
