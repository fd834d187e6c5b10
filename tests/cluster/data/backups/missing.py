#!/usr/bin/python3 -B
"""`restore --missing` brings lost keys back into a cluster that clients keep using."""

import json
import os
import signal
import subprocess
import threading

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.processes import library
from tests.cluster.lib.waiting import wait_until

USERS, RACES, ELEMENTS = 1500, 2000, 15000  # So many elements take several parts.
LARGE = os.urandom(1500_000)
HOUR_MS = 3600_000
LIBRARY = "#!lua name=undo\nredis.register_function('answer', function() return %d end)"


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.settings, self.router_settings = {"election_timeout_ms": 2000}, {"request_timeout_ms": 25000}
        self.backup = self.dir / "backup"

    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", 16] if words[0] == "init" else []), **options)

    def database(self, db=0):
        client = redis.Redis(host=f"{self.net}.200", port=self.port, db=db, socket_timeout=60)
        client.response_callbacks.clear()
        return client.execute_command

    def begin_restore(self, *words, backup=None, way="--missing"):
        words = ["restore", backup or self.backup, way, "--yes", "--json", *words]
        return subprocess.Popen([processes.ADMIN, *map(str, words), "--nodes", ",".join(self.addresses())],
                                env=self.env, stdout=subprocess.PIPE)

    def restore(self, *words, expect=0, **options):
        return result_of(self.begin_restore(*words, **options), expect)


def result_of(process, expect):
    result = json.loads(process.communicate()[0])
    assert process.returncode == result["exit_status"] == expect, result
    if "selected" in result:
        parts = ("restored", "exists", "expired", "too_large", "busy", "earlier", "not_reached")
        assert sum(result[part] for part in parts) == result["selected"], result
    return result


def element(i):
    return b"%0100d" % i


def push(call, key, count):
    for first in range(0, count, 1000):
        call("RPUSH", key, *map(element, range(first, min(count, first + 1000))))


def contents(cluster):
    readers = {b"string": ["GET"], b"list": ["LRANGE", 0, -1], b"hash": ["HGETALL"], b"set": ["SMEMBERS"],
               b"zset": ["ZRANGE", 0, -1, "WITHSCORES"], b"stream": ["XRANGE", "-", "+"]}
    found = {}
    for db in (0, 1):
        call = cluster.database(db)
        for key in call("KEYS", "kept:*") + [b""] * call("EXISTS", ""):
            command, *words = readers[call("TYPE", key)]
            found[db, key] = call(command, key, *words), call("PEXPIRETIME", key)
    return found


def fill(cluster):
    call = cluster.database()
    call("FLUSHALL")
    call("MSET", *(word for i in range(USERS) for word in (f"user:{i}", i)))
    push(call, "kept:long", ELEMENTS)
    push(call, "kept:short", 3)
    call("PEXPIRE", "kept:long", HOUR_MS)
    call("HSET", "kept:hash", "small", 1, "large", LARGE)
    call("SADD", "kept:set", "a", "b")
    call("ZADD", "kept:zset", 1.5, "a")
    call("XADD", "kept:stream", "7-1", "a", "b")
    call("SET", "kept:large", LARGE, "PX", HOUR_MS)
    call("SET", b"kept:\xff\n", "binary")
    call("SET", "", "empty")
    cluster.database(1)("SET", "kept:other", "one")
    pipeline = cluster.client().pipeline(transaction=False)
    for i in range(RACES):
        pipeline.execute_command("SADD" if i % 2 else "SET", f"race:{i}", "old")
    pipeline.execute()
    call("SET", "counter", 1)
    call("HSET", "profile", "old", 1)
    push(call, "queue", ELEMENTS)
    call("FUNCTION", "LOAD", LIBRARY % 42)


def application(cluster, stop, seen):
    """Counts up, and looks at a list that takes several parts."""
    call = cluster.database()
    try:
        while not stop.wait(0.005):
            seen["counts"].append(call("INCR", "counter"))
            seen["ends"].add(call("LINDEX", "kept:long", -1))
    except redis.RedisError as error:
        seen["error"] = error


def undoes_flushall(cluster):
    call, expected = cluster.database(), cluster.expected
    call("FLUSHALL")
    call("FUNCTION", "FLUSH")
    call("HSET", "profile", "new", 2)
    call("RPUSH", "queue", "new")
    stop, seen = threading.Event(), {"counts": [], "ends": set(), "error": None}
    thread = threading.Thread(target=application, args=(cluster, stop, seen), daemon=True)
    thread.start()
    wait_until(lambda: len(seen["counts"]) > 2, "the application runs")
    dry = cluster.restore("--dry-run")
    assert call("DBSIZE") == 3 and call("FUNCTION", "LIST") == []
    done = cluster.restore()
    wait_until(lambda: len(seen["ends"]) > 1 or seen["error"], "the application sees the list")
    stop.set()
    thread.join()
    assert dry.pop("harms")[0]["kind"] == "deletes_data"
    assert {**dry, "dry_run": False} == done
    assert done["restored"] == USERS + RACES + len(expected), done
    assert (done["exists"], done["functions"]) == (3, "restored"), done
    assert seen["error"] is None and seen["ends"] == {None, element(ELEMENTS - 1)}, seen
    assert seen["counts"] == list(range(1, int(call("GET", "counter")) + 1))
    assert contents(cluster) == expected
    assert call("MGET", *(f"user:{i}" for i in range(USERS))) == [b"%d" % i for i in range(USERS)]
    assert call("HGETALL", "profile") == [b"new", b"2"] and call("LRANGE", "queue", 0, -1) == [b"new"]
    wait_until(lambda: call("FUNCTION", "LIST") != [], "the router has the functions")
    assert call("FCALL", "answer", 0) == 42
    call("FUNCTION", "LOAD", "REPLACE", LIBRARY % 43)
    again = cluster.restore()
    assert (again["restored"], again["functions"], call("FCALL", "answer", 0)) == (0, "differ", 43), again


def replaces(cluster):
    """Follows undoes_flushall, so the kept keys are as in the backup."""
    call, chosen = cluster.database(), ["--match", "kept:*", "--match", "user:1?"]
    call("SET", "user:11", "oops")
    call("SET", "user:12", "x" * 5000)
    call("DEL", "user:13", "kept:zset")
    call("PEXPIRE", "user:14", HOUR_MS)
    call("SET", "user:20", "unchosen")
    call("SREM", "kept:set", "a")
    call("SET", "kept:zset", "a string")
    call("LSET", "kept:long", 7000, element(1))
    call("SET", "kept:large", "small")
    preview = cluster.admin("restore", cluster.backup, "--replace", *chosen, expect=1)[1]
    assert '"user:11" in database 0 is "oops", was "11"' in preview and call("GET", "user:11") == b"oops", preview
    done = cluster.restore(*chosen, way="--replace")
    texts = {key["key"]: key["text"] for key in done["differences"]}
    assert set(texts) == {"user:11", "user:12", "user:13", "user:14",
                          "kept:set", "kept:zset", "kept:long", "kept:large", "kept:hash"}, texts
    assert (texts["user:13"], texts["user:14"]) == ('is absent, was "13"', "has another expiry"), texts
    assert done["restored"] == len(texts) and contents(cluster) == cluster.expected
    assert call("MGET", *(f"user:{i}" for i in range(10, 21))) == [b"%d" % i for i in range(10, 20)] + [b"unchosen"]
    assert call("PTTL", "user:14") == -1
    cluster.restore(way="--replace", expect=2)


def publishes_nothing(cluster):
    """For the event `new` libtorc would add operations to a request, and the shard refuses those in a stage."""
    call, subscriber = cluster.database(), cluster.client().pubsub()
    call("FLUSHALL")
    call("FUNCTION", "FLUSH")
    call("CONFIG", "SET", "notify-keyspace-events", "KAn")
    subscriber.psubscribe("__keyspace@*")
    assert subscriber.get_message(timeout=45)["type"] == "psubscribe"
    assert cluster.restore()["functions"] == "restored"
    assert contents(cluster) == cluster.expected
    call("SET", "last", 1)
    assert subscriber.get_message(timeout=45)["channel"] == b"__keyspace@0__:last"
    subscriber.close()
    call("CONFIG", "SET", "notify-keyspace-events", "")


def loses_races(cluster):
    """The application replaces each key once during the restore, so some appear between their STAT and their write."""
    call, keys = cluster.database(), [f"race:{i}" for i in range(RACES)]
    call("FLUSHALL")
    process = cluster.begin_restore("--match", "race:*")
    while call("DBSIZE") == 0 and process.poll() is None:
        pass
    pipeline = cluster.client().pipeline(transaction=False)
    for first in range(0, RACES, 20):
        for key in keys[first:first + 20]:
            pipeline.set(key, "newer")
        pipeline.execute()
    result_of(process, 0)
    assert call("MGET", *keys) == [b"newer"] * RACES


def selects(cluster):
    call = cluster.database()
    call("FLUSHALL")
    assert cluster.restore("--match", "user:1?", "--match", "kept:o*")["restored"] == 11
    assert (call("DBSIZE"), cluster.database(1)("DBSIZE")) == (10, 1)
    assert cluster.restore("--database", 1, "--into", 2)["restored"] == 1
    assert cluster.database(2)("GET", "kept:other") == b"one"
    assert "no key" in cluster.restore("--match", "usr:*", expect=1)["error"]
    cluster.restore("--overwrite", expect=2)
    cluster.restore("--into", 1, expect=2)
    cluster.admin("restore", cluster.backup, "--match", "x", "--yes", expect=2)


def resumes(cluster):
    """The application deletes what the first runs have restored, and the log keeps that from coming back."""
    call, log = cluster.database(), cluster.dir / "undo.jsonl"
    words = ["--match", "user:*", "--log", log]
    call("FLUSHALL")
    cluster.restore(*words, "--dry-run")
    for number in (signal.SIGTERM, signal.SIGKILL):
        size, process = log.stat().st_size, cluster.begin_restore(*words, "--throttle", 10)
        wait_until(lambda: log.stat().st_size > size, "the restore is under way")  # noqa: B023
        process.send_signal(number)
        assert number == signal.SIGKILL or result_of(process, 1)["not_reached"] > 0
        process.wait()
    lines = [json.loads(line) for line in log.read_text().split("\n")[1:-1]]
    used = [line["key"] for line in lines if "dry_run" not in line]
    assert call("DEL", *used) == len(used)
    assert cluster.restore(*words)["earlier"] == len(used)
    assert (call("EXISTS", *used), call("DBSIZE")) == (0, USERS - len(used))
    assert "no log of this" in cluster.restore(*words, "--database", 0, "--into", 1, expect=2)["error"]


def lists_large_keys(cluster):
    call = cluster.database()
    call("FLUSHALL")
    cluster.admin("limits", "--value-size-max", "1MiB", "--yes", expect=0)
    done = cluster.restore("--match", "kept:*", expect=3)
    assert {(key["outcome"], key["key"]) for key in done["left"]} == {("too_large", "kept:hash"),
                                                                      ("too_large", "kept:large")}
    assert (call("EXISTS", "kept:hash", "kept:large"), call("LLEN", "kept:long")) == (0, ELEMENTS)
    cluster.admin("limits", "--value-size-max", "8MiB", "--yes", expect=0)


def asks_after_swapdb(cluster):
    cluster.database()("FLUSHALL")
    cluster.database()("SWAPDB", 0, 1)
    assert "SWAPDB" in cluster.restore(expect=1)["error"]
    assert cluster.restore("--database", 0, "--into", 1, "--match", "kept:lo*")["restored"] == 1
    assert (cluster.database(1)("LLEN", "kept:long"), cluster.database()("DBSIZE")) == (ELEMENTS, 0)


def old_backups(cluster):
    """The backups of released versions have all formats."""
    for number, keys in {1: 3, 2: 3, 3: 6, 4: 1}.items():
        cluster.database()("FLUSHALL")
        done = cluster.restore(backup=f"tests/released/backup-{number}")
        assert done["restored"] == sum(cluster.database(db)("DBSIZE") for db in range(16)) == keys, done


def shifts(cluster):
    """The tool's clock is two hours ahead, so for the tool the keys that had one hour left have expired."""
    call, clock = cluster.database(), cluster.dir / "clock"
    clock.write_bytes((7200).to_bytes(8, "little"))
    right, keys = cluster.env, ["kept:long", "kept:large"]
    cluster.env = dict(right, LD_PRELOAD=library("wrong_clock"), TORC_TEST_CLOCK=str(clock))
    call("FLUSHALL")
    assert cluster.restore("--match", "kept:l*")["expired"] == 2 and call("DBSIZE") == 0
    done = cluster.restore("--match", "kept:[ls]*", "--shift-expiries")
    assert done["shifted_ms"] >= 2 * HOUR_MS and call("PEXPIRETIME", "kept:set") == -1
    moved = [call("PEXPIRETIME", key) - cluster.expected[0, key.encode()][1] for key in keys]
    assert moved == [done["shifted_ms"]] * 2, (moved, done)
    cluster.admin("restore", cluster.backup, "--overwrite", "--shift-expiries", "--yes", expect=0)
    assert all(2 * HOUR_MS < call("PTTL", key) < 3 * HOUR_MS + 1000 for key in keys)
    cluster.env = right


def lost_keys(cluster):
    cluster.create()
    fill(cluster)
    cluster.expected = contents(cluster)
    cluster.admin("backup", cluster.backup, expect=0)
    for step in (undoes_flushall, replaces, *processes.if_long(publishes_nothing, loses_races), selects, resumes,
                 shifts, *processes.if_long(lists_large_keys, asks_after_swapdb), old_backups):
        step(cluster)
    cluster.admin("verify", expect=0)


if __name__ == "__main__":
    processes.run(lost_keys, kind=Cluster)
