"""Puts a delay between the processes of a cluster on loopback. Unlike netem, it needs no kernel module and no root.

benchmarks/load/detour.c leads all connections to the nodes through a relay, which holds their bytes back. TCP itself
sees no delay, so its congestion window limits nothing.
"""

import contextlib
import multiprocessing
import os
import queue
import select
import signal
import socket
import threading
import time
from collections.abc import Iterator

from processes import die_with_parent
from servers import BIN, Torc

DETOUR = f"{BIN}/benchmarks/load/libdetour.so"
PIECE_SIZE_MAX, PIECES_MAX = 256 << 10, 1024  # One direction of a connection holds back at most this.


def forward(source: socket.socket, target: socket.socket, delay_s: float) -> None:
    """Copies one direction of a connection, until the source closes it."""
    pieces: queue.Queue[tuple[float, bytes]] = queue.Queue(PIECES_MAX)

    def receive() -> None:
        with contextlib.suppress(OSError):
            while piece := source.recv(PIECE_SIZE_MAX):
                pieces.put((time.monotonic() + delay_s, piece))
        pieces.put((0, b""))

    threading.Thread(target=receive, daemon=True).start()
    for due, piece in iter(pieces.get, (0, b"")):
        if (wait := due - time.monotonic()) > 0:
            time.sleep(wait)
        with contextlib.suppress(OSError):  # The other direction tells the source that the target has gone.
            target.sendall(piece)
    with contextlib.suppress(OSError):
        target.shutdown(socket.SHUT_WR)


def serve(caller: socket.socket, port: int, delay_s: float) -> None:
    """If no node listens on the port yet, the caller's connection closes, and the caller tries again."""
    with caller, contextlib.suppress(OSError), socket.create_connection(("127.0.0.1", port)) as node:
        for end in caller, node:
            end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replies = threading.Thread(target=forward, args=(node, caller, delay_s), daemon=True)
        replies.start()
        forward(caller, node, delay_s)
        replies.join()


def relay(ports: dict[socket.socket, int], delay_s: float) -> None:
    die_with_parent()
    signal.signal(signal.SIGINT, signal.SIG_IGN)  # The nodes still need the relay while they stop.
    while True:
        for listener in select.select(list(ports), [], [])[0]:
            threading.Thread(target=serve, args=(listener.accept()[0], ports[listener], delay_s), daemon=True).start()


@contextlib.contextmanager
def apart(torc: Torc, delay_ms: int) -> Iterator[None]:
    """If the cluster starts within this block, each message to or from a node takes `delay_ms`."""
    with contextlib.ExitStack() as stack:
        ports = {stack.enter_context(socket.create_server(("127.0.0.1", 0))): torc.port + 1 + i
                 for i in range(torc.nodes)}
        # Threads of this process would compete with the client for the interpreter's lock.
        process = multiprocessing.get_context("fork").Process(target=relay, args=(ports, delay_ms / 1000))
        process.start()
        stack.callback(process.join)
        stack.callback(process.kill)
        torc.env = {f"DETOUR_{port}": str(listener.getsockname()[1]) for listener, port in ports.items()}
        torc.env["LD_PRELOAD"] = os.path.abspath(DETOUR)
        yield
