#!/usr/bin/python3
"""Keys that the stream does not bring: excluded ones, and those from commands with an undefined result."""

import random

from tests.cluster.lib.following import (assert_same, finish, follower_end, follower_start, is_closed, source_address,
                                         source_start, wait_caught_up)
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import LATER, admin_json, create, do, fill
from tests.cluster.lib.waiting import wait_until
from tests.cluster.services.follow.redis_cluster import for_each_server

UNSENT = "redis.set_repl(redis.REPL_NONE) return redis.call(unpack(ARGV))"


def exclusions(cluster, program):
    torc, source = create(cluster), source_start(cluster, "--proto-max-bulk-len", "512mb", program=program)
    do(source, [["DEBUG", "POPULATE", 3000], ["SETRANGE", "huge", 20 << 20, "x"], ["RPUSH", "blob:small", 1],
                ["SELECT", 2], ["SET", "cached", 1], ["SELECT", 7], ["SET", "blob:far", 1], ["SELECT", 0]])
    cluster.admin("limits", "--string-size-max", "8MiB", "--yes", expect=0)
    rules = ["--exclude-database", 2]
    follower_start(cluster, *rules)
    assert "--exclude" in follower_end(cluster, 2)
    assert "has stopped: the snapshot cannot" in admin_json(cluster, "import", "--finish", expect=1)["error"]
    rules += ["--exclude", "huge"]
    follower_start(cluster, *rules)
    wait_caught_up(cluster)

    do(source, [["INCR", "once"], ["SET", "blob:brief", (70 << 20) * "x"], ["DEL", "blob:brief"], ["INCR", "once"]])
    error = follower_end(cluster, 1)
    assert '"blob:brief"' in error and "--exclude" in error and "Raise" not in error, error
    follower_start(cluster, "--exclude", "blob:*")
    assert "--exclude-database 2 --exclude 'huge'" in follower_end(cluster, 2)
    rules += ["--exclude", "blob:*"]
    follower_start(cluster, *rules)
    wait_caught_up(cluster)
    assert 'Left out: writes to "blob:brief"' in cluster.log("follower")

    source.all(["ARSET", "blob:array", 0, "x"], ["DEL", "blob:array"])  # Only Redis 8.8 has this command.
    do(source, [["SELECT", 2], ["INCR", "cached"], ["SELECT", 0], ["COPY", "blob:small", "copy"]])
    assert "mixes excluded keys" in follower_end(cluster, 1) and is_closed(cluster)
    rules += ["--exclude", "copy"]
    follower_start(cluster, *rules)
    wait_caught_up(cluster)
    for change in ["SET", "unsent", 1], ["DEL", "key:1"]:
        do(source, [["EVAL", UNSENT, 0, *change]])
        assert "keys, and the source" in admin_json(cluster, "import", "--finish", expect=1)["error"]
        do(source, [["SET", change[1], 1]])

    # The paused source counts this key, and does not list it.
    do(source, [["DEBUG", "SET-ACTIVE-EXPIRE", 0], ["SET", "blob:expired", 1, "PX", 1]])
    told = finish(cluster, "--pause-writers", "1h", "--yes", "--sample", 100000)
    assert (told["keys"], told["sampled"], told["excluded"]["count"]) == (3002, 3002, 5), told
    assert {key["name"] for key in told["excluded"]["examples"]} == {"huge", "blob:small", "blob:far", "copy"}, told
    assert "sync_full:1\r" in source("INFO", "stats")
    do(source, [["CLIENT", "UNPAUSE"], ["DEL", "blob:expired"]])
    wait_until(lambda: torc("GET", "once") == "2" and torc("FLUSHALL") == "OK", "the cluster is empty")
    told = admin_json(cluster, "import", source_address(cluster), "--yes", *rules)
    assert (told["keys"], told["excluded"]["count"]) == (3002, 5), told


def undefined_results(cluster, program):
    torc, source, draw = create(cluster), source_start(cluster, program=program), random.Random(1)
    do(source, (command for i in range(1500) for command in (
        ["GEOADD", "places", draw.uniform(-3, 3), draw.uniform(-3, 3), i], ["SADD", "set", f"m{i}"])))
    near = ["places", "FROMLONLAT", 0.1, 0.1, "BYRADIUS", 400, "km", "COUNT"]
    for many in 0, 600:  # The names of so many keys do not fit into the position.
        follower_start(cluster)
        wait_caught_up(cluster)
        do(source, [["GEOSEARCHSTORE", "near", *near, 700, "ANY"], ["PEXPIREAT", "near", LATER],
                    ["COPY", "near", "copy", "DB", 1, "REPLACE"], ["SWAPDB", 1, 2], ["RENAME", "near", "renamed"],
                    ["GEORADIUS", "places", 0.1, 0.1, 400, "km", "COUNT", 5, "ANY", "STOREDIST", "distances"],
                    ["SORT", "set", "BY", "none*", "ALPHA", "STORE", "sorted"],
                    ["LMOVE", "sorted", "taken", "LEFT", "LEFT"],
                    ["ZRANGESTORE", "lex", "places", "[3", "[7", "BYLEX"],
                    ["GEOSEARCHSTORE", "emptied", *near, 1, "ANY"],
                    *(["GEOSEARCHSTORE", f"many:{i}", *near, 1, "ANY"] for i in range(many))])
        do(source, [["ZREM", "emptied", *source("ZRANGE", "emptied", 0, -1)]])
        wait_caught_up(cluster)
        cluster.stop("follower")
        follower_start(cluster)
        wait_caught_up(cluster)
        planned = admin_json(cluster, "import", "--finish", "--dry-run")["plan"]["fetched"]
        told = finish(cluster, "--sample", 1)
        print(told)
        assert told["fetched"] == planned >= many + 4, (planned, told)
        assert_same(cluster, source, program)
        wait_until(lambda: torc("FLUSHALL") == "OK", "the cluster is empty")


def derived_results(cluster, program):
    """The cluster lacks the excluded weights, so its SORT stores another element."""
    create(cluster)
    source = source_start(cluster, program=program)
    follower_start(cluster, "--exclude", "weight:*")
    wait_caught_up(cluster)
    do(source, [["MSET", "weight:a", 2, "weight:b", 1], ["RPUSH", "list", "a", "b"], ["SET", "text", 5000 * "x" + "1"],
                ["SORT", "list", "BY", "weight:*", "LIMIT", 0, 1, "STORE", "first"], ["LREM", "first", 0, "b"],
                ["RENAMENX", "text", "first"], ["SETNX", "text", 5000 * "x" + "2"],
                # These lists differ only at their ends, and do not fit into one commit.
                ["RPUSH", "list", *(f"{i:0300}" for i in range(1200))],
                *(["SORT", "list", "BY", "weight:*", "STORE", name] for name in ("", *range(5))),
                ["SORT", "list", "ALPHA", "STORE", "equal"], ["DEL", "weight:a", "weight:b"]])
    told = finish(cluster)
    assert_same(cluster, source, program)
    assert told["fetched"] == 8, told


def trims_by_groups(cluster, program):
    """Redis ends these trims with its first block of 100 entries, and the cluster removes more. Needs Redis 8."""
    source = source_start(cluster, program=program)
    if source("COMMAND", "INFO", "XACKDEL") == [None]:
        return
    create(cluster)
    for key in "trimmed", "added":
        do(source, [*(["XADD", key, i, "f", i] for i in range(1, 130)), ["XGROUP", "CREATE", key, "g", 0],
                    ["XREADGROUP", "GROUP", "g", "c", "COUNT", 65, "STREAMS", key, ">"],
                    ["XGROUP", "SETID", key, "g", "$"]])
    follower_start(cluster)
    wait_caught_up(cluster)
    do(source, [["XTRIM", "trimmed", "MAXLEN", 82, "ACKED"], ["XADD", "added", "ACKED", "MAXLEN", 82, 130, "f", 1]])
    wait_caught_up(cluster)
    told = finish(cluster)
    assert_same(cluster, source, program, "8.8")
    assert told["fetched"] == 2, told


def emptied_in_source(key):
    """The cluster lacks the excluded weights, so it stores the element a, and keeps the key."""
    return [["SORT", "pair", "BY", "weight:*", "LIMIT", 0, 1, "STORE", key], ["LREM", key, 0, "b"]]


def weighted_start(cluster, program):
    create(cluster)
    source = source_start(cluster, program=program)
    do(source, [["MSET", "weight:a", 2, "weight:b", 1], ["RPUSH", "pair", "a", "b"]])
    follower_start(cluster, "--exclude", "weight:*")
    wait_caught_up(cluster)
    return source


def all_types_under_a_prefix(cluster, program):
    """Each key gets one of two values on each side. These have the same type and size, and differ in one detail."""
    source, many = weighted_start(cluster, program), range(1, 1300)
    stream = [*(["XADD", "new", i, "f", i] for i in many), ["XGROUP", "CREATE", "new", "g", 0],
              ["XREADGROUP", "GROUP", "g", "c", "STREAMS", "new", ">"]]
    fields = [["HSET", "new", i, i] for i in many]
    kinds = [([], lambda n: ["SETRANGE", "new", 2000000, n]),
             ([["SADD", "new", *many]], lambda n: ["SREM", "new", n]),
             (fields, lambda n: ["HSET", "new", 700, n]),
             (stream, lambda n: ["XADD", "new", 2000, "f", n]),
             (stream, lambda n: ["XACK", "new", "g", n]),
             (stream, lambda n: ["XGROUP", "CREATE", "new", "h", n])]
    if source("COMMAND", "INFO", "HPEXPIREAT") != [None]:
        kinds.append((fields, lambda n: ["HPEXPIREAT", "new", LATER + n, "FIELDS", 1, 700]))
    # So many names leave only the empty prefix, or prefixes of one byte.
    do(source, (["SORT", "pair", "ALPHA", "STORE", chr(32 + i % 95) + chr(32 + i // 95)] for i in range(1200)))
    for i, (common, detail) in enumerate(kinds):
        do(source, [*common, detail(1201), ["COPY", "new", f"equal{i}"], ["RENAME", "new", f"key{i}"],
                    *emptied_in_source("taken"), ["RENAMENX", f"key{i}", "taken"],
                    *common, detail(1202), ["RENAMENX", "new", f"key{i}"], ["DEL", "new", "taken"]])
    fill(source)
    do(source, [["SELECT", 19], ["FLUSHDB"], ["SELECT", 0]])  # Redis does not replicate DEBUG POPULATE.
    do(source, [["DEL", "weight:a", "weight:b"], ["DEL", "visitors"]])  # Servers encode a HyperLogLog differently.
    wait_caught_up(cluster)
    told = finish(cluster, "--sample", 1)
    print(told)
    assert_same(cluster, source, program, "7.0" if len(kinds) == 6 else "valkey" if "valkey" in program else "8.8")
    assert told["fetched"] == len(kinds), told


def failures_on_suspects(cluster, program):
    source = weighted_start(cluster, program)
    do(source, [*emptied_in_source("kept"), ["HSET", "kept", "f", 1],
                ["SORT", "pair", "BY", "weight:*", "LIMIT", 0, 1, "STORE", "gone"], ["LREM", "gone", 0, "a"],
                ["RENAME", "gone", "short"], ["RPUSH", "short", "c"], ["LSET", "short", 1, "d"], ["INCR", "once"],
                ["DEL", "weight:a", "weight:b"]])
    wait_caught_up(cluster)
    assert finish(cluster)["fetched"] == 2
    assert_same(cluster, source, program)


def suspects_that_expire(cluster, program):
    """Some keys expire between two reads of `--finish`. The paused source hides these keys, but counts them."""
    create(cluster)
    source = source_start(cluster, program=program)
    follower_start(cluster)
    wait_caught_up(cluster)
    do(source, [["RPUSH", "pair", "a", "b"], *(["SORT", "pair", "ALPHA", "STORE", i] for i in range(5000))])
    wait_caught_up(cluster)
    do(source, (["PEXPIRE", i, 1000 + i] for i in range(5000)))
    print(finish(cluster, "--pause-writers", "1h", "--yes"))
    do(source, [["CLIENT", "UNPAUSE"]])
    wait_until(lambda: source("KEYS", "*") == ["pair"], "the keys have expired")
    assert_same(cluster, source, program)


run(*for_each_server(exclusions, undefined_results, derived_results, trims_by_groups, all_types_under_a_prefix,
                     failures_on_suspects, suspects_that_expire))
