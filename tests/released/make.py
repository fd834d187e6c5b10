#!/usr/bin/python3
"""Makes the archive of stored data for the commit that is checked out.

It starts a cluster, and kills it while clients write, vnodes move, shards are removed and an order waits.
README.md beside this file describes the archive.
"""

import argparse
import atexit
import base64
import contextlib
import hashlib
import json
import os
import signal
import subprocess
import sys
import tarfile
import tempfile
import threading
import time
from collections.abc import Callable, Iterator

from released import Client, digest, record

HERE = os.path.dirname(os.path.abspath(__file__))
ROOT = f"{HERE}/../.."
SEGMENT_SIZE = 20 << 20  # The smallest that torc-shard takes.
FLUSHED_DATABASE = "7"  # None of those that swap_databases fills.
EXPIRY_MS = 4102444800000  # The year 2100.
WAIT_S = 120
KEYS = 1500
WRITERS = 4
PROCESS_OF_NODE = {1: "s1", 4: "s2", 5: "s3"}  # After the recovery.
SPARE_NODE = 6
PAUSE_S = 0.03  # Between the writes of one writer, so that the archive stays small.
PART_SIZE = 256 << 10  # A value of this size fills a part of a long transaction.
FILL = b"for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. i, string.rep('x', ARGV[3])) end"
ROUND_WRITERS = 6  # A router forms rounds when four connections write to several shards.
ROUTER_PAUSES = 10  # Each meets a round before its decision, after it, or not at all.
ROUTER_PAUSE_S = 1.2  # Shards ask about a round after half a second.
QUOTAS = {"3": {"bytes": 1 << 30, "full": False}, "9": {"bytes": 4, "full": True}}
TENANTS = {"cy": {"password": "third password",
                  "rules": ["db=0,3", "connections=50", "commands/s=5000", "bytes/s=20000000"]}}
# The replay of the archive must meet these things, which replay/contents.c names. Timing decides about some of them.
CONTENTS = {
    "log": ["ROUND_PREPARE", "ROUND_DECIDE", "ROUND_COMMIT", "TXN_RUN_LISTED", "TXN_DENY_PLACE", "LOCK_PATTERN",
            "REPORTED", "request that owes messages", "move with expired records",
            "flag SMALL", "flag RANGE", "flag MOVES_PAGES", "flag PUSHES_POPPED", "flag EXPIRES_LATER",
            "flag PASSES_PARTS", "flag AVOIDS_PARTS", "quota", "reached quota", "order with weights",
            "order shard add", "order shard remove", "order rebalance", "order replica balance",
            "order leader balance"],
    "stored": ["row e", "row g", "row M", "bytes of databases", "lock on a pattern",
               "attempt that holds some databases", "quota", "reached quota", "order of one step"],
}


class Cluster:
    def __init__(self, directory, port):
        self.directory = directory
        self.run("up", "--detach", "--no-load", "--port", str(port), "--segment-size", str(SEGMENT_SIZE),
                 "--set", "insecure=true")  # It stores users without keys.

    def run(self, command, *arguments, check=True):
        """Runs `./dev COMMAND` for this cluster, and returns what it prints."""
        line = ["./dev", command, "--dir", self.directory, *arguments]
        return subprocess.run(line, cwd=ROOT, check=check, stdout=subprocess.PIPE).stdout

    def admin(self, *arguments):
        return json.loads(self.run("admin", "--", *arguments, "--json"))

    def shards(self):
        # The exit status is 1 while a shard has no leader.
        listed = json.loads(self.run("admin", "--", "shard", "list", "--json", check=False))
        return {shard["shard"]: shard for shard in listed["shards"]}

    def running(self):
        """Returns the process ids of nodes and router by their names, such as s1."""
        processes = json.loads(self.run("ps", "--json"))
        return {process["id"]: process["pid"] for process in processes if process["state"] == "running"}

    def supervisor(self):
        with open(f"{self.directory}/run.json") as file:
            return json.load(file)["supervisor"]["pid"]

    def kill(self, pids):
        for pid in pids:
            os.kill(pid, signal.SIGKILL)
        wait("the killed processes are down", lambda: not set(pids) & set(self.running().values()))


def wait(what, condition, pause_s=0.05):
    deadline = time.monotonic() + WAIT_S
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"waited {WAIT_S} s in vain until {what}")
        time.sleep(pause_s)


class Writer:
    """Writes keys, and notes what must exist. While a write has no answer, its key is not in the notes: the write may
    or may not have happened."""

    def __init__(self, port):
        self.client = Client(port)
        self.rows, self.counters, self.together = {}, {}, {}

    def set(self, key, value, expiry=None):
        self.rows.pop(key, None)
        options = [] if expiry is None else [b"PXAT", b"%d" % expiry]
        assert self.client.run([[b"SET", key, value, *options]]) == [b"OK"]
        self.rows[key] = [hashlib.sha256(value).hexdigest(), expiry]

    def increment(self, key):
        self.counters.pop(key, None)
        self.counters[key] = self.client.run([[b"INCR", key.encode()]])[0]

    def set_four(self, prefix):
        """Writes four keys, which are in several shards, with one MSETNX."""
        self.together[f"{prefix}:a"] = None
        pairs = [word for letter in "abcd" for word in (f"{prefix}:{letter}".encode(), prefix.encode())]
        assert self.client.run([[b"MSETNX", *pairs]]) == [1]
        self.together[f"{prefix}:a"] = 1


Step = Callable[[Writer, str, int], None]  # Gets a name that no other writer has, and counts from 0.


def write_slowly(writer: Writer, name: str, step: int) -> None:
    writer.set(f"load:{name}:{step % 100}".encode(), b"%d " % step * (step % 50))
    writer.increment(f"count:{name}:{step % 10}")
    if step % 10 == 0:
        writer.set_four(f"four:{name}:{step}")
    time.sleep(PAUSE_S)


def write_in_round(writer: Writer, name: str, step: int) -> None:
    """The counter shows whether a part has run twice."""
    prefix, counter = f"round:{name}:{step}", f"count:{name}:{step % 10}"
    writer.together[f"{prefix}:a"] = None
    count = writer.counters.pop(counter, 0) + 1
    pairs = [word for letter in "abcd" for word in (f"{prefix}:{letter}".encode(), b"1")]
    assert writer.client.run([[b"MSET", *pairs], [b"INCR", counter.encode()]]) == [b"OK", count]
    writer.together[f"{prefix}:a"], writer.counters[counter] = 1, count


def publish(writer: Writer, name: str, step: int) -> None:
    commands = [b"MULTI", b"SET published:%s %d" % (name.encode(), step), b"PUBLISH news message", b"EXEC"]
    assert writer.client.run([command.split() for command in commands])[-1][0] == b"OK"
    time.sleep(PAUSE_S)


def lock_pattern(writer: Writer, name: str, _: int) -> None:
    commands = [b"MULTI", b"KEYS {%s}:*" % name.encode(), b"SET {%s}:listed 1" % name.encode(), b"EXEC"]
    assert writer.client.run([command.split() for command in commands])[-1][1] == b"OK"


def flush(writer: Writer, _name: str, _step: int) -> None:
    assert writer.client.run([[b"SELECT", FLUSHED_DATABASE.encode()], [b"FLUSHDB"]]) == [b"OK"] * 2


class Load:
    """A writer for each of the steps, which it repeats until `stop`, or until the router is killed."""

    def __init__(self, port: int, name: str, steps: list[Step]) -> None:
        self.killed = self.stopped = False
        self.flaw = None
        self.writers = [Writer(port) for _ in steps]
        self.threads = [threading.Thread(target=self.write, args=(step, writer, f"{name}{i}"), daemon=True)
                        for i, (step, writer) in enumerate(zip(steps, self.writers))]
        for thread in self.threads:
            thread.start()

    def stop(self) -> list[Writer]:
        self.stopped = True
        self.join()
        return self.writers

    def write(self, take: Step, writer: Writer, name: str) -> None:
        step = 0
        try:
            while not self.stopped:
                take(writer, name, step)
                step += 1
        except (OSError, AssertionError) as error:
            if not self.killed:
                self.flaw = error

    def join(self):
        for thread in self.threads:
            thread.join()
        if self.flaw is not None:
            sys.exit(f"a write failed before the cluster was killed: {self.flaw!r}")


def write_large_values(writer: Writer) -> None:
    """Leaves values that are split into pieces: written whole, changed in part, made smaller, and deleted."""
    for i, size in enumerate([16383, 16384, 65536, 65537, 200000, 1 << 20] * 2):
        key, value = b"large:%d" % i, (b"%d " % i * size)[:size]
        writer.set(key, value)
        if i >= 6:
            changes = [[b"SETRANGE", key, b"16000", b"changed"], [b"APPEND", key, b"tail"]]
            assert writer.client.run([*changes, [b"PEXPIREAT", key, b"%d" % EXPIRY_MS]]) == [size, size + 4, 1]
            value = value[:16000] + b"changed" + value[16007:] + b"tail"
            writer.rows[key] = [hashlib.sha256(value).hexdigest(), EXPIRY_MS]
    for i, size in enumerate([2047, 2048, 4096, 16380] * 2):
        key, value = b"small:%d" % i, (b"%d " % i * size)[:size]
        writer.set(key, value)
        if i >= 4:
            changes = [[b"APPEND", key, b"tail"], [b"PEXPIREAT", key, b"%d" % EXPIRY_MS]]
            assert writer.client.run(changes) == [size + 4, 1]
            writer.rows[key] = [hashlib.sha256(value + b"tail").hexdigest(), EXPIRY_MS]
    writer.set(b"long key " * 40, b"whole" * 1000)
    for size in (300000, 70000, 3000, 10):
        writer.set(b"large:shrunk", b"s" * size)
    assert writer.client.run([[b"SET", b"large:gone", b"g" * 300000], [b"DEL", b"large:gone"]]) == [b"OK", 1]


def write_keys(port):
    writer = Writer(port)
    names = [b"key:%d", b"user:{%d}:name", "ключ-%d".encode(), b"bin\x00%d\r\n"]
    sizes = [0, 1, 12, 100, 100, 1000]
    for i in range(KEYS):
        size = 100000 if i % 300 == 0 else sizes[i % len(sizes)]
        writer.set(names[i % len(names)] % i, (b"%d " % i * size)[:size], EXPIRY_MS + i if i % 5 == 0 else None)
    write_large_values(writer)
    gone = [b"gone:%d" % i for i in range(500)]
    writer.client.run([[b"SET", key, key] for key in gone])
    assert writer.client.ask(b"DEL", gone) == [1] * len(gone)
    return writer


def write_collections(port: int) -> dict[str, str]:
    """Leaves each type flat, with one level of pages and with two. Returns commands with their replies' digests."""
    client, reads = Client(port), []
    for size in (3, 700, 12000):
        names = [b"element %d" % i for i in range(size)]
        hash_, list_, set_, zset, stream = (b"%s:%d" % (kind, size) for kind in b"hash list set zset stream".split())
        fields = [word for name in names for word in (name, name[::-1])]
        client.run([[b"HSET", hash_, *fields, b"large", b"v" * (size * 10)],
                    [b"RPUSH", list_, *names, *names], [b"LTRIM", list_, b"%d" % size, b"-1"],
                    [b"SADD", set_, *(name.split()[1] for name in names)], [b"PEXPIREAT", set_, b"%d" % EXPIRY_MS],
                    [b"ZADD", zset, *(word for i, name in enumerate(names) for word in (b"%d.5" % (i % 97), name))]])
        client.run([[b"XADD", stream, b"%d-1" % (i + 1), b"name", name] for i, name in enumerate(names)])
        client.run([[b"XGROUP", b"CREATE", stream, b"group", b"0"], [b"XDEL", stream, b"3-1"],
                    (b"XREADGROUP GROUP group worker COUNT %d STREAMS %s >" % (size // 3, stream)).split()])
        reads += [f"HGETALL hash:{size}", f"HGET hash:{size} large", f"LRANGE list:{size} 0 -1", f"SMEMBERS set:{size}"]
        reads += [f"PEXPIRETIME set:{size}", f"ZRANGE zset:{size} 0 -1 WITHSCORES", f"ZSCAN zset:{size} 0 COUNT 99999"]
        reads += [f"XRANGE stream:{size} - +", f"XINFO GROUPS stream:{size}", f"XPENDING stream:{size} group"]
    return {read: digest(client.run([read.encode().split()])[0]) for read in reads}


def write_hyperloglogs(port: int) -> dict[str, str]:
    """Leaves a sparse one, one in pieces and a dense one with pending bytes, and their operations in the logs. Returns
    as above."""
    client, reads = Client(port), []
    for size in (3, 1500, 5000):
        key, names = f"hll:{size}", [b"element %d" % i for i in range(size)]
        client.run([[b"PFADD", key.encode(), *names[i:i + 100]] for i in range(0, size, 100)])
        client.run([[b"PFADD", key.encode(), b"single %d" % i] for i in range(10)])
        reads += [f"GET {key}", f"PFCOUNT {key}"]
    return {read: digest(client.run([read.encode().split()])[0]) for read in reads}


def write_long_string_and_flush(port: int) -> dict[str, str]:
    """Leaves a long string, and the entries of a flush and its purge in the logs. Returns as above."""
    client = Client(port)
    client.run([[b"SETRANGE", b"bitmap", b"9000000", b"middle" * 2000], [b"SETBIT", b"bitmap", b"4294967295", b"1"]])
    gone = [word for i in range(100) for word in (b"gone:%d" % i, b"flushed")]
    flush = [[b"SELECT", FLUSHED_DATABASE.encode()], [b"MSET", *gone], [b"FLUSHDB"], [b"SELECT", b"0"]]
    assert client.run(flush) == [b"OK"] * 4
    reads = ["STRLEN bitmap", "BITCOUNT bitmap", "GETRANGE bitmap 8999990 9012010", "GETBIT bitmap 4294967295"]
    return {read: digest(client.run([read.encode().split()])[0]) for read in reads}


def write_fields_and_producers(port: int) -> dict[str, str]:
    """Leaves hashes with expiring fields and extended streams, flat and in pages. Returns as above."""
    client, reads = Client(port), []
    for size in (3, 700):
        pairs = " ".join(f"field{i} value{i}" for i in range(size))
        writes = [f"HSETEX timed:{size} PXAT {EXPIRY_MS} FIELDS {size} {pairs}", f"HSET timed:{size} stays value"]
        writes += [f"HSETEX ending:{size} PXAT {EXPIRY_MS} FIELDS {size} {pairs}"]
        writes += [f"HPEXPIRE ending:{size} 1 FIELDS 1 field0"]
        writes += [f"XADD fed:{size} IDMP producer id{i} * name {i}" for i in range(size)]
        writes += [f"XGROUP CREATE fed:{size} group 0", f"XREADGROUP GROUP group worker CLAIM 0 STREAMS fed:{size} >"]
        client.run([write.encode().split() for write in writes])
        first = client.run([[b"XRANGE", b"fed:%d" % size, b"-", b"+", b"COUNT", b"1"]])[0][0][0]
        assert client.run([[b"XNACK", b"fed:%d" % size, b"group", b"FAIL", b"IDS", b"1", first]]) == [1]
        wait("a field to expire", lambda n=size: client.run([[b"HLEN", b"ending:%d" % n]]) == [n - 1])
        reads += [f"HGETALL timed:{size}", f"HPEXPIRETIME timed:{size} FIELDS 2 field1 stays", f"HLEN ending:{size}"]
        reads += [f"HPEXPIRETIME ending:{size} FIELDS 2 field0 field1", f"XRANGE fed:{size} - +"]
        reads += [f"XPENDING fed:{size} group"]
    return {read: digest(client.run([read.encode().split()])[0]) for read in reads}


def write_on_shards(port: int) -> dict[str, str]:
    """Leaves the operations that have flags of their own in the logs. Returns as above."""
    client = Client(port)
    elements = " ".join(f"element{i}" for i in range(700))
    scores = " ".join(f"{i} member{i}" for i in range(700))
    for write in (f"RPUSH {{q}}old {elements}", "RENAME {q}old {q}jobs", "LREM {q}jobs 1 element5",
                  "BLMOVE {q}jobs {q}taken LEFT RIGHT 1", f"ZADD {{q}}due {scores}", "ZREMRANGEBYSCORE {q}due 10 20",
                  "MSET {q}a 1 {q}b 2"):
        client.run([write.encode().split()])
    client.run([[b"INCR", b"{q}a"], [b"SETBIT", b"{q}bits", b"200000", b"1"], [b"INCR", b"{q}b"]])
    client.run([[b"EVAL", b"return redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]) * 2)", b"1", b"{q}a"]])
    for i in range(20):  # Some of these meet a key that has expired, and that the leader has not removed yet.
        client.run([[b"SET", b"{q}brief", b"%d" % i, b"PX", b"1"]])
    reads = ["EXISTS {q}old", "LRANGE {q}jobs 0 -1", "LRANGE {q}taken 0 -1", "ZRANGE {q}due 0 -1 WITHSCORES"]
    reads += ["MGET {q}a {q}b", "BITPOS {q}bits 1"]
    return {read: digest(client.run([read.encode().split()])[0]) for read in reads}


@contextlib.contextmanager
def subscriber(port: int, channel: bytes) -> Iterator[None]:
    """A commit owes messages only while somebody listens."""
    client = Client(port)
    client.run([[b"SUBSCRIBE", channel]])
    with client.file:
        yield


def write_with_messages(port: int) -> None:
    """Leaves commits that owe messages in the logs, and writes whose expiries must be notified."""
    writer = Writer(port)
    assert writer.client.run([[b"CONFIG", b"SET", b"notify-keyspace-events", b"Ex$"]]) == [b"OK"]
    with subscriber(port, b"news"), subscriber(port, b"__keyevent@0__:expired"):
        for step in range(10):
            publish(writer, "early", step)
            writer.client.run([[b"SET", b"notified:%d" % step, b"value", b"PX", b"1"]])
    assert writer.client.run([[b"CONFIG", b"SET", b"notify-keyspace-events", b""]]) == [b"OK"]


def interrupt_rounds(cluster: Cluster, port: int) -> list[Writer]:
    """Leaves rounds in the logs that their router has ended, and others that the shards have run or denied."""
    router = cluster.running()["r1"]
    load = Load(port, "paused", [write_in_round] * ROUND_WRITERS)
    for _ in range(ROUTER_PAUSES):
        time.sleep(0.2)
        os.kill(router, signal.SIGSTOP)
        try:
            time.sleep(ROUTER_PAUSE_S)
        finally:
            os.kill(router, signal.SIGCONT)
    return load.stop()


def limit_tenants(cluster: Cluster, port: int) -> None:
    """Leaves quotas in the map, and a user with rules on databases and limits."""
    for database, quota in QUOTAS.items():
        cluster.run("admin", "--", "quota", "set", database, str(quota["bytes"]), "--yes")
    for name, tenant in TENANTS.items():
        rules = ["on", f">{tenant['password']}", "~*", "+@read", "+select", *tenant["rules"]]
        assert Client(port).run([[b"ACL", b"SETUSER", name.encode(), *map(str.encode, rules)]]) == [b"OK"]


def take_backup(cluster: Cluster) -> None:
    """Leaves a backup with a quota that the cluster no longer has, so a restore must name the difference."""
    cluster.run("admin", "--", "quota", "set", "5", "7MiB", "--yes")
    cluster.admin("backup", f"{cluster.directory}/backup")
    cluster.run("admin", "--", "quota", "set", "5", "0", "--yes")


def store_code(port: int) -> dict[str, str]:
    """Leaves a flushed script, a loaded one and a library. Returns commands with their replies."""
    client = Client(port)
    library = b"#!lua name=kept\nredis.register_function('echo', function(keys, args) return args[1] end)"
    flushed, _, loaded, _ = client.run([[b"SCRIPT", b"LOAD", b"return 'flushed'"], [b"SCRIPT", b"FLUSH"],
                                        [b"SCRIPT", b"LOAD", b"return 'loaded'"], [b"FUNCTION", b"LOAD", library]])
    reads = [f"SCRIPT EXISTS {flushed.decode()} {loaded.decode()}", f"EVALSHA {loaded.decode()} 0", "FCALL echo 0 word"]
    return dict(zip(reads, map(repr, [[0, 1], b"loaded", b"word"])))


def swap_databases(port: int) -> dict[str, str]:
    """Leaves database 0 empty and stored under another number. Returns what the key `which` has in the others."""
    client = Client(port)
    for database in (b"0", b"3"):
        client.run([[b"SELECT", database], [b"SET", b"which", database]])
    assert client.run([[b"SWAPDB", b"0", b"9"]]) == [b"OK"]
    return {"3": "3", "9": "0"}


def store_access(cluster: Cluster, port: int) -> tuple[list[list[str]], dict[str, str]]:
    """Leaves a key of each role, and users with passwords. Returns both. The user `default` stays open."""
    keys = []
    for role in ("client", "reader", "router", "viewer", "admin", "revoked"):
        public = hashlib.sha256(role.encode()).hexdigest()  # This key has no known secret half.
        cluster.admin("access", "add", role, "--role", role.replace("revoked", "admin"), "--public-key", public)
        keys.append([role, public])
    cluster.admin("access", "revoke", keys.pop()[0], "--yes")
    users = {"ann": "first password", "bob": "second password"}
    for name, password in users.items():
        rules = [b"on", b">" + password.encode(), b"~key:*", b"&news", b"+@read", b"(%W~own:* +set)"]
        assert Client(port).run([[b"ACL", b"SETUSER", name.encode(), *rules]]) == [b"OK"]
    return keys, users


def weights(shards):
    return [word for shard, weight in shards.items() for word in ("--weight", f"{shard}={weight}")]


def give_orders_of_one_step(cluster: Cluster) -> None:
    """Leaves an order of each such kind in the log of shard 0. The cluster ends with the shards that it had."""
    added = cluster.admin("shard", "add", "--count", "2", "--replicas", "1", "--yes")["added"]
    (first, crowded), (second, other) = ((str(item["shard"]), str(item["nodes"][0])) for item in added)
    cluster.admin("replica", "replace", second, other, "--to", crowded, "--yes")
    cluster.admin("replica", "balance", "--yes")
    for weight in (1, 0):
        cluster.admin("rebalance", "--yes", *weights({1: 100, 2: 100, 3: 100, first: weight, second: 0}))
    for shard in (first, second):
        cluster.admin("shard", "remove", shard, "--yes")
    for shard in "123":
        cluster.admin("leader", "transfer", shard, "1")
    cluster.admin("leader", "balance")


def recover(cluster: Cluster) -> None:
    """Leaves a note of a recovery on node 1, its report in the map, and a row about it in each shard."""
    def applied() -> set[tuple[int, int]]:
        groups = cluster.admin("status")["groups"]
        return {(group["group"], replica["applied"]) for group in groups for replica in group["replicas"]}

    wait("all replicas have all writes", lambda: len(applied()) == len(dict(applied())))
    cluster.kill([cluster.running()[name] for name in ("s2", "s3")])
    words = ["recover", "--lost", "2,3", "--silence", "3"]
    wait("nodes 2 and 3 count as lost", lambda: b"Plan" in cluster.run("admin", "--", *words, check=False))
    cluster.admin(*words, "--apply", cluster.admin(*words)["plan"], "--yes")


def replace_replicas(cluster: Cluster) -> None:
    """Leaves changes of members in the logs, installed snapshots in the states, and former nodes in the map."""
    cluster.run("replace", "s2", "--yes")
    cluster.run("replace", "s3", "--yes")
    cluster.admin("replica", "replace", "1", "4", "--yes")


def label_nodes(cluster: Cluster) -> None:
    """Leaves a zone for each node in the map, beside its host, and a preferred zone."""
    for node in PROCESS_OF_NODE:
        cluster.run("admin", "--", "node", "zone", str(node), f"zone-{node}", "--yes")
    cluster.run("admin", "--", "leader", "prefer", "zone-4")


def add_shards(cluster):
    """Adds a shard that has vnodes, and three that have given theirs away again. The last has a single replica.
    The first two run Raft."""
    added = cluster.admin("shard", "add", "--count", "2", "--consensus", "raft", "--yes")["added"]
    added += cluster.admin("shard", "add", "--yes")["added"]
    added += cluster.admin("shard", "add", "--replicas", "1", "--yes")["added"]
    old = {1: 20, 2: 20, 3: 20}  # The new shards get few vnodes, which is quick.
    cluster.admin("rebalance", "--yes", *weights(old))
    cluster.admin("rebalance", "--yes", *weights({**old, **{item["shard"]: 0 for item in added[1:]}}))
    cluster.admin("replica", "replace", str(added[0]["shard"]), "4", "--yes")  # Changes of members in a log of Raft.
    # Only the shard with a single replica has a free node, so only its log can get a swap of voters.
    single = added[-1]
    old_node, = single["nodes"]
    single["nodes"] = [next(node for node in PROCESS_OF_NODE if node != old_node)]
    cluster.admin("replica", "replace", str(single["shard"]), str(old_node), "--to", str(single["nodes"][0]), "--yes")
    return added


def remove_shards(cluster, added):
    """Removes one shard, and begins to remove another, which cannot close. Returns when vnodes move to a third one."""
    grown, removed, ready, closing = (item["shard"] for item in added)
    # A shard cannot close while its only replica is down. That node also misses the removal of the other shard.
    cluster.kill([cluster.running()[PROCESS_OF_NODE[added[-1]["nodes"][0]]]])
    cluster.admin("shard", "remove", str(removed), "--yes")
    cluster.admin("rebalance", "--yes", "--detach", "--throttle", "200KiB", *weights({ready: 0, closing: 0}))
    cluster.admin("shard", "remove", str(closing), "--yes", "--detach")
    vnodes = cluster.shards()[grown]["vnodes"]
    wait("vnodes move", lambda: cluster.shards()[grown]["vnodes"] > vnodes + 10)


def choose_balancing(cluster: Cluster) -> None:
    """Leaves a measure and the settings of automatic balancing in the map, beside the decisions of the rebalances."""
    cluster.admin("balance", "recommend", "--by", "size", "--window", "22:00-06:00", "--yes")


def store_settings(cluster: Cluster) -> None:
    """Leaves settings in the map, and a copy of them in each node's directory."""
    cluster.admin("config", "set", "scrub_interval=100h", "rebuild_rate_max=900MiB", "slowlog-max-len=77")


def add_spare_node(cluster: Cluster, port: int) -> subprocess.Popen:
    """Adds a node without replicas, whose data is not in the archive. Returns its process."""
    program, directory = f"{ROOT}/bazel-bin/shard/driver/torc-shard", f"{cluster.directory}-spare"
    settings = {"cluster": json.loads(cluster.run("admin", "--", "status", "--json", check=False))["cluster"],
                "dir": directory, "listen": f"tcp://127.0.0.1:{port + 9}", "zone": "zone-1", "memory": "256MiB"}
    words = ["format", "--dir", directory, "--cluster", settings["cluster"], "--segment-size", str(SEGMENT_SIZE)]
    subprocess.run([program, *words], check=True, stdout=subprocess.DEVNULL)
    with open(f"{directory}.yaml", "w") as file:
        file.writelines(f"{name}: {json.dumps(value)}\n" for name, value in settings.items())
    process = subprocess.Popen([program, "--config", f"{directory}.yaml"], stderr=subprocess.DEVNULL)
    atexit.register(process.kill)
    cluster.admin("node", "add", settings["listen"], "--empty", "--yes")
    return process


def give_order(cluster: Cluster, spare: subprocess.Popen) -> None:
    """Leaves a shrink that has removed its dead node, and waits for the shard whose only replica is down. No other
    kind of order can be given while a node is down."""
    def step() -> str:
        return json.loads(cluster.run("admin", "--", "status", "--json", check=False))["order"]["step"]

    spare.kill()
    spare.wait()
    cluster.admin("shrink", str(SPARE_NODE), "--dead", "--shards", "4", "--yes", "--detach")
    wait("the order has taken its first step", lambda: step() == "add_shards")


class Stages:
    """Two long transactions in one shard. The larger one still sends parts when the smaller one commits."""

    OPEN = [b"{long}open:%d" % i for i in range(1, 201)]
    COMMITTED = [b"{long}committed:%d" % i for i in range(1, 49)]

    def __init__(self, port: int) -> None:
        """Returns when the shard has finished the first parts of the commit, so the kill must follow at once."""
        client = Client(port)
        self.writers, self.readers = [Client(port), Client(port)], [Client(port), Client(port)]
        for writer, keys in zip(self.writers, (self.OPEN, self.COMMITTED)):
            writer.send([[b"EVAL", FILL, b"0", keys[0][:-1], b"%d" % len(keys), b"%d" % PART_SIZE]])
        wait("a long transaction commits", lambda: client.ask(b"EXISTS", self.COMMITTED[:1]) == [1], pause_s=0.001)
        # A read gets no reply while its key is locked. Several parts follow each of these keys.
        for reader, key in zip(self.readers, (self.OPEN[0], self.COMMITTED[-10])):
            reader.send([[b"EXISTS", key]])
        assert client.ask(b"EXISTS", [self.OPEN[-10]]) == [0]

    def check_after_kill(self) -> None:
        for reader in self.readers:
            with contextlib.suppress(ConnectionResetError):
                if reader.file.readline():
                    sys.exit("the kill has missed the stages of the long transactions; try again")


def pack(path, directory, manifest):
    with open(f"{directory}/manifest.json", "w") as file:
        json.dump(manifest, file)
    names = ["cluster.json", "manifest.json", "archive", "backup"] + [f"s{node}" for node in (1, 2, 3)]

    def plain(member):
        """Leaves out RocksDB's own log, and who made the archive when."""
        if os.path.basename(member.name).startswith("LOG"):
            return None
        member.uid = member.gid = member.mtime = 0
        member.uname = member.gname = "root"
        return member

    with tarfile.open(path, "w:xz", preset=9) as tar:
        for name in names:
            tar.add(f"{directory}/{name}", name, filter=plain)


def check_contents(directory: str) -> None:
    """Exits unless the replay meets all of CONTENTS."""
    found = set()
    for node in ("s1", "s2", "s3"):
        copy = f"{directory}-{node}"  # The replay changes the directory.
        subprocess.run(["cp", "--recursive", "--sparse=always", f"{directory}/{node}", copy], check=True)
        line = [f"{ROOT}/bazel-bin/tests/released/replay/replay", copy, "--contents"]
        found.update(subprocess.run(line, check=True, stdout=subprocess.PIPE, text=True).stdout.splitlines())
    if missing := {f"{where}: {what}" for where, kinds in CONTENTS.items() for what in kinds} - found:
        sys.exit(f"the cluster's data lacks {sorted(missing)}; try again")


def make(commit, port, directory):
    cluster = Cluster(directory, port)
    cluster.admin("upgrade", "--yes")
    cluster.admin("limits", "--key-size-max", "8KiB", "--yes")  # Settings in the map and in the logs.
    cluster.admin("index", "add", "key:")
    databases = swap_databases(port)
    limit_tenants(cluster, port)
    take_backup(cluster)  # Early, so that it is small.
    writers = [write_keys(port)]
    collections = write_collections(port)
    code = store_code(port)
    access_keys, users = store_access(cluster, port)
    # A replay from slot 1 ends at the recovery, and one from the stored state has only the last seconds.
    collections |= write_on_shards(port)
    write_with_messages(port)
    writers += interrupt_rounds(cluster, port)
    give_orders_of_one_step(cluster)
    recover(cluster)
    replace_replicas(cluster)
    label_nodes(cluster)
    store_settings(cluster)
    added = add_shards(cluster)  # Before the load, because vnodes move slowly beside clients.
    with record(directory, f"{ROOT}/bazel-bin/admin/torc-admin"):  # The journals keep all later changes.
        collections |= write_hyperloglogs(port)  # Late, so that the logs still have the entries.
        collections |= write_fields_and_producers(port)
        collections |= write_long_string_and_flush(port)
    # Nodes store their state when a node joins or leaves. So the work under way at these two moments is in the
    # archive's rows: the first on the node that remove_shards kills, and the second on the others.
    flushes = Load(port, "flush", [flush] * 3)  # So that one is nearly always prepared.
    spare = add_spare_node(cluster, port)
    flushes.stop()
    load = Load(port, "", [write_slowly] * WRITERS)
    remove_shards(cluster, added)
    choose_balancing(cluster)
    _, removed, ready, closing = (item["shard"] for item in added)
    # The supervisor is killed first, so that it does not react to the end of the others.
    pids = [cluster.supervisor(), *cluster.running().values()]
    assert removed not in cluster.shards()
    assert "being removed" in cluster.shards()[closing]["problem"]
    cluster.admin("shard", "remove", str(ready), "--yes", "--detach")
    with subscriber(port, b"news"):
        busy = Load(port, "busy", [write_in_round] * ROUND_WRITERS + [lock_pattern] * 2 + [publish])
        give_order(cluster, spare)  # Last, since the map refuses `shard remove` beside an order.
        assert cluster.admin("move", "list")["left"] > 0
        stages = Stages(port)
        load.killed = busy.killed = True
        cluster.kill(pids)
    stages.check_after_kill()
    writers += load.stop() + busy.stop()
    rows = {key: row for writer in writers for key, row in writer.rows.items()}
    rows.update(dict.fromkeys(stages.COMMITTED, [hashlib.sha256(b"x" * PART_SIZE).hexdigest(), None]))
    return {
        "commit": commit,
        "port": port,
        "rows": [[base64.b64encode(key).decode(), *rows[key]] for key in sorted(rows)],
        "counters": {key: value for writer in writers for key, value in writer.counters.items()},
        "together": {key: value for writer in writers for key, value in writer.together.items()},
        "staged": [key.decode() for key in stages.OPEN],
        "databases": databases,
        "flushed": [FLUSHED_DATABASE],
        "collections": collections,
        "code": code,
        "access_keys": access_keys,
        "users": users,
        "tenants": TENANTS,
        "quotas": QUOTAS,
        "removed": [removed, closing, ready],
    }


def git(*arguments):
    return subprocess.run(["git", *arguments], cwd=HERE, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def main():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--port", type=int, default=23600, help="RESP port (%(default)s); nodes use the next three")
    port = parser.parse_args().port
    if git("status", "--porcelain", "--untracked-files=no"):
        sys.exit("commit your changes first: the archive is named after the commit that wrote its data")
    commit = git("rev-parse", "--short=7", "HEAD")
    path = f"{HERE}/{commit}.tar.xz"
    subprocess.run(["tools/bazel", "build", "//tests/released/replay"], cwd=ROOT, check=True)
    with tempfile.TemporaryDirectory() as scratch:
        directory = f"{scratch}/cluster"
        try:
            manifest = make(commit, port, directory)
            check_contents(directory)
            pack(path, directory, manifest)
        finally:
            subprocess.run(["./dev", "down", "--dir", directory], cwd=ROOT, stdout=subprocess.DEVNULL)
    print(f"{path}: {os.path.getsize(path)} bytes")


if __name__ == "__main__":
    main()
