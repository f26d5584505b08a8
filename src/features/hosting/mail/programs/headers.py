"""Written by Nonet. The headers of a mail or of a MIME part, as text with one character for each byte."""
import re

HEADER = re.compile(r"([!-9;-~]+)[ \t]*:")

# The name in lower case, and the whole header with its folded lines.
Header = tuple[str, str]


def split_headers(text: str) -> tuple[list[Header], str]:
    """Returns the headers and the body."""
    headers: list[tuple[str, list[str]]] = []
    lines = text.split("\n")
    body = ""
    for index, line in enumerate(lines):
        name = HEADER.match(line)
        if name is not None:
            headers.append((name[1].lower(), [line]))
        elif headers and line[:1] in (" ", "\t"):
            headers[-1][1].append(line)
        else:
            body = "\n".join(lines[index + (line == "") :])
            break
    return [(name, "\n".join(folded)) for name, folded in headers], body


def join_headers(headers: list[Header], body: str) -> str:
    return "\n".join([*(line for _, line in headers), "", body])


def read_values(headers: list[Header], *names: str) -> list[str]:
    return [line.partition(":")[2] for name, line in headers if name in names]


def create_header(name: str, value: str) -> Header:
    return name.lower(), f"{name}: {value}"
