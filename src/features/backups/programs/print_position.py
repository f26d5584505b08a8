"""Prints the position up to which the backups have the binary log; an empty line while they have none."""

import sys

from repository import Repository

if __name__ == "__main__":
    logs = Repository(sys.argv[1]).snapshots("job=logs")
    print(logs[-1]["facts"]["to"].replace("+", ",") if logs else "")
