#!/usr/bin/python3 -B
"""`restore --at`, `history extract`, `list`, `check` and `feed` on what a recorder has written about a real cluster."""

import base64
import json
import os
import subprocess
import time

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

HOUR_MS = 3600_000
LIBRARY = "#!lua name=undo\nredis.register_function('answer', function() return 42 end)"
READERS = {b"string": ["GET"], b"list": ["LRANGE", 0, -1], b"hash": ["HGETALL"], b"set": ["SMEMBERS"],
           b"zset": ["ZRANGE", 0, -1, "WITHSCORES"], b"stream": ["XRANGE", "-", "+"]}


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.settings, self.router_settings = {"election_timeout_ms": 2000}, {"request_timeout_ms": 25000}
        self.settings["insecure"] = True  # It stores users without keys.
        self.archive, self.temp = self.dir / "archive", self.dir / "temp"
        self.temp.mkdir()
        self.env["TMPDIR"] = str(self.temp)

    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", 16] if words[0] == "init" else []), **options)

    def database(self, db=0):
        client = redis.Redis(host=f"{self.net}.200", port=self.port, db=db, socket_timeout=60)
        client.response_callbacks.clear()
        return client.execute_command

    def begin(self, *words, **options):
        return subprocess.Popen([processes.ADMIN, *map(str, words), "--nodes", ",".join(self.addresses())],
                                env=self.env, stdin=subprocess.DEVNULL, **options)

    def lines(self, *words):
        printed = self.begin(*words, "--json", stdout=subprocess.PIPE).communicate()[0]
        return [json.loads(line) for line in printed.splitlines()]

    def result(self, *words):
        (result,) = self.lines(*words)
        assert not result.get("error"), result
        return result

    def record(self):
        with open(self.dir / "recorder.log", "ab") as log:
            words = ["history", "record", self.archive, "--every", "300ms"]
            self.running["recorder"] = self.begin(*words, stdout=log, stderr=log)

    def point(self):
        """Returns a complete point that has all writes so far. A point's time is read a little after its cut."""
        def newest():
            return self.lines("history", "list", self.archive)[0].get("newest") or {"time_ms": 0}

        for _ in range(2):
            now_ms = time.time() * 1000
            wait_until(lambda: newest()["time_ms"] > now_ms, "a point is recorded")
        return newest()

    def contents(self):
        found = {}
        for db in range(3):
            call = self.database(db)
            for key in call("KEYS", "*"):
                command, *words = READERS[call("TYPE", key)]
                found[db, key] = call(command, key, *words), call("PEXPIRETIME", key)
        return found


def fill(cluster):
    call, other = cluster.database(), cluster.database(1)
    call("MSET", *(word for i in range(200) for word in (f"user:{i}", i)))
    call("RPUSH", "long", *(b"%0100d" % i for i in range(3000)))
    call("SADD", "dropped", *(b"%0100d" % i for i in range(3000)))
    other("SET", "other", "one")
    call("SWAPDB", 0, 2)
    cluster.record()
    cluster.point()  # Earlier writes are in images, and later ones in changes.
    cluster.database(2)("LPOP", "long", 700)
    cluster.database(2)("UNLINK", "dropped", "user:7")
    call("HSET", "hash", "small", 1, "timed", 2, "large", os.urandom(1500_000))
    call("HPEXPIRE", "hash", HOUR_MS, "FIELDS", 1, "timed")
    call("ZADD", "zset", 1.5, "a")
    call("XADD", "stream", "7-1", "a", "b")
    call("SET", "large", os.urandom(1500_000), "PX", HOUR_MS)
    call("SET", b"\xff\n", b"a\0b")
    call("SET", "", "empty")
    call("SWAPDB", 0, 1)
    call("FUNCTION", "LOAD", LIBRARY)
    cluster.admin("user", "set", "alice", "on", "nopass", "+get", "~*", "--yes", expect=0)
    return call("SCRIPT", "LOAD", "return 7")


def bytes_of(event, field):
    return event[field].encode() if field in event else base64.b64decode(event[field + "_base64"])


def as_fed(contents):
    return {place: (value if isinstance(value, bytes) else None, expiry) for place, (value, expiry) in contents.items()}


def feed_leads_to(cluster, point, before, after):
    """A program that has the keys of one point gets those of the newest one, in the right databases."""
    keys = as_fed(before)
    for event in cluster.lines("history", "feed", cluster.archive, "--after", point):
        assert event["event"] != "resync", event
        if event["event"] == "swap":
            a, b = event["databases"]
            keys = {({a: b, b: a}.get(db, db), key): value for (db, key), value in keys.items()}
        elif event["event"] == "set":
            value = bytes_of(event, "value") if event["type"] == "string" else None
            keys[event["database"], bytes_of(event, "key")] = value, event["expiry_ms"] or -1
        elif event["event"] == "delete":
            keys.pop((event["database"], bytes_of(event, "key")), None)
    assert keys == as_fed(after)


def flush_is_undone(cluster):
    """The list names the point, and --missing brings its keys back."""
    wanted, call = cluster.contents(), cluster.database()
    cluster.point()
    call("FLUSHALL")
    call("SET", "user:0", "newer")
    cluster.point()
    (deletion,) = cluster.result("history", "list", cluster.archive)["mass_deletions"]
    before = deletion["before"]
    # A SWAPDB has given each of the 16 vnodes a row that is no key. The script and the library take a few rows.
    assert deletion["keys_before"] - len(wanted) in range(8) and deletion["keys_after"] < 8, deletion
    assert "--yes" in cluster.admin("restore", cluster.archive, "--at", before["time"], "--missing", expect=1)[1]
    assert "--overwrite" in cluster.admin("restore", cluster.archive, "--at", before["time"], "--yes", expect=1)[1]
    missing = ["restore", cluster.archive, "--missing", "--yes"]
    result = cluster.result(*missing, "--at", before["time"], "--match", "user:1?")
    assert (result["point"], result["restored"]) == (before["point"], 10), result
    assert cluster.result(*missing, "--point", before["point"])["exists"] == 11
    assert cluster.contents() == {**wanted, (0, b"user:0"): (b"newer", -1)}
    ((db, _),) = [place for place in wanted if place[1] == b"large"]
    cluster.database(db)("DEL", "large")
    result = cluster.result(*missing, "--point", before["point"], "--shift-expiries")
    assert cluster.database(db)("PEXPIRETIME", "large") - wanted[db, b"large"][1] == result["shifted_ms"] > 0


def killed_restore_goes_on(cluster, target):
    """The second run restores the point that `latest` meant for the first one."""
    point = cluster.point()
    cluster.stop("recorder")
    words = ["restore", cluster.archive, "--at", "latest", "--yes", "--overwrite"]
    while "restore_unfinished" not in dict(target.problems()):  # A restore may end before it is killed.
        restore = target.begin(*words, stdout=subprocess.DEVNULL)
        while restore.poll() is None and not is_loading(target):
            time.sleep(0.002)
        restore.kill()
        restore.wait()
    wait_until(lambda: not list(target.temp.iterdir()), "the copy of a killed restore is deleted")
    cluster.database()("SET", "too late", 1)
    cluster.record()
    later = cluster.point()
    assert "has not ended" in target.admin("restore", cluster.archive, "--point", later["point"], "--yes", expect=1)[1]
    assert point["point"] <= target.result(*words)["point"] < later["point"]


def is_loading(target):
    try:
        target.database()("GET", "probe")
    except redis.BusyLoadingError:
        return True
    return False


def everything(cluster):
    cluster.create()
    script = fill(cluster)
    call, before, point = cluster.database(), cluster.contents(), cluster.point()
    field_expiry = cluster.database(1)("HPEXPIRETIME", "hash", "FIELDS", 1, "timed")
    call("SET", "first", 1)
    call("SWAPDB", 0, 2)
    call("SWAPDB", 1, 2)
    call("RPUSH", "long", "one more")
    cluster.database(1)("SET", b"\xfe", "é", "PX", HOUR_MS)
    cluster.database(2)("DEL", "zset")
    cluster.point()
    call("SWAPDB", 1, 2)
    cluster.point()
    feed_leads_to(cluster, point["point"], before, cluster.contents())
    cluster.admin("user", "set", "alice", "off", "--yes", expect=0)
    flush_is_undone(cluster)
    wanted = cluster.contents()

    def second_site(target):
        target.create(count=1, shards=2)
        target.database()("FLUSHALL")
        result = target.result("restore", cluster.archive, "--at", point["time"], "--yes")
        assert (result["point"], result["time_ms"]) == (point["point"], point["time_ms"]), result
        assert target.contents() == before and not list(target.temp.iterdir())
        call = target.database(1)
        assert call("HPEXPIRETIME", "hash", "FIELDS", 1, "timed") == field_expiry
        assert (call("FCALL", "answer", 0), call("EVALSHA", script, 0)) == (42, 7)
        assert "alice off" in target.admin("user", "list", expect=0)[1], "she was switched off after the point"
        call("FLUSHALL")
        killed_restore_goes_on(cluster, target)
        assert target.contents() == wanted

    processes.run(second_site, kind=Cluster)
    assert cluster.result("history", "check", cluster.archive)["sound"]


processes.run(everything, kind=Cluster)
