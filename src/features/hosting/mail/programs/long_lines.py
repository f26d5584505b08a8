"""Written by Nonet. Encodes the parts of a mail whose lines are too long for SMTP. They decode to the same text.

All other parts stay byte for byte, which Python's own generator does not promise.
"""
import binascii
import re
from email.header import Header as EncodedHeader
from email.headerregistry import HeaderRegistry
from email.message import Message

from headers import Header, create_header, join_headers, read_values, split_headers

# RFC 5321, section 4.5.3.1.6, allows 998 bytes.
LONG_LINE = re.compile(r"^.{999,}", re.MULTILINE)
MAX_DEPTH = 20
# Python takes quadratic time to decode a header.
MAX_SUBJECT_BYTES = 10_000


def shorten_lines(headers: list[Header], body: str) -> str:
    """Returns the whole mail."""
    text = encode_message(headers, body, 0)
    return LONG_LINE.sub(fold_line, text)


def needs_encoding(text: str) -> bool:
    return "\0" in text or LONG_LINE.search(text) is not None


def is_utf8(text: str) -> bool:
    try:
        text.encode("latin-1").decode()
    except UnicodeDecodeError:
        return False
    return True


def encode_message(headers: list[Header], body: str, depth: int) -> str:
    headers = [encode_subject(header) if header[0] == "subject" else header for header in headers]
    if needs_encoding(body) and not read_values(headers, "mime-version"):
        headers.append(create_header("MIME-Version", "1.0"))
    return encode_part(headers, body, depth)


def encode_subject(header: Header) -> Header:
    """Encoded words can be folded anywhere without adding a space."""
    if not LONG_LINE.search(header[1]) or len(header[1]) > MAX_SUBJECT_BYTES:
        return header
    written = header[1].partition(":")[2].replace("\n", "").strip(" ")
    text = written.encode("latin-1").decode() if is_utf8(written) else written
    subject = " ".join(HeaderRegistry()("subject", text).splitlines())
    return create_header("Subject", EncodedHeader(subject, "utf-8", header_name="Subject").encode())


def encode_part(headers: list[Header], body: str, depth: int) -> str:
    if not needs_encoding(body) or depth > MAX_DEPTH:
        return join_headers(headers, body)

    content = Message()
    for value in read_values(headers, "content-type"):
        content["Content-Type"] = value.replace("\n", "").strip()
    boundary = content.get_boundary()
    encoding = "".join(read_values(headers, "content-transfer-encoding")[:1]).strip().lower()

    if content.get_content_maintype() == "multipart" and boundary:
        return join_headers(headers, encode_multipart(body, boundary, depth))
    if encoding == "base64":
        return join_headers(headers, re.sub(r".{76}(?=.)", "\\g<0>\n", body))
    if content.get_content_type() == "message/rfc822":
        return join_headers(headers, encode_message(*split_headers(body), depth + 1))

    if encoding == "quoted-printable":
        return join_headers(headers, re.sub(r"(?m)^(?:.*\0.*|.{999,})", add_soft_breaks, body))

    headers = [header for header in headers if header[0] != "content-transfer-encoding"]
    # MIME's default is ASCII.
    if "Content-Type" not in content and is_utf8(body):
        headers.append(create_header("Content-Type", "text/plain; charset=utf-8"))
    headers.append(create_header("Content-Transfer-Encoding", "quoted-printable"))
    # A soft line break must not put two hyphens at the start of a line, where they could begin a boundary.
    encoded = binascii.b2a_qp(body.encode("latin-1")).decode().replace("=\n--", "=\n=2D=\n-")
    return join_headers(headers, encoded)


def add_soft_breaks(line: re.Match[str]) -> str:
    """Breaks a line of quoted-printable text between its escapes."""
    return "=\n".join(re.findall(r"(?:=[0-9A-Fa-f]{2}|.){1,24}(?:=$)?", line[0].replace("\0", "=00")))


def encode_multipart(body: str, boundary: str, depth: int) -> str:
    # The preamble, then each delimiter and what follows it.
    pieces = re.split(rf"((?:\A|\n)--{re.escape(boundary)}(?:--)?[ \t]*(?:\n|\Z))", body)
    for index in range(2, len(pieces), 2):
        if pieces[index - 1].strip() == f"--{boundary}--":
            break
        if needs_encoding(pieces[index]):
            pieces[index] = encode_part(*split_headers(pieces[index]), depth + 1)
    return "".join(pieces)


def fold_line(found: re.Match[str]) -> str:
    """Folds a header before a space. Where there is none it adds one, but not within a character of UTF-8."""
    line = found[0]
    parts = []
    start = 0
    while len(line) - start > 990:
        end = line.rfind(" ", start + 1, start + 990)
        if end < 0:
            ends = range(start + 990, start + 986, -1)
            end = next((index for index in ends if not "\x80" <= line[index] <= "\xbf"), start + 990)
        parts.append(line[start:end])
        start = end + (line[end] == " ")
    return "\n ".join([*parts, line[start:]])
