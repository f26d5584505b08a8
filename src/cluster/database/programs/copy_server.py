"""Copies the server of this node for the other one: copy_server.py stream|copy|prepare FOLDER [OPTION]..."""

import subprocess
import sys

from nonet.mariadb import DatabaseError
from nonet.mariadb_backup import open_copy_command, prepare_copy, summarize_errors

action, folder, *options = sys.argv[1:]
if action == "prepare":
    sys.exit(prepare_copy(folder))
try:
    with open_copy_command(folder, *options, is_stream=action == "stream") as command:
        # It prints several lines for each table.
        done = subprocess.run(command, stderr=subprocess.PIPE, errors="replace", check=False)
        if done.returncode != 0:
            sys.exit(f"mariadb-backup failed: {summarize_errors(done.stderr)}")
except DatabaseError as error:
    sys.exit(f"MariaDB: {error}")
