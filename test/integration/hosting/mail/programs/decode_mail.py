"""Decodes the mail on standard input as a mail program would, and prints it as JSON."""
import json
import sys
from email import message_from_string, policy
from email.header import decode_header
from email.utils import getaddresses


def decode_name(name: str) -> str:
    """The parser of `policy.default` leaves a space between encoded words, against RFC 2047, section 6.2."""
    if "=?" not in name:
        return name
    return b"".join(part for part, _ in decode_header(name)).decode()


text = sys.stdin.buffer.read()
raw = message_from_string(text.decode().replace("\r\n ", " "))
people = {
    header: [{"name": decode_name(name), "address": address} for name, address in getaddresses(raw.get_all(header, []))]
    for header in ("from", "to", "cc", "bcc")
}
message = message_from_string(text.decode("ascii", "surrogateescape"), policy=policy.default)
parts = [part.get_content() for part in message.walk() if part.get_content_maintype() == "text"]
print(json.dumps({**people, "subject": message["subject"], "texts": [part.replace("\r\n", "\n") for part in parts]}))
