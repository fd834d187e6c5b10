"""A client that shows replies as they come: redis-py would rewrite errors, and log in again by itself."""

import socket
from typing import Any

from tests.cluster.lib.processes import ROUTER
from tests.cluster.lib.waiting import wait_until


class Client:
    """Errors are strings that begin with a minus. A closed connection replies CLOSED."""

    def __init__(self, address, *login):
        self.socket = socket.create_connection(address, 60)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.file = self.socket.makefile("rb")
        assert not login or self("AUTH", *login) == "OK", login

    def send(self, *commands):
        self.socket.sendall("".join(
            f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
            for words in commands).encode("latin-1"))

    def read(self) -> Any:
        try:
            line = self.file.readline().decode("latin-1")
        except ConnectionResetError:
            line = ""
        kind, rest = line[:1], line[1:-2]
        if kind in ("$", "*") and rest == "-1":
            return None
        if kind == "$":
            return self.file.read(int(rest) + 2)[:-2].decode("latin-1")
        if kind == "*":
            return [self.read() for _ in range(int(rest))]
        return int(rest) if kind == ":" else {"": "CLOSED", "+": rest, "-": "-" + rest}[kind]

    def __call__(self, *words):
        self.send(words)
        return self.read()

    def all(self, *commands):
        self.send(*commands)
        return [self.read() for _ in commands]


def expect(found, expected):
    assert found == expected, f"{found!r:.600}, expected {expected!r:.600}"


def pairs(reply):
    return dict(zip(reply[::2], reply[1::2]))


def address(cluster, place=200):
    return f"{cluster.net}.{place}", cluster.port


def add_router(cluster, place, settings=None):
    """Starts a further router, whose key is its place."""
    seeds = [cluster.at(at) for at in cluster.places.values()]
    listen = "%s:%d" % address(cluster, place)
    all_settings = {"cluster": cluster.id, "seeds": seeds, "resp.listen": listen, **(settings or {})}
    cluster.launch(place, ROUTER, all_settings, None)
    wait_until(lambda: cluster.listens(place), "the router listens")
    return address(cluster, place)
