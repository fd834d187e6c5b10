#!/usr/bin/python3 -B
"""`torc-admin recover` in a cluster of five nodes, where only some shards lose their majority."""

import itertools

from disaster import Writers, now_ms, run, times_of
from tests.cluster.lib.waiting import wait_until

NODES = {1, 2, 3, 4, 5}


def create(cluster):
    cluster.router_settings["request_timeout_ms"] = "1s"
    cluster.create(count=5, shards=5)
    cluster.wait_whole()


def choose_pair(cluster, stops_the_map):
    """Returns two nodes whose loss stops some shards with keys, and the shards that `rehearse` says would stop."""
    for pair in itertools.combinations(sorted(NODES), 2):
        stopped = cluster.json("rehearse", "--lose", *pair, expect=None)["stopped"]
        if (0 in stopped) == stops_the_map and set(stopped) - {0}:
            return list(pair), stopped
    raise AssertionError(cluster.voters())


def check_afterwards(cluster, lost):
    """The survivors are enough for three replicas, and vnodes move again."""
    cluster.check_requests()
    wait_until(lambda: cluster.json("txn", "list", expect=None)["count"] == 0, "no transaction is left")
    cluster.wait_whole()
    cluster.old_nodes_retire(*lost)
    cluster.says("rebalance", "--yes", "--throttle", "off")
    cluster.check_data()


def lose_two_during_moves(cluster, stops_the_map):
    """The third replica of a shard that stops has missed moves and transactions."""
    create(cluster)
    lost, stopped = choose_pair(cluster, stops_the_map)
    before = cluster.voters()
    (lagging,) = before[stopped[-1]] - set(lost)
    with Writers(cluster, tag_count=16, transactions=True) as writers:
        moves = cluster.json("rebalance", "--yes", "--detach", "--throttle", "1MiB", "--weight", f"{stopped[-1]}=4")
        writers.expect_moves(moves["plan"])
        writers.go_on(count=20)
        cluster.stop(lagging)
        writers.go_on(count=20)
        assert cluster.json("rebalance", "--dry-run", expect=None)["left"] > 0
        cluster.wipe(*lost)
        disaster_ms = now_ms()
        cluster.start(lagging, lagging)
        plan = cluster.plan(lost)
        assert [row["group"] for row in plan["groups"]] == stopped, (plan, stopped)
        report = cluster.apply(plan)
        print(report)
        assert set(times_of(report)) == set(stopped) - {0}
        writers.go_on()
    missing = writers.check(report, disaster_ms)
    assert missing
    for shard, nodes in cluster.voters().items():
        assert shard in stopped or before[shard] - set(lost) <= nodes
    check_afterwards(cluster, lost)
    assert writers.missing() == missing


def the_map_keeps_its_majority(cluster):
    lose_two_during_moves(cluster, stops_the_map=False)


def the_map_goes_back(cluster):
    lose_two_during_moves(cluster, stops_the_map=True)


def three_phase_commit_with_raft(cluster):
    cluster.init_words = ["--consensus", "raft", "--commit", "3pc", "--experimental"]
    lose_two_during_moves(cluster, stops_the_map=True)


def lose_all_replicas(cluster, shard):
    create(cluster)
    voters = cluster.voters()
    lost = sorted(voters[shard])
    gone = [other for other, nodes in voters.items() if nodes == set(lost) and other != 0]
    empty = ["--empty", ",".join(map(str, gone))] if gone else []
    with Writers(cluster) as writers:
        cluster.wipe(*lost)
        disaster_ms = now_ms()
        assert not gone or cluster.plan(lost)["reason"] == "needs_empty"
        plan = cluster.plan(lost, *empty)
        assert [row["group"] for row in plan["groups"] if row["empty"] and row["group"] != 0] == gone, plan
        report = cluster.apply(plan, *empty)
        assert plan["incomplete_vnodes"] == len(report["listed_vnodes"]), (plan, report)
        writers.go_on()
    missing = writers.check(report, disaster_ms)
    assert all(any(writers.shards[write.tag] == {other} for write in missing) for other in gone)
    cluster.grow(6)
    check_afterwards(cluster, lost)
    assert writers.missing() == missing


def a_shard_begins_empty(cluster):
    lose_all_replicas(cluster, shard=1)


def the_map_has_no_replica_left(cluster):
    lose_all_replicas(cluster, shard=0)


run(the_map_keeps_its_majority, the_map_goes_back, three_phase_commit_with_raft, a_shard_begins_empty,
    the_map_has_no_replica_left)
