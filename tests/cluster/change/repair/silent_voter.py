#!/usr/bin/python3 -B
"""`replica replace` in place, while another voter cannot vote. The order is placed, and waits for that voter."""

import json

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def replica_on(cluster, node):
    listed = json.loads(cluster.admin("replica", "list", "--json", expect=0)[1])["replicas"]
    return next((one["replica"] for one in listed if (one["group"], one["node"]) == (1, node)), None)


def the_order_waits(cluster):
    cluster.settings = {"state.free_size_min": "64MiB"}
    cluster.create(shards=1)
    cluster.client().set("kept", "value")
    cluster.stop(3)
    wait_until(cluster.serves, "two nodes serve")
    wait_until(lambda: all(group["leader"] for group in cluster.status()["groups"]), "all groups have leaders")
    before = replica_on(cluster, 2)

    replace = ("replica", "replace", 1, 2, "--yes")
    said = cluster.admin(*replace, "--detach", expect=0)[1]
    assert "Node 1 reads its rows" in said and "rows on node 3 were not checked" in said, said
    wait_until(lambda: "needs node 3, which does not answer" in cluster.admin(*replace, "--timeout", 1, expect=3)[1],
               "the command says what the order waits for")
    wait_until(cluster.serves, "the shard has kept its majority")
    assert replica_on(cluster, 2) == before

    cluster.start(3, 3)
    wait_until(lambda: replica_on(cluster, 2) not in (before, None) and cluster.is_healthy(), "node 2 is rebuilt")
    assert cluster.client().get("kept") == b"value"


run(the_order_waits)
