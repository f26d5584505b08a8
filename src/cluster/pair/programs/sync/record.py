"""The sync record of a pair: which node may have acknowledged writes that its peer lacks."""
import secrets
import time
from dataclasses import dataclass, field
from typing import Literal, NotRequired, TypedDict

# Those that leave the record as it is. Nodes send them every few seconds.
READING_REQUESTS = ("read", "ready")
# Names the node that has handed over. It is not in the record, because guards refuse one with a field that they do not know.
HAND_OVER_HEADER = "Nonet-Handed-Over"
# Says that other machines have taken over the cluster. It is a header for the same reason.
RETIRED_HEADER = "Nonet-Retired"


class Refused(Exception):
    """A request is denied, for the reason in the message."""


class Order(TypedDict):
    """What admin1 still has to get done at Linode."""

    node: str
    linode: int
    step: Literal["shutdown", "boot"]
    # Linode may have accepted a shutdown, and may carry it out at any time.
    sent: bool
    # Linode has begun the shutdown, and cuts the power if the machine does not react.
    underway: NotRequired[bool]


class Loss(TypedDict):
    """Writes that people gave up."""

    node: str
    since: int | None


def create_version() -> str:
    return secrets.token_hex(8)


@dataclass
class Record:
    # Since when each node may be ahead of its peer, in seconds since 1970; None if that is unknown.
    ahead: dict[str, int | None]
    # The node that must restart before it rejoins.
    fenced: str | None = None
    order: Order | None = None
    lost: Loss | None = None
    # Changes with each claim, so that a request that arrives late cannot undo a newer claim.
    version: str = field(default_factory=create_version)

    def is_behind(self, node: str) -> bool:
        return bool(self.ahead) and node not in self.ahead

    def is_being_fenced(self, node: str) -> bool:
        awaits_shutdown = self.order is not None and self.order["node"] == node and self.order["step"] == "shutdown"
        return self.fenced == node or awaits_shutdown

    def is_shutting_down(self, node: str) -> bool:
        return self.order is not None and self.order["node"] == node and self.order.get("underway", False)

    def claim(self, node: str, peer: str) -> None:
        """Lets a node go on without its peer. First come, first served."""
        if self.is_being_fenced(node):
            raise Refused(f"{node} is being fenced")
        if peer in self.ahead:
            raise Refused(f"{peer} may have acknowledged writes that {node} lacks")
        self.ahead.setdefault(node, int(time.time()))
        self.version = create_version()

    def reclaim(self, node: str, since: int) -> None:
        """Notes since when a node holds the claim that an earlier admin1 gave it. That allows it nothing."""
        if self.ahead.get(node, since) is None:
            self.ahead[node] = since

    def release(self, node: str, peer: str, version: str) -> None:
        """Notes that the peer has all writes of a node, and confirms new ones again."""
        self.require_version(version)
        if self.is_being_fenced(peer):
            raise Refused(f"{peer} is being fenced")
        self.ahead.pop(node, None)
        if not self.ahead:
            self.lost = None

    def fence(self, node: str, shutdown: Order) -> None:
        """Shuts the peer out until it has restarted."""
        peer = shutdown["node"]
        self.claim(node, peer)
        self.fenced = peer
        if self.order is not None and self.order["node"] == peer and self.order["sent"]:
            shutdown["sent"] = True
        self.order = shutdown

    def accept_loss(self, node: str, shutdown: Order) -> None:
        """Gives up what only the peer has, and shuts the peer out."""
        peer = shutdown["node"]
        if peer in self.ahead:
            self.lost = Loss(node=peer, since=self.ahead.pop(peer))
        elif node not in self.ahead:
            self.lost = Loss(node=peer, since=None)
        self.fence(node, shutdown)

    def note_restart(self, node: str, version: str) -> None:
        self.require_version(version)
        if self.fenced != node:
            return
        self.fenced = None
        if self.order is not None and not self.order["sent"]:
            self.order = None

    def require_version(self, version: str) -> None:
        if version != self.version:
            raise Refused("the record has changed meanwhile")
