import pytest

from nonet.sql import quote_bytes, quote_name, quote_text, to_bytes, to_text


def test_a_name_cannot_end_its_quotes():
    assert quote_name("a`b.c") == "`a``b.c`"
    assert quote_name("shop", "or`ders") == "`shop`.`or``ders`"


@pytest.mark.parametrize("text, quoted", [("it's", r"'it\'s'"), ("\\'", r"'\\\''"), ("a\r\n\0", r"'a\r\n\0'"), ("", "''")])
def test_a_text_stays_in_its_quotes_and_on_its_line(text, quoted):
    assert quote_text(text) == quoted


def test_bytes_become_a_text_with_a_character_set():
    assert quote_bytes(b"\xff") == "X'ff'"
    assert quote_bytes("ä".encode(), "utf8mb3") == "_utf8mb3 X'c3a4'"


def test_bytes_that_are_no_text_come_back():
    assert to_bytes(to_text(bytes(range(256)))) == bytes(range(256))
