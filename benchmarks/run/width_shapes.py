"""The shapes of work that ./dev bench --width times, and whose requests and bytes tests/cost/width counts.

A name that ends with -c16 has 16 clients. To add a shape, add a line, and renew the figures of tests/cost/width.
"""

import re
from collections.abc import Callable
from typing import NamedTuple, Optional

import width_data as data
from width_client import Client, Clients, Command, Step, Steps, Word, Work
from width_data import FEW, MANY, MIB, STRINGS, any_key, any_member, any_place, any_string, below, flat, member, text

Operation = Callable[[int], None]  # Does the operation with this number.


class Shape(NamedTuple):
    name: str
    work: Callable[[int], Work] = lambda number: ()  # Returns the operation with this number.
    uses: str = ""  # Names in width_data.DATA.
    before: Optional[Callable[[int], list[Command]]] = None  # Prepares that operation, and is not measured.
    opens: Optional[Callable[[Clients], Operation]] = None  # Instead of `work`, for several roles.
    events: str = ""  # The setting notify-keyspace-events.

    def data(self) -> list[str]:
        return ["scripts", *self.uses.split()]

    def client_count(self) -> int:
        return 16 if self.name.endswith("-c16") else 1


def events_set(clients: Clients, classes: str) -> None:
    clients.open().call(("CONFIG", "SET", "notify-keyspace-events", classes))
    clients.pause(0.3)  # The setting reaches torc's nodes with the next map.


# ---- Operations of several commands ----


def values(reply: bytes) -> list[bytes]:
    """Returns the strings of a reply, whatever their nesting."""
    return re.findall(rb"\$\d+\r\n([^\r]*)", reply)


def times(count: int, make: Callable[[], data.Item]) -> list[data.Item]:
    return [make() for _ in range(count)]


def on_keys(count: int, stem: str, make: Callable[[str], list[Command]], keys: int = FEW) -> list[Command]:
    return flat(make(any_key(stem, keys)) for _ in range(count))


def multi(*commands: Command) -> list[Command]:
    return [("MULTI",), *commands, ("EXEC",)]


def in_turn(*steps: Step) -> Steps:
    for step in steps:
        yield step


def count_in(key: str) -> list[Command]:
    return multi(("INCR", key), ("EXPIRE", key, 600))


def window(key: str, now: int) -> list[Command]:
    return multi(("ZREMRANGEBYSCORE", key, 0, now - 20 * FEW), ("ZADD", key, now, text(16)), ("ZCARD", key),
                 ("EXPIRE", key, 600))


def check_and_set(key: str) -> Steps:
    while True:
        yield ("WATCH", key)
        count = values((yield ("GET", key)))
        if not (yield multi(("SET", key, int(count[0]) + 1 if count else 1))).endswith((b"*-1\r\n", b"$-1\r\n")):
            return


def scan(words: Command, *options: Word) -> Steps:
    cursor = b"0"
    while (cursor := values((yield (*words, cursor, *options))[:100])[0]) != b"0":
        pass


def read_group(count: int) -> Steps:
    yield [("XADD", "group", "*", "data", text(100)) for _ in range(count)]
    if ids := values((yield ("XREADGROUP", "GROUP", "g", "c", "COUNT", count, "STREAMS", "group", ">")))[1::3]:
        yield ("XACK", "group", "g", *ids)


def dump_and_restore(key: str) -> Steps:
    reply = yield ("DUMP", key)
    yield ("RESTORE", "restored", 0, reply[reply.index(b"\n") + 1 : -2], "REPLACE")


def tagged(number: int) -> list[Command]:
    keys = [f"page:{number}:{k}" for k in range(1000)]
    return [data.mset(keys), ("SADD", "tag", *keys)]


# ---- Operations of several connections ----


def connect_and_get(clients: Clients) -> Operation:
    def once(_: int) -> None:
        client = Client(clients.dial())
        client.call(("GET", "nothing"))
        client.stream.close()

    return once


def fan_out(clients: Clients) -> Operation:
    publisher, subscribers = clients.open(), times(100, clients.open)
    for subscriber in subscribers:
        subscriber.call(("SUBSCRIBE", "news"))

    def once(_: int) -> None:
        publisher.call(("PUBLISH", "news", text(100)))
        for subscriber in subscribers:
            subscriber.expect(1)
            subscriber.wait()

    return once


def hand_over(wait: Callable[[int], Command], give: Callable[[int], Command]) -> Callable[[Clients], Operation]:
    """The time includes a pause of 1 ms, in which the consumer blocks."""

    def opens(clients: Clients) -> Operation:
        consumer, producer = clients.open(), clients.open()

        def once(number: int) -> None:
            consumer.send(wait(number))
            clients.pause(0.001)
            producer.call(give(number))
            consumer.wait()

        return once

    return opens


OLD_KEYS = [f"old:{k}" for k in range(100)]
WEEK = [f"hll:{k}" for k in range(7)]

SHAPES = [
    # Strings
    Shape("set-100B", lambda i: ("SET", any_string(), text(100)), "str"),
    Shape("get-100B", lambda i: ("GET", any_string()), "str"),
    Shape("set-100B-c16", lambda i: ("SET", any_string(), text(100)), "str"),
    Shape("get-100B-c16", lambda i: ("GET", any_string()), "str"),
    Shape("set-10KB-c16", lambda i: ("SET", any_key("s10k"), text(10000)), "s10k"),
    Shape("get-10KB-c16", lambda i: ("GET", any_key("s10k")), "s10k"),
    Shape("set-100KB", lambda i: ("SET", any_key("s100k", 50), text(100000)), "s100k"),
    Shape("get-100KB", lambda i: ("GET", any_key("s100k", 50)), "s100k"),
    Shape("set-4MiB", lambda i: ("SET", any_key("s4m", 2), text(4 * MIB)), "s4m"),
    Shape("get-4MiB", lambda i: ("GET", any_key("s4m", 2)), "s4m"),
    Shape("expire-10KB-c16", lambda i: ("EXPIRE", any_key("s10k"), 9000 + i), "s10k"),
    Shape("getex-10KB-c16", lambda i: ("GETEX", any_key("s10k"), "EX", 9000 + i), "s10k"),
    Shape("append-to-1MiB", lambda i: ("APPEND", any_key("s1m", 8), text(100)), "s1m"),
    Shape("getrange-of-1MiB", lambda i: ("GETRANGE", any_key("s1m", 8), 500000, 500099), "s1m"),
    Shape("mget-100", lambda i: ("MGET", *times(100, any_string)), "str"),
    Shape("mset-100", lambda i: data.mset(times(100, any_string)), "str"),
    Shape("setex-new-c16", lambda i: ("SET", f"brief:{i}", text(100), "PX", 100)),
    Shape("incr-hot-c16", lambda i: ("INCR", "hot")),
    # Hashes
    Shape("hgetall-10-c16", lambda i: ("HGETALL", any_key("h10", 1000)), "h10"),
    Shape("hgetall-100-c16", lambda i: ("HGETALL", any_key("h100")), "h100"),
    Shape("hgetall-100k", lambda i: ("HGETALL", "hbig"), "hbig"),
    Shape("hget-big-c16", lambda i: ("HGET", "hbig", any_member()), "hbig"),
    Shape("hmget-100-big", lambda i: ("HMGET", "hbig", *times(100, any_member)), "hbig"),
    Shape("hset-100-big", lambda i: ("HSET", "hbig", *data.words((any_member(), text(30)) for _ in range(100))),
          "hbig"),
    Shape("hset-10KB-field", lambda i: ("HSET", "hfat", member(below(300)), text(10000)), "hfat"),
    Shape("hkeys-300-of-10KB", lambda i: ("HKEYS", "hfat"), "hfat"),
    Shape("hscan-10k", lambda i: scan(("HSCAN", "h10k"), "COUNT", 100), "h10k"),
    Shape("hincrby-hot-c16", lambda i: ("HINCRBY", "statistics", member(below(1000)), 1)),
    # Lists
    Shape("lrange-100-c16", lambda i: ("LRANGE", any_key("l100"), 0, -1), "l100"),
    Shape("lrange-100k", lambda i: ("LRANGE", "lbig", 0, -1), "lbig"),
    Shape("lrange-20-of-big", lambda i: ("LRANGE", "lbig", i * 20 % MANY, i * 20 % MANY + 19), "lbig"),
    Shape("lmove", lambda i: ("LMOVE", f"lmove:{i % 2}", f"lmove:{1 - i % 2}", "RIGHT", "LEFT"), "lmove"),
    Shape("lrem-push-100-c16", lambda i: in_turn(("LPUSH", f"l100:{i % FEW}", i), ("LREM", f"l100:{i % FEW}", -1, i)),
          "l100"),
    Shape("lrem-of-10k", lambda i: ("LREM", "l10k", 0, "gone"), "l10k", lambda i: [("RPUSH", "l10k", "gone")]),
    Shape("lpos-of-100k", lambda i: ("LPOS", "lbig", member(MANY // 2)), "lbig"),
    Shape("ltrim-10k", lambda i: ("LTRIM", "ltrim", -10, -1), before=lambda i: data.a_list("ltrim", 10000)),
    # Sets
    Shape("smembers-100-c16", lambda i: ("SMEMBERS", any_key("set100")), "set100"),
    Shape("smembers-100k", lambda i: ("SMEMBERS", "setbig"), "setbig"),
    Shape("smismember-100-big", lambda i: ("SMISMEMBER", "setbig", *times(100, any_member)), "setbig"),
    Shape("srandmember-10-big", lambda i: ("SRANDMEMBER", "setbig", 10), "setbig"),
    Shape("sinter-100x100k", lambda i: ("SINTER", "far", "setbig"), "far setbig"),
    Shape("sintercard-10kx10k", lambda i: ("SINTERCARD", 2, "set10k:0", "set10k:1"), "set10k"),
    Shape("sunion-5-of-100", lambda i: ("SUNION", *times(5, lambda: any_key("set100"))), "set100"),
    Shape("sunionstore-10k", lambda i: ("SUNIONSTORE", "union", "set10k:0", "set10k:1"), "set10k"),
    # Sorted sets
    Shape("zincrby-big-c16", lambda i: ("ZINCRBY", "zbig", below(1000), any_member()), "zbig"),
    Shape("zadd-100-big", lambda i: ("ZADD", "zbig", *data.words((below(MANY), any_member()) for _ in range(100))),
          "zbig"),
    Shape("zrevrange-10-big-c16", lambda i: ("ZREVRANGE", "zbig", 0, 9, "WITHSCORES"), "zbig"),
    Shape("zrange-100-c16", lambda i: ("ZRANGE", any_key("z100"), 0, -1, "WITHSCORES"), "z100"),
    Shape("zrange-100k", lambda i: ("ZRANGE", "zbig", 0, -1, "WITHSCORES"), "zbig"),
    Shape("zrangebylex-10", lambda i: ("ZRANGEBYLEX", "zlex", f"[{member(below(9000))}", "+", "LIMIT", 0, 10), "zlex"),
    Shape("zremrangebyscore-1k-of-big", lambda i: ("ZREMRANGEBYSCORE", "zbig", "-inf", -1), "zbig",
          lambda i: data.fill("ZADD", "zbig", lambda k: (-1 - k, any_member() + "x"), 1000)),
    Shape("zadd-cap-10k", lambda i: in_turn(("ZADD", "zcap", MANY + i, text(16)),
                                            ("ZREMRANGEBYRANK", "zcap", 0, -10001)), "zcap"),
    Shape("zunionstore-10k", lambda i: ("ZUNIONSTORE", "zunion", 2, "z10k:0", "z10k:1"), "z10k"),
    Shape("zinterstore-100x100k", lambda i: ("ZINTERSTORE", "zinter", 2, any_key("z100"), "zbig"), "z100 zbig"),
    # Streams
    Shape("xadd-maxlen-c16", lambda i: ("XADD", "capped", "MAXLEN", 1000, "*", "data", text(100))),
    Shape("xrange-100", lambda i: ("XRANGE", "xbig", below(4000), "+", "COUNT", 100), "xbig"),
    Shape("xadd-readgroup-ack", lambda i: read_group(1), "group"),
    Shape("xadd-readgroup-ack-c16", lambda i: read_group(1), "group"),
    Shape("xadd-readgroup-ack-100", lambda i: read_group(100), "group"),
    Shape("xautoclaim-idle-1k", lambda i: ("XAUTOCLAIM", "owed", "g", "d", 3600000, 0, "COUNT", 100), "owed"),
    Shape("xpending-10", lambda i: ("XPENDING", "owed", "g", "-", "+", 10), "owed"),
    Shape("xtrim-300", lambda i: ("XTRIM", "xtrim", "MAXLEN", 10),
          before=lambda i: [("XADD", "xtrim", "*", "data", text(100))] * 300),
    # Bitmaps, HyperLogLogs, places and SORT
    Shape("setbit-1MiB-c16", lambda i: ("SETBIT", "bits:0", below(8 * MIB), 1), "bits"),
    Shape("bitcount-1MiB", lambda i: ("BITCOUNT", "bits:0"), "bits"),
    Shape("bitop-1MiB", lambda i: ("BITOP", "AND", "bits:and", "bits:0", "bits:1"), "bits"),
    Shape("bitop-30-of-12KB", lambda i: ("BITOP", "OR", "month", *(f"day:{k}" for k in range(30))), "days"),
    Shape("bitfield-1MiB", lambda i: ("BITFIELD", "bits:1", "INCRBY", "u8", 8 * below(MIB), 1), "bits"),
    Shape("pfadd-c16", lambda i: ("PFADD", any_key("hll", 7), text(16)), "hll"),
    Shape("pfcount-c16", lambda i: ("PFCOUNT", any_key("hll", 7)), "hll"),
    Shape("pfcount-7", lambda i: ("PFCOUNT", *WEEK), "hll"),
    Shape("pfmerge-7", lambda i: ("PFMERGE", "hll:week", *WEEK), "hll"),
    Shape("geoadd-c16", lambda i: ("GEOADD", "geo", *any_place(), member(below(30000))), "geo"),
    Shape("geosearch-2km",
          lambda i: ("GEOSEARCH", "geo", "FROMLONLAT", *any_place(), "BYRADIUS", 2, "km", "ASC", "COUNT", 10), "geo"),
    Shape("sort-500", lambda i: ("SORT", "few", "LIMIT", 0, 10), "ids"),
    Shape("sort-by-get-500",
          lambda i: ("SORT", "few", "BY", "str:*", "ALPHA", "LIMIT", 0, 10, "GET", f"h10:*->{member(1)}"),
          "ids str h10"),
    # Any keys
    Shape("scan-count-10", lambda i: ("SCAN", 0), "str"),
    Shape("scan-count-1000", lambda i: ("SCAN", 0, "COUNT", 1000), "str"),
    Shape("scan-all-for-prefix", lambda i: scan(("SCAN",), "MATCH", "h10:*", "COUNT", 1000), "str h10"),
    Shape("keys-prefix", lambda i: ("KEYS", "h10:1*"), "str h10"),
    Shape("randomkey", lambda i: ("RANDOMKEY",), "str"),
    Shape("dbsize", lambda i: ("DBSIZE",), "str"),
    Shape("exists-100", lambda i: ("EXISTS", *times(100, any_string)), "str"),
    Shape("del-100", lambda i: ("DEL", *OLD_KEYS), before=lambda i: [data.mset(OLD_KEYS)]),
    Shape("del-hash-10k", lambda i: ("DEL", "doomed"), before=lambda i: data.a_hash("doomed", 10000)),
    Shape("rename-1MiB", lambda i: ("RENAME", f"strren:{i}", f"strren:{i + 1}"), "strren"),
    Shape("rename-set-100k", lambda i: ("RENAME", f"setren:{i}", f"setren:{i + 1}"), "setren"),
    Shape("rename-set-10k-in-tag", lambda i: ("RENAME", f"{{ren}}:{i}", f"{{ren}}:{i + 1}"), "tagren"),
    Shape("copy-hash-10k", lambda i: ("COPY", "h10k", "copied", "REPLACE"), "h10k"),
    Shape("dump-restore-hash-100", lambda i: dump_and_restore(any_key("h100")), "h100"),
    Shape("info", lambda i: ("INFO",)),
    # Connections and messages
    Shape("connect-get", opens=connect_and_get),
    Shape("subscribe-unsubscribe", lambda i: in_turn(("SUBSCRIBE", f"result:{i}"), ("UNSUBSCRIBE", f"result:{i}"))),
    Shape("events-setex-c16", lambda i: ("SET", any_string(), text(100), "EX", 9000), "str", events="Egx"),
    Shape("events-pipe-100-setex", lambda i: [("SET", any_string(), text(100), "EX", 9000) for _ in range(100)], "str",
          events="Egx"),
    Shape("publish-to-100", opens=fan_out),
    Shape("brpop-hand-over", opens=hand_over(lambda i: ("BRPOP", "jobs:a", "jobs:b", "jobs:c", 5),
                                             lambda i: ("LPUSH", "jobs:c", text(100)))),
    Shape("xread-hand-over", opens=hand_over(lambda i: ("XREAD", "BLOCK", 5000, "STREAMS", "feed", f"{i}-1"),
                                             lambda i: ("XADD", "feed", f"{i + 1}-1", "data", text(100)))),
    # Pipelines
    Shape("pipe-100-get", lambda i: [("GET", any_string()) for _ in range(100)], "str"),
    Shape("pipe-100-set", lambda i: [("SET", any_string(), text(100)) for _ in range(100)], "str"),
    Shape("pipe-100-hgetall", lambda i: [("HGETALL", any_key("h10", 1000)) for _ in range(100)], "h10"),
    Shape("pipe-50-type-ttl", lambda i: on_keys(50, "h100", lambda k: [("TYPE", k), ("TTL", k)]), "h100"),
    Shape("pipe-50-hgetall-expire", lambda i: on_keys(50, "h10", lambda k: [("HGETALL", k), ("EXPIRE", k, 9000)], 1000),
          "h10"),
    Shape("pipe-50-hget-hset-big", lambda i: flat(
        [("HGET", "hbig", any_member()), ("HSET", "hbig", any_member(), text(30))] for _ in range(50)), "hbig"),
    Shape("pipe-50-lpush-ltrim",
          lambda i: on_keys(50, "recent", lambda k: [("LPUSH", k, text(100)), ("LTRIM", k, 0, 99)])),
    Shape("pipe-50-zadd-zpopmin",
          lambda i: on_keys(50, "z100", lambda k: [("ZADD", k, MANY + i, text(16)), ("ZPOPMIN", k)]), "z100"),
    Shape("pipe-50-zadd-zremrange", lambda i: on_keys(
        50, "z100", lambda k: [("ZADD", k, MANY + i, text(16)), ("ZREMRANGEBYRANK", k, 0, -101)]), "z100"),
    Shape("pipe-50-set-publish",
          lambda i: on_keys(50, "str", lambda k: [("SET", k, text(100)), ("PUBLISH", "void", "x")], STRINGS), "str"),
    Shape("pipe-50-xread", lambda i: [("XREAD", "COUNT", 1, "STREAMS", "xbig", below(4000)) for _ in range(50)],
          "xbig"),
    Shape("pipe-100-evalsha", lambda i: [data.COUNTER([any_key("count", STRINGS)]) for _ in range(100)]),
    Shape("pipe-100-evalsha-get", lambda i: [data.GET([any_string()]) for _ in range(100)], "str"),
    Shape("pipe-50-multi", lambda i: on_keys(50, "count", count_in, STRINGS)),
    # MULTI
    Shape("multi-incr-expire-c16", lambda i: count_in(f"count:{i % STRINGS}")),
    Shape("multi-sadd-lpush-c16",
          lambda i: multi(("SADD", "queues", "default"), ("LPUSH", "queue:default", text(300)))),
    Shape("multi-window-c16", lambda i: window(f"mw:{i % FEW}", i)),
    Shape("multi-100-hset", lambda i: multi(*(("HSET", any_key("h10", 1000), member(1), text(30)) for _ in range(100))),
          "h10"),
    Shape("multi-lrange-ltrim-100", lambda i: multi(("LRANGE", "batch", 0, 99), ("LTRIM", "batch", 100, -1)),
          before=lambda i: data.a_list("batch", 101)),
    Shape("watch-get-multi-c16", lambda i: check_and_set(f"watched:{i % 1000}")),
    # Scripts
    Shape("lua-get-c16", lambda i: data.GET([any_string()]), "str"),
    Shape("lua-lock-unlock", lambda i: in_turn(("SET", "lock", i, "NX", "PX", 30000), data.UNLOCK(["lock"], i))),
    Shape("lua-counted-lock-c16",
          lambda i: in_turn(data.COUNTED_LOCK([f"lock:{i}"], "me"), data.COUNTED_UNLOCK([f"lock:{i}"], "me"))),
    Shape("lua-map-get-c16", lambda i: data.MAP_GET(["hbig", "zbig"], any_member()), "hbig zbig"),
    Shape("lua-token-bucket-c16", lambda i: data.BUCKET([any_key("bucket", 1000)], i)),
    Shape("lua-window-20-c16", lambda i: data.WINDOW([f"w:{i % FEW}"], i, 20 * FEW, text(16))),
    Shape("lua-window-10k", lambda i: data.WINDOW(["zcap"], 2 * MANY + i, 2 * MANY, text(16)), "zcap"),
    Shape("lua-pop-due", lambda i: data.POP_DUE(["zdue"], "+inf"), "zdue",
          lambda i: [("ZADD", "zdue", MANY + i, text(200))]),
    Shape("lua-bloom-7-bits", lambda i: data.SETBIT_EACH(["bits:0"], *(below(8 * MIB) for _ in range(7))), "bits"),
    Shape("lua-100-get", lambda i: data.GET_ALL(times(100, any_string)), "str"),
    Shape("lua-100-set", lambda i: data.SET_ALL([any_key("new", STRINGS) for _ in range(100)], text(100))),
    Shape("lua-10-hashes-of-list", lambda i: data.HASHES_OF(["ids"], 10), "ids h10"),
    Shape("lua-100-hashes-of-list", lambda i: data.HASHES_OF(["ids"], 100), "ids h10"),
    Shape("lua-1000-hashes-of-list", lambda i: data.HASHES_OF(["ids"], 1000), "ids h10"),
    Shape("lua-100-chain", lambda i: data.CHAIN(["chain:0"], 100), "chain"),
    Shape("lua-10-hget-big", lambda i: data.HGET_EACH(["hbig"], *times(10, any_member)), "hbig"),
    Shape("lua-100-hget-big", lambda i: data.HGET_EACH(["hbig"], *times(100, any_member)), "hbig"),
    Shape("lua-100-zincrby-big", lambda i: data.ZINCRBY_EACH(["zbig"], *times(100, any_member)), "zbig"),
    Shape("lua-1000-lpop-rpush", lambda i: data.ROTATE(["l10k"]), "l10k"),
    Shape("lua-1000-move-due", lambda i: data.MOVE_DUE(["delayed", "wait"], 1000),
          before=lambda i: data.a_zset("delayed", 1000)),
    Shape("lua-1000-drop-tag", lambda i: data.DROP_TAG(["tag"]), before=tagged),
]


def operation_of(shape: Shape, clients: Clients) -> Operation:
    """Returns a function that does one operation at a time."""
    if shape.opens is not None:
        return shape.opens(clients)
    client = clients.open()
    client.call(("PING",))
    return lambda number: client.do(shape.work(number))
