"""Written by Nonet. Tells the agent db_writer whether MariaDB works: watch_server.py PID_FILE [SECONDS WAITING_PID]

Alone, it looks for a second, and fails if the server did nothing. With SECONDS, it returns once the server has done nothing for so long,
or the process that waits for its answer is gone.
"""

import os
import sys
import time

from nonet.progress import SERVER_STEP, Meter, wait_for_stall

meter = Meter(SERVER_STEP)


def has_worked() -> bool:
    try:
        with open(sys.argv[1], encoding="ascii") as file:
            return meter.count_steps([int(file.read())]) >= 1
    except (OSError, ValueError):
        return False


def wait_for_answer(seconds: float) -> bool:
    time.sleep(seconds)
    return not os.path.exists(f"/proc/{sys.argv[3]}")


has_worked()
if len(sys.argv) == 2:
    time.sleep(1)
    sys.exit(0 if has_worked() else 1)
wait_for_stall(int(sys.argv[2]), wait_for_answer, has_worked, pause=1)
