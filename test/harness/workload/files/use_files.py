#!/usr/bin/python3
"""Uses files through page.php on all web servers, one request at a time, and records each as a line of JSON.

Arguments: the history to write, the site's domain, the page's path, and NAME=ADDRESS of each web server.
"""
import http.client
import itertools
import json
import sys
import time

PAUSE_SECONDS = 0.6
# NFS trusts a file for longer the longer it has not changed, so code that changed often would never be stale.
CODE_SECONDS = 30

history, domain, page = sys.argv[1:4]
addresses = dict(word.split("=") for word in sys.argv[4:])


def fetch(web: str, query: str) -> object:
    """The page's answer, or why there is none."""
    connection = http.client.HTTPConnection(addresses[web], timeout=120)
    try:
        connection.request("POST", f"{page}?{query}", headers={"Host": domain})
        response = connection.getresponse()
        return json.load(response) if response.status == 200 else f"status {response.status}"
    except (OSError, ValueError, http.client.HTTPException) as error:
        return repr(error)
    finally:
        connection.close()


def ask(web: str, action: str, name: str, value: int = 0) -> None:
    begun = time.monotonic()
    answer = fetch(web, f"action={action}&name={name}&value={value}")
    request = {"web": web, "action": action, "name": name, "value": value}
    with open(history, "a") as file:
        print(json.dumps({**request, "begun": begun, "ended": time.monotonic(), "answer": answer}), file=file)


def play_turn(number: int, writer: str, reader: str) -> None:
    for action, name in (("write", f"written-{number}"), ("rename", f"renamed-{number}"), ("write", "overwritten"), ("rename", "replaced")):
        # The first read gives the reader something outdated to remember.
        ask(reader, "read", name)
        ask(writer, action, name, number)
        ask(reader, "read", name)
        time.sleep(PAUSE_SECONDS)
    ask(writer, "swap", "session", number)
    ask(reader, "try-lock", f"lock-{writer}")
    time.sleep(PAUSE_SECONDS)


def main() -> None:
    changed_at = time.monotonic()
    for number, (writer, reader) in enumerate(itertools.cycle(itertools.permutations(addresses, 2)), 1):
        play_turn(number, writer, reader)
        if time.monotonic() - changed_at > CODE_SECONDS:
            ask(writer, "change-code", "code.php", number)
            changed_at = time.monotonic()


if __name__ == "__main__":
    main()
