"""Samples what a load balancer has just answered to visitors: sample_answers.py FOLDER SITE... Written by Nonet.

Prints a line for each site with a recent server error: its name, the tally of all its pages, and the tally, status and
path of the page that fails most. It runs every few seconds, so it reads a bounded part of each log and imports little.
"""
import os
import sys
import time

SLICE_SECONDS = 20
SLICES = 3
# Of each slice, only the end is read: about 2,000 requests.
SLICE_BYTES = 128 * 1024
SEARCH_BYTES = 4096

# Path and status.
Answer = tuple[bytes, bytes]


def find_offset(descriptor: int, moment: bytes) -> int:
    """An offset shortly after the last line before a moment. Lines begin with their time, and are in its order."""
    low, high = 0, os.fstat(descriptor).st_size
    while high - low > SEARCH_BYTES:
        middle = (low + high) // 2
        line = os.pread(descriptor, SEARCH_BYTES, middle).partition(b"\n")[2]
        low, high = (middle, high) if line[:10] < moment else (low, middle)
    return high


def read_between(path: str, start: bytes, end: bytes) -> bytes:
    try:
        descriptor = os.open(path, os.O_RDONLY)
    except FileNotFoundError:
        return b""
    try:
        last = find_offset(descriptor, end) + SEARCH_BYTES
        first = max(0, find_offset(descriptor, start) - SEARCH_BYTES, last - SLICE_BYTES)
        text = os.pread(descriptor, last - first, first)
    finally:
        os.close(descriptor)
    return text[text.find(b"\n") + 1 if first > 0 else 0:text.rfind(b"\n") + 1]


class Slice:
    """Some seconds of a site's log, which has a file for each hour of local time."""

    def __init__(self, prefix: str, end: int) -> None:
        start = end - SLICE_SECONDS
        self.start, self.end = b"%d" % start, b"%d" % end
        hours = sorted({time.strftime("%Y-%m-%dT%H", time.localtime(at)) for at in (start, end)})
        self.text = b"".join(read_between(f"{prefix}.{hour}.log", self.start, self.end) for hour in hours)

    def may_have_errors(self) -> bool:
        return any(b"\t%d\t" % status in self.text for status in range(500, 512))

    def list_answers(self) -> list[Answer]:
        """Without the requests that a pause or a rate limit has turned away."""
        rows = (line.split(b"\t") for line in self.text.splitlines())
        return [(row[7], row[2]) for row in rows if len(row) == 8 and row[5] == b"-" and self.start <= row[0] < self.end]


def is_error(answer: Answer) -> bool:
    return answer[1] >= b"500"


def format_tally(slices: list[list[Answer]]) -> str:
    """The good answers since the last error, then errors/requests of each slice, the newest first: 3,5/80,4/75,0/90."""
    good_since = next(index for index, answer in enumerate(reversed(slices[0])) if is_error(answer))
    return ",".join([str(good_since), *(f"{sum(map(is_error, answers))}/{len(answers)}" for answers in slices)])


def sample_site(prefix: str, now: int) -> str | None:
    newest = Slice(prefix, now)
    answers = newest.list_answers() if newest.may_have_errors() else []
    counts: dict[Answer, int] = {}
    for answer in filter(is_error, answers):
        counts[answer] = counts.get(answer, 0) + 1
    if not counts:
        return None
    path, status = max(counts, key=counts.__getitem__)
    slices = [answers, *(Slice(prefix, now - age * SLICE_SECONDS).list_answers() for age in range(1, SLICES))]
    of_page = [[answer for answer in part if answer[0] == path] for part in slices]
    return f"{format_tally(slices)} {format_tally(of_page)} {int(status)} {path[:100].decode('ascii', 'ignore')}"


def main(folder: str, *sites: str) -> None:
    now = int(time.time()) + 1
    for site in sites:
        if (sample := sample_site(f"{folder}/{site}", now)) is not None:
            print(site, sample)


if __name__ == "__main__":
    main(*sys.argv[1:])
