"""Asks admin1 about the sync record of this node's pair."""
import functools
import http.client
import json
import os
import ssl
from dataclasses import dataclass
from typing import cast

from .record import HAND_OVER_HEADER, READING_REQUESTS, RETIRED_HEADER, Record, Refused

# The name in the certificate of admin1. Web servers have certificates of the same authority.
SERVICE_NAME = "Qnetd Server"
TIMEOUT_SECONDS = 3


class Unavailable(Exception):
    """A request cannot be decided now, and is worth repeating."""


@functools.lru_cache(maxsize=1)
def load_context(certificate: str, authority: str, _changed_at: int) -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.load_verify_locations(authority)
    context.load_cert_chain(certificate)
    return context


@dataclass
class Client:
    host: str
    port: int
    certificate: str
    authority: str
    # By the last answer.
    handed_over: str | None = None
    # By any answer so far.
    is_retired: bool = False

    def ask(self, request: str, version: str = "") -> Record:
        """Returns the record after the request. Raises Refused or Unavailable."""
        try:
            status, content = self.send("GET" if request in READING_REQUESTS else "POST", f"/sync/{request}/{version}")
            answer = json.loads(content)
            if status == 200:
                return Record(**answer)
            reason = answer["errors"][0]["reason"]
        except (OSError, http.client.HTTPException, ValueError, LookupError, TypeError) as error:
            raise Unavailable(f"the fencing service on {self.host} does not answer: {error}") from error
        if status == 409:
            raise Refused(reason)
        raise Unavailable(f"the fencing service on {self.host} answered {status}: {reason}")

    def send(self, method: str, path: str) -> tuple[int, bytes]:
        changed_at = max(os.stat(file).st_mtime_ns for file in (self.certificate, self.authority))
        context = load_context(self.certificate, self.authority, changed_at)
        connection = http.client.HTTPSConnection(self.host, self.port, timeout=TIMEOUT_SECONDS, context=context)
        try:
            connection.connect()
            certificate = cast(ssl.SSLSocket, connection.sock).getpeercert() or {}
            subject = cast(tuple[object, ...], certificate.get("subject", ()))
            if (("commonName", SERVICE_NAME),) not in subject:
                raise ssl.SSLError(f"its certificate is not that of {SERVICE_NAME}")
            connection.request(method, path)
            response = connection.getresponse()
            if response.status == 200:
                self.handed_over = response.getheader(HAND_OVER_HEADER)
                self.is_retired |= response.getheader(RETIRED_HEADER) is not None
            return response.status, response.read()
        finally:
            connection.close()
