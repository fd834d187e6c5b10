#!/usr/bin/python3 -B
"""Two tests never get the same port, even if no server listens on it."""

import os
import socket
import subprocess
import sys

from tests.cluster.lib.ports import free_ports

OTHER_TEST = [sys.executable, "-B", "-c", "from tests.cluster.lib.ports import free_ports; print(free_ports(3))"]


def other_ports(start):
    first = int(subprocess.check_output(OTHER_TEST, env={**os.environ, "TORC_PORT": str(start)}))
    return set(range(first, first + 3))


own = free_ports(3)
for start in range(own - 2, own + 3):
    assert not other_ports(start) & set(range(own, own + 3)), start
socket.create_server(("127.0.0.1", own)).close()  # The claim does not keep the test's own server away.
