#!/usr/bin/python3 -B
"""FLUSHDB and DBSIZE with real nodes: beside transactions and moves, and in a backup, a history and its feed."""

import json
import re
import subprocess
import threading
import time

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

OLD_KEYS = 40_000
ROUNDS = 10


def client_of(cluster, database):
    return redis.Redis(host=f"{cluster.net}.200", port=cluster.port, db=database, socket_timeout=60)


def fill(client, prefix, count):
    for first in range(0, count, 1000):
        client.mset({f"{prefix}:{i}": "v" for i in range(first, min(first + 1000, count))})


def takes_effect_at_one_instant(cluster):
    """Each MSET has keys in all shards, so a flush that took them step by step would tear one.
    The flushes follow each other without a pause, and must not starve the MSETs and MGETs."""
    cluster.create()
    keys, stops, torn = [f"family:{i}" for i in range(24)], threading.Event(), []
    rounds, flushes = [0] * 3, 0

    def write_and_read(number):
        client = client_of(cluster, 1)
        while not stops.is_set():
            client.mset(dict.fromkeys(keys, time.monotonic_ns()))
            for _ in range(3):
                values = client.mget(keys)
                torn.extend([values] if len(set(values)) > 1 else [])
            rounds[number] += 1

    client, other = client_of(cluster, 1), client_of(cluster, 0)
    other.flushall()
    fill(other, "other", 2000)
    threads = [threading.Thread(target=write_and_read, args=[number]) for number in range(3)]
    for thread in threads:
        thread.start()
    try:
        while flushes < 40 or min(rounds) < ROUNDS:
            client.set("before", 1)
            assert client.flushdb() and client.get("before") is None
            flushes += 1
            assert all(thread.is_alive() for thread in threads)
    finally:
        stops.set()
        for thread in threads:
            thread.join()
    assert not torn, torn[0]
    assert other.dbsize() == 2000
    other.set("short", 1, px=30)
    wait_until(lambda: other.get("short") is None, "the key expires")
    assert other.dbsize() == 2000


def takes_hashes_whose_fields_expire(cluster):
    """The removal of a field gives its hash a new version. That must not save the hash from a prepared flush."""
    cluster.create(count=1)
    client = client_of(cluster, 0)
    for _ in range(12):
        pipeline = client.pipeline(transaction=False)
        for hash_number in range(12):
            pipeline.hset(f"hash:{hash_number}", "lasting", 1)
            for field in range(50):
                pipeline.execute_command("HSETEX", f"hash:{hash_number}", "PX", 1 + 8 * field, "FIELDS", 1, field, 1)
        pipeline.execute()
        assert client.flushall() and client.keys() == []


def takes_turns_with_moves(cluster):
    """One of many small vnodes is always between two owners, and a flush and a swap need all vnodes.
    With a fast disk all moves end within a second, so slow syncs make them outlast any stall of this test."""
    cluster.preload("slow_disk")
    cluster.env.update(TORC_TEST_DIR=str(cluster.dir / "disks"), TORC_TEST_SYNC_US="10000")
    cluster.create()
    client = client_of(cluster, 0)
    fill(client, "old", 2000)

    def vnodes_left():
        return json.loads(tool("move", "list", "--json", "--nodes", cluster.addresses()[0]))["left"]

    (cluster.dir / "disks.slow").touch()
    cluster.admin("rebalance", "--weight", "1=0", "--weight", "2=0", "--throttle", "off", "--detach", "--yes", expect=0)
    ordered = vnodes_left()
    wait_until(lambda: vnodes_left() < ordered, "the first vnodes have moved")
    for _ in range(5):  # Any single try may be lucky, and find all vnodes at rest.
        assert client.flushall() and client.dbsize() == 0
        client.set("swapped", 1)
        assert client.swapdb(0, 1) and client.get("swapped") is None
    left = vnodes_left()
    assert left > 0, "the flush or the swap has waited until the moves had ended"
    wait_until(lambda: client.flushdb() and vnodes_left() < left, "the moves go on between further flushes", pause_s=0)
    assert client_of(cluster, 1).keys() == [b"swapped"]


def tool(*words):
    return subprocess.run([processes.ADMIN, *map(str, words)], check=True, capture_output=True).stdout


def newest_point(archive):
    done = subprocess.run([processes.ADMIN, "history", "list", archive, "--json"], capture_output=True)
    return json.loads(done.stdout).get("newest") or {"point": 0, "time_ms": 0}


def await_point(archive):
    began_ms = time.time() * 1000
    wait_until(lambda: newest_point(archive)["time_ms"] > began_ms, "a new point is complete")
    return newest_point(archive)["point"]


def replay(lines, heeds_flush):
    """Returns the keys that a program has at each `end`, and the number of `flush` events."""
    points, ends, flushes = {}, {}, 0
    for event in map(json.loads, lines):
        if event["event"] == "set":
            points[event["key"]] = event["point"]
        elif event["event"] == "delete":
            points.pop(event["key"], None)
        elif event["event"] == "flush" and heeds_flush:
            flushes += 1
            points = {key: point for key, point in points.items() if point == event["point"]}
        elif event["event"] == "end":
            ends[event["point"]] = set(points)
    return ends, flushes


def copies_lack_flushed_keys(cluster):
    """All old keys share a vnode, and the leader purges those step by step. So the copies meet flushed rows."""
    cluster.create()
    client, archive = cluster.client(), cluster.dir / "archive"
    client.delete(*client.keys())
    with open(cluster.dir / "recorder.log", "ab") as log:
        words = [processes.ADMIN, "history", "record", archive, "--every", "200ms", "--nodes", cluster.addresses()[0]]
        cluster.running["recorder"] = subprocess.Popen(words, stderr=log)
    first = await_point(archive)
    fill(client, "{old}", OLD_KEYS)
    filled = await_point(archive)
    client.set("{old}:late", "v")
    client.flushall()
    client.set("{old}:7", "new")
    assert (client.dbsize(), client.keys()) == (1, [b"{old}:7"])
    cluster.admin("backup", cluster.dir / "backup", expect=0)
    flushed = await_point(archive)

    def feed():
        return tool("history", "feed", archive, "--after", first).splitlines()

    wait_until(lambda: len(list(replay(feed(), False)[0].values())[-1]) == 1, "the feed deletes each key")
    ends, flushes = replay(feed(), True)
    assert flushes == 1 and len(ends[filled]) == OLD_KEYS
    assert all(len(keys) <= 1 or len(keys) >= OLD_KEYS for point, keys in ends.items() if point > filled)
    cluster.admin("verify", expect=0)
    advised = int(re.search(rb"--point (\d+) --missing", tool("history", "list", archive))[1])
    assert len(ends[advised]) >= OLD_KEYS > len(ends[advised + 1])

    lost = [point for point, keys in ends.items() if filled < point <= flushed and keys == {"{old}:7"}]
    for source in [cluster.dir / "backup"], [archive, "--point", lost[0]]:
        client.flushdb()
        cluster.admin("restore", *source, "--missing", "--yes", expect=0)
        assert (client.keys(), client.get("{old}:7")) == ([b"{old}:7"], b"new")


if __name__ == "__main__":
    processes.run(takes_effect_at_one_instant, takes_hashes_whose_fields_expire, takes_turns_with_moves,
                  *processes.if_long(copies_lack_flushed_keys))
