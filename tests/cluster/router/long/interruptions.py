#!/usr/bin/python3 -B
"""Processes die, and operators work, before and after the commit of a long transaction."""

import json

from staged import ADD, FEW, MANY, fill, names, repeating, run
from tests.cluster.lib.talk import Client, add_router, expect
from tests.cluster.lib.waiting import wait_until


def the_router_dies(cluster):
    with cluster.open_stages(fill("k", MANY, "lost")):
        cluster.stop("router")
    wait_until(lambda: not cluster.transactions(), "the leaders abort the stages")
    expect(cluster.ask("DBSIZE"), 0)
    cluster.start_first_router()
    cluster.commit("k", "kept")
    cluster.stop("router")
    expect(cluster.ask("DBSIZE"), MANY)
    cluster.start_first_router()


def restart(cluster, *nodes):
    cluster.stop(*nodes)
    for node in nodes:
        cluster.start(node, node)


def nodes_die(cluster, choose):
    nodes = choose()
    with cluster.open_stages(fill("k", MANY, "first")) as client:
        restart(cluster, *nodes)
    expect((client.read(), cluster.values("k", MANY)), (1, {"first"}))
    wait_until(cluster.is_healthy, "the nodes are back")
    nodes = choose()
    client = cluster.commit("k", "second")
    restart(cluster, *nodes)
    expect((cluster.values("k", MANY), client.read()), ({"second"}, 1))
    wait_until(cluster.is_healthy, "the nodes are back")


def a_leader_dies(cluster):
    nodes_die(cluster, lambda: [cluster.leader_of(json.loads(cluster.admin("key", "k1", "--json")[1])["group"])])


def all_nodes_die(cluster):
    nodes_die(cluster, lambda: [1, 2, 3])


def all_processes_die(cluster):
    """Only the stored parts say what the transaction has yet to do."""
    cluster.commit("k", "kept")
    cluster.stop("router", 1, 2, 3)
    for node in 1, 2, 3:
        cluster.start(node, node)
    expect(cluster.values("k", MANY), {"kept"})
    cluster.start_first_router()
    wait_until(cluster.is_healthy, "the nodes are back")


def kills(cluster):
    cluster.begin(nodes=3)
    cluster.run_parts(the_router_dies, a_leader_dies, all_nodes_die, all_processes_die)


def the_client_leaves(cluster):
    with cluster.open_stages(fill("k", MANY, "v")) as client:
        client.file.close()
        client.socket.close()
    expect(len(cluster.values("k", MANY)), 1)


def the_router_stands_still_until_its_stages_have_gone(cluster):
    """Another long transaction waits for that, which takes longer than its request_timeout_ms."""
    other = Client(add_router(cluster, 203, {"request_timeout_ms": 2000}))
    wait_until(lambda: other("DBSIZE") == 0, "the third router serves")
    with cluster.open_stages(fill("k", MANY, "late")) as client:
        expect(other("EVAL", "return redis.call('DEL', unpack(KEYS))", FEW, *names("k", FEW)), 0)
        expect(cluster.ask("SET", "k1", "early"), "OK")
    expect((client.read(), cluster.values("k", MANY)), (1, {"late"}))


def databases_are_swapped(cluster):
    with cluster.open_stages(fill("k", MANY, "first")) as client:
        expect(cluster.ask("SWAPDB", 0, 1), "OK")
    expect((client.read(), cluster.values("k", MANY)), (1, {"first"}))
    client = cluster.commit("k", "second")
    expect(cluster.ask.all(["SWAPDB", 0, 1], ["DBSIZE"], ["SWAPDB", 0, 1]), ["OK", 0, "OK"])
    expect((client.read(), cluster.values("k", MANY)), (1, {"second"}))


def backups_have_all_or_nothing(cluster):
    expect(cluster.ask("SET", "other", 1), "OK")
    with cluster.open_stages(fill("k", MANY, "first")) as client:
        cluster.admin("backup", cluster.dir / "open", expect=0)
        cluster.admin("verify", expect=0)
    expect(client.read(), 1)
    client = cluster.commit("k", "second")
    cluster.admin("backup", cluster.dir / "committed", expect=0)
    expect(client.read(), 1)
    for backup, value in ("open", None), ("committed", "second"):
        expect(cluster.ask("FLUSHALL"), "OK")
        cluster.admin("restore", cluster.dir / backup, "--yes", expect=0)
        wait_until(lambda: cluster.ask("MGET", "other", *names("k", 30))[0] == "1", "the cluster serves")
        expect(cluster.values("k", MANY), {value})


def vnodes_move(cluster):
    """The transactions follow each other without a pause, and the moves must still end."""
    replies = []
    with repeating(lambda client: replies.append(client("EVAL", ADD, 0, "k", 1, FEW, 1)), cluster.first()):
        cluster.admin("rebalance", "--yes", "--detach", "--weight", "1=9", "--weight", "2=10", "--weight", "3=10",
                      expect=0)
        wait_until(lambda: json.loads(cluster.admin("move", "list", "--json")[1])["left"] == 0, "the moves end")
    shards = json.loads(cluster.admin("shard", "list", "--json", expect=0)[1])["shards"]
    assert shards[0]["vnodes"] < shards[1]["vnodes"] - 100, shards
    expect((set(replies), cluster.values("k", FEW)), ({1}, {str(len(replies))}))


def steady_transactions_leave_room_for_backups_and_flushes(cluster):
    clients, replies, other = [cluster.first() for _ in range(8)], [], cluster.other()
    expect(other.all(["SELECT", 5], ["MSET", *names("k", 200)]), ["OK", "OK"])
    with repeating(lambda client: replies.append(client(*fill(f"{id(client)}:", FEW, "v"))), *clients):
        wait_until(lambda: replies, "a transaction has ended")
        cluster.admin("backup", cluster.dir / "steady", expect=0)
        expect(other("FLUSHDB"), "OK")
    expect((set(replies), other("DBSIZE")), ({1}, 0))


def other_work(cluster):
    cluster.begin(nodes=1)
    cluster.run_parts(the_client_leaves, the_router_stands_still_until_its_stages_have_gone, databases_are_swapped,
                      backups_have_all_or_nothing, vnodes_move, steady_transactions_leave_room_for_backups_and_flushes)


run(kills, other_work)
