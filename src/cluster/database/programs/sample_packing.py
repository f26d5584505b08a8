"""Prints the share of their size that the tables of MariaDB keep under `gzip -1`, from evenly spread samples: sample_packing.py FOLDER"""

import sys
import zlib
from collections.abc import Iterator
from contextlib import suppress
from pathlib import Path

SAMPLES = 500
SAMPLE_BYTES = 1 << 16


def list_sizes(folder: Path) -> Iterator[tuple[Path, int]]:
    for pattern in ("*/*", "ibdata*", "undo*"):
        for path in filter(Path.is_file, folder.glob(pattern)):
            with suppress(FileNotFoundError):
                yield path, path.stat().st_size


def read_samples(sizes: dict[Path, int]) -> Iterator[bytes]:
    step = sum(sizes.values()) // SAMPLES + 1
    first = 0
    for path, size in sizes.items():
        for offset in range(first, size, step):
            with suppress(FileNotFoundError), path.open("rb") as file:
                file.seek(offset - offset % SAMPLE_BYTES)
                yield file.read(SAMPLE_BYTES)
        first = (first - size) % step


shares = [len(zlib.compress(sample, 1)) / len(sample) for sample in read_samples(dict(list_sizes(Path(sys.argv[1])))) if sample]
print(sum(shares) / len(shares))
