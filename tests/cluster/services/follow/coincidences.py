#!/usr/bin/python3
"""A primary fails, or the follower is killed, in the middle of a snapshot, a flush or `--finish`."""

import subprocess

from tests.cluster.lib.following import finish, follower_start, is_closed, wait_caught_up
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import admin_words, create, do, lua
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.follow.redis_cluster import FIRST, Source, for_each_server, info

LIBRARY = "#!lua name=lone\nredis.register_function('lone', function() return 7 end)"
MANY = 20000  # A sweep needs several batches for so many keys.


def write(source, name):
    source.write(command for i in range(50) for command in (
        ["INCR", f"count{i}"], ["RPUSH", "", name], ["SET", f"{name}{i}", i]))


def kill_in_sweep(cluster):
    wait_until(lambda: sum(shard["keys"] or 0 for shard in cluster.status()["groups"]) < MANY, "a sweep has begun")
    cluster.stop("follower")
    follower_start(cluster, place=FIRST)


def coincidences(cluster, program):
    create(cluster)
    source = Source(cluster, program)
    write(source, "early")

    # The primary of the command line dies during its first snapshot.
    replica = source.add_replica(0)
    do(source.primaries[0], [["CONFIG", "SET", "rdb-key-save-delay", 300000]])
    follower_start(cluster, place=FIRST)
    wait_until(lambda: info(source.primaries[0])["sync_full"] == "2" and
               info(source.primaries[0])["rdb_bgsave_in_progress"] == "1", "the snapshot has begun")
    source.fail_over(0, replica)
    write(source, "after")
    wait_caught_up(cluster)

    for loss in [], [["DEBUG", "CHANGE-REPL-ID"], ["CLIENT", "KILL", "TYPE", "replica"]]:
        lua(source.primaries[1], MANY, "call('SET', '{c}' .. i, i)")
        wait_caught_up(cluster)
        do(source.primaries[1], [*loss, ["FLUSHALL"]])
        write(source, "swept")
        kill_in_sweep(cluster)
        write(source, "killed")
        wait_caught_up(cluster)

    # A replica takes over and is written while `--finish` waits for the follower. The old primary lives on.
    replica = source.add_replica(2)
    cluster.stop("follower")
    write(source, "waiting")
    command = cluster.running["finish"] = subprocess.Popen(
        admin_words(cluster, "import", "--finish", "--pause-writers", "1h", "--yes"), stderr=subprocess.PIPE, text=True)
    print(command.stderr.readline())
    do(replica, [["CLUSTER", "FAILOVER", "TAKEOVER"], ["INCR", "a"]])
    source.primaries[2] = replica
    follower_start(cluster, place=FIRST)
    error = command.stderr.read()
    assert command.wait() == 1 and is_closed(cluster) and "for 30 s" not in error, error
    source.settle()
    write(source, "last")
    wait_caught_up(cluster)

    # `--finish` refuses, and one primary does not end its pause. The other primaries take writes again.
    do(replica, [["ACL", "SETUSER", "default", "-client|unpause"], ["FUNCTION", "LOAD", LIBRARY]])
    error = subprocess.run(command.args, capture_output=True, text=True).stderr
    assert error.count("may stay paused") == 1 and "takes writes again" in error, error
    do(replica, [["ACL", "SETUSER", "default", "+@all"], ["CLIENT", "UNPAUSE"], ["FUNCTION", "FLUSH"]])
    assert finish(cluster, "--pause-writers", "1h", "--yes")["keys"] == source.assert_same()


run(*for_each_server(coincidences))
