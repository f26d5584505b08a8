"""Switches Linodes off and on for their peers, so that the API token is on this node alone. Written by Nonet.

It answers as Linode's API does, as far as fence_linode needs it. Who asks is known by address and by the certificate of
their pair. systemd hands over certificate and token. It also keeps the sync record of each pair.
"""
import dataclasses
import http.client
import http.server
import json
import os
import pathlib
import re
import socket
import ssl
import sys
import threading
import time
import urllib.error
import urllib.request
from typing import Any

from sync.record import HAND_OVER_HEADER, READING_REQUESTS, RETIRED_HEADER, Refused
from sync.service import Member, Service
from sync.store import Store

CREDENTIALS = pathlib.Path(os.environ["CREDENTIALS_DIRECTORY"])
# Seconds: fence_linode gives up an answer after 10.
LONGEST_ANSWER = 9
PATH = re.compile(r"/v4/linode/instances/(\d+)(?:/(?:shutdown|boot))?")
SYNC_PATH = re.compile(r"/sync/([a-z-]+)/([0-9a-f]*)")
# Seconds for which an order to switch a node off counts. fence_linode repeats it each second until the shutdown has begun.
ORDER_COUNTS = 5
# Seconds within which a shutdown ends, or fence_linode gives up.
LONGEST_SHUTDOWN = 300

# When each Linode was last ordered off.
ordered_off = {}
# When Linode accepted the shutdown of each that has not been seen off since.
going_off: dict[int, float] = {}
# One for each pair, because it is held while Linode is asked.
order_locks: dict[str, threading.Lock] = {}


class NoRedirect(urllib.request.HTTPRedirectHandler):
    """The token goes nowhere but to the API itself."""

    def redirect_request(self, *_):
        return None


opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), NoRedirect())


def name_of(client_address):
    return client_address[0].removeprefix("::ffff:")


def explain(reason):
    return json.dumps({"errors": [{"reason": reason}]}).encode()


def note_shutdown(path: str, content: bytes) -> None:
    """Follows a shutdown by the successful answers of the API."""
    linode = int(path.split("/")[4])
    if path.endswith("/shutdown"):
        going_off[linode] = time.monotonic()
    elif re.search(rb'"status": *"offline"', content):
        going_off.pop(linode, None)


def ask_api(url, method, path):
    """Returns status, headers and content of its answer, whatever that is."""
    token = (CREDENTIALS / "token").read_text(encoding="ascii").strip()
    headers = {"Authorization": f"Bearer {token}", "Content-Type": "application/json"}
    body = b"{}" if method == "POST" else None
    request = urllib.request.Request(url.rstrip("/") + path, data=body, headers=headers, method=method)
    try:
        with opener.open(request, timeout=LONGEST_ANSWER) as answer:
            content = answer.read()
            note_shutdown(path, content)
            return answer.status, answer.headers, content
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.headers, error.read()
    except (OSError, http.client.HTTPException) as error:
        reason = getattr(error, "reason", error)
        return 502, {}, explain(f"the API at {url} cannot be reached: {reason}")


def read_access() -> Any:
    """Read each time, because a build may have written it anew."""
    return json.loads(pathlib.Path(sys.argv[1]).read_text(encoding="utf-8"))


def to_member(node: dict[str, Any]) -> Member:
    return Member(node["pair"], node["name"], node["peer_name"], node["peer"], node["peer_label"])


def list_members() -> list[Member]:
    return list({to_member(node) for node in read_access()["nodes"].values()})


def call_api(method: str, path: str) -> tuple[int, bytes]:
    status, _, content = ask_api(read_access()["api_url"], method, path)
    return status, content


records = Service(Store(pathlib.Path(os.environ["STATE_DIRECTORY"])), call_api)


def is_recent(shutdown: float | None) -> bool:
    return shutdown is not None and time.monotonic() - shutdown < LONGEST_SHUTDOWN


def answer_guard(node: dict[str, Any], request: str, version: str) -> tuple[int, dict[str, str], bytes]:
    """Returns status, headers and content of the answer to a sync guard."""
    try:
        # A node that is about to lose its power must not become the only good copy.
        if request in ("claim", "fence", "accept-loss") and is_recent(going_off.get(node["linode"])):
            raise Refused(f"{node['name']} is being fenced")
        record = records.answer(to_member(node), request, version, is_recent(ordered_off.get(node["peer"])))
    except Refused as refusal:
        return 409, {}, explain(str(refusal))
    except OSError as error:
        return 500, {}, explain(f"the sync record cannot be stored: {error}")
    handed_over = records.find_hand_over(to_member(node))
    headers = {} if handed_over is None else {HAND_OVER_HEADER: handed_over}
    if records.store.is_retired():
        headers[RETIRED_HEADER] = "yes"
    return 200, headers, json.dumps(dataclasses.asdict(record)).encode()


class Handler(http.server.BaseHTTPRequestHandler):
    timeout = 10

    def setup(self):
        # Not where connections are accepted: one that says nothing would keep all others waiting.
        self.request.settimeout(self.timeout)
        self.request.do_handshake()
        super().setup()

    def find_refusal(self, access):
        """Why the API is not asked; empty when it may be."""
        address = name_of(self.client_address)
        node = access["nodes"].get(address)
        subject = dict(part for name in self.request.getpeercert()["subject"] for part in name)
        if node is None or subject.get("commonName") != node["pair"]:
            return f"{address} is no node that may fence"
        if SYNC_PATH.fullmatch(self.path):
            return ""
        wanted = PATH.fullmatch(self.path)
        if wanted is None or int(wanted[1]) != node["peer"]:
            return f"{node['name']} may only switch its own peer, Linode {node['peer']}"
        return ""

    def is_being_fenced(self, access):
        """Notes an order to switch the peer off, unless the peer gave one first: if both nodes fence each other, one must be left."""
        node = access["nodes"][name_of(self.client_address)]
        own = [other["peer"] for other in access["nodes"].values() if other["pair"] == node["pair"] and other["peer"] != node["peer"]]
        if records.answer(to_member(node), "read").is_being_fenced(node["name"]):
            return True
        with order_locks.setdefault(node["pair"], threading.Lock()):
            since = min((time.monotonic() - ordered_off[one] for one in own if one in ordered_off), default=LONGEST_SHUTDOWN)
            if since < ORDER_COUNTS:
                return True
            if since < LONGEST_SHUTDOWN:
                status, _, content = ask_api(access["api_url"], "GET", f"/v4/linode/instances/{own[0]}")
                if status == 200 and json.loads(content).get("status") == "shutting_down":
                    return True
            ordered_off[node["peer"]] = time.monotonic()
            return False

    def decide(self, access):
        """Returns status, headers and content of the answer."""
        refusal = self.find_refusal(access)
        if refusal:
            return 403, {}, explain(refusal)
        if request := SYNC_PATH.fullmatch(self.path):
            if self.command != "POST" and request[1] not in READING_REQUESTS:
                return 405, {}, explain("only a POST may change the sync record")
            return answer_guard(access["nodes"][name_of(self.client_address)], *request.groups())
        if self.command == "POST" and self.path.endswith("/shutdown") and self.is_being_fenced(access):
            return 409, {}, explain("the node that asks is being fenced by its peer, which asked first")
        return ask_api(access["api_url"], self.command, self.path)

    def answer(self):
        status, headers, content = self.decide(read_access())
        if self.command == "POST" or status in (403, 405):
            reason = content.decode(errors="replace") if status in (403, 405, 409) else ""
            print(f"{name_of(self.client_address)}: {self.command} {self.path}: {status} {reason}", flush=True)
        self.send_response(status)
        for name in ("Content-Type", "Retry-After", "X-OAuth-Scopes", HAND_OVER_HEADER, RETIRED_HEADER):
            if name in headers:
                self.send_header(name, headers[name])
        self.send_header("Content-Length", str(len(content)))
        self.end_headers()
        self.wfile.write(content)

    do_GET = do_POST = answer

    def log_message(self, *_):
        """Only orders and refusals are worth a line; a node that fences asks ten times a second."""


class Server(http.server.ThreadingHTTPServer):
    # Both families: a socket for IPv6 also gets those who come by IPv4.
    address_family = socket.AF_INET6 if socket.has_dualstack_ipv6() else socket.AF_INET
    request_queue_size = 128

    def server_bind(self):
        if self.address_family == socket.AF_INET6:
            self.socket.setsockopt(socket.IPPROTO_IPV6, socket.IPV6_V6ONLY, 0)
        super().server_bind()

    def handle_error(self, _, client_address):
        error = sys.exc_info()[1]
        # Whoever only looks whether the port is open, as monitoring does, is gone at once.
        if not isinstance(error, (ConnectionError, ssl.SSLEOFError)):
            print(f"{name_of(client_address)}: {error}", flush=True)


def main():
    _, _, authorities, port = sys.argv
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.verify_mode = ssl.CERT_REQUIRED
    context.load_verify_locations(authorities)
    context.load_cert_chain(CREDENTIALS / "certificate")
    server = Server(("", int(port)), Handler)
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=records.follow_orders, args=(list_members,), daemon=True).start()
    server.serve_forever()


main()
