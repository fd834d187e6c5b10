"""./dev bench --sizes: whether nodes and routers stay within `memory`, and what grows with the data."""

import argparse
import json
import os
import shutil
import signal
import socket
import statistics
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager

import outputs
from filled import KEY_SIZE, Found, bar_table, judged, say, verdicts
from processes import Failure, cpu_seconds, resident_bytes, run, wait_until
from servers import ADMIN, LOAD, wait_until_quiet

MIB = 1 << 20
MEMORY_MIB, PEAK_PERCENT_MOST, GROWTH_MOST = 512, 110, 2
HOURS = 4 * 3600  # The limit of each step that depends on the size.
STARTS, LOAD_SECONDS = 5, 10
GROUPS = 1000
SECOND_PORT_OFFSET = 20
# Sizes of values, and their clients. With more, the router would close some for its `clients_size_max`.
LARGE = {MIB: 32, 8 * MIB - 1: 8}
KEPT_SHARE, DELETED_AT_ONCE, RETURN_SECONDS = 20, 500, 5


class Connection:
    """A Redis client, for what torc-load cannot do: large values and deletes."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.replies = self.socket.makefile("rb")

    def call(self, *words: bytes) -> bytes:
        self.socket.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(w), w) for w in words))
        line = self.replies.readline()
        if line[:1] in (b"-", b""):
            raise Failure(f"{words[0].decode()} was answered with {line!r}")
        return self.replies.read(int(line[1:]) + 2)[:-2] if line[:1] == b"$" and line[1:2] != b"-" else line[1:-2]


def proc_number(pid: int, file: str, name: str) -> int:
    with open(f"/proc/{pid}/{file}", encoding="utf-8") as stream:
        return next(int(line.split()[1]) for line in stream if line.startswith(f"{name}:"))


def key_of(index: int) -> bytes:
    """The key that torc-load writes."""
    return b"key%0*d" % (KEY_SIZE - 3, index)


class Cluster:
    """A development cluster whose processes all have the budget MEMORY_MIB."""

    def __init__(self, options: argparse.Namespace, folder: str, size_mib: int, port: int) -> None:
        self.folder, self.port, self.value = folder, port, options.value
        self.keys = max(KEPT_SHARE, size_mib * MIB // (KEY_SIZE + self.value))
        self.peaks: dict[str, int] = {}

    def admin(self, *words: str) -> str:
        return run([ADMIN, *words, "--dir", self.folder], HOURS)

    def pids(self) -> dict[str, int]:
        listed = json.loads(self.admin("dev", "ps", "--json"))
        for one in listed:
            if one["state"] != "running":
                raise Failure(f"{one['id']} is {one['state']}: {one['log']}")
        return {one["id"]: one["pid"] for one in listed}

    def note_peaks(self) -> Found:
        """Returns the largest resident sizes so far in MiB. Call it before a process ends, too."""
        for name, pid in self.pids().items():
            kind = "node" if name.startswith("s") else "router"
            self.peaks[kind] = max(self.peaks.get(kind, 0), proc_number(pid, "status", "VmHWM") >> 10)
        return {f"{kind}_peak_mib": size for kind, size in self.peaks.items()}

    def load(self, op: str, *more: str) -> Found:
        command = [LOAD, "--backend", "resp", "--ports", str(self.port), "--clients", "64", "--pipeline", "16"]
        command += ["--op", op, "--keys", str(self.keys), "--value", str(self.value), *more]
        found: Found = json.loads(run(command, HOURS))
        if found["errors"] > 0:
            raise Failure(f"{found['errors']} requests of the load `{op}` failed")
        say(f"  {os.path.basename(self.folder)}, {op}: {found['ops_s']:,.0f} a second;"
            f" peaks in MiB: {self.note_peaks()}")
        return found

    def mix(self) -> None:
        self.load("mix", "--seconds", str(LOAD_SECONDS))

    def beside_clients(self, *words: str) -> None:
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(self.admin, *words)
            self.mix()
            command.result()

    def settle(self) -> None:
        wait_until_quiet(list(self.pids().values()), HOURS)


@contextmanager
def started(options: argparse.Namespace, folder: str, size_mib: int, port: int, nodes: int = 1) -> Iterator[Cluster]:
    cluster = Cluster(options, folder, size_mib, port)
    say(f"{os.path.basename(folder)}: {nodes} node(s), {size_mib:,} MiB")
    try:
        cluster.admin("dev", "up", "--detach", "--no-load", f"--port={port}", f"--nodes={nodes}",
                      "--set", f"memory={MEMORY_MIB}MiB")
        yield cluster
    finally:
        if os.path.exists(f"{folder}/cluster.json"):
            cluster.admin("dev", "down")
        if not options.keep:
            shutil.rmtree(folder, ignore_errors=True)


def start_seconds(cluster: Cluster) -> float:
    """The time from kill -9 of the node until a GET has its value."""
    cluster.note_peaks()
    os.kill(cluster.pids()["s1"], signal.SIGKILL)
    began = time.monotonic()
    cluster.admin("dev", "restart", "s1")
    Connection(cluster.port).call(b"GET", key_of(0))
    return time.monotonic() - began


def written_for_a_byte(cluster: Cluster) -> float:
    """Fills the cluster. The bytes written include the log, and the compactions that follow."""
    cluster.load("fill")
    cluster.settle()
    return proc_number(cluster.pids()["s1"], "io", "write_bytes") / (cluster.keys * (KEY_SIZE + cluster.value))


def set_us(clusters: list[Cluster]) -> list[float]:
    """Returns each node's CPU time for a SET, with the compactions that follow.

    The clusters take turns, because the machine's speed changes within minutes. They go on until each has had SETs for
    a tenth of the keys of the largest. So compactions of the lower levels take part in all of them: a few seconds of
    SETs may end before any compaction is due.
    """
    nodes = [cluster.pids()["s1"] for cluster in clusters]
    before, sets = [cpu_seconds([node]) for node in nodes], [0] * len(clusters)
    while min(sets) < max(cluster.keys for cluster in clusters) / 10:
        for i, cluster in enumerate(clusters):
            sets[i] += cluster.load("set", "--seconds", str(LOAD_SECONDS), "--seed", str(sets[i] + 2))["operations"]
    for cluster in clusters:
        cluster.settle()
    return [(cpu_seconds([node]) - began) / count * 1e6 for node, began, count in zip(nodes, before, sets, strict=True)]


def costs(options: argparse.Namespace, folder: str, sizes_mib: dict[str, int]) -> Found:
    """Measures one or both sizes, whose clusters run side by side."""
    found: Found = {}
    clusters: dict[str, Cluster] = {}
    with ExitStack() as stack:
        # The big one first, since its long fill would push the small one's files out of the page cache.
        for i, part in enumerate(reversed(sizes_mib)):
            port = options.port + i * SECOND_PORT_OFFSET
            clusters[part] = stack.enter_context(started(options, f"{folder}/{part}", sizes_mib[part], port))
            found[part] = {"written": written_for_a_byte(clusters[part])}
        for (part, cluster), us in zip(clusters.items(), set_us(list(clusters.values())), strict=True):
            cluster.mix()
            cluster.settle()
            start = statistics.median(start_seconds(cluster) for _ in range(STARTS))
            found[part] |= {"set_us": us, "start_seconds": start, **cluster.note_peaks()}
    return {part: found[part] for part in sizes_mib}


def deleted(cluster: Cluster) -> Found:
    cluster.load("fill")
    cluster.mix()
    connection = Connection(cluster.port)
    doomed = [index for index in range(cluster.keys) if index % KEPT_SHARE != 0]
    for at in range(0, len(doomed), DELETED_AT_ONCE):
        connection.call(b"DEL", *(key_of(index) for index in doomed[at:at + DELETED_AT_ONCE]))
    for _ in range(2):  # The node compacts only some seconds after the last delete.
        time.sleep(RETURN_SECONDS)
        cluster.settle()
    return {"resident_mib": resident_bytes(cluster.pids()["s1"]) / MIB, **cluster.note_peaks()}


def large_values(cluster: Cluster) -> Found:
    """Fills the caches with small keys. Then all clients write and read large values at once."""
    cluster.load("fill")
    cluster.mix()
    noise = os.urandom(max(LARGE))

    def client(number: int, size: int) -> None:
        connection = Connection(cluster.port)
        count = max(1, cluster.keys * cluster.value // LARGE[size] // size)
        keys = [b"large:%d:%d" % (number, i) for i in range(count)]
        for key in keys:
            connection.call(b"SET", key, noise[:size])
        for key in keys:
            if connection.call(b"GET", key) != noise[:size]:
                raise Failure(f"{key.decode()} has another value")

    for size, clients in LARGE.items():
        with ThreadPoolExecutor(clients) as pool:
            list(pool.map(client, range(clients), [size] * clients))
        say(f"  values of {size:,} bytes; peaks in MiB: {cluster.note_peaks()}")
    return cluster.note_peaks()


def rebuild(cluster: Cluster) -> Found:
    cluster.load("fill")
    cluster.mix()
    cluster.beside_clients("dev", "replace", "s3", "--yes")
    return cluster.note_peaks()


def move(cluster: Cluster) -> Found:
    """Half of the data moves. The one node is both source and destination."""
    cluster.load("fill")
    cluster.mix()
    cluster.admin("shard", "add", "--yes", "--count=3")
    cluster.beside_clients("rebalance", "--yes", "--throttle=off")
    cluster.settle()
    return cluster.note_peaks()


def groups(cluster: Cluster) -> Found:
    """Makes the empty cluster anew, since moves to so many groups would take minutes. Each group gets its share
    of the keys, and then values of the largest size that torc-load has."""
    with open(f"{cluster.folder}/cluster.json", encoding="utf-8") as stream:
        made = json.load(stream)
    node = f"1=tcp://127.0.0.1:{cluster.port + 1}={made['nodes'][0]['storage']}"
    run([ADMIN, "init", "--cluster", made["cluster"], "--nodes", node, f"--shards={GROUPS}", "--yes"])
    cluster.admin("dev", "restart", "r1")
    wait_until(lambda: cluster.admin("replica", "list").count("leader ") == GROUPS + 1, "all groups have leaders")
    cluster.load("fill")
    cluster.mix()
    cluster.load("set", "--seconds", str(LOAD_SECONDS), "--value", "65536", "--pipeline", "2")
    return cluster.note_peaks()


SIZES = {"small": "the small size", "big": "the big size"}
# Each other part has a function that measures, a number of nodes, and its words in the table.
PARTS: dict[str, tuple[Callable[[Cluster], Found], int, str]] = {
    "values": (large_values, 1, "large values"),
    "rebuild": (rebuild, 3, "a rebuild"),
    "move": (move, 1, "a move"),
    "groups": (groups, 1, f"{GROUPS:,} groups"),
    "deleted": (deleted, 1, "deletes"),
}
COSTS = {"start_seconds": "seconds to start", "written": "bytes written for a byte stored",
         "set_us": "µs of the node's CPU for a SET"}


def bars(found: Found) -> list[Found]:
    listed = []
    for part, one in found.items():
        for kind in ("node", "router"):
            name = f"{SIZES.get(part) or PARTS[part][2]}: peak of a {kind}, percent of {MEMORY_MIB} MiB"
            listed += judged([(name, "<=", PEAK_PERCENT_MOST, 100 * one[f"{kind}_peak_mib"] / MEMORY_MIB)])
    sizes = [part for part in SIZES if part in found]
    for cost, words in COSTS.items() if sizes else ():
        listed += judged([(f"{words}, {SIZES[part]}", None, None, found[part][cost]) for part in sizes])
        growth = found["big"][cost] / found["small"][cost] if len(sizes) == 2 else None
        listed += judged([(f"{words}, big / small", "<=", GROWTH_MOST, growth)])
    if "deleted" in found:
        listed += judged([("MiB of a node after 95 % of the keys were deleted", "<=", MEMORY_MIB // 4,
                           found["deleted"]["resident_mib"])])
    return listed


def run_sizes(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    big_size = options.big_size or 10 * options.size
    sizes_mib = {"small": options.size, "big": big_size}
    chosen = {part: mib for part, mib in sizes_mib.items() if options.sizes in ("all", "growth", part)}
    found = costs(options, folder, chosen) if chosen else {}
    for part, (measure, nodes, _) in PARTS.items():
        if options.sizes in ("all", part):
            with started(options, f"{folder}/{part}", options.size, options.port, nodes) as cluster:
                found[part] = measure(cluster)
    listed = bars(found)
    say(f"{bar_table(listed)}\n\n{verdicts('must', listed)}")
    settings = {"size_mib": options.size, "big_size_mib": big_size, "value": options.value, "memory_mib": MEMORY_MIB}
    report = {"machine": machine, "settings": settings, **found, "bars": listed}
    return outputs.write({options.json: json.dumps(report, indent=1)})
