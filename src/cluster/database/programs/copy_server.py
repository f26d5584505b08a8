"""Copies the server of this node for the other one: copy_server.py stream|copy|prepare FOLDER [OPTION]..."""

import subprocess
import sys

from nonet.mariadb_backup import list_copy_words, prepare_copy

action, folder, *options = sys.argv[1:]
if action == "prepare":
    sys.exit(prepare_copy(folder))
sys.exit(subprocess.call(list_copy_words(folder, *options, is_stream=action == "stream")))
