"""Runs the workload as `on-pair.ts` asks: a line of JSON for each request, which is answered with the outcomes.

Arguments: its own folder, the port of the servers, the tables' prefix, and the seed.
"""
import contextlib
import json
import sys
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor

from nonet import driver
from nonet.mariadb import DatabaseError
from workload import History, Query, Workload

folder, port, prefix, seed = sys.argv[1:]
driver.PORT = int(port)
site = {"host": "", "name": "site", "user": "site", "password": "secret-s"}


@contextlib.contextmanager
def connect() -> Iterator[Query]:
    with contextlib.closing(driver.Connection(site, connect_seconds=2, answer_seconds=120)) as database:
        yield database.query


workload = Workload(connect, (OSError, DatabaseError), prefix, int(seed), History(f"{folder}/history"))
with ThreadPoolExecutor(8) as sessions:
    for request in map(json.loads, sys.stdin):
        previous, site["host"] = site["host"], request["host"]
        if not previous:
            workload.create_tables()
        elif previous != site["host"]:
            workload.return_to_last_rows()
        print(*sessions.map(workload.run, [workload.draw(kind) for kind in request["kinds"]]), flush=True)
