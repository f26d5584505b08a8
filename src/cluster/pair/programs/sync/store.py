"""Keeps the sync records on the disk of admin1."""
import contextlib
import dataclasses
import json
import threading
from collections.abc import Iterator, Sequence
from pathlib import Path

from nonet.files import write_in_place
from .record import Record

# A record is overwritten in place. One sector is written whole or not at all, and needs no free space.
SECTOR = 512


class Store:
    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.lock = threading.Lock()

    def is_retired(self) -> bool:
        """Whether `retire` has left its file beside the records. No request of a node changes that."""
        return (self.folder / "retired").exists()

    @contextlib.contextmanager
    def edit(self, pair: str, nodes: Sequence[str]) -> Iterator[Record]:
        """Changes are on the disk when the block ends. An exception discards them."""
        path = self.folder / f"{pair}.json"
        with self.lock:
            try:
                stored = path.read_bytes()
                record = Record(**json.loads(stored))
            except (FileNotFoundError, ValueError, TypeError):
                # Without a record, either node may be ahead until it reports otherwise.
                stored = b""
                record = Record(ahead=dict.fromkeys(nodes))
            yield record
            content = json.dumps(dataclasses.asdict(record)).encode().ljust(SECTOR)
            if content != stored:
                write_in_place(path, content, flags=0, mode=0o600)
