"""Puts a delay between processes on loopback. Unlike netem, it needs no kernel module and no root.

benchmarks/load/detour.c leads connections through the relay of benchmarks/load/relay.h, which holds their bytes back.
TCP itself sees no delay, so its congestion window limits nothing.
"""

import contextlib
import os
import socket
import subprocess
from collections.abc import Iterable, Iterator

from processes import die_with_parent
from servers import BIN, Torc

DETOUR, RELAY = f"{BIN}/benchmarks/load/libdetour.so", f"{BIN}/benchmarks/load/delay-relay"

Detours = dict[int, int]  # A server's port: the port of the relay that leads to it.


@contextlib.contextmanager
def relayed(ports: Iterable[int], delay_ms: float) -> Iterator[Detours]:
    """Each message through the relay takes `delay_ms`, in both directions. Without a delay there is no relay."""
    if delay_ms == 0:
        yield {}
        return
    with contextlib.ExitStack() as stack:
        listeners = {port: stack.enter_context(socket.create_server(("127.0.0.1", 0), backlog=1024)) for port in ports}
        routes = [str(word) for port, listener in listeners.items() for word in (listener.fileno(), port)]
        # In its own session the relay does not get Ctrl-C. The servers still need it while they stop.
        relay = stack.enter_context(subprocess.Popen(
            [RELAY, str(round(delay_ms * 1000)), *routes], pass_fds=[one.fileno() for one in listeners.values()],
            start_new_session=True, preexec_fn=die_with_parent))
        stack.callback(relay.kill)
        yield {port: listener.getsockname()[1] for port, listener in listeners.items()}


def environment(detours: Detours) -> dict[str, str]:
    """Returns the variables with which a program takes these detours. Programs in Go ignore them."""
    variables = {f"DETOUR_{port}": str(other) for port, other in detours.items()}
    return {**variables, "LD_PRELOAD": os.path.abspath(DETOUR)} if detours else {}


@contextlib.contextmanager
def apart(torc: Torc, delay_ms: float) -> Iterator[None]:
    """If the cluster starts within this block, each message to or from a node takes `delay_ms`."""
    with relayed(range(torc.port + 1, torc.port + 1 + torc.nodes), delay_ms) as detours:
        torc.env = environment(detours)
        yield
