"""A part of ./dev bench --capacity: a cluster grows from 3 to 6 nodes, while clients saturate it with SETs."""

import contextlib
import json
import threading
from collections.abc import Iterator

from cgroups import Quotas
from filled import Found, say, start
from limited import CLIENTS_PER_NODE, NODE_SETTINGS, LimitedTorc
from processes import Failure, Process, run, wait_until
from servers import BIN, counting

SHARD = f"{BIN}/shard/driver/torc-shard"
BEFORE, AFTER = 3, 6
PORT_COUNT = LimitedTorc.port_count(AFTER)
COMPACTION_SECONDS = 8  # A node compacts its files some seconds after the last delete.
MOVE_SECONDS_MAX = 600
FIRST, JOIN, MOVE, DELETE, LAST = f"{BEFORE} nodes", "nodes join", "replicas move", "clean-up", f"{AFTER} nodes"


class Samples:
    """Runs the clients. Records each second's rate and use of CPUs, with the phase in which that second ended."""

    def __init__(self, cluster: LimitedTorc) -> None:
        self.cluster, self.phase = cluster, FIRST
        self.found: list[Found] = []
        self.load = start([*cluster.loads("set")[0], *cluster.data, "--seconds", "86400", "--report", "1"])
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self) -> None:
        assert self.load.stdout is not None
        first = before = self.cluster.usage()
        load_cpu_s = 0.0
        for line in self.load.stdout:
            said, now = json.loads(line), self.cluster.usage()
            self.found.append({"phase": self.phase, "at_s": now.seconds - first.seconds, **now.since(before),
                               "load_cpu_s": said["client_cpu_s"] - load_cpu_s,
                               **{name: said[name] for name in ("operations", "errors", "ops_s")}})
            before, load_cpu_s = now, said["client_cpu_s"]

    def begin(self, phase: str) -> None:
        if not self.reader.is_alive():
            raise Failure("the clients or a node have exited during the rebalance; --keep keeps the servers' logs")
        if phase != self.phase:
            say(f"  {phase}")
        self.phase = phase

    def hold(self, phase: str, seconds: int) -> None:
        """Stays in a phase for so many samples."""
        self.begin(phase)
        wanted = len(self.found) + seconds
        wait_until(lambda: len(self.found) >= wanted, "the clients report their rate", 60 + 2 * seconds)

    def stop(self) -> None:
        self.load.terminate()
        self.load.wait()
        self.reader.join()


@contextlib.contextmanager
def empty_node(cluster: LimitedTorc, number: int) -> Iterator[str]:
    """Starts a node that is not in the cluster map yet. Yields its address."""
    torc = cluster.torc
    folder, address = f"{torc.folder}-node{number}", f"tcp://127.0.0.1:{torc.port + number}"
    run([SHARD, "format", "--dir", folder, "--cluster", torc.cluster])
    settings = [f"cluster={torc.cluster}", f"dir={folder}", f"listen={address}", *NODE_SETTINGS]
    node = Process([SHARD, *(word for one in settings for word in ("--set", one))], f"{folder}.log",
                   counting(f"{torc.folder}-syncs"))

    def has_started() -> bool:
        with open(node.log, encoding="utf-8", errors="replace") as log:
            return "event=started" in log.read()

    try:
        wait_until(has_started, f"node {number} starts")
        cluster.nodes.append([node.pid])
        yield address
    finally:
        node.end()


def grow(cluster: LimitedTorc, addresses: list[str], samples: Samples) -> None:
    """Replicas move, and not vnodes. Each of 2,048 vnodes would wait several times in the queues of the saturated
    nodes, which takes many minutes."""
    samples.begin(JOIN)
    for address in addresses:
        cluster.admin("node", "add", address, "--empty", "--yes")
    samples.begin(MOVE)
    cluster.admin("replica", "balance", "--yes", limit=MOVE_SECONDS_MAX)
    cluster.admin("leader", "balance")
    samples.hold(DELETE, COMPACTION_SECONDS)
    cluster.admin("leader", "balance")


def measure(folder: str, port: int, value: int, seconds: int, quotas: Quotas) -> list[Found]:
    """Returns the samples. The phases before and after the rebalance each last for `seconds`."""
    cluster = LimitedTorc(folder, port, BEFORE, value)
    cluster.torc.shards = AFTER
    say(f"torc grows from {BEFORE} to {AFTER} nodes beside SETs")
    with contextlib.ExitStack() as stack:
        stack.callback(cluster.stop)
        cluster.start()
        cluster.prepare()
        addresses = [stack.enter_context(empty_node(cluster, number)) for number in range(BEFORE + 1, AFTER + 1)]
        stack.callback(quotas.lift)
        for pids in cluster.nodes:
            quotas.limit(pids)
        cluster.clients = CLIENTS_PER_NODE * AFTER
        samples = Samples(cluster)
        stack.callback(samples.stop)
        samples.hold(FIRST, seconds)
        grow(cluster, addresses, samples)
        samples.hold(LAST, seconds)
    return [{**one, "quota_percent": quotas.percent} for one in samples.found]
