#!/usr/bin/python3 -B
"""HyperLogLogs give the replies of redis-server, and go on counting after they have moved there or back."""

import random

from tests.cluster.lib import processes, talk
from tests.cluster.lib.redis_servers import start_redis

SCRIPT = "return redis.call(unpack(ARGV))"
NOT_ONE = "-WRONGTYPE Key is not a valid HyperLogLog string value."


class Both:
    def __init__(self, cluster):
        address = start_redis(cluster, 210)
        self.redis, self.torc = talk.Client(address), talk.Client(talk.address(cluster))
        self.random, self.cluster = random.Random(1), cluster

    def same(self, *commands):
        wanted = self.redis.all(*commands)
        for command, found, one in zip(commands, self.torc.all(*commands), wanted):
            assert found == one, f"{command!r:.200}: {found!r:.300}, but Redis has {one!r:.300}"
        return wanted[-1]

    def elements(self, count):
        return [self.random.randbytes(self.random.randrange(20)).decode("latin-1") for _ in range(count)]

    def transactions(self):
        return int(self.torc("INFO", "torc", "stats").split("\ntransactions:")[1].split()[0])


def counts_are_equal(both):
    """The keys pass the sizes from which a value is stored in pieces, and from which it is dense."""
    ways = {"alone": lambda adds: adds, "multi": lambda adds: [["MULTI"], *adds, ["EXEC"]],
            "script": lambda adds: [["EVAL", SCRIPT, 0, *add] for add in adds]}
    twins = ("twin 1", "twin 2", "twin 3")  # So that transactions span shards.
    for key, way in ways.items():
        both.same(["PFADD", key], ["PFADD", key], ["GET", key], ["EXPIREAT", key, 4102444800])
        for size in (1, 1, 3, 20, 1, 20, 1, 20, 1, 20, 1, 200, 1, 1000):
            adds = [["PFADD", name, *both.elements(size)] for _ in range(15) for name in (key, *twins)]
            both.same(*way([*adds, adds[0]]), ["STRLEN", key], *way([["PFCOUNT", key], ["PFCOUNT", *twins]]))
        assert both.same(["GETRANGE", key, 16, -1], ["EXPIRETIME", key], ["STRLEN", key]) == 12304


def merges_are_equal(both):
    for key, size in (("few", 10), ("some", 900), ("more", 1200), ("many", 20000)):
        both.same(["PFADD", key, *both.elements(size)], ["GET", key])
    for sources in ([], ["none"], ["few"], ["few", "some", "few"], ["some", "more"], ["many", "none", "few"]):
        both.same(["DEL", "to"], ["PFMERGE", "to", *sources], ["GET", "to"], ["PFADD", "to", "x"], ["PFCOUNT", "to"])
    both.same(["EXPIREAT", "few", 4102444800], ["PFMERGE", "few", "some"], ["EXPIRETIME", "few"], ["PFCOUNT", "few"])


def keys_move_both_ways(both):
    """Redis's PFCOUNT leaves its count in the value, which PFADD must then mark as outdated."""
    for size in (5, 1200, 9000):
        both.same(["DEL", "k"], ["PFADD", "k", *both.elements(size)], ["PFCOUNT", "k"])
        for source, target in ((both.redis, both.torc), (both.torc, both.redis)):
            assert target("SET", "k", source("GET", "k")) == "OK"
            both.same(["PFCOUNT", "k"], ["PFADD", "k", *both.elements(40)], ["PFCOUNT", "k"])
        assert both.redis("RESTORE", "k", 0, both.torc("DUMP", "k"), "REPLACE") == "OK"
        both.same(["PFADD", "k", *both.elements(40)], ["PFCOUNT", "k"])


def single_elements_reach_every_reader(both):
    """PFADDs of one element leave changed bytes in the head of a dense value, and now and then write them out."""
    keys = [f"k{i}" for i in range(30)]

    def add(rounds):
        both.same(*(["PFADD", key, *both.elements(1)] for _ in range(rounds) for key in keys))

    for key in keys:
        both.same(["PFADD", key, *both.elements(3000)], ["EXPIREAT", key, 4102444800])
    add(150)
    both.same(["COPY", "k0", "copy"], ["GET", "copy"], ["SETRANGE", "k1", 5000, "\0"], ["PERSIST", "k2"],
              ["MULTI"], *(["PEXPIREAT", key, 4102444800001] for key in keys[3:9]), ["EXEC"])
    assert both.redis("RESTORE", "k9", 4102444800000, both.torc("DUMP", "k9"), "REPLACE", "ABSTTL") == "OK"
    add(3)
    reads = [[command, key] for key in keys for command in ("GET", "PEXPIRETIME")]
    both.same(*reads)
    both.cluster.admin("verify", expect=0)
    both.cluster.admin("backup", both.cluster.dir / "backup", expect=0)
    assert both.torc("DEL", *keys) == len(keys)
    both.cluster.admin("restore", both.cluster.dir / "backup", "--missing", "--yes", expect=0)
    both.same(*(["GET", key] for key in keys))


def high_ranks_count_alike(both):
    header = "HYLL" + 11 * "\0" + "\x80"
    for ranks in ((20, 21, 22, 25), (40, 41, 42, 51), (0, 1, 51, 63)):
        cell = sum(rank << 6 * i for i, rank in enumerate(ranks)).to_bytes(3, "little").decode("latin-1")
        both.same(["SET", "k", header + 4096 * cell], ["PFCOUNT", "k"])


def other_values_are_refused(both):
    both.same(["PFADD", "good", "a"], ["RPUSH", "list", "a"])
    good = both.torc("GET", "good")
    for value in ("", "text", "x" * 200000, good[:4] + "\0" + good[5:], good[:4] + "\2" + good[5:]):
        assert both.same(["SET", "k", value], ["PFADD", "k", "a"], ["PFCOUNT", "k"], ["PFCOUNT", "k", "list"],
                         ["PFCOUNT", "list", "k"], ["PFADD", "list"], ["PFMERGE", "k", "good"],
                         ["PFMERGE", "good", "k"]) == NOT_ONE
    for value in (good + "tail", good[:16], good[:-2], good + "\x7f\xff" * 100000):
        replies = both.torc.all(["SET", "k", value], ["PFADD", "k", *both.elements(9)], ["PFCOUNT", "k"],
                                ["PFMERGE", "good", "k"], ["GET", "k"], ["GET", "good"])
        assert replies == ["OK", *3 * ["-INVALIDOBJ Corrupted HLL object detected"], value, good], f"{replies!r:.300}"


def known_elements_write_nothing(both):
    other = talk.Client(both.torc.socket.getpeername())
    for size in (3, 9000):
        elements = both.elements(size)
        assert both.torc.all(["PFADD", "seen", *elements], ["WATCH", "seen"]) == [1, "OK"]
        assert other.all(["PFADD", "seen", *elements], ["PFADD", "seen", elements[0]]) == [0, 0]
        assert both.torc.all(["MULTI"], ["PING"], ["EXEC"])[-1] == ["PONG"]


def pfadd_is_no_transaction(both):
    before = both.transactions()
    both.same(["PFADD", "k", "a"])
    assert both.transactions() == before


def all_cases(cluster):
    cluster.router_settings = {"request_timeout_ms": 30000}  # A busy machine must not look like a fault.
    cluster.create()
    both = Both(cluster)
    for case in (counts_are_equal, merges_are_equal, keys_move_both_ways, single_elements_reach_every_reader,
                 high_ranks_count_alike, other_values_are_refused, known_elements_write_nothing,
                 pfadd_is_no_transaction):
        both.same(["FLUSHALL"])
        case(both)


processes.run(all_cases)
