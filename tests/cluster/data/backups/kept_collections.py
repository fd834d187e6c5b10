#!/usr/bin/python3 -B
"""Collections stay equal through moves, a rebuild, a backup and restores, and their pages go when they do."""

import contextlib
import json
import os
import shutil
import signal
import subprocess
import threading
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

COUNT, STEP = 4000, 500  # With these words a tree has two levels of pages below its root.
LARGE = os.urandom(1500_000)
LATER_MS = 4102444800123
RING = [f"ring{i}" for i in range(6)]


class Cluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.init_words = ["--vnodes", 16]
        self.settings, self.router_settings = {"election_timeout_ms": 2000}, {"request_timeout_ms": 25000}

    def admin(self, *words, **options):
        return super().admin(*words, *(self.init_words if words[0] == "init" else []), **options)

    def ask(self, *words):
        words = [processes.ADMIN, *map(str, words), "--json", "--nodes", self.at(1)]
        return json.loads(subprocess.check_output(words))

    def database(self, db=0):
        client = redis.Redis(host=f"{self.net}.200", port=self.port, db=db, socket_timeout=60)
        client.response_callbacks.clear()
        return client.execute_command

    def wait_size(self, low, high, what):
        """Once no key is left, the size is 0 only if no page is left either."""
        def fits():
            sizes = [group["estimated_bytes"] for group in self.status()["groups"] if group["group"] != 0]
            return None not in sizes and low <= sum(sizes) <= high
        wait_until(fits, what)


def word(i):
    return b"%0100d" % (i * 7919)


def fill(call, prefix, count, words=word):
    for first in range(0, count, STEP):
        numbers = range(first, min(count, first + STEP))
        call("RPUSH", f"{prefix}list", *map(words, numbers))
        call("SADD", f"{prefix}set", *map(words, numbers))
        call("HSET", f"{prefix}hash", *(part for i in numbers for part in (words(i), i)))
        call("ZADD", f"{prefix}zset", *(part for i in numbers for part in (i % 97 / 2, words(i))))
        call("MULTI")  # The cluster would store a script, and so never be empty.
        for i in numbers:
            call("XADD", f"{prefix}stream", "7-*", "field", words(i))
        call("EXEC")
    call("XGROUP", "CREATE", f"{prefix}stream", "group", 0)
    call("XREADGROUP", "GROUP", "group", "reader", "COUNT", min(count - 1, STEP), "STREAMS", f"{prefix}stream", ">")


def value_of(call, key):
    kind = call("TYPE", key).decode()
    if kind == "stream":
        pending = [entry[:2] + entry[3:] for entry in call("XPENDING", key, "group", "-", "+", COUNT)]
        value = call("XRANGE", key, "-", "+"), call("XINFO", "GROUPS", key), pending
    elif kind == "zset":  # ZMSCORE reads the second tree.
        members = call("ZRANGE", key, 0, -1)
        value = members, call("ZMSCORE", key, *members)
    else:
        value = call(*{"string": ("GET", key), "list": ("LRANGE", key, 0, -1), "set": ("SMEMBERS", key),
                       "hash": ("HGETALL", key)}[kind])
    return kind, call("OBJECT", "ENCODING", key), call("PEXPIRETIME", key), value


def contents(cluster, pattern="kept:*"):
    calls = {db: cluster.database(db) for db in (0, 1, 2)}
    return {(db, key): value_of(call, key) for db, call in calls.items() for key in call("KEYS", pattern)}


def assert_contents(cluster, expected):
    found = contents(cluster)
    different = [key for key in {*found, *expected} if found.get(key) != expected.get(key)]
    assert not different, different


def fill_all(cluster):
    call = cluster.database()
    call("FLUSHALL")
    fill(call, "kept:deep:", COUNT)
    fill(call, "kept:flat:", 5, words=str)
    fill(cluster.database(2), "kept:deep:", 300)
    call("RPUSH", "kept:deep:list", LARGE, "last")
    call("HSET", "kept:deep:hash", "large", LARGE)
    call("SET", "kept:string", LARGE[:1400_000])  # A refused restore names the largest, which is to be an element.
    for key in ("kept:deep:zset", "kept:flat:hash"):
        call("PEXPIREAT", key, LATER_MS)
    for key in RING:
        call("RPUSH", key, *(key.encode() + word(i) for i in range(100)))
    found = contents(cluster)
    assert len(found) == 16 and found[2, b"kept:deep:list"][3] == list(map(word, range(300)))
    assert found[0, b"kept:deep:list"][3] == [*map(word, range(COUNT)), LARGE, b"last"]
    assert found[0, b"kept:deep:zset"][2] == LATER_MS
    return found


def ring_elements(cluster):
    return sorted(element for *_, value in contents(cluster, "ring*").values() for element in value)


@contextlib.contextmanager
def writing(cluster, name):
    """Moves elements from list to list, which are in several shards, and adds members to a new set."""
    call, over = cluster.database(), threading.Event()

    def write():
        count = 0
        while not over.is_set():
            assert call("LMOVE", RING[count % len(RING)], RING[(count + 1) % len(RING)], "LEFT", "RIGHT")
            assert call("SADD", name, word(count)) == 1
            count += 1
        return count

    with ThreadPoolExecutor(1) as pool:
        written = pool.submit(write)
        try:
            wait_until(lambda: call("EXISTS", name) or written.done(), "the writes begin")
            yield
        finally:
            over.set()
    assert sorted(call("SMEMBERS", name)) == sorted(map(word, range(written.result())))
    call("DEL", name)


def pages_go(cluster):
    """Each of the three ways frees its own share of the pages."""
    call = cluster.database()
    call("LTRIM", "kept:deep:list", 0, 0)
    call("PEXPIRE", "kept:deep:zset", 1)
    call("DEL", "kept:deep:hash")
    cluster.database(2)("FLUSHDB")
    call("DEL", *(key for key in call("KEYS", "*") if key not in (b"kept:deep:list", b"kept:deep:zset")))
    cluster.wait_size(1, 2 * 2048, "only the path to the list's first element is left")
    call("SET", "kept:deep:list", "")
    call("DEL", "kept:deep:list")
    cluster.wait_size(0, 0, "all pages go")


def interrupt_restore(cluster, backup):
    """Kills a restore when some parts of its only key have arrived."""
    def keys():
        return sum(group["keys"] or 0 for group in cluster.status()["groups"])

    words = [processes.ADMIN, "restore", backup, "--yes", "--nodes", cluster.at(1)]
    restore = cluster.running["restore"] = subprocess.Popen(words, stdout=subprocess.DEVNULL)
    while True:  # The restore runs in short steps, so that it cannot end between two looks.
        restore.send_signal(signal.SIGSTOP)
        if keys() > 0:
            break
        restore.send_signal(signal.SIGCONT)
        with contextlib.suppress(subprocess.TimeoutExpired):
            raise AssertionError(f"the restore has ended with {restore.wait(0.005)}")
    cluster.stop("restore")


def interrupted_restores(cluster):
    call, backup = cluster.database(), cluster.dir / "one"
    elements = [os.urandom(50_000) for _ in range(160)]
    for first in range(0, len(elements), 20):
        call("RPUSH", "long", *elements[first:first + 20])
    cluster.wait_size(7_000_000, 9_000_000, "the size counts pages")
    cluster.admin("backup", backup, expect=0)
    call("DEL", "long")

    interrupt_restore(cluster, backup)
    cluster.admin("restore", backup, "--yes", expect=0)
    assert [call("LINDEX", "long", i) for i in range(len(elements))] == elements
    call("DEL", "long")

    interrupt_restore(cluster, backup)
    cluster.admin("loading", "end", "--yes", expect=0)
    try:
        raise AssertionError(f"a part of the list shows: {call('LLEN', 'long')}")
    except redis.ResponseError as error:
        assert "damaged" in str(error), error
    assert "collection long in database 0 is damaged" in cluster.admin("backup", cluster.dir / "none", expect=1)[1]
    call("DEL", "long")
    cluster.wait_size(0, 0, "the pages of both interrupted restores go")


def restore_released(cluster):
    """The stream was made in database 1, which was then swapped with 2."""
    call, members = cluster.database(), [b"member%d" % i for i in range(200)]
    cluster.admin("restore", "tests/released/backup-3", "--yes", expect=0)
    assert call("GET", "greeting") == b"hello" and call("PEXPIRETIME", "hash") == LATER_MS
    assert call("HGETALL", "hash") == [b"a", b"1", b"b", b"2"]
    assert call("LRANGE", "list", 0, -1) == [b"x" * 270000, b"y" * 270000, b"last"]
    assert call("SMISMEMBER", "set", *members) == [1] * 200
    assert call("ZRANGE", "zset", 0, -1) == members and call("ZSCORE", "zset", "member77") == b"77"
    assert cluster.database(2)("XREADGROUP", "GROUP", "group", "reader", "STREAMS", "stream", 0) == [
        [b"stream", [[b"1-1", [b"field", b"value"]]]]]


def restore_elsewhere(backup, kept, ring):
    """The other cluster has another number of vnodes, and lower limits."""
    cluster = Cluster()
    cluster.init_words = ["--vnodes", 64, "--value-size-max", "1MiB", "--request-size-max", "2MiB"]
    try:
        cluster.create(count=1, shards=2)
        call = cluster.database()
        call("FLUSHALL")
        assert "an element of about 15000" in cluster.admin("restore", backup, "--yes", expect=2)[1]
        assert call("DBSIZE") == 0
        cluster.admin("limits", "--value-size-max", len(LARGE), "--yes", expect=0)
        for _ in range(2):
            cluster.admin("restore", backup, "--yes", "--overwrite", expect=0)
        assert_contents(cluster, kept)
        assert ring_elements(cluster) == ring
        assert call("ZADD", "kept:deep:zset", -1, "first") == 1 and call("ZRANK", "kept:deep:zset", word(0)) == 1
        cluster.admin("verify", expect=0)
        pages_go(cluster)
        interrupted_restores(cluster)
        restore_released(cluster)
    finally:
        cluster.stop(*cluster.running)
        cluster.reserved.close()
        shutil.rmtree(cluster.dir)


def collections_are_kept(cluster):
    cluster.create(shards=1)
    assert cluster.ask("backup", cluster.dir / "strings")["format"] == 6
    kept, ring = fill_all(cluster), ring_elements(cluster)
    assert cluster.ask("key", "kept:deep:zset")["value"]["type"] == "zset"

    with writing(cluster, "added"):
        cluster.admin("shard", "add", "--count", 2, "--yes", expect=0)
        cluster.admin("rebalance", "--weight=1=0", "--yes", expect=0)
    assert not cluster.ask("move", "list")["paused"], "the comparison has found a difference"
    assert_contents(cluster, kept)

    backup = cluster.dir / "backup"
    with writing(cluster, "added"):
        for shard in (2, 3):  # The replicas that snapshots have made then send the backup.
            cluster.admin("replica", "replace", shard, 2, "--yes", expect=0)
            cluster.admin("leader", "transfer", shard, 2, "--yes", expect=0)
        result = cluster.ask("backup", backup)
    assert (result["format"], result["keys"], result["collections"], result["summed"]) == (6, 23, 22, True), result
    assert sorted(os.listdir(backup)) == ["backup.json", "keys.torc"]
    assert cluster.ask("backup", backup, "--check")["collections"] == 22
    assert cluster.ask("verify") == {"keys": 22, "flaws": [], "uncompared": []}
    assert_contents(cluster, kept)
    assert ring_elements(cluster) == ring
    pages_go(cluster)
    cluster.stop(*cluster.running)
    restore_elsewhere(backup, kept, ring)


processes.run(collections_are_kept, kind=Cluster)
