#!/usr/bin/python3 -B
"""`replica balance` and `leader balance` by size and load, with real nodes (docs/run/sizing.md)."""

import json
import subprocess

from tests.cluster.lib.processes import ADMIN, Cluster, run
from tests.cluster.lib.waiting import wait_until

SHARDS = 8
KIB, GIB = 1 << 10, 1 << 30


class Weighed(Cluster):
    """Each node is on a host of its own, with a disk of 10 GiB."""

    def __init__(self):
        super().__init__()
        self.preload("small_disk")
        self.settings = {"memory": "256MiB", "leader_balance": False, "slow_handover": False}
        self.router_settings = {"memory": "256MiB"}

    def start(self, node, place, stderr=None):
        self.settings["host"] = f"machine{node}"
        self.set_free(node, 10 * GIB)
        super().start(node, place, stderr)

    def set_free(self, node, size):
        (self.dir / "free").write_text(str(size))
        (self.dir / "free").rename(self.dir / f"data{node}.free")

    def json(self, *words):
        words = [ADMIN, *map(str, words), "--json", "--nodes", ",".join(self.addresses())]
        return json.loads(subprocess.check_output(words))

    def says(self, expect, *words):
        return self.admin(*words, expect=expect)[1]

    def rows(self):
        return [row for row in self.json("replica", "list")["replicas"] if row["group"] != 0]

    def leaders(self):
        return {row["group"]: row["node"] for row in self.rows() if row["role"] == "leader"}

    def key_of_each_shard(self):
        keys, number = {}, 0
        while len(keys) < SHARDS:
            # During an election the command names the shard all the same, but exits with 1.
            keys.setdefault(json.loads(self.says(None, "key", f"k{number}", "--json"))["group"], f"k{number}")
            number += 1
        return keys


def replicas_follow_the_disks(cluster, keys):
    """Other files take most of node 4's disk."""
    def plan():
        return cluster.json("replica", "balance", "--by", "size", "--dry-run")

    assert "nearly empty" in cluster.says(0, "replica", "balance", "--by", "size", "--dry-run")
    assert "size, load or vnodes" in cluster.says(2, "replica", "balance", "--by", "bytes")
    client = cluster.client()
    for key in keys.values():
        for part in range(12):
            client.set(f"{{{key}}}{part}", b"x" * 100 * KIB)
    cluster.set_free(4, 5 * GIB)
    wait_until(lambda: plan()["nodes"][3]["share"] < plan()["nodes"][0]["share"] / 2, "node 4 reports its disk")
    assert cluster.json("replica", "balance", "--dry-run")["by"] == "vnodes"
    done = cluster.json("replica", "balance", "--by", "size", "--yes")
    assert done["done"] and done["by"] == "size" and {move["from"] for move in done["moves"]} == {4}, done
    assert sorted(sum(row["node"] == node for row in cluster.rows()) for node in range(1, 5)) == [3, 7, 7, 7]
    assert abs(done["bytes"] / (len(done["moves"]) * 1200 * KIB) - 1) < 0.1, done
    assert not plan()["moves"]
    assert client.mget([f"{{{key}}}11" for key in keys.values()]) == [b"x" * 100 * KIB] * SHARDS


def leaders_follow_the_reads(cluster, keys):
    """Node 1 leads three shards that get all reads. An election may disturb a try."""
    busy = [row["group"] for row in cluster.rows() if row["node"] == 1][:3]
    for shard in busy:
        cluster.client().set(f"{{{keys[shard]}}}0", b"x" * 100 * KIB)

    def is_spread():
        for shard in busy:
            cluster.admin("leader", "transfer", shard, 1)
        reads = cluster.client().pipeline(transaction=False)
        for _ in range(100):
            for shard in busy:
                reads.get(f"{{{keys[shard]}}}0")
        reads.execute()
        code, text = cluster.admin("leader", "balance", "--by", "load", "--json")
        leaders = cluster.leaders()
        return code == 0 and '"by":"load"' in text and len({leaders.get(shard, 1) for shard in busy}) == 3

    wait_until(is_spread, "each busy shard has a leader of its own")
    assert "would get another leader" in cluster.says(0, "leader", "balance", "--by", "size", "--dry-run")


def nodes_are_weighed(cluster):
    cluster.create(count=4, shards=SHARDS)
    wait_until(cluster.is_healthy, "all replicas run")
    keys = cluster.key_of_each_shard()
    leaders_follow_the_reads(cluster, keys)
    replicas_follow_the_disks(cluster, keys)


def a_repair_minds_the_disks(cluster):
    """Node 5 is not full, but has no room beyond its reserve. By numbers it would get some of node 2's replicas."""
    def count_on(node):
        return sum(row["node"] == node for row in cluster.rows())

    cluster.settings["replace_after"] = "10s"
    cluster.create(count=5, shards=SHARDS)
    cluster.set_free(5, 19 * GIB // 10)
    wait_until(cluster.serves, "all shards have keys")
    before = count_on(5)
    cluster.stop(2)
    wait_until(lambda: count_on(2) == 0, "node 2 is replaced")
    assert count_on(5) == before, cluster.rows()


def a_drain_and_an_add_mind_the_disks(cluster):
    """Node 5 is not full, but has no room beyond its reserve."""
    def count_on(node):
        return sum(row["node"] == node for row in cluster.rows())

    def make_tight(node):
        cluster.set_free(node, 19 * GIB // 10)
        wait_until(lambda: free_of(node) < 2 * GIB, f"node {node} reports its disk")

    def free_of(node):
        return next(row["disk_free_bytes"] for row in cluster.json("node", "list")["nodes"] if row["node"] == node)

    cluster.create(count=5, shards=SHARDS)
    assert cluster.client().mset({f"k{number}": "v" for number in range(300)})
    make_tight(5)
    before = count_on(5)
    cluster.says(0, "node", "drain", 2, "--yes")
    assert count_on(5) == before, cluster.rows()
    make_tight(2)
    cluster.says(0, "node", "drain", 2, "--cancel")
    assert "a disk has too little room" in cluster.says(0, "node", "add", cluster.at(2), "--yes")
    assert count_on(2) == 0


run(nodes_are_weighed, a_repair_minds_the_disks, a_drain_and_an_add_mind_the_disks, kind=Weighed)
