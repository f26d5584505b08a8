"""Writes files so that they outlast a power cut."""

import json
import os
from typing import Any

AnyPath = str | os.PathLike[str]


def sync_path(path: AnyPath) -> None:
    """For a folder, that makes the names in it last."""
    descriptor = os.open(path, os.O_RDONLY)
    try:
        os.fsync(descriptor)
    finally:
        os.close(descriptor)


def write_in_place(path: AnyPath, content: bytes, flags: int = os.O_TRUNC, mode: int = 0o666) -> None:
    """A reader may see a part of it. With `flags` of 0 it overwrites, which needs no free space."""
    is_new = not os.path.exists(path)
    write_content(path, content, flags, mode)
    if is_new:
        sync_path(os.path.dirname(path))


def write_content(path: AnyPath, content: bytes, flags: int, mode: int) -> None:
    with open(os.open(path, os.O_WRONLY | os.O_CREAT | flags, mode), "wb") as file:
        file.write(content)
        file.flush()
        file.truncate()
        os.fsync(file.fileno())


def replace_file(path: AnyPath, content: bytes, mode: int = 0o666) -> None:
    """A reader sees the old content or the new one."""
    folder, name = os.path.split(path)
    draft = os.path.join(folder, f".{name}")
    write_content(draft, content, os.O_TRUNC, mode)
    os.replace(draft, path)
    sync_path(folder)


def write_json(path: AnyPath, value: object) -> None:
    replace_file(path, f"{json.dumps(value)}\n".encode())


def read_json(path: AnyPath) -> dict[str, Any]:
    """Empty if the file is missing or damaged."""
    try:
        with open(path, encoding="utf-8") as file:
            return dict(json.load(file))
    except (FileNotFoundError, ValueError):
        return {}
