"""Runs an asyncio program on a virtual clock, which stands still while a socket is open and skips all other waiting.

Arguments: a plan as JSON, the program, its arguments. Times are seconds since 1970.
"""
import json
import os
import runpy
import selectors
import sys
import time
from pathlib import Path

plan = json.loads(sys.argv[1])
now: float = plan["from"]
real_select = selectors.DefaultSelector.select


def read_wall_clock() -> float:
    step: float = plan["step"] if now >= plan["stepAt"] else 0
    return now + step


def select(
    selector: selectors.DefaultSelector, timeout: float | None = None
) -> list[tuple[selectors.SelectorKey, int]]:
    global now
    # The event loop always has one socket of its own.
    if timeout == 0 or len(selector.get_map()) > 1:
        return real_select(selector, 0 if timeout == 0 else None)
    now += (timeout or 0) + 0.001
    if now >= plan["to"]:
        # As at a power cut, nothing is saved.
        os._exit(0)
    Path(plan["clockFile"]).write_text(str(now))
    return []


Path(plan["clockFile"]).write_text(str(now))
setattr(time, "time", read_wall_clock)
setattr(time, "monotonic", lambda: now - plan["from"] + 100)
setattr(selectors.DefaultSelector, "select", select)
sys.argv = sys.argv[2:]
sys.path.insert(0, os.path.dirname(sys.argv[0]))
runpy.run_path(sys.argv[0], run_name="__main__")
