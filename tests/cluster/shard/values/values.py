#!/usr/bin/python3
"""Values of 2 to 100 KB on a real node: hot GETs ask RocksDB nothing, and no cached piece is ever stale."""

import random
import time

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import admin_json, create, do

SIZES = (2047, 2048, 4096, 16400, 65536, 100000)
KEYS, ROUNDS = 36, 30
COUNTERS_SECONDS = 1.2  # A node renews its counters once per second.


def write(torc, seed):
    values = {f"key:{i}": random.Random(seed + i).randbytes(SIZES[i % len(SIZES)] // 2 + 1).hex() for i in range(KEYS)}
    values = {key: value[:SIZES[i % len(SIZES)]] for i, (key, value) in enumerate(values.items())}
    do(torc, (["SET", key, value] for key, value in values.items()))
    return values


def check(torc, values):
    assert torc.all(*(["GET", key] for key in values)) == list(values.values())


def change(torc):
    values = write(torc, seed=100)
    for key in list(values)[::2]:
        do(torc, [["APPEND", key, "tail"], ["SETRANGE", key, 1, "xy"]])
        values[key] = values[key][0] + "xy" + values[key][3:] + "tail"
    return values


def gets(cluster):
    time.sleep(COUNTERS_SECONDS)
    return sum(node["state_gets"] for node in cluster.status()["nodes"])


def move_all(cluster, emptied):
    cluster.admin("rebalance", *(f"--weight={shard}=0" for shard in emptied), "--yes", expect=0)


def hot_values(cluster):
    cluster.settings["memory"] = "512MiB"
    torc, backup = create(cluster), cluster.dir / "backup"
    first = write(torc, seed=0)
    admin_json(cluster, "backup", backup)
    check(torc, first)
    before = gets(cluster)
    for _ in range(ROUNDS):
        check(torc, first)
    # Without cached pieces there would be 2 gets for each GET. The node's own work makes a few.
    assert gets(cluster) - before < KEYS * ROUNDS / 4

    check(torc, change(torc))
    assert torc("FLUSHALL") == "OK"
    assert torc("GET", "key:2") is None
    admin_json(cluster, "restore", backup, "--yes")
    check(torc, first)

    # The client writes 24 MB of SETs and GETs before it reads a reply.
    value = first["key:5"]
    pipeline = [command for i in range(240) for command in (["SET", f"deep:{i}", value], ["GET", f"deep:{i}"])]
    assert torc.all(*pipeline) == 240 * ["OK", value]
    cluster.admin("verify", expect=0)


def moves(cluster):
    """Keys come back to a shard that has had their older pieces in the cache."""
    cluster.settings["memory"] = "512MiB"
    torc = create(cluster)
    check(torc, write(torc, seed=0))
    move_all(cluster, [1])
    values = change(torc)
    check(torc, values)
    move_all(cluster, [2, 3])
    check(torc, values)
    cluster.admin("verify", expect=0)


run(hot_values, moves)
