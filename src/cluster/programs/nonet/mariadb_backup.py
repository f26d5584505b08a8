"""Copies the files of a running server with mariadb-backup."""

import subprocess

from .machine import measure_free_memory
from .progress import describe_stall, kill_on_stall


def list_copy_words(folder: str, *options: str, is_stream: bool = True) -> list[str]:
    """The command for a copy of one moment. One that prints a stream collects in the folder what is written meanwhile."""
    return ["mariadb-backup", "--backup", *(["--stream=mbstream"] if is_stream else []), f"--target-dir={folder}", *options]


def prepare_copy(folder: str, increment: str | None = None) -> str | None:
    """Applies the writes that came during a copy, or an increment. Returns what it said, if it failed."""
    # With its default of 100 MB, it reads the writes of a long copy many times over.
    megabytes = min(1024, max(100, (measure_free_memory() >> 20) // 3))
    command = ["mariadb-backup", "--prepare", f"--target-dir={folder}", f"--use-memory={megabytes}M"]
    command += [] if increment is None else [f"--incremental-dir={increment}"]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, errors="replace")
    with kill_on_stall(process) as stalled:
        said = process.communicate()[0].strip() or f"It ended with status {process.returncode}."
    return describe_stall() if stalled.is_set() else said if process.returncode else None
