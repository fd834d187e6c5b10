"""The keys and the scripts on which the shapes of ./dev bench --width work."""

import hashlib
import random
from collections.abc import Callable, Iterable
from typing import TypeVar

from width_client import Client, Command, Word

MANY, FEW, STRINGS = 100000, 200, 20000  # The elements of a large key, the small keys of a kind, and the short strings.
MIB = 1 << 20

rng = random.Random(1)  # All choices come from here, so that the same seed gives the same commands.
below = rng.randrange
TEXT = rng.randbytes(3 * MIB).hex().encode()

Item = TypeVar("Item")


def text(size: int) -> bytes:
    at = below(len(TEXT) - size)
    return TEXT[at : at + size]


def flat(groups: Iterable[Iterable[Item]]) -> list[Item]:
    return [item for group in groups for item in group]


def words(groups: Iterable[Command]) -> list[Word]:
    return flat(groups)


def member(number: int) -> str:
    return f"user:{number:08}"


def any_member() -> str:
    return member(below(MANY))


def any_key(stem: str, count: int = FEW) -> str:
    return f"{stem}:{below(count)}"


def any_string() -> str:
    return any_key("str", STRINGS)


def any_place() -> Command:
    return round(13 + rng.random(), 6), round(52 + rng.random(), 6)


def fill(name: str, key: str, words_of: Callable[[int], Command], count: int, first: int = 0) -> list[Command]:
    end = first + count
    return [(name, key, *flat(map(words_of, range(at, min(at + 1000, end))))) for at in range(first, end, 1000)]


def a_hash(key: str, count: int, size: int = 30) -> list[Command]:
    return fill("HSET", key, lambda i: (member(i), text(size)), count)


def a_list(key: str, count: int) -> list[Command]:
    return fill("RPUSH", key, lambda i: (member(i),), count)


def a_set(key: str, count: int, first: int = 0) -> list[Command]:
    return fill("SADD", key, lambda i: (member(i),), count, first)


def a_zset(key: str, count: int, first: int = 0) -> list[Command]:
    return fill("ZADD", key, lambda i: (i * 7919 % MANY, member(i)), count, first)


def a_stream(key: str, count: int) -> list[Command]:
    return [("XADD", key, f"{i + 1}-1", "data", text(100)) for i in range(count)]


def small(stem: str, make: Callable[[str, int], list[Command]], size: int, count: int = FEW) -> list[Command]:
    return flat(make(f"{stem}:{k}", size) for k in range(count))


def strings(stem: str, count: int, size: int) -> list[Command]:
    return [("SET", f"{stem}:{k}", text(size)) for k in range(count)]


def mset(keys: Iterable[str]) -> Command:
    return ("MSET", *words((key, text(100)) for key in keys))


# A shape names what it uses of these.
DATA: dict[str, Callable[[], list[Command]]] = {
    "str": lambda: [mset(f"str:{k}" for k in range(at, at + 500)) for at in range(0, STRINGS, 500)],
    "s10k": lambda: strings("s10k", FEW, 10000),
    "s100k": lambda: strings("s100k", 50, 100000),
    "s1m": lambda: strings("s1m", 8, MIB),
    "s4m": lambda: strings("s4m", 2, 4 * MIB),
    "strren": lambda: strings("strren", 1, MIB),
    "chain": lambda: [("SET", f"chain:{k * 37 % 101}", f"chain:{(k + 1) * 37 % 101}") for k in range(101)],
    "bits": lambda: [("SETBIT", f"bits:{k}", at, 1) for k in range(2) for at in range(8 * MIB - 1, 0, -8191)],
    "days": lambda: [("SETBIT", f"day:{k}", below(100000), 1) for k in range(30) for _ in range(20)],
    "hll": lambda: flat(fill("PFADD", f"hll:{k}", lambda i: (i,), 10000, 5000 * k) for k in range(7)),
    "h10": lambda: small("h10", a_hash, 10, 1000),
    "h100": lambda: small("h100", a_hash, 100),
    "h10k": lambda: a_hash("h10k", 10000),
    "hbig": lambda: a_hash("hbig", MANY),
    "hfat": lambda: a_hash("hfat", 300, 10000),
    "l100": lambda: small("l100", a_list, 100),
    "l10k": lambda: a_list("l10k", 10000),
    "lbig": lambda: a_list("lbig", MANY),
    "lmove": lambda: a_list("lmove:0", 1000) + a_list("lmove:1", 1000),
    "ids": lambda: flat(fill("RPUSH", key, lambda i: (i * 7 % 1000,), n) for key, n in (("ids", 1000), ("few", 500))),
    "set100": lambda: small("set100", a_set, 100),
    "set10k": lambda: a_set("set10k:0", 10000) + a_set("set10k:1", 10000, 5000),
    "setbig": lambda: a_set("setbig", MANY),
    "setren": lambda: a_set("setren:0", MANY),
    "tagren": lambda: a_set("{ren}:0", 10000),
    "far": lambda: fill("SADD", "far", lambda i: (member(i * 997),), 100),
    "z100": lambda: small("z100", a_zset, 100),
    "z10k": lambda: a_zset("z10k:0", 10000) + a_zset("z10k:1", 10000, 5000),
    "zbig": lambda: a_zset("zbig", MANY),
    "zcap": lambda: a_zset("zcap", 10000),
    "zdue": lambda: a_zset("zdue", 10000),
    "zlex": lambda: fill("ZADD", "zlex", lambda i: (0, member(i)), 10000),
    "geo": lambda: fill("GEOADD", "geo", lambda i: (*any_place(), member(i)), 30000),
    "xbig": lambda: a_stream("xbig", 5000),
    "group": lambda: [("XGROUP", "CREATE", "group", "g", "$", "MKSTREAM")],
    "owed": lambda: [*a_stream("owed", 1000), ("XGROUP", "CREATE", "owed", "g", 0),
                     ("XREADGROUP", "GROUP", "g", "c", "STREAMS", "owed", ">")],
    "scripts": lambda: [("SCRIPT", "LOAD", script.source) for script in SCRIPTS],
}


def load(client: Client, names: Iterable[str], loaded: set[str]) -> None:
    """Loads the data that is not in `loaded` yet, and adds it there."""
    for name in sorted(set(names) - loaded):
        rng.seed(name)
        client.load(DATA[name]())
        loaded.add(name)


SCRIPTS: list["Script"] = []


class Script:
    def __init__(self, source: str) -> None:
        self.source: str = source
        self.sha = hashlib.sha1(source.encode()).hexdigest()
        SCRIPTS.append(self)

    def __call__(self, keys: list[str], *arguments: Word) -> Command:
        return ("EVALSHA", self.sha, len(keys), *keys, *arguments)


GET = Script("return redis.call('GET', KEYS[1])")
UNLOCK = Script("if redis.call('GET', KEYS[1]) == ARGV[1] then return redis.call('DEL', KEYS[1]) end return 0")
COUNTER = Script("local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 600) end return n")
BUCKET = Script("""
    local bucket = redis.call('HMGET', KEYS[1], 'tokens', 'at')
    local tokens = math.min(1000, (tonumber(bucket[1]) or 1000) + (ARGV[1] - (tonumber(bucket[2]) or 0))) - 1
    redis.call('HSET', KEYS[1], 'tokens', tokens, 'at', ARGV[1])
    return redis.call('EXPIRE', KEYS[1], 600)""")
WINDOW = Script("""
    redis.call('ZREMRANGEBYSCORE', KEYS[1], 0, ARGV[1] - ARGV[2])
    if redis.call('ZCARD', KEYS[1]) >= 1000000 then return 0 end
    redis.call('ZADD', KEYS[1], ARGV[1], ARGV[3])
    return redis.call('EXPIRE', KEYS[1], 600)""")
COUNTED_LOCK = Script("""
    if redis.call('EXISTS', KEYS[1]) == 1 and redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then
        return redis.call('PTTL', KEYS[1])
    end
    redis.call('HINCRBY', KEYS[1], ARGV[1], 1)
    redis.call('PEXPIRE', KEYS[1], 30000)""")
COUNTED_UNLOCK = Script("""
    if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 0 then return nil end
    if redis.call('HINCRBY', KEYS[1], ARGV[1], -1) > 0 then return 0 end
    redis.call('DEL', KEYS[1])
    redis.call('PUBLISH', 'unlocked', 0)
    return 1""")
MAP_GET = Script("""
    local value = redis.call('HGET', KEYS[1], ARGV[1])
    if value and tonumber(redis.call('ZSCORE', KEYS[2], ARGV[1]) or 0) >= 0 then return value end""")
POP_DUE = Script("""
    local jobs = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', ARGV[1], 'LIMIT', 0, 1)
    if jobs[1] then redis.call('ZREM', KEYS[1], jobs[1]) return jobs[1] end""")
MOVE_DUE = Script("""
    local jobs = redis.call('ZRANGEBYSCORE', KEYS[1], '-inf', '+inf', 'LIMIT', 0, ARGV[1])
    for _, id in ipairs(jobs) do
        redis.call('ZREM', KEYS[1], id)
        redis.call('LPUSH', KEYS[2], id)
        redis.call('HSET', 'job:' .. id, 'delay', 0)
    end
    return #jobs""")
GET_ALL = Script("local all = {} for i, key in ipairs(KEYS) do all[i] = redis.call('GET', key) end return all")
SET_ALL = Script("for _, key in ipairs(KEYS) do redis.call('SET', key, ARGV[1], 'EX', 600) end return 1")
HASHES_OF = Script("""
    local all = {}
    for i, id in ipairs(redis.call('LRANGE', KEYS[1], 0, ARGV[1] - 1)) do
        all[i] = redis.call('HGETALL', 'h10:' .. id)
    end
    return all""")
CHAIN = Script("local key = KEYS[1] for i = 1, tonumber(ARGV[1]) do key = redis.call('GET', key) end return key")
HGET_EACH = Script("for i = 1, #ARGV do redis.call('HGET', KEYS[1], ARGV[i]) end return 1")
ZINCRBY_EACH = Script("for i = 1, #ARGV do redis.call('ZINCRBY', KEYS[1], 1, ARGV[i]) end return 1")
SETBIT_EACH = Script("for i = 1, #ARGV do redis.call('SETBIT', KEYS[1], ARGV[i], 1) end return 1")
ROTATE = Script("for i = 1, 1000 do redis.call('RPUSH', KEYS[1], redis.call('LPOP', KEYS[1])) end return 1")
DROP_TAG = Script("""
    for _, key in ipairs(redis.call('SMEMBERS', KEYS[1])) do redis.call('DEL', key) end
    return redis.call('DEL', KEYS[1])""")
