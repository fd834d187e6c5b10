#!/usr/bin/python3
"""Follows a server under random writes, while the follower, nodes and the connection are killed.

TORC_FOLLOW_KILLS is the number of faults. TORC_REDIS_SERVERS has further servers, with colons between their paths.
"""

import os
import random
import subprocess
import threading
import time

from tests.cluster.lib.following import (SOURCE, assert_same, finish, follower_lines, follower_start, is_closed,
                                         source_start, wait_caught_up)
from tests.cluster.lib.processes import PROGRAMS, run
from tests.cluster.lib.redis_servers import DEBIAN, create, do
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until

KILLS = int(os.environ.get("TORC_FOLLOW_KILLS", 6))
SEED = int(os.environ.get("TORC_SEED", random.randrange(10 ** 9) if "TORC_TEST_LONG" in os.environ else 1))
END = ["ECHO", "end of an epoch"]
SCRIPT = "redis.call('INCR', 'scripted') redis.call('RPUSH', 'times', redis.call('TIME')[2]) redis.call('SPOP', 'ids')"
LIBRARY = "#!lua name=moved\n" \
    "redis.register_function('add', function(keys) return redis.call('INCRBY', keys[1], %d) end)"


class Commands(Client):
    """A command has the form of a reply."""

    def __init__(self, cluster, kind):
        cluster.running["commands"] = subprocess.Popen([PROGRAMS / "tests/cluster/services/follow/commands", kind,
                                                        str(SEED)],
                                                       stdout=subprocess.PIPE)
        self.file = cluster.running["commands"].stdout


class Writer(threading.Thread):
    """Sends the grammar's commands to the databases 0 to 2, and commands of its own to 3 and 4."""

    def __init__(self, cluster, kind):
        super().__init__(daemon=True)
        self.client, self.random = Client(address(cluster, SOURCE)), random.Random(SEED)
        self.commands, self.has_producers = Commands(cluster, kind), kind == "8"
        self.has_fields, self.rounds, self.stops, self.has_ended = kind != "7", 0, False, False

    def own_commands(self):
        """Each of these shows a write that is lost or doubled, or a key or field that has expired too soon."""
        draw, n = self.random.randrange, self.rounds
        yield from [["SELECT", 3], ["INCR", "count"], ["APPEND", "trail", n % 10], ["SADD", "ids", n, -n],
                    ["EVAL", SCRIPT, 0], ["FCALL", "add", 1, "added"], ["PUBLISH", "news", n],
                    ["PFADD", "visitors", n], ["PFCOUNT", "visitors"],
                    ["XADD", "jobs", "MAXLEN", "~", 50, "LIMIT", 1000, "*", "limit", n],
                    ["XGROUP", "CREATE", "jobs", "workers", 0],
                    ["XREADGROUP", "GROUP", "workers", f"w{draw(3)}", "COUNT", draw(1, 3), "STREAMS", "jobs", ">"],
                    ["XAUTOCLAIM", "jobs", "workers", "w0", draw(200), 0, "COUNT", 2],
                    ["SET", f"brief{n}", 1, "PX", draw(1, 300)], ["INCR", f"brief{n - draw(6)}"],
                    ["RPUSH", f"list{n}", n], ["PEXPIRE", f"list{n}", draw(1, 300)],
                    ["PERSIST", f"{self.random.choice(['brief', 'list'])}{n - draw(6)}"],
                    ["RENAME", f"list{n - draw(20)}", f"renamed{n}"]]
        if self.has_fields:
            yield from [["HSET", f"fields{n % 7}", n, 1], ["HPEXPIRE", f"fields{n % 7}", draw(1, 300), "FIELDS", 1, n],
                        ["HINCRBYFLOAT", f"fields{n % 7}", n - 7, 0.5],
                        ["HPERSIST", f"fields{n % 7}", "FIELDS", 1, n - 7 * draw(1, 3)]]
        if self.has_producers:  # About half of these messages have come before.
            yield from [["XADD", "messages", "IDMP", "p", n // 2, "*", "n", n],
                        ["XADD", "messages", "IDMPAUTO", "q", "*", "n", n // 2]]
        yield from [["SELECT", 4], ["INCR", f"flushed{draw(50)}"]]
        if draw(25) == 0:
            yield self.random.choice([["FLUSHDB"], ["SWAPDB", draw(3), draw(3)]])
        if draw(100) == 0:
            yield ["FUNCTION", "LOAD", "REPLACE", LIBRARY % n]

    def run(self):
        while not self.stops:
            # Valkey 9.1 stops answering in some pipelines of these commands.
            while (command := self.commands.read()) != END:
                assert self.client(*command) != "CLOSED", command[:3]
            self.client.all(*self.own_commands())
            self.rounds += 1
            time.sleep(0.02)
        self.has_ended = True


def fault(cluster, source, kind):
    if kind == "follower":
        assert cluster.running["follower"].poll() is None, follower_lines(cluster)[-1:]
        # Each of these runs alone, so the kill often comes between a command and its offset.
        do(source, (["SWAPDB", *random.sample(range(3), 2)] for _ in range(random.choice([0, 20]))))
        time.sleep(random.uniform(0, 0.3))
        cluster.stop("follower")
        time.sleep(random.uniform(0, 0.6))
        follower_start(cluster)
    elif kind == "node":
        node = random.randint(1, 3)
        cluster.stop(node)
        time.sleep(random.uniform(0, 1.5))
        cluster.start(node, node)
    else:
        source("CLIENT", "KILL", "TYPE", "replica")


def follow(cluster, program, kind, dialect):
    print("TORC_SEED", SEED)
    create(cluster, count=3)
    source = source_start(cluster, program=program)
    do(source, [["DEBUG", "POPULATE", 2000], ["FUNCTION", "LOAD", LIBRARY % 1]])
    writer = Writer(cluster, kind)
    writer.start()
    wait_until(lambda: writer.rounds > 20, "the source has keys of all types")
    follower_start(cluster)
    wait_until(lambda: is_closed(cluster), "the cluster is closed")
    for i in range(KILLS):
        # The first faults come while the snapshot is fetched or loaded.
        if i == 2:
            wait_until(lambda: any(line.get("writes") for line in follower_lines(cluster)), "writes are applied", 120)
        time.sleep(random.uniform(0, 2 if i >= 2 else 0.5))
        fault(cluster, source, ["follower", "node", "follower", "connection"][i % 4])
    writer.stops = True
    writer.join()
    assert writer.has_ended
    wait_caught_up(cluster, 600)
    assert is_closed(cluster)
    try:
        assert finish(cluster)["sampled"] > 0
    finally:  # It names the keys that differ.
        cluster.admin("loading", "end", "--yes")
        keys = assert_same(cluster, source, program, dialect)
    assert source.all(["SELECT", 3], ["GET", "count"])[1] == str(writer.rounds)
    print(f"{writer.rounds} rounds, {KILLS} faults, {keys} keys are the same")


def case_of(program):
    version = "v=7." if program == DEBIAN else subprocess.check_output([program, "--version"], text=True)
    name, kind, dialect = (("valkey_9", "9", "valkey") if "Valkey" in version else
                           ("redis_7", "7", "7.0") if "v=7." in version else ("redis_8", "8", "8.8"))

    def case(cluster):
        follow(cluster, program, kind, dialect)

    case.__name__ = name
    return case


run(*map(case_of, [DEBIAN, *filter(None, os.environ.get("TORC_REDIS_SERVERS", "").split(":"))]))
