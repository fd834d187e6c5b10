#!/usr/bin/python3
"""The bytes that writes have counted are exact, survive kill -9, and are those that a recount finds in RocksDB."""

import os

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

TENANTS, LARGEST = 60, 1_000_000


def total(cluster):
    sizes = [group["estimated_bytes"] for group in cluster.status()["groups"] if group["group"] != 0]
    return None if None in sizes or not sizes else sum(sizes)


def write_strings(client):
    """Returns their bytes. The tenants' sizes fall as 1/n, and their values are whole, in one piece, or in many."""
    pipeline, written = client.pipeline(transaction=False), 0
    for tenant in range(1, TENANTS + 1):
        size = (300, 5000, 150_000)[tenant % 3]
        for i in range(1 + LARGEST // tenant // size):
            key = f"{{tenant{tenant}}}:{i}"
            pipeline.set(key, os.urandom(size))
            written += len(key) + size
    pipeline.execute()
    return written


def write_collections(client):
    """Returns the bytes of their elements."""
    written = 0
    for tenant in range(1, TENANTS + 1):
        elements = [os.urandom(200) for _ in range(LARGEST // tenant // 200)]
        key = f"{{tenant{tenant}}}:all"
        client.rpush(key, *elements) if tenant % 2 else client.hset(key, mapping=dict(enumerate(elements)))
        written += 200 * len(elements)
    return written


def bytes_are_exact(cluster):
    cluster.settings = {"memory": "512MiB"}
    cluster.create(shards=1)
    client = cluster.client()
    client.flushall()
    wait_until(lambda: total(cluster) == 0, "the shard is empty")
    strings = write_strings(client)
    wait_until(lambda: total(cluster) == strings, "the strings are counted")
    elements = write_collections(client)
    counted = []
    wait_until(lambda: counted.append(total(cluster)) or counted[-3:] == 3 * [counted[-1] or 0], "the count rests")
    print(f"strings {strings}, elements {elements}, counted {counted[-1]}")
    assert 1 < (counted[-1] - strings) / elements < 1.25

    cluster.stop(1, 2, 3)
    for node in (1, 2, 3):
        cluster.start(node, node)
    wait_until(lambda: total(cluster) == counted[-1], "the bytes are back")
    for node in (1, 2, 3):  # In the end all replicas are from snapshots, so each has counted its rows.
        wait_until(cluster.is_healthy, "the cluster is healthy")
        wait_until(lambda: cluster.admin("replica", "replace", 1, node, "--yes")[0] == 0, "the replica is replaced")
    wait_until(lambda: total(cluster) == counted[-1], "the recount finds the same")
    wait_until(lambda: cluster.admin("verify")[0] == 0, "the replicas are equal")


run(bytes_are_exact)
