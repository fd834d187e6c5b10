#!/usr/bin/python3 -B
"""Nodes come back at other addresses."""

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def move(cluster, places):
    cluster.stop(*places)
    for node, place in places.items():
        cluster.start(node, place)


def tell(cluster, node):
    return cluster.admin("node", "address", node, cluster.at(cluster.places[node]), "--yes", expect=0)[1]


def names_are_exchanged(cluster):
    """The name server lags, so node 3 and the router connect to the wrong nodes."""
    cluster.create(named=True)
    move(cluster, {1: 2, 2: 1})
    assert not cluster.is_healthy()
    for key in (3, "router"):
        wait_until(lambda: "instead of node 1" in cluster.log(key), f"{key} notices the wrong node")
    cluster.resolve(1, 2)
    cluster.resolve(2, 1)
    wait_until(cluster.is_healthy, "all nodes reach each other")
    cluster.stop(1)  # Now nothing works unless node 3 reaches node 2.
    wait_until(cluster.serves, "the router reaches all leaders")


def all_nodes_move(cluster):
    cluster.create()
    assert cluster.client().set("kept", "yes")
    cluster.stop("router")
    move(cluster, {1: 11, 2: 12, 3: 13})
    assert f"node address 1 {cluster.at(11)}" in cluster.admin("status")[1]
    cluster.wait_problem("node_address_wrong", 1)
    assert "The map gets it when" in tell(cluster, 1)
    move(cluster, {1: 11, 2: 12, 3: 13})  # The nodes have stored the first address.
    assert "The map has the new address" in tell(cluster, 2)
    assert "The map has the new address" in tell(cluster, 3)
    cluster.wait_problem_ends("node_address_wrong")
    cluster.start_router([cluster.at(13)])
    wait_until(cluster.serves, "the cluster serves")
    assert cluster.client().get("kept") == b"yes"
    wait_until(lambda: cluster.is_healthy([cluster.at(12)]), "one address leads to all nodes")


def numbers_are_exchanged(cluster):
    """Each node has the address of the next one. The router keeps running with its old map."""
    cluster.create()
    move(cluster, {1: 2, 2: 3, 3: 1})
    assert not cluster.is_healthy()
    tell(cluster, 1)
    tell(cluster, 2)
    assert "The map has the new address" in tell(cluster, 3)
    wait_until(cluster.serves, "the router finds the nodes")
    wait_until(cluster.is_healthy, "all nodes reach each other")


def shard_serves_without_group_0(cluster):
    """Routers follow an address that the map cannot get."""
    cluster.create(count=5, shards=5)

    def nodes_of_groups():
        """A shard serves with two replicas, but its third one cannot start without group 0."""
        started = [{replica["node"] for replica in group["replicas"] if replica.get("applied")}
                   for group in cluster.status()["groups"]]
        return started if all(len(nodes) == 3 for nodes in started) else None

    groups = wait_until(nodes_of_groups, "all replicas have started")
    first, second = set(range(1, 6)) - groups[0]
    assert any({first, second} <= group for group in groups)
    cluster.stop(*groups[0])
    move(cluster, {first: 11, second: 12})
    tell(cluster, first)
    assert "The map gets it when" in tell(cluster, second)
    cluster.stop("router")
    cluster.start_router([cluster.at(11)])
    wait_until(lambda: cluster.serves(any), "a shard serves")


run(names_are_exchanged, all_nodes_move, numbers_are_exchanged, shard_serves_without_group_0)
