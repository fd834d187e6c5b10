"""Finds ports of 127.0.0.1 for the servers of a test. ports.h explains the rule, which both languages follow."""

import os
import socket

FIRST, LAST = 24000, 30000
claims = []  # Open until the process ends.


def claim(port):
    """Returns a socket that keeps other tests away from the port, or None if the port is taken."""
    held = socket.socket(type=socket.SOCK_DGRAM)
    try:
        held.bind(("127.0.0.1", port))
        socket.create_server(("127.0.0.1", port)).close()
        return held
    except OSError:
        held.close()
        return None


def free_ports(count):
    """Claims so many ports in a row, and returns the first. TORC_PORT may say where the search begins."""
    start = int(os.environ.get("TORC_PORT") or FIRST + os.getpid() * 37 % (LAST - FIRST))
    for first in [*range(start, LAST - count), *range(FIRST, LAST - count)]:
        held = []
        while len(held) < count and (one := claim(first + len(held))):
            held.append(one)
        if len(held) == count:
            claims.extend(held)
            return first
        for one in held:
            one.close()
    raise AssertionError(f"no {count} free ports in a row from {FIRST} to {LAST}")
