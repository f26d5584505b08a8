"""Connects to TCP ports. Arguments: ADDRESS=PORTS=EXPECTED, both lists of numbers separated by commas.
Prints for each port: ADDRESS PORT STATE, where the state is open, refused or silent.

Connections begin 200 in a second, each to another host than the one before: all nodes scan at the same time, and a
burst would cost visitors of a small machine their packets. An expected port that is silent gets a second, longer try, in
which a packet may be lost three times (TCP sends it again after 1, 3 and 7 s): neither a lost packet nor a machine that
stands still for some seconds is taken for a firewall.
"""
import collections
import errno
import itertools
import selectors
import socket
import sys
import time

INTERVAL, FIRST_TIMEOUT, SECOND_TIMEOUT = 1 / 200, 1.5, 7.5


def connect(address, port):
    connection = socket.socket(socket.AF_INET6 if ":" in address else socket.AF_INET, socket.SOCK_STREAM)
    connection.setblocking(False)
    connection.connect_ex((address, port))
    return connection


def scan(pairs, timeout):
    """Returns the state of each pair of address and port."""
    selector, waiting, states = selectors.DefaultSelector(), collections.deque(pairs), {}
    deadlines, next_start = collections.deque(), time.monotonic()

    def finish(connection, pair, state):
        states[pair] = state
        selector.unregister(connection)
        connection.close()

    while waiting or selector.get_map():
        now = time.monotonic()
        if waiting and now >= next_start:
            pair = waiting.popleft()
            connection = connect(*pair)
            selector.register(connection, selectors.EVENT_WRITE, pair)
            deadlines.append((connection, pair, now + timeout))
            next_start = now + INTERVAL
        while deadlines and (deadlines[0][1] in states or deadlines[0][2] <= now):
            connection, pair, _ = deadlines.popleft()
            if pair not in states:
                finish(connection, pair, "silent")
        events = ([next_start] if waiting else []) + ([deadlines[0][2]] if deadlines else [])
        for key, _ in selector.select(max(0, min(events, default=now) - now)):
            code = key.fileobj.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR)
            state = "open" if code == 0 else "refused" if code == errno.ECONNREFUSED else "silent"
            finish(key.fileobj, key.data, state)
    return states


def numbers(text):
    return [int(number) for number in text.split(",") if number]


hosts, expected = [], set()
for word in sys.argv[1:]:
    address, ports, expected_ports = word.split("=")
    hosts.append([(address, port) for port in numbers(ports)])
    expected.update((address, port) for port in numbers(expected_ports))
pairs = [pair for turn in itertools.zip_longest(*hosts) for pair in turn if pair]
states = scan(pairs, FIRST_TIMEOUT)
states.update(scan([pair for pair in pairs if pair in expected and states[pair] == "silent"], SECOND_TIMEOUT))
for address, port in pairs:
    print(address, port, states[(address, port)])
