#!/usr/bin/python3 -B
"""Keyspace notifications. The events of each command must be those of redis-server."""

import time

from tests.cluster.lib.redis_servers import start_redis
from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until
from two_routers import Client, run

SETTING = "notify-keyspace-events"
COMMANDS = """
SET s 1; SET s 2 NX; SET s 2 EX 100; SET s 3 KEEPTTL; SETEX s 100 4; PSETEX s 100000 5; SETNX s 1; SETNX n 1; GETSET s 6
MSET a 1 b 2; MSETNX a 1 c 2; MSETNX c 1 d 2; INCR s; DECRBY fresh 2; INCRBYFLOAT s 0.5; APPEND s x; SETRANGE s 1 y
INCR s; SETBIT bits 3 1; BITFIELD bits SET u4 8 5; BITFIELD bits GET u4 8; BITOP OR or a b; BITOP OR or none
PFADD p; PFADD p a; PFADD p a; PFADD a a; PFCOUNT p; PFCOUNT none; PFCOUNT p none; PFMERGE q p; PFMERGE q p
EXPIRE a 100; PERSIST a; PERSIST a; EXPIRE none 1; PEXPIREAT b 1; GETEX a EX 100; GETEX a PERSIST; GETEX a; GETDEL a
DEL c d none; UNLINK n; RENAME s t; RENAME t t; RENAMENX t fresh; RENAME t fresh; COPY fresh copy; MOVE copy 1
GET none; MGET fresh none; HGET none f; LRANGE none 0 -1; EXISTS none
LPUSH l a b c; RPUSH l d e f; LPUSHX l g; RPUSHX none g; LINSERT l BEFORE a h; LINSERT l BEFORE z h; LSET l 0 i
LREM l 0 z; LREM l 0 h; LTRIM l 0 5; LPOP l; RPOP l 1; LMOVE l m LEFT RIGHT; RPOPLPUSH m m; BLMOVE m l LEFT LEFT 1
SORT l ALPHA STORE sorted; LMPOP 2 none l RIGHT; BLPOP l 1; BRPOP l 1; BLMPOP 1 1 l LEFT COUNT 9; SORT l STORE sorted
SADD x a b c; SADD x a; SREM x z; SREM x a; SMOVE x y b; SUNIONSTORE u x y; SMOVE x u c; SPOP y; SINTERSTORE u x y
ZADD z 1 a 2 b 3 c 4 d 5 e 6 f 7 g 8 h; ZADD z 1 a; ZADD z XX INCR 1 a; ZINCRBY z -1 a; ZREM z none; ZREM z a
ZUNIONSTORE zu 1 z; ZRANGESTORE zr z 0 1; ZDIFFSTORE zr 2 z zu; ZREMRANGEBYSCORE z 2 2; ZREMRANGEBYRANK z 0 0
ZPOPMIN z; ZPOPMAX z; BZPOPMIN z 1; ZMPOP 1 z MAX; BZMPOP 1 1 z MIN; ZREMRANGEBYLEX zu - +
GEOADD g 1 2 a 1 3 b; GEOADD g 1 2 a; GEORADIUS g 1 2 5 km; GEORADIUS g 1 2 5 km STORE near; GEOPOS none a
GEORADIUSBYMEMBER g a 500 km STOREDIST near; GEOSEARCHSTORE near g FROMMEMBER b BYBOX 1 1 m
GEORADIUS g 9 9 1 m STORE near
HSET h a 1; HSET h a 1; HMSET h b 2; HSETNX h a 2; HINCRBY h a 1; HINCRBYFLOAT h a 0.5; HDEL h z; HDEL h a b
XADD st 1 a 1; XADD st 2 a 1; XADD st MAXLEN 2 3 a 1; XTRIM st MAXLEN 5; XTRIM st MAXLEN 1; XGROUP CREATE st g 0
XGROUP CREATECONSUMER st g one; XREADGROUP GROUP g two STREAMS st >; XCLAIM st g three 0 3; XACK st g 3; XDEL st 3
XGROUP SETID st g 0; XGROUP DELCONSUMER st g one; XGROUP DELCONSUMER st g one; XGROUP DESTROY st g; XSETID st 9
XGROUP CREATE made g $ MKSTREAM; LPUSH fresh wrong; MULTI; SET m 1; RPUSH ml a; DEL m ml; EXEC
EVAL redis.call('SET','e',1)redis.call('PUBLISH','between','x')redis.call('DEL','e') 0; SELECT 3; SET k 1; FLUSHALL
"""


def subscriber(client, pattern):
    client.send(["PSUBSCRIBE", pattern])
    expect(len(client.take()), 1)
    return client


def events_of(client, listener, setting):
    """Returns each command with its messages."""
    expect(client.all(["SELECT", 0], ["CONFIG", "SET", SETTING, setting]), ["OK", "OK"])
    found = []
    for command in COMMANDS.strip().replace("\n", "; ").split("; "):
        client(*command.split())
        messages = [" ".join(message[2:]) for message in listener.take()]
        # Only in Redis has an absent source of a write an event.
        if any(word in command for word in ("STORE", "BITOP", "PFMERGE")):
            messages = [message for message in messages if "keymiss" not in message]
        found.append((command, messages))
    return found


def events_are_those_of_redis(cluster):
    address = start_redis(cluster, 210)
    for setting in ("KEAnm", "Kg", "Elz", "A"):
        wanted = events_of(Client(address), subscriber(Client(address), "*"), setting)
        found = events_of(cluster.first(), subscriber(cluster.first(), "*"), setting)
        different = [f"{one}\n  Redis: {other[1]}" for one, other in zip(found, wanted) if one != other]
        assert not different, "\n".join([setting, *different])


def hears_all_shards(cluster, listener):
    """Whether the listener hears of the expiry of 50 keys, which lie in all shards."""
    prefix, heard = f"probe{time.monotonic_ns()}:", []
    cluster.writer.all(*(["SET", f"{prefix}{i}", 1, "PX", 500] for i in range(50)))
    deadline = time.monotonic() + 3
    while len(heard) < 50 and time.monotonic() < deadline:
        heard += [message for message in listener.take() if "expired" in message[2] and message[3].startswith(prefix)]
    return len(heard) == 50


def the_setting_and_the_events_reach_all_routers(cluster):
    listener = subscriber(cluster.first(), "__keyevent@0__:*")
    assert "Invalid event class" in listener("CONFIG", "SET", SETTING, "Kq")
    assert "alone" in listener("CONFIG", "SET", SETTING, "K", "timeout", 0)
    expect(listener("CONFIG", "SET", SETTING, "Ex$"), "OK")
    wait_until(lambda: cluster.writer("CONFIG", "GET", SETTING)[1] == "$xE", "the other router has the setting")
    wait_until(lambda: hears_all_shards(cluster, listener), "the first router has subscribed to the shards")
    keys, heard = [f"k{i}" for i in range(100)], []
    cluster.writer.all(*(["SET", key, 1, "PX", 2000] for key in keys))
    expired_at = time.monotonic() + 2
    wait_until(lambda: heard.extend(one for one in listener.take() if one[3] in keys) or len(heard) >= 200,
               "all events come", 20)
    print(f"the last key was told {time.monotonic() - expired_at:.2f} s after its expiry, at the latest")
    expect(sorted(message[2:] for message in heard),
           sorted([f"__keyevent@0__:{event}", key] for key in keys for event in ("set", "expired")))


def commands_are_plain_while_their_events_are_off(cluster):
    for setting, transactions in (("", 0), ("Ex", 0), ("E$", 1)):
        expect(cluster.writer("CONFIG", "SET", SETTING, setting), "OK")
        before = cluster.writer.info("transactions")
        cluster.writer.all(["SET", "k", 1], ["GET", "k"])
        cluster.writer("HSET", "h", "a", 1)
        expect(cluster.writer.info("transactions") - before, transactions)


def the_setting_outlives_all_processes(cluster):
    cluster.stop("router", 1, 2, 3)
    for node in (1, 2, 3):
        cluster.start(node, node)
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the cluster serves")
    # A node applies the last change of the map once shard 0 has a leader again. The other shards may serve before.
    client = cluster.first()
    wait_until(lambda: client("CONFIG", "GET", SETTING) == [SETTING, "$E"], "the router has the last setting")


run(events_are_those_of_redis, the_setting_and_the_events_reach_all_routers,
    commands_are_plain_while_their_events_are_off, the_setting_outlives_all_processes)
