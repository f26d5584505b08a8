"""Written by Nonet. Makes what a site hands to sendmail fit for a relay, without changing what its reader sees."""
import re
import unicodedata
from email.utils import formatdate, make_msgid
from typing import TypedDict

from addresses import ADDRESS, FULL_ADDRESS, Mailbox, format_mailbox, format_name, is_well_formed, read_mailboxes
from headers import Header, create_header, read_values, split_headers
from long_lines import LONG_LINE, shorten_lines

Site = TypedDict("Site", {"from": str, "domains": list[str]})

# Reading addresses takes much more memory than their text. This is enough for 10,000 of them.
MAX_ADDRESS_BYTES = 2**19
# Spaces and marks that people copy along with an address.
INVISIBLE_CHARACTERS = "\xa0\u200b\u200c\u200d\u200e\u200f\u202a\u202c\u202d\u202f\u2060\u3000\ufeff"

RECIPIENT_HEADERS = ("to", "cc", "bcc")
RESENT_HEADERS = ("resent-to", "resent-cc", "resent-bcc")


class Refusal(Exception):
    """Why a mail is not taken, for the site that sends it."""


def to_ascii_address(address: str) -> str | None:
    """Returns the address as SMTP needs it, or nothing if it is invalid."""
    text = address.encode("latin-1", "replace").decode(errors="replace")
    local, _, domain = text.strip(INVISIBLE_CHARACTERS).rpartition("@")
    # Python's "idna" knows only the rules of 2003, which turn a sharp s into "ss", and so into somebody else's domain.
    labels = unicodedata.normalize("NFKC", domain[:300]).lower().rstrip(".").split(".")
    ascii_labels = (label if label.isascii() else f"xn--{label.encode('punycode').decode()}" for label in labels)
    plain = f"{local}@{'.'.join(ascii_labels)}"
    is_valid = ADDRESS.fullmatch(plain) is not None and "\ufffd" not in domain and len(plain) <= 254
    return plain if is_valid else None


def escape_address(address: str) -> str:
    """Makes an invalid address safe for the envelope, where it stays invalid: `deliver.py` refuses it."""
    return f"({ascii(address[:100])[1:-1]})"


def list_recipients(values: list[str]) -> list[str]:
    mailboxes = [mailbox for value in values for mailbox in read_mailboxes(value)]
    if not mailboxes:
        raise Refusal("it has no recipient with a mail address")
    for name, address, is_ambiguous, _ in mailboxes:
        if is_ambiguous:
            raise Refusal(f"{name[:100]!a} before <{ascii(address[:100])[1:-1]}> needs a comma after it, or quotes")

    addresses = [address for mailbox in mailboxes for address in (*mailbox.mistyped, mailbox.address)]
    recipients = [to_ascii_address(address) or escape_address(address) for address in addresses]
    if not any(map(ADDRESS.fullmatch, recipients)):
        raise Refusal(f"{mailboxes[0].address[:100]!a} is not a mail address")
    return list({address.lower(): address for address in recipients}.values())


def read_domain(address: str) -> str:
    return address.rpartition("@")[2].lower()


def is_own(address: str, site: Site) -> bool:
    """Whether a site may write in this name: never in that of a visitor, or of another site."""
    domain = read_domain(address)
    is_listed = domain in site["domains"] or f"*.{domain.partition('.')[2]}" in site["domains"]
    return is_listed and ADDRESS.fullmatch(address) is not None


def choose_author(headers: list[Header], site: Site) -> tuple[str, list[Header]]:
    """Returns the address for `From`, and the headers that replace the site's `From`."""
    values = read_values(headers, "from")
    mailboxes = [mailbox for value in values for mailbox in read_mailboxes(value)]
    authors = [mailbox for mailbox in mailboxes if "@" in mailbox.address] or mailboxes
    author = authors[0] if len(authors) == 1 else Mailbox("", "")
    # Readers would take an address in the name for the author's.
    name = "" if FULL_ADDRESS.search(author.name) else author.name

    address = to_ascii_address(author.address) or ""
    if len(values) == 1 and is_own(address, site):
        if author.address.isascii() and is_well_formed(values[0]) and not values[0].rstrip().endswith(";"):
            return address, [("from", f"From:{values[0]}")]
        return address, [create_header("From", format_mailbox(name, address))]

    # A contact form writes as the visitor, whose domain would have the mail rejected. Answers still go there.
    replacements = [create_header("From", format_mailbox(name, site["from"]))]
    if any(to_ascii_address(one.address) for one in authors) and not read_values(headers, "reply-to"):
        replacements.append(repair_addresses(("reply-to", f"Reply-To:{values[0]}")))
    return site["from"], replacements


def choose_sender(options: list[str], author: str, site: Site) -> str:
    """Returns the address for bounces. The site's choice holds in the domains that the relay has to accept anyway."""
    try:
        wanted = [bytes.fromhex(option[2:]).decode("latin-1").strip("<>") for option in options if option[:2] == "-f"]
    except ValueError:
        raise Refusal("its sender cannot be read") from None
    domains = (read_domain(author), read_domain(site["from"]))
    return next((one for one in wanted if ADDRESS.fullmatch(one) and read_domain(one) in domains), site["from"])


def format_entry(mailbox: Mailbox) -> str:
    """What is no address becomes the name of an empty group, since a relay may refuse a malformed header for all."""
    address = to_ascii_address(mailbox.address)
    if address is not None:
        return format_mailbox(mailbox.name, address)
    return f"{format_name(f'{mailbox.name} {mailbox.address}')} :;"


def repair_addresses(header: Header) -> Header:
    """Writes a malformed or overlong list of addresses anew, with names in quotes and addresses in ASCII."""
    title, _, value = header[1].partition(":")
    mailboxes = read_mailboxes(value)
    if is_well_formed(value) and not LONG_LINE.search(header[1]) and all(one.address.isascii() for one in mailboxes):
        return header
    entries = [format_entry(mailbox) for mailbox in mailboxes]
    return create_header(title, ",\n ".join(entries)) if entries else header


def prepare_mail(site: Site, arguments: list[str], message: bytes) -> bytes:
    """Returns the file for the queue.

    `arguments` come from sendmail: recipients, -t for those of the headers, and -f with the sender in hexadecimal.
    """
    headers, body = split_headers(re.sub(r"\r\r?\n", "\n", message.decode("latin-1")))
    # Relays refuse a CR on its own. In a header, which may hold a visitor's words, it must not begin another one.
    headers = [(name, line.replace("\r", " ")) for name, line in headers]
    body = body.replace("\r", "\n")
    if sum(map(len, read_values(headers, "from", "reply-to", *RECIPIENT_HEADERS, *RESENT_HEADERS))) > MAX_ADDRESS_BYTES:
        raise Refusal("it has too many recipients")

    options = [word for word in arguments if word.startswith("-") and "@" not in word]
    # An argument is a recipient even if it is only a word, such as `root`.
    named = [word if read_mailboxes(word) else f"<{word}>" for word in arguments if word not in options]
    # The original recipients of a mail that is sent on have got it already (RFC 5322, section 3.6.6).
    written = read_values(headers, *RESENT_HEADERS) or read_values(headers, *RECIPIENT_HEADERS)
    recipients = list_recipients([*named, *written] if "-t" in options or not named else named)

    author, outgoing = choose_author(headers, site)
    for header in headers:
        if header[0] in ("to", "cc", "reply-to", "resent-to", "resent-cc"):
            outgoing.append(repair_addresses(header))
        elif header[0] not in ("from", "bcc", "resent-bcc", "sender", "return-path"):
            outgoing.append(header)
    if not read_values(headers, "date"):
        outgoing.append(create_header("Date", formatdate()))
    if not read_values(headers, "message-id"):
        outgoing.append(create_header("Message-ID", make_msgid(domain=read_domain(site["from"]))))

    text = shorten_lines(outgoing, body if body.endswith("\n") else f"{body}\n")
    return "\n".join([choose_sender(options, author, site), *recipients, "", text]).encode("latin-1")
