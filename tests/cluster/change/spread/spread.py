#!/usr/bin/python3 -B
"""The rule for hosts and zones, with six real nodes (docs/run/sizing.md)."""

import json
import signal
import subprocess
from collections import Counter

from tests.cluster.lib.processes import ADMIN, Cluster, run
from tests.cluster.lib.waiting import wait_until


class Labelled(Cluster):
    def __init__(self):
        super().__init__()
        self.hosts, self.zones = dict(zip(range(1, 7), "aabbcc")), {}

    def start(self, node, place, stderr=None):
        self.settings.update(host=self.hosts[node], zone=self.zones.get(node, ""))
        super().start(node, place, stderr)

    def says(self, expect, *words):
        return self.admin(*words, expect=expect)[1]

    def json(self, *words):
        words = [ADMIN, *map(str, words), "--json", "--nodes", ",".join(self.addresses())]
        return json.loads(subprocess.check_output(words))

    def column(self, field):
        return {node["node"]: node[field] for node in self.json("node", "list")["nodes"]}

    def replicas(self):
        return {row["replica"]: (row["group"], row["node"]) for row in self.json("replica", "list")["replicas"]}

    def is_apart(self):
        return max(Counter((group, self.hosts[node]) for group, node in self.replicas().values()).values()) == 1

    def shard_leaders(self):
        rows = self.json("replica", "list")["replicas"]
        return sorted(row["node"] for row in rows if row["role"] == "leader" and row["group"] != 0)

    def create_six(self, shards):
        self.create(count=6, shards=shards)
        assert self.client().mset({f"kept{i}": i for i in range(50)})

    def check_keys(self):
        wait_until(self.serves, "all shards serve")
        assert self.client().mget([f"kept{i}" for i in range(50)]) == [b"%d" % i for i in range(50)]


def labels_change(cluster):
    """A cluster from one host is spread over three, and then gets zones."""
    hosts, cluster.hosts = cluster.hosts, dict.fromkeys(cluster.hosts, "one")
    cluster.create_six(shards=3)
    before = cluster.replicas()
    cluster.stop(*hosts)
    cluster.hosts, cluster.zones = hosts, {1: "x"}
    for node in hosts:
        cluster.start(node, node)
    wait_until(cluster.serves, "all shards serve")
    wait_until(lambda: cluster.column("host") == hosts, "the nodes report their hosts")
    plan = {}

    def plan_uses_all_nodes():
        plan.update(cluster.json("replica", "balance", "--dry-run"))
        return all(node["share"] > 0 for node in plan["nodes"])

    wait_until(plan_uses_all_nodes, "every node answers the planner in time")
    assert plan["violations"] == 4 and not plan["done"], plan
    assert "--yes" in cluster.says(1, "replica", "balance")
    assert cluster.replicas() == before and not cluster.is_apart()
    done = cluster.json("replica", "balance", "--yes")
    assert done["done"] and done["violations"] == 0 and done["moves"] == plan["moves"], done
    assert cluster.is_apart() and set(cluster.column("replicas").values()) == {2}
    assert "No replica is to move" in cluster.says(0, "replica", "balance")

    assert "setting zone of node 1" in cluster.says(1, "node", "zone", 1, "y")
    assert "letters, digits" in cluster.says(2, "node", "zone", 2, "a b")
    assert "--none" in cluster.says(2, "node", "zone", 2)
    assert "another node of its host a" in cluster.says(0, "node", "zone", 2, "y")
    assert "node 3 has no zone" in cluster.says(0, "node", "zone", 2, "x")
    for node, zone in zip(range(3, 7), "yyzz"):
        said = cluster.says(0, "node", "zone", node, zone)
    assert "do not count" not in said and "".join(cluster.column("zone").values()) == "xxyyzz"
    assert "zones would no longer count" in cluster.says(1, "node", "zone", 3, "--none")
    assert "no node is in this zone" in cluster.says(1, "leader", "prefer", "w")
    cluster.says(0, "leader", "prefer", "y")
    assert set(cluster.shard_leaders()) == {3, 4}
    cluster.says(0, "leader", "prefer", "--none")
    assert len(set(cluster.shard_leaders())) == 3

    on_a, on_b, _ = sorted(node for group, node in cluster.replicas().values() if group == 1)
    crowding = ["replica", "replace", 1, on_b, "--to", 3 - on_a, "--yes"]
    assert "--force" in cluster.says(1, *crowding)
    assert "warning: Shard" in cluster.says(0, *crowding, "--force")
    assert not cluster.is_apart()
    assert "too few" not in cluster.says(0, "node", "drain", 5, "--yes")
    assert "2 of its 3 replicas on one host, instead of 1" in cluster.says(1, "node", "drain", 6)
    cluster.check_keys()


def a_machine_is_replaced(cluster):
    """Repair gives the first new node all replicas of the dead machine. The second one still gets its share."""
    # With a shorter time, one node may count as dead before the other one counts as silent.
    cluster.settings["replace_after"] = "7s"
    cluster.create_six(shards=5)
    assert cluster.is_apart() and set(cluster.column("replicas").values()) == {3}
    before = cluster.replicas()
    cluster.stop(1, 2)
    cluster.wait_problem("replacement_blocked", 2)
    assert "on one host or in one zone" in cluster.admin("status")[1]
    assert cluster.replicas() == before
    assert "--force" in cluster.says(1, "shard", "add", "--yes")
    assert "warning: That is too many" in cluster.says(1, "shard", "add", "--force")
    members = cluster.addresses()
    cluster.hosts.update({7: "d", 8: "d"})
    for old, new in ((1, 7), (2, 8)):
        cluster.start(new, new)
        cluster.admin("node", "replace", old, "--with", cluster.at(new), "--yes", nodes=members, expect=0)
        wait_until(lambda: cluster.column("replicas").get(2, 0) == 0, "node 2 has no replicas")
    assert cluster.column("replicas") == dict.fromkeys(range(3, 9), 3)
    cluster.says(0, "shard", "add", "--count", 2, "--yes")
    assert cluster.is_apart()
    cluster.check_keys()


def a_host_returns_node_by_node(cluster):
    cluster.settings["replace_after"] = "10s"
    cluster.create_six(shards=3)
    before = cluster.replicas()

    def count_logged(event):
        return sum(cluster.log(node).count(event) for node in range(3, 7))

    for node in (1, 2):
        cluster.running[node].send_signal(signal.SIGSTOP)
    wait_until(lambda: count_logged("replacement_blocked") > 0, "repair waits")
    cluster.wait_problem("replacement_blocked", 1)
    cluster.wait_problem("replacement_blocked", 2)
    cluster.running[1].send_signal(signal.SIGCONT)
    wait_until(lambda: count_logged("replacement_unblocked") > 0, "the planner hears node 1")
    cluster.running[2].send_signal(signal.SIGCONT)
    wait_until(cluster.is_healthy, "the cluster is healthy")
    assert cluster.replicas() == before


def a_preferred_zone_fails(cluster):
    cluster.zones = dict(zip(range(1, 7), "xxyyzz"))
    cluster.create_six(shards=4)
    cluster.says(0, "leader", "prefer", "x")
    assert cluster.shard_leaders() == [1, 1, 2, 2]
    cluster.stop(1, 2)
    cluster.check_keys()
    cluster.says(0, "leader", "balance")
    for node in (1, 2):
        cluster.start(node, node)
    wait_until(lambda: cluster.shard_leaders() == [1, 1, 2, 2], "the leaders return by themselves", seconds=150)


run(labels_change, a_machine_is_replaced, a_host_returns_node_by_node, a_preferred_zone_fails, kind=Labelled)
