"""
Spoils a file of a binary log at each byte from one on, and prints as JSON what a restore makes of it:
  cut_log.py FILE FIRST_BYTE cut|zero|flip LAST_POSITION
"""

import json
import sys
import tempfile

from log_files import LogFile
from nonet.binary_log import read_gtids, read_start
from nonet.gtid import parse_position

path, begin, how, last = sys.argv[1:]
with open(path, "rb") as file:
    whole = file.read()
spoil = {
    "cut": lambda at: whole[:at],
    "zero": lambda at: whole[:at].ljust(len(whole), b"\0"),
    "flip": lambda at: whole[:at] + bytes([whole[at] ^ 0x10]) + whole[at + 1 :],
}[how]
results = []
with tempfile.TemporaryDirectory() as folder:
    for at in range(int(begin), len(whole)):
        with open(f"{folder}/{at}", "wb") as file:
            file.write(spoil(at))
        log = LogFile(f"{folder}/{at}", None, read_start(path), parse_position(last))
        hole, _ = log.find_hole()
        log.select(f"{folder}/selected{at}", dict(log.first), lambda *_: True)
        selected = [gtid for gtid, _ in read_gtids(f"{folder}/selected{at}")]
        results.append({"at": at, "selected": selected, "before": hole and hole.before.get(1)})
print(json.dumps(results))
