"""Compresses standard output."""

import sys
import zlib

# Asks zlib for the format of gzip.
GZIP = 16 + zlib.MAX_WBITS


class PackedOutput:
    """Unlike with a GzipFile, only `finish` ends the stream, so the output of a program that has failed never looks whole."""

    def __init__(self) -> None:
        self.packer = zlib.compressobj(1, zlib.DEFLATED, GZIP)

    def write(self, content: bytes) -> int:
        sys.stdout.buffer.write(self.packer.compress(content))
        return len(content)

    def finish(self) -> None:
        sys.stdout.buffer.write(self.packer.flush())
        sys.stdout.buffer.flush()
