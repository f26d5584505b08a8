#!/usr/bin/python3 -BES
"""Written by Nonet. A protocol module for nullmailer-send(8) that wraps nullmailer's own SMTP client.

It keeps a mail in the queue when the relay refuses the login, and saves the relay's reply to each mail.
Options come on standard input, and the mail on descriptor 3.
"""
import os
import re
import signal
import subprocess
import sys
from contextlib import suppress

import spool

MAIL_DESCRIPTOR = 3
SMTP_CLIENT = "/usr/lib/nullmailer/smtp"

# Exit codes, from nullmailer's errcodes.h.
TEMPORARY_FAILURE = 16
PERMANENT_FAILURE = 35
PERMANENT_FLAG = 32

# The replies of RFC 4954, and Microsoft's 5.7.30 for passwords that are switched off. nullmailer takes them as final
# after AUTH LOGIN.
REFUSED_LOGIN = re.compile(r"53[0458]\b|5\d\d[ -]5\.7\.(?:8|9|30)\b|5\d\d.*(?:credentials|authentication failed)", re.I)
INVALID_ADDRESS = "Not a valid mail address"


def write_log(line: str) -> None:
    """`manage_mail.py` reads these lines."""
    with suppress(OSError):
        os.write(2, f"{line}\n".encode())


def read_recipients() -> list[str]:
    envelope = os.pread(MAIL_DESCRIPTOR, 2**16, 0).partition(b"\n\n")[0]
    return envelope.decode(errors="replace").split("\n")[1:]


def run_smtp_client(options: bytes) -> tuple[int, str]:
    for port in re.findall(rb"^port=(\d+)$", options, re.MULTILINE):
        write_log(f"Relay port: {port.decode()}")
    pipe = subprocess.PIPE
    with subprocess.Popen([SMTP_CLIENT], stdin=pipe, stdout=pipe, pass_fds=[MAIL_DESCRIPTOR]) as client:
        # After its timeout, nullmailer ends only this process. A client that went on could send the mail twice.
        signal.signal(signal.SIGTERM, lambda *_: client.kill())
        output, _ = client.communicate(options)
    status = client.returncode if client.returncode >= 0 else TEMPORARY_FAILURE
    return status, output.decode(errors="replace").strip()


def deliver(options: bytes) -> tuple[int, str]:
    """Returns the exit code and the reply."""
    recipients = read_recipients()
    # `message.py` puts invalid addresses in parentheses.
    if len(recipients) == 1 and recipients[0].startswith("("):
        write_log(f"smtp: Failed: {INVALID_ADDRESS}")
        return PERMANENT_FAILURE, INVALID_ADDRESS

    status, reply = run_smtp_client(options)
    is_about_mail = reply.startswith("5") and not REFUSED_LOGIN.match(reply)
    if status & PERMANENT_FLAG and not is_about_mail:
        return TEMPORARY_FAILURE, reply
    return status, reply


def save_reply(name: str, status: int, reply: str) -> None:
    """Never fails, because the exit code must tell what the relay has done."""
    with suppress(OSError):
        os.remove(spool.path_of_reply(name))
    if status != 0:
        with suppress(OSError), open(spool.path_of_reply(name), "w", encoding="utf-8") as file:
            file.write(reply[:1000])


def main() -> int:
    name = os.path.basename(os.readlink(f"/proc/self/fd/{MAIL_DESCRIPTOR}"))
    status, reply = deliver(sys.stdin.buffer.read())
    if spool.is_mail(name):
        save_reply(name, status, reply)
    with suppress(OSError):
        os.write(1, f"{reply}\n".encode())
    return status


sys.exit(main())
