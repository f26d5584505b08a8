"""
Finds the transactions after a GTID position in the files of the binary log, so MariaDB need not run:
  later_transactions.py count FOLDER POSITION   prints their number, their size, and whether the logs lack any
  later_transactions.py print FOLDER POSITION   prints them as SQL with readable rows, compressed with gzip
"""

import glob
import json
import subprocess
import sys
import threading
from collections.abc import Iterator
from typing import IO, cast

from nonet.binary_log import Content, Transaction, open_log, read_head, read_start, read_transactions
from nonet.gtid import Position, advance, get_last_number, has_transaction, is_within, parse_gtid, parse_position
from packed_output import PackedOutput

CHUNK_BYTES = 1 << 20


def list_logs(folder: str, position: Position) -> list[str]:
    """The files from the last one on that begins before the position; all if none does."""
    paths = sorted(glob.glob(f"{folder}/binlog.[0-9]*[0-9]"), key=lambda path: int(path.rpartition(".")[2]))
    for at in reversed(range(len(paths))):
        start = read_start(paths[at])
        if start is not None and is_within(start, position):
            return paths[at:]
    return paths


def select_later(log: Content, position: Position) -> Iterator[Transaction]:
    return (one for one in read_transactions(log) if not has_transaction(position, one.gtid))


def print_count(folder: str, position: Position) -> None:
    paths = list_logs(folder, position)
    reached, count, size, has_gap = dict(position), 0, 0, not paths
    for path in paths:
        has_gap |= not is_within(read_start(path) or {}, reached)
        with open_log(path) as log:
            for transaction in select_later(log, position):
                # The transactions of a domain are numbered one after the other.
                domain, _, number = parse_gtid(transaction.gtid)
                has_gap |= number > get_last_number(reached, domain) + 1
                advance(reached, transaction.gtid)
                count, size = count + 1, size + transaction.end - transaction.begin
    print(json.dumps({"count": count, "bytes": size, "hasGap": has_gap}))


def pack(source: IO[bytes], output: PackedOutput) -> None:
    with source:
        while chunk := source.read(CHUNK_BYTES):
            output.write(chunk)


def decode_log(path: str, position: Position, output: PackedOutput) -> None:
    """mariadb-binlog gets the chosen transactions alone: it would refuse a position before its logs, and stop at a torn end."""
    command = ["mariadb-binlog", "--no-defaults", "-vv", "-"]
    with open_log(path) as log:
        if not read_head(log):
            return
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as decoder:
            packer = threading.Thread(target=pack, args=(decoder.stdout, output))
            packer.start()
            with cast(IO[bytes], decoder.stdin) as events:
                events.write(read_head(log))
                for transaction in select_later(log, position):
                    for at in range(transaction.begin, transaction.end, CHUNK_BYTES):
                        events.write(log[at : min(at + CHUNK_BYTES, transaction.end)])
            packer.join()
    if decoder.returncode != 0:
        sys.exit(f"mariadb-binlog cannot decode {path}.")


def print_sql(folder: str, position: Position) -> None:
    output = PackedOutput()
    for path in list_logs(folder, position):
        decode_log(path, position, output)
    output.finish()


if __name__ == "__main__":
    {"count": print_count, "print": print_sql}[sys.argv[1]](sys.argv[2], parse_position(sys.argv[3]))
