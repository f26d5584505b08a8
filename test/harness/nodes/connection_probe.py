"""Says whether a connection outlasts a change of the firewall. For a network namespace of its own.

connection_probe.py RESTORE ADDRESS PROTOCOL PORT RULES-BEFORE RULES-AFTER
"""

import select
import socket
import subprocess
import sys

restore, address, protocol, port, before, after = sys.argv[1:]
family = socket.AF_INET6 if ":" in address else socket.AF_INET
kind = socket.SOCK_STREAM if protocol == "tcp" else socket.SOCK_DGRAM

subprocess.run([restore], input=before, text=True, check=True)
server = socket.socket(family, kind)
server.bind((address, int(port)))
if protocol == "tcp":
    server.listen()
client = socket.socket(family, kind)
client.connect((address, int(port)))
if protocol == "tcp":
    server = server.accept()[0]
else:
    server.connect(client.getsockname())
for sender, receiver in [(client, server), (server, client)]:
    sender.send(b"1")
    receiver.recv(1)

subprocess.run([restore], input=after, text=True, check=True)
client.send(b"2")
# Either the server gets the byte, or the client a refusal.
ready = select.select([server, client], [], [])[0]
print("open" if server in ready else "cut")
