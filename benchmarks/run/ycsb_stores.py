"""The stores of ./dev bench --ycsb, each set up for nodes with little memory."""

import argparse
import contextlib
import json
import re
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple, Optional

import compactions
from cgroups import MemoryLimits
from cold import install_kvrocks
from processes import Failure, disk_bytes, run
from servers import FILL, LOAD, Etcd, Kvrocks, Redis, Torc, redis_name

MEMORY_MIB = 256  # The least `memory` that torc takes.
# etcd keeps an index of all keys and revisions on its heap, which Go lets grow to twice its live size.
# With half of this room, the kernel kills a member of etcd 3.4.
ETCD_INDEX_BYTES_PER_KEY = 800
# etcd keeps so many entries of its log in memory. The default of 100,000 would alone fill the limit.
ETCD_SNAPSHOT_COUNT = 10000
KVROCKS_CACHE_MIB, KVROCKS_WRITE_BUFFER_MIB = 48, 16
LOAD_SECONDS_MAX = 86400


class Setup(NamedTuple):
    options: argparse.Namespace
    folder: str
    memory: MemoryLimits
    stack: contextlib.ExitStack  # Stops the servers.

    def client(self, backend: str, *ports: int) -> list[str]:
        return [LOAD, "--backend", backend, "--ports", ",".join(map(str, ports)),
                "--keys", str(self.options.keys), "--value", str(self.options.value)]

    def join(self, nodes: list[int]) -> None:
        for number, pid in enumerate(nodes):
            self.memory.join(number, pid)


class Loaded(NamedTuple):
    """A running store that has all records."""

    name: str
    copies: int
    client: list[str]
    pids: list[int]
    memory_mib: Optional[int]  # The limit of each node.
    data_size: int  # The files of all copies, without logs that no read needs.
    compactions: Callable[[], int]  # Returns the total of all nodes.


def fill(client: list[str], *more: str) -> None:
    if errors := json.loads(run([*client, *FILL, *more], LOAD_SECONDS_MAX))["errors"]:
        raise Failure(f"{errors:,} records were not stored; --keep keeps the servers' logs")


def size_of(folder: str, name: str) -> int:
    """Returns the size of all folders with that name."""
    return sum(disk_bytes(str(one)) for one in Path(folder).rglob(name))


def load_torc(setup: Setup, name: str = "torc", *settings: str) -> Loaded:
    """The router has no limit, since it caches nothing for these clients."""
    torc = Torc(setup.folder, setup.options.port)
    torc.settings = [f"memory={MEMORY_MIB}MiB", *settings]
    setup.stack.callback(torc.stop)
    torc.start()
    setup.join([one["pid"] for one in torc.processes() if one["id"].startswith("s")])
    client = setup.client("resp", torc.port)
    fill(client, "--clients", "64")
    torc.settle()
    torc.balance_leaders()
    return Loaded(name, torc.nodes, client, torc.pids(), MEMORY_MIB, size_of(setup.folder, "state"),
                  lambda: compactions.count(setup.folder))


def load_etcd(setup: Setup) -> Loaded:
    """By default etcd keeps all revisions, and never compacts."""
    etcd = Etcd(setup.folder, setup.options.port)
    etcd.flags = ["--snapshot-count", str(ETCD_SNAPSHOT_COUNT)]
    setup.stack.callback(etcd.stop)
    etcd.start()
    setup.join(etcd.pids())
    fill(setup.client("etcd", etcd.leader() or etcd.port), "--clients", "64")
    memory_mib = MEMORY_MIB + (ETCD_INDEX_BYTES_PER_KEY * setup.options.keys >> 20)
    return Loaded("etcd", etcd.size, setup.client("etcd", etcd.leader() or etcd.port), etcd.pids(), memory_mib,
                  size_of(setup.folder, "snap"), lambda: 0)


def load_kvrocks(setup: Setup) -> Optional[Loaded]:
    """Kvrocks gets its records without syncs, which would take minutes, and then restarts with them."""
    program = install_kvrocks(setup.options.dir)
    if program is None:
        return None
    kvrocks, client = Kvrocks(program, setup.folder, setup.options.port), setup.client("resp", setup.options.port)
    setup.stack.callback(kvrocks.kill)

    def start(syncs: str) -> int:
        kvrocks.start({}, KVROCKS_CACHE_MIB, KVROCKS_WRITE_BUFFER_MIB, f"--{Kvrocks.SYNC}", syncs)
        assert kvrocks.server is not None
        setup.join([kvrocks.server.pid])
        return kvrocks.server.pid

    start("no")
    fill(client)
    kvrocks.stop()
    pid = start("yes")
    kvrocks.check_syncing()
    kvrocks.settle()
    name = " ".join(["Kvrocks", *re.findall(r"\d+\.[\d.]+", run([program, "--version"]))[:1]])
    return Loaded(name, 1, client, [pid], MEMORY_MIB, size_of(setup.folder, "db") - size_of(setup.folder, "archive"),
                  lambda: compactions.count(setup.folder))


def load_redis(setup: Setup) -> Loaded:
    """All records must fit into memory, so there is no limit. A rewrite of the append-only file is its compaction."""
    redis = Redis(setup.folder, setup.options.port)
    setup.stack.callback(redis.stop)
    redis.start()
    client = setup.client("redis-cluster", *redis.ports())
    fill(client, "--clients", "64")
    redis.wait_until_idle()

    def rewrites() -> int:
        infos = "".join(redis.ask(i, "info", "persistence") for i in range(redis.size))
        return sum(map(int, re.findall(r"^aof_rewrites:(\d+)", infos, re.M)))

    return Loaded(f"{redis_name()} Cluster", 1 + redis.replicas, [*client, "--wait"], redis.pids(), None,
                  size_of(setup.folder, "appendonlydir"), rewrites)


STORES: dict[str, Callable[[Setup], Optional[Loaded]]] = {
    "torc": load_torc, "etcd": load_etcd, "kvrocks": load_kvrocks, "redis": load_redis,
    "torc-4k": lambda setup: load_torc(setup, "torc with blocks of 4 KiB", "state.block_size=4KiB")}
DEFAULT_STORES = ("torc", "etcd", "kvrocks", "redis")
