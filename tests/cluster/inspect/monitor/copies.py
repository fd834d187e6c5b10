#!/usr/bin/python3 -B
"""A replica loses a key of a vnode that is arriving, and the move notices that."""

import os
import signal
import subprocess

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Cluster, Prometheus, get

HOLE = 3  # The node that loses the key.


def create(cluster):
    # Each step depends on who leads. An election or a busy disk must not change that.
    cluster.settings = {"slow_handover": False, "leader_balance": False, "election_timeout_ms": 2000}
    for node in 1, 2, 3:
        cluster.start(node, node)
    listed = ",".join(f"{node}={cluster.at(node)}={cluster.storages[node]}" for node in (1, 2, 3))
    cluster.admin("init", "--cluster", cluster.id, "--shards", 2, "--vnodes", 2, nodes=[listed], expect=0)
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the new cluster serves")
    cluster.client().flushall()


def lead(cluster, shard, node):
    wait_until(lambda: cluster.admin("leader", "transfer", shard, node)[0] == 0, f"node {node} leads shard {shard}")


def applied(cluster, shard, node):
    replicas = cluster.status()["groups"][shard]["replicas"]
    return next(replica["applied"] for replica in replicas if replica["node"] == node)


def a_moved_vnode_differs(cluster, prometheus):
    tag = next(tag for tag in range(100) if "owner shard 1" in cluster.admin("explain", f"{{{tag}}}")[1])
    cluster.client().mset({f"{{{tag}}}{i}": os.urandom(10000) for i in range(400)})
    lead(cluster, 1, 1)
    lead(cluster, 2, 2)
    before = applied(cluster, 2, HOLE)
    cluster.admin("rebalance", "--weight", "1=0", "--throttle", "128KiB", "--yes", "--detach", expect=0)
    wait_until(lambda: applied(cluster, 2, HOLE) > before + 4, "the first keys have arrived")
    cluster.stop(HOLE, number=signal.SIGTERM)
    subprocess.run(["tests/cluster/shard/holes/lose_keys", cluster.dir / f"data{HOLE}/state", "2", "1"], check=True)
    cluster.start(HOLE, HOLE)
    lead(cluster, 2, HOLE)
    cluster.admin("rebalance", "--throttle", "off", "--yes", "--detach", expect=0)

    cluster.wait_problem("copy_differs")
    cluster.wait_logged(1, "event=copy_differs node=1 vnode=0 from=1 to=2")
    cluster.wait_logged(1, "event=moves_paused")
    prometheus.wait_for(("TorcCopyDiffers", cluster.http(1)))
    # The replica with the hole then finds it by its checksums, and leaves the lead to one that has all keys.
    cluster.wait_logged(HOLE, f"event=rows_damaged node={HOLE} group=2")
    lead(cluster, 2, 2)
    assert "0 of 400 keys differ" in cluster.admin("move", "compare")[1]
    cluster.admin("rebalance", "--resume", "--yes", expect=0)
    cluster.wait_problem_ends("copy_differs")
    prometheus.wait_for_end(("TorcCopyDiffers", cluster.http(1)))


def a_key_is_lost(cluster):
    prometheus = Prometheus(cluster, {"torc": map(cluster.http, (1, 2, 3))})
    create(cluster)
    wait_until(lambda: get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    a_moved_vnode_differs(cluster, prometheus)


processes.run(a_key_is_lost, kind=Cluster)
