"""Collections at the bounds of Redis's encodings, and the means to compare them on two servers."""

import random

from tests.cluster.lib.talk import pairs

DRAW = random.Random(1)
INTEGERS = [sign * 2**bits + step for bits in (0, 4, 7, 12, 15, 23, 31, 62) for sign in (1, -1) for step in (-1, 0)]
INTEGERS = sorted({*INTEGERS, 12, 13, 2**63 - 1, -2**63})
ODD = ["", "007", "-0", "1.5", str(2**63), "\0\xff\r\n", 63 * "a", 64 * "b"]
# Each size is at a bound between two encodings of a listpack.
LONG = [DRAW.randbytes(size).decode("latin-1") for size in (125, 126, 4095, 4096, 16377, 16378, 16379, 70000)]
SCORES = ["-inf", "inf", 0, 0.1, -1e300, 5e-324, 2**53 + 2, -7, 1e17]
TOP = 2**64 - 1


def flat(rows):
    return [word for row in rows for word in row]


def streams():
    yield from [["XADD", "stream", f"{1 + i // 7 * 10**i.bit_length()}-{i % 7}", "n", i, f"f{i % 50 == 0}", "x"]
                for i in range(350)]
    yield ["XADD", "stream", f"{TOP}-5", *flat(zip(ODD + LONG, INTEGERS))]
    yield ["XADD", "stream", f"{TOP}-{TOP - 1}", "same", 1, "same", 2]
    yield from [["XGROUP", "CREATE", "stream", name, at] for name, at in [("g", 0), ("12", "$"), ("", "1-3")]]
    yield ["XGROUP", "CREATECONSUMER", "stream", "12", "idle"]
    yield from [["XREADGROUP", "GROUP", "g", f"c{i % 3}", "COUNT", 40, "STREAMS", "stream", ">"] for i in range(7)]
    yield ["XACK", "stream", "g", "1-1"]
    yield ["XCLAIM", "stream", "g", "thief", 0, "1-2", "RETRYCOUNT", 2**40]
    yield ["XDEL", "stream", "1-0", "1-4"]
    yield from [["XADD", "emptied", "5-5", "a", "b"], ["XDEL", "emptied", "5-5"]]
    yield ["XGROUP", "CREATE", "unused", "g", "$", "MKSTREAM"]


def collections():
    for name, words in [("small", ODD + INTEGERS), ("long", LONG + ODD), ("many", range(-5, 3000))]:
        yield ["RPUSH", f"list {name}", *words]
        yield ["SADD", f"set {name}", *words]
        yield ["HSET", f"hash {name}", *flat(zip(words, reversed(words)))]
        yield ["ZADD", f"zset {name}", *flat((DRAW.choice(SCORES), word) for word in words)]
    for bits in (15, 31, 63):
        yield ["SADD", f"set {bits}", *(number for number in INTEGERS if -2**bits <= number < 2**bits)]
    yield from streams()
    yield ["SET", "string", 100 * "ab"]


def content(client, key):
    kind = client("TYPE", key)
    if kind == "stream":
        groups = [pairs(group) for group in client("XINFO", "GROUPS", key)]
        return client("XRANGE", key, "-", "+"), pairs(client("XINFO", "STREAM", key))["last-generated-id"], [
            (group["name"], group["last-delivered-id"], group["consumers"],
             [(at, owner, count) for at, owner, _, count in client("XPENDING", key, group["name"], "-", "+", 999)])
            for group in groups]
    if kind == "zset":
        return {name: float(score) for name, score in pairs(client("ZRANGE", key, 0, -1, "WITHSCORES")).items()}
    words, tidy = {"list": (["LRANGE", key, 0, -1], list), "set": (["SMEMBERS", key], sorted),
                   "hash": (["HGETALL", key], pairs), "string": (["GET", key], str)}[kind]
    return tidy(client(*words))


def details(redis, key):
    """All that Redis knows of a stream, but its nodes, and the time that only newer servers keep."""
    def tidy(reply):
        if not isinstance(reply, list):
            return reply
        dropped = ("radix-tree-keys", "radix-tree-nodes", "active-time")
        return [tidy(item) for before, item in zip([None] + reply, reply) if before not in dropped]
    return tidy(redis("XINFO", "STREAM", key, "FULL", "COUNT", 0))
