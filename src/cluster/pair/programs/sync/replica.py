"""What the guard needs of the data on its node, whether a database or a disk."""
import contextlib
import fcntl
from abc import ABC, abstractmethod
from collections.abc import Iterator
from pathlib import Path


class Replica(ABC):
    @abstractmethod
    def refresh(self) -> None:
        """Reads the state that the other methods judge."""

    @abstractmethod
    def is_active(self) -> bool:
        """Whether it takes writes from clients."""

    @abstractmethod
    def is_complete(self) -> bool:
        """Whether it still has every write that it acknowledged, or confirmed to its peer."""

    @abstractmethod
    def misses_peer(self) -> bool:
        """Whether it takes writes that its peer does not confirm."""

    @abstractmethod
    def synchronize(self) -> bool:
        """Takes a step back to synchronous writes. True once they are synchronous, and the peer has all earlier ones."""

    @abstractmethod
    def is_stuck(self) -> bool:
        """Whether it is active, and its own disk keeps writes from making progress."""

    @abstractmethod
    def takes_writes(self) -> bool:
        """Whether its own disk works."""

    def was_last_active(self) -> bool:
        """Whether it is complete as soon as it runs again."""
        return False

    def is_peer_active(self) -> bool:
        """Whether the peer says that it takes writes."""
        return False

    def note_in_sync(self, is_in_sync: bool) -> None:
        """Keeps on the disk whether the node has had no claim since the pair was in sync. Raises OSError."""

    def was_in_sync(self) -> bool:
        """What was noted last; false if that is unknown."""
        return False

    def is_frozen(self) -> bool:
        """Whether it cannot be demoted before it has its peer or a claim."""
        return False

    def go_alone(self) -> None:
        """Acknowledges writes without the peer."""

    def enforce(self, may_go_alone: bool, can_claim: bool) -> None:
        """Corrects settings that contradict the record."""

    def mark_outdated(self) -> None:
        """The record says that the peer is ahead."""

    def await_disconnection(self) -> None:
        """Returns once a peer that was just blocked is no obstacle to a promotion."""


@contextlib.contextmanager
def try_role_lock(folder: Path) -> Iterator[bool]:
    """False while the agent db_writer promotes this node. It never waits, because that agent waits for the guard."""
    with open(folder / "role.lock", "a", encoding="ascii") as lock:
        try:
            fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
        except BlockingIOError:
            yield False
        else:
            yield True
