#!/usr/bin/python3
"""Scripts and functions are the same on two routers, and outlive restarts, moves, backups and RDB files."""

import hashlib
import time

from tests.cluster.lib.processes import Cluster, run
from tests.cluster.lib.redis_servers import Server, admin_json, exported
from tests.cluster.lib.talk import Client, add_router, address
from tests.cluster.lib.waiting import wait_until

LOADED = [f"return 'loaded {i}'" for i in range(12)]
EVALUATED = [f"return 'evaluated {i}'" for i in range(12)]
# It is large enough to be stored in pieces.
LARGE = ("#!lua name=large\nredis.register_function{function_name='size', flags={'no-writes'}, description='text',\n"
         "callback=function() return #'%s' end}" % "".join(hashlib.sha1(bytes([i % 256, i // 256])).hexdigest()
                                                           for i in range(2000)))


class SmallRing(Cluster):
    """Few vnodes move quickly."""

    def admin(self, *words, nodes=None, expect=None):
        return super().admin(*words, *(["--vnodes", 64] if words[0] == "init" else []), nodes=nodes, expect=expect)


def sha(script):
    return hashlib.sha1(script.encode()).hexdigest()


def library(body, name="mine"):
    return f"#!lua name={name}\nredis.register_function('{name}', function(keys, args) {body} end)"


def routers(cluster):
    """Starts both routers anew."""
    cluster.stop(*(key for key in ("router", 201) if key in cluster.running))
    cluster.start_router(cluster.addresses())
    second = Client(add_router(cluster, 201))
    wait_until(lambda: cluster.listens(200), "the first router listens")
    return Client(address(cluster)), second


def has_all(client):
    for script in LOADED + EVALUATED:
        assert client("EVALSHA", sha(script), 0) == script.split("'")[1], script
    assert client.all(["FCALL", "mine", 0], ["FCALL_RO", "size", 0]) == [3, 80000]


def flush(client):
    assert client.all(["FLUSHALL"], ["SCRIPT", "FLUSH"], ["FUNCTION", "FLUSH"]) == 3 * ["OK"]


def beside_redis(torc, redis):
    def top(code):
        return ["FUNCTION", "LOAD", "REPLACE", "#!lua name=top\n" + code]

    for command in [
            ["FUNCTION", "DUMP"], ["FUNCTION", "LOAD", LARGE], ["FUNCTION", "DUMP"], ["FUNCTION", "LIST", "WITHCODE"],
            ["FUNCTION", "LOAD", LARGE], ["FUNCTION", "LOAD", "return 1"], ["FUNCTION", "LOAD", "#!lua name=a"],
            top("x = 1"), top("return pairs"), top("syntax error"), top("redis.register_function('a')"), top(""),
            top("redis.register_function('SIZE', function() end)"), top("redis.call('PING')"),
            top("redis.register_function('Top', function() return KEYS end)"), ["FCALL", "top", 0],
            top("redis.register_function('top', function(k, a) return redis.call('INCRBY', k[1], a[1]) end)"),
            ["FCALL", "top", 1, "n", 5], ["FCALL", "top", 1, "n", "x"], ["FCALL_RO", "top", 1, "n", 5],
            ["FCALL", "top", "x"], ["FCALL", "none", "x"], ["FUNCTION", "STATS"], ["FUNCTION", "RESTORE", "x"],
            ["MULTI"], ["FUNCTION", "DELETE", "top"], ["FCALL", "top", 0], ["FUNCTION", "LOAD", library("return 1")],
            ["FCALL", "mine", 0], ["FUNCTION", "FLUSH"], ["FUNCTION", "LIST"], ["EXEC"]]:
        ours, theirs = torc(*command), redis(*command)
        assert ours == theirs, (str(command)[:200], str(ours)[:200], str(theirs)[:200])


def holds_at_once(condition, scripts, since):
    """A router waits only 250 ms for a shard with code (docs/reference/transactions.md#stored-code-during-an-outage).
    So the condition may be false for a while, but only if that much time has passed."""
    for script in scripts:
        if not condition(script):
            assert time.monotonic() - since >= 0.25, script
            wait_until(lambda: condition(script), script)


def shared(first, second):
    def reaches_second(script):
        assert first("EVAL", script, 0) == script.split("'")[1]
        return second("EVALSHA", sha(script).upper(), 0) == script.split("'")[1]

    for script in LOADED:
        assert first("SCRIPT", "LOAD", script) == sha(script)
        assert second("SCRIPT", "EXISTS", sha(script), sha("return 0")) == [1, 0]
    holds_at_once(reaches_second, EVALUATED, since=time.monotonic())
    for version in range(4):  # The other router has a valid lease on the old version.
        assert first("FUNCTION", "LOAD", "REPLACE", library(f"return {version}")) == "mine"
        assert second("FCALL", "mine", 0) == version
    assert second("FUNCTION", "LOAD", LARGE) == "large"
    has_all(first)
    has_all(second)


def flushed(first, second):
    began = time.monotonic()
    assert first("SCRIPT", "FLUSH") == "OK"
    holds_at_once(lambda script: second("EVALSHA", sha(script), 0).startswith("-NOSCRIPT"), LOADED + EVALUATED, began)
    flush(first)
    assert second("FCALL", "mine", 0) == "-ERR Function not found"


def are_no_keys(cluster, client):
    assert client.all(["FLUSHALL"], ["SWAPDB", 0, 1], ["DBSIZE"], ["KEYS", "*"], ["RANDOMKEY"]) == [
        "OK", "OK", 0, [], None]
    assert admin_json(cluster, "verify") == {"keys": 0, "flaws": [], "uncompared": []}


def users(client, at):
    assert client("ACL", "SETUSER", "app", "on", "nopass", "~app:*", "+fcall", "+set") == "OK"
    assert client("FUNCTION", "LOAD", library("return redis.call('SET', args[1], 1)", "set")) == "set"
    app = Client(at, "app", "")
    assert app("FCALL", "set", 0, "app:1") == "OK" and "can't access" in app("FCALL", "set", 0, "other")
    assert app("FCALL", "set", 1, "other").startswith("-NOPERM") and app("FUNCTION", "FLUSH").startswith("-NOPERM")


def code_is_kept(cluster):
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(shards=2)
    first, second = routers(cluster)
    redis = Server(cluster, 202)
    beside_redis(first, redis)
    shared(first, second)
    flushed(first, second)
    shared(second, first)
    are_no_keys(cluster, first)

    cluster.admin("shard", "add", "--yes", expect=0)
    cluster.admin("rebalance", "--weight=1=0", "--weight=2=0", "--yes", expect=0)
    cluster.admin("replica", "replace", 3, 2, "--yes", expect=0)
    cluster.stop(1, 2, 3)
    assert second("EVALSHA", sha(LOADED[0]), 0) == "loaded 0" and second("EVAL", "return 7", 0) == 7
    for node in (1, 2, 3):
        cluster.start(node, node)
    wait_until(cluster.is_healthy, "the cluster is healthy")
    first, second = routers(cluster)
    has_all(first)
    are_no_keys(cluster, first)

    back = exported(cluster, 210)
    assert back.all(["FCALL", "mine", 0], ["FCALL", "size", 0]) == [3, 80000]
    assert admin_json(cluster, "backup", cluster.dir / "backup", "--check")["code_rows"] > 0
    flushed(first, second)
    cluster.admin("restore", cluster.dir / "backup", "--yes", expect=0)
    wait_until(lambda: second("FCALL", "mine", 0) == 3, "the router has the restored functions")
    has_all(second)

    # Each file of a Redis Cluster has all libraries.
    flush(first)
    assert admin_json(cluster, "import", back.save(), back.path, "--yes")["libraries"] == 2
    wait_until(lambda: second("FCALL", "size", 0) == 80000, "the router has the imported functions")
    assert redis("FUNCTION", "RESTORE", first("FUNCTION", "DUMP")) == "OK" and redis("FCALL", "mine", 0) == 3
    assert redis("FUNCTION", "LOAD", "REPLACE", library("return 4")) == "mine"
    assert first("FUNCTION", "RESTORE", redis("FUNCTION", "DUMP"), "REPLACE") == "OK"
    assert second("FCALL", "mine", 0) == 4
    refusal = admin_json(cluster, "import", back.path, redis.save(), "--check", expect=2)
    assert [(lack["kind"], lack["count"]) for lack in refusal["unsupported"]] == [("functions", 1)], refusal

    cluster.admin("restore", "tests/released/backup-4", "--yes", expect=0)
    wait_until(lambda: second("FCALL", "greet", 1, "greeting") == "hello", "the released backup serves")
    assert second("EVALSHA", sha("return 'loaded'"), 0) == "loaded"
    users(first, address(cluster))


run(code_is_kept, kind=SmallRing)
