#!/usr/bin/python3
"""Moves data from newer servers into a cluster and back. TORC_REDIS_SERVERS has their paths, with colons between."""

import os

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import Server, admin_json, create, do, fill, primaries, there_and_back

PROGRAMS = [path for path in os.environ.get("TORC_REDIS_SERVERS", "").split(":") if path]
# Each row makes one key that torc lacks, on a server that knows its last command.
LACKS = [
    ("array", [["ARSET", "array", 3, "a longer string", 7, 1.5, "ab"]]),
    ("module_value", [["VADD", "vectors", "VALUES", 2, 1, 2, "element"]]),
]


def unsupported(cluster, torc, server):
    do(server, [["FLUSHALL"], ["CONFIG", "SET", "maxmemory-policy", "allkeys-lfu"], ["HSET", "persisted", "a", 1]])
    server.all(["HEXPIRE", "persisted", 9999, "FIELDS", 1, "a"], ["HPERSIST", "persisted", "FIELDS", 1, "a"])
    expected = {}
    for kind, commands in LACKS:
        if str(server.all(*commands)[-1]).startswith("-"):
            server("DEL", commands[0][1])
        else:
            expected.setdefault(kind, set()).add(commands[0][1])
    admin_json(cluster, "import", server.save(), "--check", expect=2 if expected else 0)
    told = admin_json(cluster, "import", server.path, "--yes", "--skip-unsupported")
    assert {lack["kind"]: {key["name"] for key in lack["examples"]} for lack in told["unsupported"]} == expected, told
    assert torc("KEYS", "*") == ["persisted"] and torc("HGETALL", "persisted") == ["a", "1"]
    print(told["files"][0], "left out:", expected)


def with_newer_servers(cluster):
    torc = create(cluster)
    for program in PROGRAMS:
        server = Server(cluster, 201, program=program)
        fill(server)
        there_and_back(cluster, torc, server, program)
        assert torc("FLUSHALL") == "OK"
        primaries(cluster, torc, program)
        assert torc("FLUSHALL") == "OK"
        unsupported(cluster, torc, server)
        assert torc("FLUSHALL") == "OK"
        server.stop()
        for file in cluster.dir.glob("*.conf"):
            file.unlink()


if PROGRAMS:
    run(with_newer_servers)
else:
    print("SKIPPED: TORC_REDIS_SERVERS names no newer redis-server or valkey-server")
