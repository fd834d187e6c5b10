#!/usr/bin/python3 -B
"""`replica balance` and `leader balance` are orders (docs/run/growing.md#orders)."""

import os
from collections import Counter

from machines import Machines
from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

SHARDS = 6


def rows(cluster):
    return cluster.json("replica", "list")["replicas"]


def replicas(cluster):
    return Counter(row["node"] for row in rows(cluster))


def leaders(cluster):
    return Counter(row["node"] for row in rows(cluster) if row["role"] == "leader" and row["group"] != 0)


def pile_leaders(cluster):
    def is_piled():
        for shard in range(1, SHARDS + 1):
            cluster.admin("leader", "transfer", shard, 1)
        return leaders(cluster) == {1: SHARDS}

    wait_until(is_piled, "node 1 leads all shards")


def replicas_move_by_an_order(cluster):
    cluster.create(shards=SHARDS)
    values = {f"key{number}": os.urandom(50_000) for number in range(300)}
    for key, value in values.items():
        cluster.client().set(key, value)
    cluster.run("node", "add", *cluster.boot(4), "--empty", "--yes").finish()
    cluster.admin("config", "set", "rebuild_rate_max=1KiB", "--yes", expect=0)

    cluster.run("replica", "balance").wait_for_question().answer().close_terminal(after="--cancel")
    wait_until(lambda: cluster.order()["wait"] == "replicas", "the order moves replicas")
    assert "order: replica balance; evening out replicas" in cluster.admin("status")[1]
    assert '"replica balance"' in cluster.run("grow", "--cancel", "--yes").finish(expect=1)
    # The leaders move meanwhile, and leave the order in its place.
    assert cluster.json("leader", "balance")["order"]["kind"] == "replica balance"
    assert cluster.json("replica", "balance", "--cancel")["order"]["state"] == "cancelled"
    wait_until(lambda: replicas(cluster) == dict.fromkeys((1, 2, 3), SHARDS + 1), "all replicas stay")
    assert "nothing to cancel" in cluster.run("replica", "balance", "--cancel").finish()

    ordered = cluster.json("replica", "balance", "--yes", "--detach")
    assert not ordered["done"] and len(ordered["moves"]) == 5 and ordered["order"]["state"] == "running", ordered
    watcher = cluster.run("replica", "balance", "--watch", "--json")
    repeat = cluster.run("replica", "balance", "--yes", "--json")
    assert watcher.read_until("left to move") and repeat.read_until("left to move")
    cluster.admin("config", "set", "rebuild_rate_max=0", expect=0)
    watched, repeated = watcher.json(), repeat.json()
    assert watched["done"] and watched["order"]["state"] == "done", watched
    assert repeated["done"] and repeated["moves"] == [], repeated
    assert sorted(replicas(cluster).values()) == [5, 5, 5, 6]
    assert cluster.client().mget(list(values)) == list(values.values())


def leaders_move_by_an_order(cluster):
    """The nodes do not balance by themselves. The order lasts only about a second, so a try may come too late."""
    cluster.settings.update(leader_balance=False, slow_handover=False)
    cluster.create(shards=SHARDS)
    even = dict.fromkeys((1, 2, 3), 2)

    def is_ordered():
        pile_leaders(cluster)
        return not cluster.json("leader", "balance", "--detach")["done"]

    wait_until(is_ordered, "the cluster has the order")
    watched = cluster.json("leader", "balance", "--watch")
    assert watched["done"] and (watched["order"]["kind"], watched["order"]["state"]) == ("leader balance", "done")
    assert leaders(cluster) == even

    def outlives_its_command():
        pile_leaders(cluster)
        command = cluster.run("leader", "balance")
        wait_until(lambda: "Done" in (said := command.output.read_text()) or "--cancel" in said, "it is ordered")
        command.process.kill()
        os.close(command.terminal)
        return command.process.wait() != 0

    wait_until(outlives_its_command, "the command is killed while its order runs")
    wait_until(lambda: cluster.order()["state"] == "done" and leaders(cluster) == even, "the leaders are even")

    def is_cancelled():
        has_cancelled = is_ordered() and cluster.admin("leader", "balance", "--cancel")[0] == 0
        return has_cancelled and cluster.order()["state"] == "cancelled"

    wait_until(is_cancelled, "a cancel ends the order")

    pile_leaders(cluster)
    done = cluster.json("leader", "balance")
    assert done["done"] and done["moved"] == 4 and leaders(cluster) == even, done

    # While a node is down, the command takes the steps itself.
    pile_leaders(cluster)
    cluster.stop(3)
    wait_until(lambda: cluster.admin("leader", "balance", "--detach")[0] == 0, "the command balances two nodes")
    assert leaders(cluster) == {1: 3, 2: 3} and cluster.order()["number"] == done["order"]["number"]


run(replicas_move_by_an_order, leaders_move_by_an_order, kind=Machines)
