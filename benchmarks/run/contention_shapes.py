"""The shapes of work that ./dev bench --contention times. All clients of a shape use the same few keys."""

from collections.abc import Callable
from typing import NamedTuple

from width_client import Command, Steps, Work
from width_data import COUNTER, MAP_GET, WINDOW, Script, a_hash, a_zset, below, member, text
from width_shapes import in_turn, multi, values

CLIENTS, PLAYERS = 64, 20000


class Shape(NamedTuple):
    name: str
    work: Callable[[int], Work]  # Returns the operation with this number.
    data: Callable[[], list[Command]] = list


# These three call the same kinds of commands as a queue library does to add, take and finish a job. ARGV[1] is the
# prefix of the queue's keys.
ADD = Script("""
    local id = redis.call('INCR', KEYS[1])
    redis.call('HGET', KEYS[3], 'opts.maxLenEvents')
    redis.call('HMSET', ARGV[1] .. id, 'name', 'job', 'data', ARGV[2], 'opts', '{}', 'timestamp', 1, 'delay', 0,
               'priority', 0)
    redis.call('XADD', KEYS[4], '*', 'event', 'added', 'jobId', id)
    redis.call('HMGET', KEYS[3], 'paused', 'concurrency')
    redis.call('LPUSH', KEYS[2], id)
    redis.call('ZADD', KEYS[5], 0, '0')
    redis.call('XADD', KEYS[4], 'MAXLEN', 10000, '*', 'event', 'waiting', 'jobId', id)
    return id""")
TAKE = Script("""
    redis.call('HMGET', KEYS[3], 'paused', 'concurrency')
    redis.call('ZRANGEBYSCORE', KEYS[5], 0, 1, 'LIMIT', 0, 1000)
    local id = redis.call('RPOPLPUSH', KEYS[1], KEYS[2])
    if not id then return nil end
    redis.call('SET', ARGV[1] .. id .. ':lock', 'me', 'PX', 30000)
    redis.call('XADD', KEYS[4], '*', 'event', 'active', 'jobId', id)
    redis.call('HMSET', ARGV[1] .. id, 'processedOn', 2)
    redis.call('HINCRBY', ARGV[1] .. id, 'ats', 1)
    return {id, redis.call('HGETALL', ARGV[1] .. id)}""")
FINISH = Script("""
    if redis.call('EXISTS', KEYS[1]) == 0 or redis.call('GET', KEYS[1] .. ':lock') ~= 'me' then return -1 end
    redis.call('DEL', KEYS[1] .. ':lock')
    redis.call('SCARD', KEYS[1] .. ':dependencies')
    redis.call('LREM', KEYS[2], -1, ARGV[1])
    redis.call('XTRIM', KEYS[4], 'MAXLEN', 10000)
    redis.call('ZADD', KEYS[3], ARGV[1], ARGV[1])
    redis.call('HMSET', KEYS[1], 'returnvalue', 'null', 'finishedOn', 3)
    redis.call('XADD', KEYS[4], '*', 'event', 'completed', 'jobId', ARGV[1])
    return 0""")
SCORE = Script("redis.call('ZINCRBY', KEYS[1], ARGV[1], ARGV[2]) return redis.call('ZREVRANK', KEYS[1], ARGV[2])")


def watched(key: str) -> Steps:
    while True:
        count = values((yield [("WATCH", key), ("GET", key)]))
        if not (yield multi(("SET", key, int(count[0]) + 1 if count else 1))).endswith((b"*-1\r\n", b"$-1\r\n")):
            return


def script_job(queue: str) -> Steps:
    yield ADD([queue + name for name in ("id", "wait", "meta", "events", "marker")], queue, text(200))
    job = values((yield TAKE([queue + name for name in ("wait", "active", "meta", "events", "delayed")], queue)))
    if job:
        yield FINISH([queue + name for name in (job[0].decode(), "active", "completed", "events")], job[0])


def multi_job(queue: str, number: int) -> Steps:
    """Nearly the work of script_job, in commands that run on the shard."""
    job, meta, wait, active = (queue + name for name in (str(number), "meta", "wait", "active"))

    def event(name: str) -> Command:
        return ("XADD", queue + "events", "MAXLEN", 10000, "*", "event", name, "jobId", number)

    yield multi(("INCR", queue + "id"), ("HEXISTS", meta, "max"),
                ("HMSET", job, "name", "job", "data", text(200), "opts", "{}", "delay", 0), event("added"),
                ("HEXISTS", meta, "paused"), ("LPUSH", wait, number), ("ZADD", queue + "marker", 0, 0),
                event("waiting"))
    yield multi(("HEXISTS", meta, "paused"), ("ZCOUNT", queue + "delayed", 0, 1), ("LTRIM", wait, 0, -2),
                ("LPUSH", active, number), ("SET", job + ":lock", "me", "PX", 30000), event("active"),
                ("HMSET", job, "processedOn", 2), ("HINCRBY", job, "ats", 1), ("HLEN", job))
    yield multi(("EXISTS", job), ("EXISTS", job + ":lock"), ("DEL", job + ":lock"), ("SCARD", job + ":dependencies"),
                ("LTRIM", active, 0, -2), ("XTRIM", queue + "events", "MAXLEN", 10000),
                ("ZADD", queue + "completed", number, number), ("HMSET", job, "finishedOn", 3), event("completed"))


def reliable_job(number: int) -> Steps:
    yield ("LPUSH", "{r}wait", f"{number}:{text(200).decode()}")
    if job := values((yield ("BLMOVE", "{r}wait", "{r}active", "RIGHT", "LEFT", 5))):
        yield ("LREM", "{r}active", -1, job[0])


def stream_job(number: int) -> Steps:
    yield ("XADD", "x", "MAXLEN", 10000, "*", "data", text(200))
    read = ("XREADGROUP", "GROUP", "g", f"c{number % CLIENTS}", "COUNT", 1, "BLOCK", 5000, "STREAMS", "x", ">")
    if job := values((yield read)):
        yield ("XACK", "x", "g", job[1])


def player() -> str:
    return member(below(PLAYERS))


def score_and_top(key: str) -> list[Command]:
    return [("ZINCRBY", key, below(100), player()), ("ZREVRANGE", key, 0, 9, "WITHSCORES")]


def score_and_rank(key: str, name: str) -> list[Command]:
    return multi(("ZINCRBY", key, below(100), name), ("ZREVRANK", key, name))


SHAPES = [
    Shape("incr", lambda i: ("INCR", "hot:0")),
    Shape("incr-script", lambda i: COUNTER(["hot:1"])),
    Shape("incr-multi", lambda i: multi(("INCR", "hot:2"), ("EXPIRE", "hot:2", 600))),
    Shape("incr-watch", lambda i: watched("hot:3")),
    Shape("incr-pipeline", lambda i: [("INCR", "hot:4"), ("EXPIRE", "hot:4", 600)]),
    Shape("incr-pipeline-and-own-key", lambda i: [("INCR", "hot:5"), ("SET", f"own:{below(10000)}", text(100))]),
    Shape("window-script", lambda i: WINDOW(["window:0"], i, 1000, text(16))),
    Shape("window-multi", lambda i: multi(("ZREMRANGEBYSCORE", "window:1", 0, i - 1000),
                                          ("ZADD", "window:1", i, text(16)), ("ZCARD", "window:1"))),
    Shape("window-multi-on-shard", lambda i: multi(("ZPOPMIN", "window:2"), ("ZADD", "window:2", 10**6 + i, text(16)),
                                                   ("ZCARD", "window:2")), lambda: a_zset("window:2", 1000)),
    Shape("leaderboard", lambda i: in_turn(*score_and_top("board:0")), lambda: a_zset("board:0", PLAYERS)),
    Shape("leaderboard-pipeline", lambda i: score_and_top("board:1"), lambda: a_zset("board:1", PLAYERS)),
    Shape("leaderboard-rank-multi", lambda i: score_and_rank("board:2", player()), lambda: a_zset("board:2", PLAYERS)),
    Shape("leaderboard-rank-script", lambda i: SCORE(["board:3"], below(100), player()),
          lambda: a_zset("board:3", PLAYERS)),
    Shape("queue-rpop", lambda i: in_turn(("LPUSH", "list:0", text(200)), ("RPOP", "list:0"))),
    Shape("queue-brpop", lambda i: in_turn(("LPUSH", "list:1", text(200)), ("BRPOP", "list:1", 5))),
    Shape("queue-blmove-lrem", reliable_job),
    Shape("queue-stream-group", stream_job, lambda: [("XGROUP", "CREATE", "x", "g", "$", "MKSTREAM")]),
    Shape("queue-scripts", lambda i: script_job("bull:q:")),
    Shape("queue-scripts-one-tag", lambda i: script_job("bull:{q}:")),
    Shape("queue-multi-one-tag", lambda i: multi_job("bull:{m}:", i)),
    Shape("map-get-script", lambda i: MAP_GET(["{map}", "{map}:ttl"], player()),
          lambda: a_hash("{map}", PLAYERS, 300) + a_zset("{map}:ttl", PLAYERS)),
]
