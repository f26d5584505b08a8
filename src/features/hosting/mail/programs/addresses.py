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
# Unlike the names `Amazon.com` and `J.R.R.`, this may be an address with a typing error: `ann(at)example.org`.
MISTYPED_ADDRESS = re.compile(r"[a-z][^ ]*\.[a-z]{2,}")

QUOTED = r'"(?:[^"\\]|\\.){0,1000}"'
ENCODED_WORD = r"=\?[\w-]+\?[QqBb]\?[^? ]*\?="
INNER_COMMENT = r"(?>\([^()@]*\)|(?<![:;-])\([^()<>,;]*\))"
# A quote or parenthesis that may be stray, as in `5" disk` or `:(`, is plain text, so that it hides no address.
TOKEN = re.compile(
    rf"""(?P<quoted>{QUOTED}(?=[ <(,;:]|$))
    |(?P<comment>\((?:[^()@]|{INNER_COMMENT})*\)|(?<![:;-])\((?:[^()<>,;]|{INNER_COMMENT})*\))
    |(?P<encoded>{ENCODED_WORD})
    |(?P<angle><[^<>]*>)
    |(?P<separator>[,;])
    |(?P<word>(?:{QUOTED}(?=@))?[^ <>(),;:]+|.)""",
    re.VERBOSE,
)
END_OF_ENTRY = re.compile(r" *(?:[,;]|$)")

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
    # Parts of the name before a comma that may be recipients of their own.
    mistyped: tuple[str, ...] = ()


class Token(NamedTuple):
    kind: str
    text: str


def unfold(value: str) -> str:
    return value.replace("\n", "").replace("\t", " ")


def split_entries(value: str) -> Iterator[list[Token]]:
    """An entry ends with a separator, or with an address in angle brackets."""
    text = unfold(value)
    entry: list[Token] = []
    for found in TOKEN.finditer(text):
        kind = found.lastgroup or "word"
        if kind == "angle" and not (is_address(found[0][1:-1]) or END_OF_ENTRY.match(text, found.end())):
            kind = "markup"
        entry.append(Token(kind, found[0]))
        if kind in ("separator", "angle"):
            yield entry
            entry = []
    yield entry


def is_address(text: str) -> bool:
    return "@" in text or ADDRESS_WITHOUT_AT.fullmatch(text) is not None


def join_name(tokens: list[Token]) -> str:
    parts = (re.sub(r"\\(.)", r"\1", text[1:-1]) if kind == "quoted" else text for kind, text in tokens)
    return "".join(parts).strip(" ")


def read_named_mailbox(pending: list[Token], entry: list[Token]) -> Mailbox:
    name = pending + entry[:-1]
    address = entry[-1].text[1:-1].strip(" ")
    mistyped = tuple(one.address for one in read_leftovers(pending) if MISTYPED_ADDRESS.fullmatch(one.address))
    words = [text for kind, text in name if kind == "word"]
    is_ambiguous = any(FULL_ADDRESS.search(word) and word.strip("'").lower() != address.lower() for word in words)
    return Mailbox(join_name(name), address, is_ambiguous, mistyped)


def read_bare_mailboxes(entry: list[Token]) -> list[Mailbox]:
    """Reads addresses without angle brackets. The words around a single one are its name, unless they name a group."""
    words = [text for kind, text in entry if kind == "word" and "@" in text]
    if len(words) == 1:
        name = join_name([token for token in entry if token.kind != "separator" and token.text != words[0]])
        name = name.rpartition(":")[2].strip(" <>")
        return [Mailbox(re.sub(r"^\((.*)\)$", r"\1", name), words[0])]
    enclosed = [text[1:-1] for kind, text in entry if kind in ("quoted", "comment") and FULL_ADDRESS.search(text)]
    return [Mailbox("", address) for address in words or enclosed]


def read_leftovers(tokens: list[Token]) -> list[Mailbox]:
    """Returns the entries that are neither an address nor the start of a name. The name of a group is no entry."""
    parts = (part.rpartition(":")[2].strip(" ") for part in re.split("[,;]", join_name(tokens)))
    return [Mailbox("", part) for part in parts if any(character.isalnum() for character in part)]


def read_mailboxes(value: str) -> list[Mailbox]:
    """Returns all that is meant as an address, even if it is mistyped."""
    mailboxes: list[Mailbox] = []
    # Entries without an address: the start of a name with a comma, if an address in angle brackets follows.
    pending: list[Token] = []
    follows_address = False
    for entry in split_entries(value):
        is_named = bool(entry) and entry[-1].kind == "angle"
        if is_named:
            mailboxes.append(read_named_mailbox(pending, entry))
            pending.clear()
        elif bare := read_bare_mailboxes(entry):
            mailboxes.extend([*read_leftovers(pending), *bare])
            pending.clear()
        elif follows_address:
            mailboxes.extend(one for one in read_leftovers(entry) if MISTYPED_ADDRESS.fullmatch(one.address))
        elif any(kind in ("word", "quoted", "encoded") and text != " " for kind, text in entry):
            pending.extend(entry)
        follows_address = is_named

    # Words on their own, such as `Subscribers`, stand for the recipients in another header.
    leftovers = [one for one in read_leftovers(pending) if mailboxes or is_address(one.address)]
    return [one for one in [*mailboxes, *leftovers] if one.address]


def is_well_formed(value: str) -> bool:
    """Whether every mail program reads the same addresses in this list (RFC 5322, section 3.4)."""
    return ADDRESS_LIST.fullmatch(unfold(value)) is not None


def format_mailbox(name: str, address: str) -> str:
    return f"{format_name(name)} <{address}>" if name else address


def format_name(name: str) -> str:
    # In quotes, encoded words would not be decoded.
    parts = (part.strip(" ") for part in re.split(f"({ENCODED_WORD})", name))
    return " ".join(part if re.fullmatch(ENCODED_WORD, part) else quote(part) for part in parts if part)


def quote(text: str) -> str:
    escaped = re.sub(r'["\\]', r"\\\g<0>", text)
    return f'"{escaped}"'
