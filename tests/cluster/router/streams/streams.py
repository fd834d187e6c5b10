#!/usr/bin/python3 -B
"""Idempotent producers, released entries and XREADGROUP CLAIM on a real cluster, and in all kinds of copies."""

import os
import random

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import Server, admin_json, create, do
from tests.cluster.lib.talk import Client, address, pairs
from tests.cluster.lib.waiting import wait_until

NEWEST = [path for path in os.environ.get("TORC_REDIS_SERVERS", "").split(":") if path.endswith("redis-server")]
COUNT = 6000  # An import takes so many entries and producers in several portions.


def fill(client):
    do(client, [["XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"], ["XCFGSET", "s", "IDMP-DURATION", 3600],
                ["XGROUP", "CREATECONSUMER", "s", "g", "never"], ["XADD", "plain", "1-1", "f", "v"]])
    ids = client.all(*(["XADD", "s", "IDMP", f"p{i % 100}", f"m{i}", "*", "f", i] for i in range(COUNT)))
    assert len(set(ids)) == COUNT
    do(client, [["XREADGROUP", "GROUP", "g", "c", "COUNT", COUNT - 10, "STREAMS", "s", ">"],
                ["XNACK", "s", "g", "FAIL", "IDS", 3, ids[900], ids[5], ids[4000]]])
    return ids


def facts(client, key="s"):
    found = pairs(client("XINFO", "STREAM", key, "FULL", "COUNT", 0))
    del found["radix-tree-keys"], found["radix-tree-nodes"]
    return found


def copy_check(client, ids, expected, key="s"):
    assert facts(client, key) == expected
    assert client("XADD", key, "IDMP", "p7", "m107", "*", "f", "again") == ids[107]
    claimed = client("XREADGROUP", "GROUP", "g", "d", "COUNT", 3, "CLAIM", 10**9, "STREAMS", key, ">")
    assert [entry[0] for entry in claimed[0][1]] == [ids[900], ids[5], ids[4000]]


def exported(cluster, backup, *options, expect=0):
    return admin_json(cluster, "export", backup, cluster.dir / "201.rdb", "--overwrite", "--yes", *options,
                      expect=expect)


def copies(cluster, torc):
    ids, backup = fill(torc), cluster.dir / "backup"
    expected, payload = facts(torc), torc("DUMP", "s")
    assert (expected["pids-tracked"], expected["iids-tracked"]) == (100, COUNT)
    assert payload[0] == "\x1b" and torc("DUMP", "plain")[0] == "\x13"
    admin_json(cluster, "backup", backup)
    do(torc, [["RESTORE", "restored", 0, payload], ["COPY", "s", "copied"]])
    for key in ("restored", "copied", "s"):
        copy_check(torc, ids, expected, key)

    assert "--for" in exported(cluster, backup, expect=2)["error"]
    assert "XNACK" in exported(cluster, backup, "--for", "7.0", expect=2)["error"]
    assert exported(cluster, backup, "--for", "8.8")["rdb_version"] == 14
    for words in (["restore", backup], ["import", cluster.dir / "201.rdb"]):
        assert torc("FLUSHALL") == "OK"
        admin_json(cluster, *words, "--yes")
        copy_check(torc, ids, expected)
    for program in NEWEST:
        redis = Server(cluster, 201, program=program)
        assert redis("RESTORE", "restored", 0, payload) == "OK"
        for key in ("s", "restored"):
            copy_check(redis, ids, expected, key)
        redis.stop()

    # No entry is released any more, so Redis 7.0 can have all but the producers.
    admin_json(cluster, "backup", cluster.dir / "later")
    assert exported(cluster, cluster.dir / "later", "--for", "7.0")["rdb_version"] == 10
    redis = Server(cluster, 201)
    assert redis("XPENDING", "s", "g") == torc("XPENDING", "s", "g") and redis("XLEN", "s") == COUNT
    redis.stop()


def waiting_claims(cluster, torc):
    """Nothing writes the stream while the clients wait. They are more than one wave, and the first ones leave."""
    do(torc, [["XGROUP", "CREATE", "w", "g", 0, "MKSTREAM"], ["XADD", "w", "1-1", "f", "v"]])
    read = ["XREADGROUP", "GROUP", "g", "c", "COUNT", 1, "CLAIM", 1500, "BLOCK", 50000, "STREAMS", "w", ">"]
    assert torc(*read) == [["w", [["1-1", ["f", "v"], 0, 0]]]]
    _, _, idle, deliveries = torc(*read)[0][1][0]
    assert idle >= 1500 and deliveries == 1
    assert torc("XACKDEL", "w", "g", "ACKED", "IDS", 1, "1-1") == [1]

    clients = [Client(address(cluster)) for _ in range(12)]
    for count, client in enumerate(clients, 1):
        client.send(read)
        wait_until(lambda: f"blocked_clients:{count}\r" in torc("INFO", "clients"), "the client waits")
    do(torc, [["MULTI"], ["XADD", "w", "2-1", "f", "v"], ["XREADGROUP", "GROUP", "g", "x", "STREAMS", "w", ">"],
              ["EXEC"]])
    for client in clients[:-1]:
        client.socket.shutdown(2)
    assert clients[-1].read()[0][1][0][0] == "2-1"


def notifications(cluster, torc):
    listener = Client(address(cluster))
    assert torc("CONFIG", "SET", "notify-keyspace-events", "Kt") == "OK" and listener("SUBSCRIBE", "__keyspace@0__:n")
    first = torc("XADD", "n", "IDMPAUTO", "p", "*", "f", "v")
    assert torc("XADD", "n", "IDMPAUTO", "p", "*", "f", "v") == first
    do(torc, [["XGROUP", "CREATE", "n", "g", 0], ["XNACK", "n", "g", "FAIL", "IDS", 1, first, "FORCE"]])
    assert torc("XACKDEL", "n", "g", "ACKED", "IDS", 1, first) == [2]
    do(torc, [["XDELEX", "n", "IDS", 1, first], ["XSETID", "n", first]])
    assert [listener.read()[2] for _ in range(4)] == ["xadd", "xgroup-create", "xdel", "xsetid"]


def producers_as_in_redis(cluster, torc, program):
    """Ids come from the clocks, so an id counts as the number of the step that has first got it."""
    redis, dice, seen = Server(cluster, 201, program=program), random.Random(1), ({}, {})
    for step in range(1500):
        producer, name = dice.randrange(4), dice.randrange(9)
        words = dice.choices([["XADD", "p", "IDMP", producer, name, "*", "f", step],
                              ["XADD", "p", "MAXLEN", 20, "IDMPAUTO", producer, "*", name, 1, 1, name],
                              ["XCFGSET", "p", "IDMP-MAXSIZE", 5 + name % 2]], [50, 50, 1])[0]
        told = [(ids.setdefault(client(*words), step), client("XINFO", "STREAM", "p")[14:26])
                for client, ids in zip((torc, redis), seen)]
        assert told[0] == told[1], (words, told)
    do(redis, [["FLUSHALL"]])
    ids = fill(redis)
    admin_json(cluster, "import", redis.save(), "--yes", "--overwrite")
    copy_check(torc, ids, facts(redis))
    redis.stop()


def newer_streams(cluster):
    torc = create(cluster)
    copies(cluster, torc)
    waiting_claims(cluster, torc)
    for program in NEWEST:
        producers_as_in_redis(cluster, torc, program)
    notifications(cluster, torc)


run(newer_streams)
