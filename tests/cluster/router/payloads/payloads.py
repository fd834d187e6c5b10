#!/usr/bin/python3
"""Copies collections from redis-server to a cluster and back, with DUMP and RESTORE."""

from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import start_redis
from tests.cluster.lib.samples import DRAW, collections, content, details
from tests.cluster.lib.talk import Client, address


def copy(source, target, keys):
    payloads = source.all(*(["DUMP", key] for key in keys))
    for key, payload in zip(keys, payloads):
        reply = target("RESTORE", key, 0, payload)
        assert reply == "OK", (key, reply)
        assert content(target, key) == content(source, key), key


def there_and_back(torc, redis):
    commands = list(collections())
    for command in commands:
        reply = redis(*command)
        assert not str(reply).startswith("-"), (command[:3], reply)
    keys, stream_keys = redis("KEYS", "*"), ["stream", "emptied", "unused"]
    before = redis("DEBUG", "DIGEST"), [details(redis, key) for key in stream_keys]
    copy(redis, torc, keys)
    assert redis("FLUSHALL") == "OK"
    copy(torc, redis, keys)
    assert (redis("DEBUG", "DIGEST"), [details(redis, key) for key in stream_keys]) == before

    # Collections that torc has built itself, and that both then change in the same way.
    assert torc("FLUSHALL") == redis("FLUSHALL") == "OK"
    for command in commands:
        torc(*command)
    copy(torc, redis, keys)
    assert redis("DEBUG", "DIGEST") == before[0]
    for command in [["XREADGROUP", "GROUP", "g", "new", "COUNT", 3, "STREAMS", "stream", ">"],
                    ["XGROUP", "DELCONSUMER", "stream", "g", "c1"], ["XADD", "emptied", "5-*", "a", "b"],
                    ["XREVRANGE", "stream", "+", "-"], ["ZPOPMAX", "zset many"], ["RPOP", "list long", 9]]:
        assert torc(*command) == redis(*command), command


def options(torc, redis):
    """The same commands have the same replies in both, alone, in MULTI and in a script."""
    payload, string = redis.all(["DUMP", "list small"], ["DUMP", "string"])
    damaged = payload[:5] + chr(ord(payload[5]) ^ 1) + payload[6:]
    commands = [
        ["DEL", "k"], ["DUMP", "k"], ["RESTORE", "k", -1, payload], ["RESTORE", "k", 0, damaged],
        ["RESTORE", "k", 0, payload, "FOO"], ["EXISTS", "k"], ["RESTORE", "k", 0, payload, "IDLETIME", 5],
        ["TTL", "k"], ["RESTORE", "k", 0, payload], ["RESTORE", "k", -1, damaged], ["RESTORE", "k", 0, string],
        ["RESTORE", "k", 0, damaged, "REPLACE"], ["LLEN", "k"], ["RESTORE", "k", 0, string, "REPLACE"],
        ["DUMP", "k"], ["RESTORE", "k", 0, payload], ["RESTORE", "k", 10**9, payload, "REPLACE"], ["PERSIST", "k"],
        ["RESTORE", "k", 10**13, payload, "REPLACE", "ABSTTL"], ["PEXPIRETIME", "k"], ["RPUSH", "k", "more"],
        ["RESTORE", "k", 0, payload, "REPLACE"], ["TTL", "k"], ["LRANGE", "k", 0, -1],
        ["RESTORE", "k", 1, payload, "REPLACE", "ABSTTL"], ["EXISTS", "k"],
        ["LLEN", "list many"], ["EXPIRE", "list many", 100], ["PERSIST", "list many"]]
    script = [["EVAL", "return redis.pcall(unpack(ARGV))", 0, *command] for command in commands]
    for way in (commands, [["MULTI"], *commands, ["EXEC"]], script):
        for command, ours, theirs in zip(way, torc.all(*way), redis.all(*way)):
            assert ours == theirs, (command, ours, theirs)


def limits(torc, redis):
    """A collection may be larger than a string. One that is too large leaves the key as it was."""
    part = DRAW.randbytes(300000).decode("latin-1")
    assert redis("RPUSH", "large", *8 * [part]) == 8
    copy(redis, torc, ["large"])
    assert redis("RPUSH", "element", (2**23 + 1) * "x") == 1 and redis("RPUSH", "total", *20 * [2**19 * "x"]) == 20
    for key in ("element", "total"):
        assert torc("RESTORE", "large", 0, redis("DUMP", key), "REPLACE").startswith("-ERR the value is too large")
    assert torc("RESTORE", "late", 2**63 - 1, redis("DUMP", "list small")).startswith("-ERR invalid expire time")
    assert torc.all(["LLEN", "large"], ["EXISTS", "late"]) == [8, 0]


def beside_redis(cluster):
    cluster.router_settings["long_timeout_ms"] = 0  # So request_size_max limits a collection.
    cluster.create(count=1)
    host, port = start_redis(cluster, 201, "--enable-debug-command", "yes", "--sanitize-dump-payload", "yes")
    for part in (there_and_back, options, limits):
        part(Client(address(cluster)), Client((host, port)))


run(beside_redis)
