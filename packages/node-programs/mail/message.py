"""Written by Nonet. Makes what a site hands to sendmail fit for a relay. The body stays as it is, byte for byte."""
import re
from email.utils import formatdate, getaddresses, make_msgid

ADDRESS = re.compile(r"[\w.!#$%&'*+/=?^`{|}~-]+@[A-Za-z0-9.-]+", re.ASCII)
HEADER = re.compile(r"([!-9;-~]+)[ \t]*:")


class Refusal(Exception):
    """Why a mail is not taken, for the site that sends it."""


def split_headers(text):
    """Returns the headers, each with its name in small letters and with its folded lines, and the body."""
    headers, lines = [], text.split("\n")
    for at, line in enumerate(lines):
        name = HEADER.match(line)
        if name is not None:
            headers.append([name[1].lower(), line])
        elif headers and line[:1] in (" ", "\t"):
            headers[-1][1] += f"\n{line}"
        else:
            return headers, "\n".join(lines[at + (line == "") :])
    return headers, ""


def read_addresses(values):
    # Each on its own: Python takes none of several if one is strange, such as one with a comma at its end.
    lists = (value.replace("\n", "").strip(" \t,") for value in values)
    return [address for one in lists for _, address in getaddresses([one]) if address]


def read_values(headers, *names):
    return [line.partition(":")[2] for name, line in headers if name in names]


def to_recipient(address):
    local, _, domain = address.encode("latin-1", "replace").decode(errors="replace").rpartition("@")
    try:
        plain = f"{local}@{domain.encode('idna').decode()}"
    except UnicodeError:
        plain = ""
    if ADDRESS.fullmatch(plain) is None:
        raise Refusal(f"{address[:100]!a} is not a mail address")
    return plain


def is_own(address, site):
    """Whether a site may write in this name: never in that of a visitor, or of another site."""
    domain = address.rpartition("@")[2].lower()
    return domain in site["domains"] or f"*.{domain.partition('.')[2]}" in site["domains"]


def choose_author(headers, site):
    values = read_values(headers, "from")
    authors = read_addresses(values)
    if len(values) == 1 and len(authors) == 1 and is_own(authors[0], site):
        return [f"From:{values[0]}"]
    # A contact form writes as the visitor, whose domain would have the mail rejected. Answers still go there.
    is_answered = authors and not read_values(headers, "reply-to")
    return [f"From: {site['from']}", *([f"Reply-To:{values[0]}"] if is_answered else [])]


def prepare_mail(site, named, message):
    """Returns the file for the queue. `named` are the recipients that sendmail was given, with -t for those of the headers."""
    headers, body = split_headers(message.decode("latin-1").replace("\r\n", "\n"))
    written = read_values(headers, "to", "cc", "bcc") if "-t" in named or not named else []
    addresses = read_addresses([*(one for one in named if one != "-t"), *written])
    recipients = list({address.lower(): address for address in map(to_recipient, addresses)}.values())
    if not recipients:
        raise Refusal("it has no recipient")
    lines = choose_author(headers, site) + [line for name, line in headers if name not in ("from", "bcc", "sender", "return-path")]
    if not read_values(headers, "date"):
        lines.append(f"Date: {formatdate()}")
    if not read_values(headers, "message-id"):
        lines.append(f"Message-ID: {make_msgid(domain=site['from'].rpartition('@')[2])}")
    end = "" if body.endswith("\n") else "\n"
    return "\n".join([site["from"], *recipients, "", *lines, "", body + end]).encode("latin-1")
