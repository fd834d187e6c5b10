#!/usr/bin/python3
"""Follows a Redis Cluster through failovers, flushes and migrations."""

import time

from tests.cluster.lib.following import (finish, follow_words, follower_end, follower_lines, follower_start, is_closed,
                                         wait_caught_up)
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import LATER, admin_json, create, do
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.follow.redis_cluster import FIRST, Source, for_each_server, info

LIBRARY = "#!lua name={0}\nredis.register_function('{0}', function() return 7 end)"
UNSENT = "redis.set_repl(redis.REPL_NONE) return redis.call('SET', KEYS[1], ARGV[1])"
SLOT_OF_B = 3300  # The keys b, c and a belong to the first, the second and the third primary.


def write(source, name):
    source.write([["SET", f"{name}never", 1, "EXAT", 253402300799], ["RPUSH", f"{name}last", 1],
                  ["PEXPIREAT", f"{name}last", 2 ** 63 - 1]])
    source.write(command for i in range(100) for command in (
        ["INCR", f"count{i}"], ["RPUSH", f"list{i}", name], ["SET", f"{name}{i}", i, "PXAT", LATER],
        ["EVAL", "return redis.call('HINCRBY', KEYS[1], 'n', 1)", 1, f"hash{i}"], ["SPUBLISH", f"news{i}", i]))


def refusal(cluster, *words):
    error = admin_json(cluster, "import", "--finish", *words, expect=1)["error"]
    assert is_closed(cluster)
    return error


def failovers(cluster, program):
    torc, source = create(cluster), Source(cluster, program)
    write(source, "early")
    source.write([["FUNCTION", "LOAD", LIBRARY.format("early")]])
    told = admin_json(cluster, *follow_words(cluster, "--dry-run", place=FIRST))
    assert (told["primaries"], told["keys"]) == (3, 402) and not (cluster.dir / "spool").exists(), told
    follower_start(cluster, place=FIRST)
    wait_caught_up(cluster)
    source.write([["FUNCTION", "LOAD", LIBRARY.format("late")], ["PUBLISH", "news", 1], ["SCRIPT", "LOAD", "return 1"]])

    # The replica has all writes, so the stream continues.
    replica = source.add_replica(1)
    write(source, "before")
    assert source.primaries[1]("WAIT", 2, 60000) == 2
    wait_until(lambda: info(replica)["master_repl_offset"] == info(source.primaries[1])["master_repl_offset"],
               "the replica has the whole stream")
    source.fail_over(1, replica)
    write(source, "after")
    wait_caught_up(cluster)
    assert info(replica)["sync_full"] == "0"

    # The cluster has writes that the replica has missed. One of these keys expires, and no deletion comes.
    replica = source.add_replica(0)
    do(replica, [["CONFIG", "SET", "masteruser", "nobody", "masterauth", "x"], ["CLIENT", "KILL", "TYPE", "master"]])
    write(source, "lost")
    do(source.primaries[0], [["DEBUG", "SET-ACTIVE-EXPIRE", 0], ["SET", "{b}expired", 1, "PX", 200]])
    time.sleep(0.2)
    wait_caught_up(cluster)
    source.fail_over(0, replica)
    write(source, "later")
    wait_caught_up(cluster)
    assert [info(server)["sync_full"] for server in source.primaries] == ["1", "0", "1"]
    assert "a new snapshot replaces the keys" in cluster.log("follower")

    # The follower is away during a failover, and the address of its command line is dead.
    cluster.stop("follower")
    source.fail_over(2, source.add_replica(2))
    write(source, "away")
    do(source.primaries[1], [["FLUSHALL"], ["SET", "{c}flushed", 1], ["FLUSHDB"]])
    write(source, "flushed")
    follower_start(cluster, place=FIRST)
    wait_caught_up(cluster)
    assert follower_lines(cluster)[-1]["primaries"] == 3

    last = source.primaries[2]
    do(last, [["FUNCTION", "LOAD", LIBRARY.format("lone")]])
    assert 'library "lone"' in refusal(cluster, "--pause-writers", "1h", "--yes")
    do(last, [["FUNCTION", "DELETE", "lone"], ["EVAL", UNSENT, 1, "a", 1]])
    assert "keys, and the source" in refusal(cluster)
    do(last, [["SET", "a", 1], ["EVAL", UNSENT, 1, "a", 2]])
    assert 'key "a"' in refusal(cluster, "--sample", 100000)
    do(last, [["DEL", "a"]])
    assert finish(cluster, "--pause-writers", "1h", "--yes")["keys"] == source.assert_same()
    wait_until(lambda: torc("FCALL", "early", 0) == torc("FCALL", "late", 0) == 7, "the cluster has the functions")
    assert not list((cluster.dir / "spool").iterdir())
    for server, key in zip(source.primaries, "bca"):
        writer = Client(address(cluster, server.place))
        writer.send(["SET", key, 1])
        wait_until(lambda server=server: info(server)["blocked_clients"] == "1", "each primary is paused")


def migration_begin(giver, taker):
    do(taker, [["CLUSTER", "SETSLOT", SLOT_OF_B, "IMPORTING", giver("CLUSTER", "MYID")]])
    do(giver, [["CLUSTER", "SETSLOT", SLOT_OF_B, "MIGRATING", taker("CLUSTER", "MYID")]])
    do(giver, [["MIGRATE", *address(taker.cluster, taker.place), "", 0, 60000, "KEYS",
                *giver("CLUSTER", "GETKEYSINSLOT", SLOT_OF_B, 1000)]])


def migration_end(source, taker):
    for node in taker, *source.nodes:
        do(node, [["CLUSTER", "SETSLOT", SLOT_OF_B, "NODE", taker("CLUSTER", "MYID")]])
    source.settle()


def migrations(cluster, program):
    create(cluster)
    source = Source(cluster, program)
    write(source, "{b}")
    follower_start(cluster, place=FIRST)
    wait_caught_up(cluster)

    # The slot goes to a new primary, so the streams show only deletions.
    new = source.add_node()
    migration_begin(source.primaries[0], new)
    assert "is migrating" in follower_end(cluster, 1) and "is migrating" in refusal(cluster)
    cluster.wait_problem("import_stopped")
    assert "is migrating" in admin_json(cluster, *follow_words(cluster, "--restart", place=FIRST + 1),
                                        expect=1)["error"]
    source.primaries.append(new)
    migration_end(source, new)
    follower_start(cluster, place=FIRST)
    assert "have migrated" in follower_end(cluster, 1) and "have migrated" in refusal(cluster)
    follower_start(cluster, "--restart", place=FIRST)
    wait_caught_up(cluster)

    # No primary has its stream, as at the address of another Redis Cluster with the same slots.
    cluster.stop("follower")
    source.write([["DEBUG", "CHANGE-REPL-ID"]])
    follower_start(cluster, place=FIRST)
    assert "another replication id" in follower_end(cluster, 1) and "another stream" in refusal(cluster)
    follower_start(cluster, "--restart", place=FIRST)
    wait_caught_up(cluster)

    # The slot goes there and back while the follower is away, so only a stream shows the migration.
    cluster.stop("follower")
    migration_begin(source.primaries.pop(), source.primaries[1])
    migration_end(source, source.primaries[1])
    migration_begin(source.primaries[1], new)
    source.primaries.append(new)
    migration_end(source, new)
    follower_start(cluster, place=FIRST)
    assert "a slot has migrated" in follower_end(cluster, 1) and "has stopped" in refusal(cluster)
    follower_start(cluster, "--restart", place=FIRST)
    wait_caught_up(cluster)
    assert finish(cluster)["keys"] == source.assert_same()


run(*for_each_server(failovers, migrations))
