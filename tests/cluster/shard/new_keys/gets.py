#!/usr/bin/python3
"""Counts the gets of RocksDB that new keys cost on three nodes: in a first load, a restore and, with --long, an import.

TORC_SCALE multiplies the number of keys.
"""

import os
import time

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import LATER, Server, admin_json, create, do
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Cluster, scrape

SCALE = float(os.environ.get("TORC_SCALE", 1))
GETS_MAX = 0.1
COUNTERS_SECONDS = 1.2  # A node renews these counters once per second.


def pairs(count, first=lambda i: f"field{i}"):
    return [word for i in range(count) for word in (first(i), f"{i:060}")]


# Each kind: how many commands, and the command for a name.
KINDS = {
    "string": (8000, lambda key: ["SET", key, 100 * "v"]),
    "expiring": (4000, lambda key: ["SET", key, 100 * "v", "PXAT", LATER]),
    "large": (60, lambda key: ["SET", key, 100000 * "v", "PXAT", LATER]),
    "small hash": (500, lambda key: ["HSET", key, *pairs(5)]),
    "paged hash": (40, lambda key: ["HSET", key, *pairs(400)]),
    "paged sorted set": (40, lambda key: ["ZADD", key, *pairs(400, str)]),
    "paged list": (40, lambda key: ["RPUSH", key, *pairs(400)]),
    "stream": (200, lambda key: ["XADD", key, "1-1", "f", "v"]),
    "MSET": (5, lambda key: ["MSET", *pairs(200, lambda i: f"{key}:{i}")]),
}


def fill(server):
    for kind, (count, command) in KINDS.items():
        keys = [f"{kind}:{i}" for i in range(int(count * SCALE))]
        for first in range(0, len(keys), 500):
            do(server, map(command, keys[first:first + 500]))


def counted(cluster):
    time.sleep(COUNTERS_SECONDS)
    nodes = cluster.status()["nodes"]
    return {name: sum(node[name] for node in nodes) for name in ("state_gets", "filter_absent")}


def measure(cluster, torc, what, load):
    before = counted(cluster)
    load()
    keys = torc("DBSIZE")
    assert keys >= 13000 * SCALE
    # Each replica looks for the old row of each key. So the counters of a node that lags are not read too early.
    after = {}

    def all_have_looked():
        after.update(counted(cluster))
        return sum(after.values()) - sum(before.values()) >= 3 * keys

    wait_until(all_have_looked, "all replicas have applied the keys")
    gets, absent = (after[name] - before[name] for name in ("state_gets", "filter_absent"))
    print(f"{what}: {keys} keys, {gets / keys:.4f} gets and {absent / keys:.1f} answers of the filter for each")
    assert gets <= GETS_MAX * keys


def flush(cluster, torc):
    """Until the flushed rows are removed, their keys are not new, and the removal has gets of its own."""
    assert torc("FLUSHALL") == "OK"
    wait_until(lambda: not any(scrape(cluster.http(node))[f'torc_state_rows{{kind="{kind}"}}']
                               for node in cluster.places for kind in ("keys", "pages", "expiries")),
               "the flushed rows are removed")


def new_keys(cluster):
    # After an election a load repeats its last writes, whose keys are then no longer new.
    cluster.settings.update({"memory": "512MiB", "election_timeout_ms": 3000})
    cluster.router_settings.update({"silence_timeout_ms": 3000, "request_timeout_ms": 30000})
    torc, backup = create(cluster, count=3), cluster.dir / "backup"
    cluster.stop(3)  # A node that starts without keys covers all vnodes too.
    cluster.start(3, 3)
    wait_until(cluster.is_healthy, "the node is back")
    measure(cluster, torc, "first load", lambda: fill(torc))
    admin_json(cluster, "backup", backup)

    # The same keys come again, which the filters have seen.
    flush(cluster, torc)
    measure(cluster, torc, "restore", lambda: admin_json(cluster, "restore", backup, "--yes"))

    if "TORC_TEST_LONG" in os.environ:  # An import writes its keys as a restore does.
        source = Server(cluster, 201)
        fill(source)
        file = source.save()
        flush(cluster, torc)
        measure(cluster, torc, "import", lambda: admin_json(cluster, "import", file, "--yes"))
    cluster.admin("verify", expect=0)


run(new_keys, kind=Cluster)
