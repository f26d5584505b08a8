import os

import pytest

from nonet.files import read_json, replace_file, write_in_place, write_json


def test_the_content_is_synced_before_it_gets_its_name_and_the_folder_afterwards(tmp_path, monkeypatch):
    path, synced = tmp_path / "note", []
    monkeypatch.setattr(os, "fsync", lambda file: synced.append((os.readlink(f"/proc/self/fd/{file}"), path.exists())))
    replace_file(path, b"new", 0o600)
    assert synced == [(f"{tmp_path}/.note", False), (str(tmp_path), True)]
    assert (path.read_bytes(), path.stat().st_mode & 0o777) == (b"new", 0o600)


def test_a_full_disk_leaves_the_old_content(tmp_path):
    write_json(tmp_path / "note", {"at": 1})
    (tmp_path / ".note").symlink_to("/dev/full")
    with pytest.raises(OSError):
        write_json(tmp_path / "note", {"at": 2})
    assert read_json(tmp_path / "note") == {"at": 1}


@pytest.mark.parametrize("flags, content", [(os.O_TRUNC, b"new"), (0, b"new"), (os.O_APPEND, b"oldernew")])
def test_a_write_in_place_keeps_the_file(tmp_path, flags, content):
    write_in_place(tmp_path / "record", b"older")
    with open(tmp_path / "record", "rb") as reader:
        write_in_place(tmp_path / "record", b"new", flags)
        assert reader.read() == content


def test_a_note_that_is_missing_or_cut_off_is_empty(tmp_path):
    (tmp_path / "cut").write_text('{"at":')
    assert read_json(tmp_path / "cut") == read_json(tmp_path / "missing") == {}
