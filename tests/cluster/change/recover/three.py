#!/usr/bin/python3 -B
"""`torc-admin recover` in a cluster of three nodes, of which one survives (docs/run/recover.md)."""

import signal

import redis

from disaster import MARGIN_MS, SILENCE, Writers, now_ms, run, times_of
from tests.cluster.lib.waiting import wait_until


def two_of_three_are_wiped(cluster):
    cluster.create()
    with Writers(cluster) as writers:
        began_ms = now_ms()
        writers.go_on(count=20)
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        plan = cluster.plan([cluster.at(2), cluster.at(3).removeprefix("tcp://")])
        assert (plan["lost"], plan["incomplete_vnodes"]) == ([2, 3], 0), plan
        assert (plan["survivors"], [row["group"] for row in plan["groups"]]) == ([1], [0, 1, 2, 3]), plan
        assert not cluster.serves(shards=any)
        report = cluster.apply(plan)
        assert report["lost"] == [2, 3] and report["listed_vnodes"] == [] and list(times_of(report)) == [1, 2, 3]
        assert all(began_ms - 5000 < time_ms < disaster_ms for time_ms in times_of(report).values()), report
        writers.go_on()
        lost = writers.check(report, disaster_ms)
        cluster.check_requests()
        cluster.grow(4, 5)
        voters = cluster.voters()
        for nodes in [2], [3], [2, 3]:
            cluster.old_nodes_retire(*nodes)
            writers.go_on()
    assert writers.missing() == lost and cluster.voters() == voters
    cluster.check_data()


def lose_writes(cluster):
    """Node 1 is down while the others go on, and then it is all that is left."""
    with Writers(cluster) as writers:
        began_ms = now_ms()
        writers.go_on(count=50)
        cluster.stop(1)
        stopped_ms = now_ms()
        writers.go_on(count=20)
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        cluster.start(1, 1)
        report = cluster.recover([2, 3])
        writers.go_on()
    lost = writers.check(report, disaster_ms)
    assert {write.tag for write in lost} == set(writers.shards)
    assert all(began_ms < time_ms + MARGIN_MS < stopped_ms for time_ms in times_of(report).values()), (began_ms, report)
    cluster.check_requests()
    cluster.stop(1, "router")
    cluster.start(1, 1)
    cluster.start_router([cluster.at(node) for node in (1, 2, 3)])
    wait_until(cluster.serves, "the survivor serves after a restart")
    assert cluster.json("recover", "--report") == report
    cluster.grow(4, 5)
    cluster.old_nodes_retire(2, 3)
    cluster.stop(1)
    wait_until(cluster.serves, "the new nodes serve without the survivor")
    assert writers.missing() == lost
    cluster.start(1, 1)
    cluster.wait_whole()
    cluster.check_data()


def the_survivor_lags(cluster):
    cluster.create()
    lose_writes(cluster)


def the_survivor_lags_with_raft(cluster):
    cluster.init_words = ["--consensus", "raft"]
    cluster.create()
    assert {group["consensus"] for group in cluster.status()["groups"][1:]} == {"raft"}
    lose_writes(cluster)


def an_idle_survivor_keeps_the_last_write(cluster):
    """After a restart, the log of a replica does not say that its last entry was decided."""
    cluster.create()
    values = {f"last{i}": b"%d" % i for i in range(20)}
    for key, value in values.items():
        cluster.client().set(key, value)
    wait_until(lambda: all(len({replica["durable"] for replica in group["replicas"]}) == 1
                           for group in cluster.status()["groups"]), "all replicas have the writes")
    cluster.stop(1)
    cluster.wipe(2, 3)
    cluster.start(1, 1)
    cluster.recover([2, 3])
    assert cluster.client().mget(values) == list(values.values())


def refusals_change_nothing(cluster):
    cluster.create()
    assert cluster.client().set("kept", "yes")
    for words in ([], ["--lost"], ["--lost", "9"], ["--lost", "2,3", "--silence", "0"], ["--apply", "0123abcd"],
                  ["--lost", "2,3", "--apply", "no-plan"], ["--lost", "2,3", "--empty", "x"]):
        cluster.says("recover", *words, expect=2)
    assert cluster.json("recover", "--lost", "2,3", *SILENCE, expect=3)["reason"] == "answers"
    cluster.stop(3)
    assert cluster.plan([3])["reason"] == "not_needed"
    assert cluster.plan([2, 3])["reason"] == "answers"
    cluster.stop(2)
    assert cluster.json("recover", "--lost", "2,3", expect=3)["reason"] == "heard"
    assert cluster.plan([3])["reason"] == "silent_survivor"
    plan = cluster.plan([2, 3])
    other = {**plan, "plan": f"{int(plan['plan'], 16) ^ 1:08x}"}
    assert cluster.json(*cluster.apply_words(other), expect=3)["reason"] == "plan_changed"
    assert "--yes" in cluster.json(*cluster.apply_words(plan)[:-1], expect=1)["error"]
    cluster.start(2, 2)
    assert cluster.json(*cluster.apply_words(plan), expect=3)["reason"] == "answers"
    cluster.start(3, 3)
    cluster.wait_whole()
    assert cluster.client().get("kept") == b"yes"


def an_interrupted_run_is_repeated(cluster):
    """The tool dies after the fence, and then the survivor does."""
    cluster.create()
    with Writers(cluster) as writers:
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        plan = cluster.plan([2, 3])
        with cluster.tool_stopped_when(lambda: 'what="recover 1"' in cluster.log(1), cluster.apply_words(plan)):
            cluster.wait_problem("recovery_unfinished")
        assert "has not ended" in cluster.says("recover", "--report", expect=1)
        cluster.stop(1)
        cluster.start(1, 1)
        cluster.wait_problem("recovery_unfinished")
        # A shard's time may be earlier now, because a crash loses the newest mark of what is decided.
        again = cluster.plan([2, 3])
        assert {**again, "groups": None} == {**plan, "groups": None, "unfinished": True}, (plan, again)
        assert [shard["group"] for shard in again["groups"]] == [shard["group"] for shard in plan["groups"]]
        report = cluster.apply(plan)
        assert report["recovery"] == 2 and cluster.json(*cluster.apply_words(plan)) == report
        cluster.wait_problem_ends("recovery_unfinished")
        writers.go_on()
    writers.check(report, disaster_ms)


def keys_and_users_go_back(cluster):
    """The survivor has missed a revocation. The key works again, and can be revoked once more."""
    cluster.create_keyed()
    cluster.password = "c0ffee" * 8
    (cluster.dir / "password").write_text(cluster.password)
    cluster.says("user", "set", "default", "--yes", "resetpass", "--password-file", cluster.dir / "password")
    for name in "viewer", "leaked":
        cluster.says("access", "add", name, "--role", "viewer", "--file", cluster.keys / f"{name}.key")
    wait_until(cluster.serves, "the router knows the password")
    with Writers(cluster) as writers:
        cluster.stop(1)
        cluster.says("access", "revoke", "leaked", "--yes", expect=3)
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        cluster.start(1, 1)
        with cluster.using(cluster.keys / "viewer.key"):
            assert "role viewer" in cluster.says("recover", "--lost", "2,3", *SILENCE, expect=1)
        with cluster.using(cluster.keys / "admin.key"):
            said = cluster.says(*cluster.apply_words(cluster.plan([2, 3])))
            report = cluster.json("recover", "--report")
        assert "leaked" in said and cluster.password not in said
        writers.go_on()
    writers.check(report, disaster_ms)
    cluster.says("access", "revoke", "leaked", "--yes")
    with cluster.using(cluster.keys / "leaked.key"):
        cluster.says("status", expect=1)
    cluster.says("user", "set", "later", "on", "nopass", "+@all", "~*")
    wait_until(lambda: "later" in cluster.client().acl_users(), "the router takes users after the recovery")
    cluster.grow(4, 5)
    cluster.old_nodes_retire(2, 3)
    cluster.check_data()


def new_machines_take_the_old_names(cluster):
    """The new nodes run before the recovery, as they do when machines are set up again at once."""
    cluster.hosts = {1: "a", 2: "b", 3: "c"}
    cluster.create(named=True)
    with Writers(cluster) as writers:
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        for place in 2, 3:
            cluster.start_new(f"new{place}", place)
        report = cluster.recover(["b", "c"])
        assert report["lost"] == [2, 3]
        for place in 2, 3:
            cluster.says("node", "add", cluster.name(place), "--yes")
        cluster.wait_whole()
        assert cluster.voters()[1] == {1, 4, 5}
        for node in 2, 3:
            cluster.wait_retired(cluster.start_old(node, place=node + 10))
        writers.go_on()
    writers.check(report, disaster_ms)
    cluster.check_data()


def the_survivor_is_lost_next(cluster):
    cluster.create()
    with Writers(cluster) as writers:
        cluster.wipe(2, 3)
        disaster_ms = now_ms()
        first = cluster.recover([2, 3])
        cluster.grow(4, 5)
        writers.go_on()
        writers.check(first, disaster_ms)
    with Writers(cluster) as writers:
        cluster.wipe(1)
        cluster.stop("new4")
        disaster_ms = now_ms()
        second = cluster.recover([1, 4])
        writers.go_on()
        assert second["recovery"] > first["recovery"] and second["lost"] == [1, 4], second
        assert min(times_of(second).values()) > first["ended_ms"], (first, second)
        cluster.grow(6, 7)
        cluster.old_nodes_retire(1)
        old = [cluster.start_old(node) for node in (2, 3)]  # They know none of the present nodes.
        wait_until(lambda: any("event=leads " in cluster.log(name) for name in old), "the old nodes elect leaders")
        status = cluster.status([*cluster.addresses(), cluster.at(2), cluster.at(3)])
        assert {row["node"] for group in status["groups"] for row in group["replicas"]} == {5, 6, 7}, status
        writers.go_on()
    writers.check(second, disaster_ms)
    cluster.check_data()


def lost_nodes_return_while_the_survivor_is_down(cluster):
    """They serve a router that knows no better, until they reach the survivor."""
    cluster.router_settings["request_timeout_ms"] = "1s"
    cluster.create()
    cluster.wipe(2, 3)
    cluster.recover([2, 3])
    assert cluster.client().set("side", "new")
    cluster.stop(1, number=signal.SIGTERM)
    names = [cluster.start_old(node) for node in (2, 3)]
    cluster.start_other_router("misled", 201, cluster=cluster.id, seeds=[cluster.at(2)], request_timeout_ms="1s")
    wait_until(lambda: answer(cluster.client(201).set, "side", "old") is True, "the lost nodes serve")
    assert isinstance(answer(cluster.client().get, "side"), redis.ResponseError)
    cluster.start(1, 1)
    cluster.wait_retired(*names)
    for place in 200, 201:
        wait_until(lambda: answer(cluster.client(place).get, "side") == b"new", "the routers use the survivor")
    cluster.stop(1)
    for name, place in zip(names, (2, 3)):
        (cluster.dir / f"{name}.log").unlink()
        cluster.launch_node(name, place)
        cluster.wait_retired(name)


def answer(call, *arguments):
    try:
        return call(*arguments)
    except redis.RedisError as error:
        return error


run(two_of_three_are_wiped, the_survivor_lags, the_survivor_lags_with_raft, an_idle_survivor_keeps_the_last_write,
    refusals_change_nothing, an_interrupted_run_is_repeated, keys_and_users_go_back, new_machines_take_the_old_names,
    the_survivor_is_lost_next, lost_nodes_return_while_the_survivor_is_down)
