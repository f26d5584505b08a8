#!/usr/bin/python3 -IS
"""Written by Nonet. What sites see as /usr/sbin/sendmail: hands a mail to `queue_mail.py`, and fails if that does not take it.

Takes recipients as arguments, from the headers (-t), or by SMTP on standard input (-bs), as Symfony and Laravel do. It runs once for each
mail, so it loads as little as it can.
"""
import _socket
import sys

SOCKET = "/run/nonet-mail/socket"
# Options of sendmail(8) whose value may be a word of its own.
WITH_VALUE = ("-F", "-N", "-R", "-V", "-B")
IGNORE_DOTS = ("-i", "-oi", "-ti", "-it", "-oitrue")


def submit(sender, recipients, message):
    """Returns why the mail was not taken, or nothing. Without recipients, or with -t among them, its headers name them."""
    connection = _socket.socket(_socket.AF_UNIX)
    try:
        connection.connect(SOCKET)
        # In hexadecimal, so that a queue that has not been restarted since an update does not take it for a recipient.
        arguments = [f"-f{sender.encode(errors='replace').hex()}", *(recipients or ["-t"])]
        envelope = "\0".join(arguments).encode(errors="replace").replace(b"\n", b" ")
        try:
            # With its length, a mail that was cut off is not taken for whole.
            connection.sendall(b"%d %s\n%s" % (len(message), envelope, message))
        except (BrokenPipeError, ConnectionResetError):
            # It has refused before the end, and says why.
            pass
        answer = connection.recv(1000).decode()
    except OSError as error:
        answer = f"the mail queue of this web server did not take it ({error.strerror})"
    finally:
        connection.close()
    return None if answer == "ok" else answer or "the mail queue of this web server did not answer"


def reply(line):
    sys.stdout.write(f"{line}\r\n")
    sys.stdout.flush()


def read_data():
    lines = []
    for line in sys.stdin.buffer:
        if line.rstrip(b"\r\n") == b".":
            return b"".join(lines)
        lines.append(line.removeprefix(b"."))
    sys.exit(74)


def read_path(command: str) -> str:
    """Returns the address of MAIL or RCPT in angle brackets, without the parameters after it."""
    path = command.partition(":")[2].strip()
    return path[: path.rfind(">") + 1] or f"<{path}>"


def speak_smtp():
    sender = ""
    recipients = []
    reply("220 localhost")
    for line in sys.stdin.buffer:
        text = line.decode(errors="replace").strip()
        verb = text[:4].upper()
        if verb == "QUIT":
            return reply("221 Bye")
        if verb == "DATA" and recipients:
            reply("354 Go on")
            problem = submit(sender, recipients, read_data())
            reply("250 Queued" if problem is None else f"554 Not sent: {problem}")
            recipients = []
        elif verb in ("EHLO", "HELO", "MAIL", "RSET", "NOOP", "RCPT"):
            if verb == "RCPT":
                recipients.append(read_path(text))
            elif verb != "NOOP":
                sender = read_path(text) if verb == "MAIL" else ""
                recipients = []
            reply("250 OK")
        else:
            reply("503 Not expected")


def undouble_dots(message: bytes) -> bytes:
    """Without -i, a line with only a dot would end the mail, so Swift Mailer and Symfony double each leading dot.

    A single leading dot shows that the sender has not done so. Then the text stays as it is, and is never cut off.
    """
    is_doubled = message.count(b"\n.") == message.count(b"\n..")
    return message.replace(b"\n..", b"\n.") if is_doubled else message


def main(words):
    if "-bs" in words:
        return speak_smtp()
    recipients = []
    sender = ""
    rest = iter(words)
    for word in rest:
        if word == "--":
            # The space keeps an address that begins with a hyphen from being read as an option.
            recipients += [f" {recipient}" for recipient in rest]
        elif word[:2] in ("-f", "-r"):
            sender = word[2:] or next(rest, "")
        elif word in WITH_VALUE:
            next(rest, None)
        elif word in ("-t", "-ti", "-it"):
            recipients.append("-t")
        elif not word.startswith("-"):
            recipients.append(word)
    message = sys.stdin.buffer.read()
    keeps_dots = any(word in IGNORE_DOTS for word in words)
    problem = submit(sender, recipients, message if keeps_dots else undouble_dots(message))
    if problem is not None:
        print(f"sendmail: not sent: {problem}.", file=sys.stderr)
        sys.exit(69)


main(sys.argv[1:])
