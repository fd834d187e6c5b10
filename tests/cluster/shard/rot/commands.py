#!/usr/bin/python3 -B
"""Commands of an operator meet a node with a damaged state."""

import os
import time

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

VALUES = {f"value{i}": os.urandom(20000) for i in range(100)}


def fill(cluster, node):
    """Writes the values, and returns the node's largest table file once flushes and compactions have ended."""
    client = cluster.client()
    for key, value in VALUES.items():
        client.set(key, value)
    seen = {}

    def is_settled():
        try:
            sizes = {path: path.stat().st_size for path in (cluster.dir / f"data{node}/state").glob("*.sst")}
        except FileNotFoundError:
            return False
        if sizes != seen.get("sizes"):
            seen.update(sizes=sizes, since=time.monotonic())
        return max(sizes.values(), default=0) > 500000 and time.monotonic() - seen["since"] > 1

    wait_until(is_settled, f"node {node} has flushed")
    return max(seen["sizes"], key=seen["sizes"].get)


def wait_rebuilt(cluster, node, times):
    wait_until(lambda: cluster.log(node).count("event=rebuild_begins") == times, f"node {node} is emptied")
    wait_until(cluster.is_healthy, f"node {node} is rebuilt")


def replace_meets_damage(cluster, leader):
    """The leader would meet the damage while it sends the snapshot, with only one other voter left."""
    with open(fill(cluster, leader), "r+b") as file:
        middle = file.seek(0, os.SEEK_END) // 2
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, middle)[0] ^ 1]), middle)
    replace = ("replica", "replace", 1, leader % 3 + 1, "--yes")
    said = cluster.admin(*replace, expect=1)[1]
    assert "nothing was changed" in said and f"node {leader} has found that its state is damaged" in said, said
    wait_rebuilt(cluster, leader, 1)
    cluster.admin(*replace, expect=0)


def peers_have_moved(cluster, damaged):
    """The damaged node starts with the old addresses of both peers in its file."""
    peers = [node for node in (1, 2, 3) if node != damaged]
    file = fill(cluster, damaged)
    cluster.stop(1, 2, 3)
    file.unlink()
    before = cluster.log(damaged).count("state=refused")
    cluster.start(damaged, damaged)
    for node in peers:
        cluster.start(node, 10 + node)
    wait_until(lambda: cluster.log(damaged).count("state=refused") > before, "the node has found the damage")
    for node in peers:
        cluster.admin("node", "address", node, cluster.at(10 + node), "--yes", expect=0)
    wait_rebuilt(cluster, damaged, 2)


def damage_twice(cluster):
    cluster.settings = {"flush_bytes": "1MiB", "state.free_size_min": "64MiB", "scrub_interval": "0s",
                        "replace_after": "1s"}
    cluster.create(shards=1)
    leader = cluster.leader_of(1)
    replace_meets_damage(cluster, leader)
    peers_have_moved(cluster, leader)
    wait_until(cluster.serves, "the router finds the nodes")
    assert cluster.client().mget(list(VALUES)) == list(VALUES.values())


run(damage_twice)
