#!/usr/bin/python3 -B
"""With an index of names, SCAN and KEYS find 100 matches among 10 million keys in under half a second.

DBSIZE takes under 5 ms. All keys are under the indexed prefix, which gives the largest index. The test also prints what
a new key costs, and how long the fill and the removal take. TORC_INDEX_KEYS sets another number of keys.
"""

import json
import os
import socket
import statistics
import time
from pathlib import Path

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

KEYS = int(os.environ.get("TORC_INDEX_KEYS", 10_000_000))
MATCHES, SECONDS_MAX, CONNECTIONS, BATCH, NODES = 100, 0.5, 4, 500, (1, 2, 3)
DBSIZE_SECONDS_MAX, DBSIZE_CALLS = 0.005, 101
TENANTS, SAMPLE = KEYS // MATCHES, KEYS // 10
SET = b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$32\r\n%32s\r\n"


def name(number):
    return b"tenant:%d:%d" % (number % TENANTS, number // TENANTS)


def write(cluster, first, count):
    """Keeps a batch of SETs under way on each connection. redis-py would take longer than the cluster."""
    links = [socket.create_connection((f"{cluster.net}.200", cluster.port), 120) for _ in range(CONNECTIONS)]
    replies, owed = [link.makefile("rb") for link in links], [0] * CONNECTIONS
    numbers = range(first, first + count)
    for turn in range(count // BATCH + 1 + CONNECTIONS):
        at = turn % CONNECTIONS
        got = replies[at].read(5 * owed[at])
        assert got == b"+OK\r\n" * owed[at], got.replace(b"+OK\r\n", b"")[:200]
        keys = [name(i) for i in numbers[turn * BATCH:(turn + 1) * BATCH]]
        links[at].sendall(b"".join(SET % (len(key), key, key) for key in keys))
        owed[at] = len(keys)
    for link in links:
        link.close()


def used(cluster):
    """Returns the CPU seconds of the mean node, and the bytes that it has written to files."""
    folders = [Path(f"/proc/{cluster.running[node].pid}") for node in NODES]
    ticks = sum(sum(map(int, (folder / "stat").read_text().rpartition(")")[2].split()[11:13])) for folder in folders)
    written = sum(int((folder / "io").read_text().split()[3]) for folder in folders)
    return ticks / os.sysconf("SC_CLK_TCK") / len(NODES), written / len(NODES)


def measure(cluster, what, count, work):
    before, began = used(cluster), time.monotonic()
    work()
    seconds, after = time.monotonic() - began, used(cluster)
    cpu_s, size = ((now - then) / count for now, then in zip(after, before))
    print(f"{what}: {seconds:.1f} s. For each of {count:,} keys, a node has used {cpu_s * 1e6:.1f} us of CPU, "
          f"and written {size:.0f} bytes", flush=True)


def time_listing(what, tenants, listing):
    """Each listing has another tenant, so it finds no rows of an earlier one in a cache. Returns the median."""
    times = []
    for tenant in tenants:
        began = time.monotonic()
        found = listing(f"tenant:{tenant}:*")
        times.append(time.monotonic() - began)
        assert sorted(found) == sorted(name(tenant + i * TENANTS) for i in range(MATCHES)), (what, tenant, len(found))
    print(f"{what}:", ", ".join(f"{seconds * 1000:.0f}" for seconds in times), "ms", flush=True)
    return statistics.median(times)


def time_dbsize(client):
    times = []
    for _ in range(DBSIZE_CALLS):
        began = time.monotonic()
        assert client.dbsize() >= KEYS
        times.append(time.monotonic() - began)
    median = statistics.median(times)
    print(f"DBSIZE: {median * 1000:.1f} ms in the median, and at most {max(times) * 1000:.1f}", flush=True)
    return median


def an_index_finds_few_keys_among_many(cluster):
    cluster.create()
    client = redis.Redis(f"{cluster.net}.200", cluster.port, socket_timeout=600)  # One KEYS reads all keys.
    listings = {"KEYS": client.keys, "SCAN": lambda pattern: list(client.scan_iter(pattern)),
                "SCAN COUNT 1000": lambda pattern: list(client.scan_iter(pattern, count=1000))}
    write(cluster, 0, KEYS - 2 * SAMPLE)
    measure(cluster, "new keys without an index", SAMPLE, lambda: write(cluster, KEYS - 2 * SAMPLE, SAMPLE))
    began = time.monotonic()
    assert client.keys("tenant:none:*") == []
    print(f"KEYS without an index: {(time.monotonic() - began) * 1000:.0f} ms", flush=True)
    measure(cluster, "the fill", KEYS - SAMPLE, lambda: cluster.admin("index", "add", "tenant:", expect=0))
    measure(cluster, "new keys with an index", SAMPLE, lambda: write(cluster, KEYS - SAMPLE, SAMPLE))

    def rows():
        return json.loads(cluster.admin("index", "list", "--json")[1])["index_rows"]

    wait_until(lambda: rows() == KEYS, "each key has its row")
    tenants = iter(range(0, TENANTS, TENANTS // 16))
    medians = {what: time_listing(what, [next(tenants) for _ in range(5)], listing)
               for what, listing in listings.items()}
    dbsize_seconds = time_dbsize(client)
    cluster.admin("index", "remove", "--yes", "tenant:", expect=0)
    measure(cluster, "the removal", KEYS, lambda: wait_until(lambda: rows() == 0, "the rows are gone", 1200, 1))
    assert max(medians.values()) < SECONDS_MAX, medians
    assert dbsize_seconds < DBSIZE_SECONDS_MAX, dbsize_seconds


if __name__ == "__main__":
    processes.run(an_index_finds_few_keys_among_many)
