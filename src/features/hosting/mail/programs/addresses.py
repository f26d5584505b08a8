"""Written by Nonet. Reads and writes lists of mail addresses, as text with one character for each byte.

Python's own parser gives up on what forms write every day, such as `Miller, Ann <ann@example.org>`, and differs
between versions.
"""
import re
from collections.abc import Iterator
from typing import NamedTuple

ADDRESS = re.compile(r"""(?:[\w.!#$%&'*+/=?^`{|}~-]+|"[ !#-;=?-\[\]-~]+")@[A-Za-z0-9.-]+""", re.ASCII)
# Unlike the names `Tom@Work` and `@ann`, this is meant as an address.
FULL_ADDRESS = re.compile(r"[^ @]@[^ @.]+\.[^ @.]")
# `ann.example.org`
ADDRESS_WITHOUT_AT = re.compile(r"[\w+-]+(?:\.[\w-]+)+", re.ASCII)

QUOTED = r'"(?:[^"\\]|\\.){0,1000}"'
ENCODED_WORD = r"=\?[\w-]+\?[QqBb]\?[^? ]*\?="
# A quote or parenthesis that may be stray, as in `5" disk` or `:(`, is plain text, so that it hides no address.
TOKEN = re.compile(
    rf"""(?P<quoted>{QUOTED}(?=[ <(,;:]|$))
    |(?P<comment>\([^()@]*\)|(?<![:;-])\([^()<>,;]*\))
    |(?P<encoded>{ENCODED_WORD})
    |(?P<angle><[^<>]*>)
    |(?P<separator>[,;])
    |(?P<word>(?:{QUOTED}(?=@))?[^ <>(),;:]+|.)""",
    re.VERBOSE,
)

ATOM_CHARACTER = r'[^ ()<>\[\]:;@\\,"]'
COMMENT = r"\([^()@\\]*\)"
PHRASE = rf"(?:{ATOM_CHARACTER}|(?<![^ ,:]){QUOTED}|{COMMENT}| )*"
BARE_ADDRESS = rf"(?:{ATOM_CHARACTER}+|{QUOTED})@{ATOM_CHARACTER}+"
MAILBOX = rf"(?:{PHRASE}<{BARE_ADDRESS}>| *{BARE_ADDRESS})(?:{COMMENT}| )*"
GROUP = rf"{PHRASE}:(?:{MAILBOX}(?:,{MAILBOX})*| *); *"
ADDRESS_LIST = re.compile(rf"(?:{MAILBOX}|{GROUP})(?:,(?:{MAILBOX}|{GROUP}))*")


class Mailbox(NamedTuple):
    name: str
    address: str
    # The name has another address outside quotes, which may be a recipient whose comma is missing.
    is_ambiguous: bool = False


class Token(NamedTuple):
    kind: str
    text: str


def unfold(value: str) -> str:
    return value.replace("\n", "").replace("\t", " ")


def split_entries(value: str) -> Iterator[list[Token]]:
    """An entry ends with a separator, or with an address in angle brackets."""
    entry: list[Token] = []
    for found in TOKEN.finditer(unfold(value)):
        entry.append(Token(found.lastgroup or "word", found[0]))
        if found.lastgroup == "separator" or (found.lastgroup == "angle" and is_address(found[0][1:-1])):
            yield entry
            entry = []
    yield entry


def is_address(text: str) -> bool:
    return "@" in text or ADDRESS_WITHOUT_AT.fullmatch(text) is not None


def join_name(tokens: list[Token]) -> str:
    parts = (re.sub(r"\\(.)", r"\1", text[1:-1]) if kind == "quoted" else text for kind, text in tokens)
    return "".join(parts).strip(" ")


def read_named_mailbox(name: list[Token], address: str) -> Mailbox:
    words = [text for kind, text in name if kind == "word"]
    is_ambiguous = any(FULL_ADDRESS.search(word) and word.strip("'").lower() != address.lower() for word in words)
    return Mailbox(join_name(name), address, is_ambiguous)


def find_bare_addresses(entry: list[Token]) -> list[str]:
    words = [text for kind, text in entry if kind == "word" and "@" in text]
    return words or [text[1:-1] for kind, text in entry if kind in ("quoted", "comment") and FULL_ADDRESS.search(text)]


def read_mailboxes(value: str) -> list[Mailbox]:
    """Returns all that is meant as an address, even if it is mistyped."""
    mailboxes: list[Mailbox] = []
    # Entries without an address: the start of a name with a comma, if an address in angle brackets follows.
    pending: list[Token] = []

    def flush_pending() -> None:
        parts = (part.strip(" ") for part in re.split("[,;]", join_name(pending)))
        mailboxes.extend(Mailbox("", part) for part in parts if ADDRESS_WITHOUT_AT.fullmatch(part))
        pending.clear()

    for entry in split_entries(value):
        if entry and entry[-1].kind == "angle" and is_address(entry[-1].text[1:-1]):
            mailboxes.append(read_named_mailbox(pending + entry[:-1], entry[-1].text[1:-1].strip(" ")))
            pending.clear()
        elif addresses := find_bare_addresses(entry):
            flush_pending()
            mailboxes.extend(Mailbox("", address) for address in addresses)
        elif any(kind in ("word", "quoted", "encoded") and text != " " for kind, text in entry):
            pending.extend(entry)
    flush_pending()
    return mailboxes


def is_well_formed(value: str) -> bool:
    """Whether every mail program reads the same addresses in this list (RFC 5322, section 3.4)."""
    return ADDRESS_LIST.fullmatch(unfold(value)) is not None


def format_mailbox(name: str, address: str) -> str:
    if not name:
        return address
    # In quotes, encoded words would not be decoded.
    parts = (part.strip(" ") for part in re.split(f"({ENCODED_WORD})", name))
    words = [part if re.fullmatch(ENCODED_WORD, part) else quote(part) for part in parts if part]
    return " ".join([*words, f"<{address}>"])


def quote(text: str) -> str:
    escaped = re.sub(r'["\\]', r"\\\g<0>", text)
    return f'"{escaped}"'
