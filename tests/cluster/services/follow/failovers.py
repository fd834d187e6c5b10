#!/usr/bin/python3
"""`--finish` provokes no failover of its source, and refuses while another of its servers may take writes."""

import subprocess

from tests.cluster.lib.following import (SOURCE, finish, follower_lines, follower_start, is_closed, source_start,
                                         wait_caught_up)
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import DEBIAN, Server, admin_json, create, do
from tests.cluster.lib.talk import Client, address, pairs
from tests.cluster.lib.waiting import wait_until

REPLICA, SENTINEL = 202, 203
PAUSE = ["--pause-writers", "1h", "--yes"]


def start(cluster):
    torc = create(cluster)
    source = source_start(cluster, "--replica-announce-ip", address(cluster, SOURCE)[0])
    replica = Server(cluster, REPLICA, "--replica-announce-ip", address(cluster, REPLICA)[0])
    attach(cluster, replica)
    host, port = address(cluster, SENTINEL)
    settings = cluster.dir / "sentinel.conf"
    settings.write_text(f"bind {host}\nport {port}\nprotected-mode no\n"
                        "sentinel monitor shop %s %d 1\n" % address(cluster, SOURCE))
    cluster.running[SENTINEL] = subprocess.Popen(["redis-server", settings, "--sentinel"], executable=DEBIAN,
                                                 cwd=cluster.dir, stdout=subprocess.DEVNULL)
    wait_until(lambda: has_sentinel(source) and has_sentinel(replica), "the Sentinel monitors both servers")
    follower_start(cluster)
    wait_caught_up(cluster)
    return torc, source, replica, Client((host, port))


def attach(cluster, replica):
    do(replica, [["REPLICAOF", *address(cluster, SOURCE)]])
    wait_until(lambda: "master_link_status:up" in replica("INFO"), "the replica follows")


def has_sentinel(server):
    return server("PUBSUB", "NUMSUB", "__sentinel__:hello")[1] > 0


def assert_refused(cluster, text, *words):
    error = admin_json(cluster, "import", "--finish", *words, expect=1)["error"]
    assert text in error and is_closed(cluster), error


def with_a_pause(cluster):
    _, source, replica, sentinel = start(cluster)
    assert_refused(cluster, "SENTINEL REMOVE", *PAUSE)
    assert "client|pause" not in source("INFO", "commandstats")
    do(sentinel, [["SENTINEL", "REMOVE", "shop"]])
    wait_until(lambda: not has_sentinel(source) and not has_sentinel(replica), "the Sentinel has left")

    do(replica, [["CONFIG", "SET", "replica-read-only", "no"]])
    assert_refused(cluster, "replica-read-only", *PAUSE)
    do(replica, [["CONFIG", "SET", "replica-read-only", "yes"], ["REPLICAOF", "NO", "ONE"]])
    wait_until(lambda: follower_lines(cluster)[-1]["trouble"], "the follower notices the promotion")
    assert_refused(cluster, "has become a primary")
    attach(cluster, replica)
    wait_until(lambda: not follower_lines(cluster)[-1]["trouble"], "the follower sees the replica again")

    finish(cluster, *PAUSE)
    do(replica, [["REPLICAOF", "NO", "ONE"]])
    writer = Client(address(cluster, REPLICA))
    writer.socket.sendall(b"SET late 1\r\n")
    wait_until(lambda: "blocked_clients:1" in replica("INFO"), "a write to the promoted replica waits")


def after_a_failover(cluster):
    """For some seconds the old primary is still one, and has no writers."""
    torc, _, _, sentinel = start(cluster)
    wait_until(lambda: sentinel("SENTINEL", "FAILOVER", "shop") == "OK", "a failover begins")
    wait_until(lambda: pairs(sentinel("SENTINEL", "MASTER", "shop"))["ip"] == address(cluster, REPLICA)[0],
               "the Sentinel names the replica")
    replica = Client(address(cluster, REPLICA))  # The Sentinel has closed all connections.
    assert replica("SET", "late", 1) == "OK"
    assert_refused(cluster, "primary")
    wait_until(lambda: "state=online" in replica("INFO"), "the old primary follows the new one")
    cluster.stop("follower")
    follower_start(cluster, "--restart", place=REPLICA)
    wait_caught_up(cluster)
    finish(cluster)
    wait_until(lambda: torc("GET", "late") == "1", "the cluster has the write")


run(with_a_pause, after_a_failover)
