#!/usr/bin/python3 -B
"""Long transactions of each kind, alone and beside other clients."""

import random
import time

from staged import ADD, DELETE, FEW, MANY, fill, names, repeating, run
from tests.cluster.lib.talk import Client, add_router, expect
from tests.cluster.lib.waiting import wait_until

SCAN_AND_DELETE = """local at, gone = '0', 0
repeat
  local page = redis.call('SCAN', at, 'MATCH', ARGV[1])
  at = page[1]
  for _, name in ipairs(page[2]) do gone = gone + redis.call('DEL', name) end
until at == '0'
return gone"""


def push_large(client, key, mebibytes):
    """Returns the elements. Compression cannot make them smaller."""
    draw = random.Random(1)
    elements = [draw.randbytes(8192).decode("latin-1") for _ in range(128 * mebibytes)]
    for at in range(0, len(elements), 128):
        expect(client("RPUSH", key, *elements[at:at + 128]), at + 128)
    return elements


def scripts_delete_by_pattern(cluster):
    """One request would have room for the deletion of 16,383 keys."""
    expect(cluster.ask.all(fill("a", 17000, 1), fill("b", 100, 1), ["SET", "kept", 1]), [1, 1, "OK"])
    expect(cluster.ask("EVAL", SCAN_AND_DELETE, 0, "b*"), 100)
    expect(cluster.ask.all(["EVAL", DELETE, 0, "a*"], ["KEYS", "*"]), [17000, ["kept"]])


def readers_see_all_or_nothing(cluster):
    def read(client):
        keys = names("k", FEW)[::400]
        expect(len(set(client("MGET", *keys))), 1)
        in_turn = [int(client("GET", key) or 0) for key in keys]
        expect(in_turn, sorted(in_turn))

    with repeating(read, cluster.first(), cluster.other()):
        expect(cluster.first().all(*(fill("k", FEW, value) for value in range(1, 5))), 4 * [1])
    expect(cluster.values("k", FEW), {"4"})


def a_large_mset_is_not_torn(cluster):
    def read(client):
        expect(len(set(client.all(["MULTI"], *(["GETRANGE", key, 0, 0] for key in keys), ["EXEC"])[-1])), 1)

    keys = names("part", 10)
    with repeating(read, cluster.other()):
        for letter in "abc":
            expect(cluster.first()("MSET", *(word for key in keys for word in (key, letter * (1 << 20)))), "OK")


def a_large_list_is_renamed(cluster):
    elements, waiter = push_large(cluster.ask, "from", 10), cluster.first()
    waiter.send(["BRPOP", "to", 0])
    expect(cluster.ask.all(["EXPIREAT", "from", 4102444800], ["RENAME", "from", "to"]), [1, "OK"])
    expect(waiter.read(), ["to", elements.pop()])
    expect(cluster.ask.all(["EXISTS", "from"], ["EXPIRETIME", "to"]), [0, 4102444800])
    expect(cluster.ask("LRANGE", "to", 0, -1), elements)


def a_worker_goes_on_while_the_disk_is_nearly_full(cluster):
    def leave_free(size):
        (cluster.dir / "free").write_text(str(size))
        (cluster.dir / "free").rename(cluster.dir / "data1.free")

    def is_refused(*command):
        return "is nearly full" in str(cluster.ask(*command))

    work = "local job = redis.call('LPOP', 'jobs') redis.call('HSET', 'active', job, 1) redis.call('SET', 'last', job)"
    expect(cluster.ask.all(["RPUSH", "jobs", *range(1000)], fill("k", FEW, 1)), [1000, 1])
    leave_free(900 << 20)  # The node wants a tenth of its 10 GiB.
    wait_until(lambda: is_refused("SET", "probe", 1), "the disk is nearly full")
    expect(cluster.ask.all(["EVAL", work, 0], ["HKEYS", "active"], ["GET", "last"]), [None, ["0"], "0"])
    assert is_refused("EVAL", "redis.call('RPUSH', 'jobs', 1) redis.call('DEL', 'last')", 0)
    assert is_refused(*fill("k", FEW, 2))
    leave_free(1 << 20)
    wait_until(lambda: is_refused("EVAL", work, 0), "the reserve is used up")
    expect(cluster.ask("LLEN", "jobs") + cluster.ask("HLEN", "active"), 1000)
    expect(cluster.ask("EVAL", DELETE, 0, "k*"), FEW)
    leave_free(8 << 30)
    wait_until(cluster.serves, "the disk has room")


def the_timeout_undoes_all(cluster):
    client = Client(add_router(cluster, 203, {"long_timeout_ms": 1}))
    expect(client("SET", "k1", "old"), "OK")
    reply = client(*fill("k", MANY, "new"))
    assert reply.startswith("-TIMEOUT") and "long_timeout_ms" in reply, reply
    expect(client.all(["GET", "k1"], ["DBSIZE"]), ["old", 1])


def basics(cluster):
    cluster.preload("small_disk")
    cluster.begin(nodes=1)
    cluster.run_parts(scripts_delete_by_pattern, readers_see_all_or_nothing, a_large_mset_is_not_torn,
                      a_large_list_is_renamed, the_timeout_undoes_all, a_worker_goes_on_while_the_disk_is_nearly_full)


def a_large_exec_obeys_its_watch(cluster):
    client, count = cluster.first(), 33000
    for value, is_watched, is_changed in ("1", False, True), ("2", True, True), ("3", True, False):
        client.all(*is_watched * [["WATCH", "watched", "absent"]], ["MULTI"])
        client.all(*(["SET", key, value] for key in names("k", count)))
        cluster.ask("INCR" if is_changed else "GET", "watched")
        expect(client("EXEC"), None if value == "2" else count * ["OK"])
        expect(cluster.values("k", count), {"1" if value == "2" else value})
    expect(client("EVAL_RO", "local n = 0 for i = 1, ARGV[1] do n = n + redis.call('EXISTS', 'k' .. i) end return n",
                  0, count), count)
    expect(client.all(["MULTI"], ["FLUSHDB"], ["SET", "only", 1], ["EXEC"], ["KEYS", "*"])[3:], [2 * ["OK"], ["only"]])


def large_collections_are_copied_and_stored(cluster):
    def read(client):
        assert client("LINDEX", "copy", -1) in (None, elements[-1])

    ask, elements = cluster.ask, push_large(cluster.ask, "list", 20)
    with repeating(read, cluster.first()):
        expect(ask.all(["COPY", "list", "copy"], ["COPY", "list", "copy", "REPLACE"]), [1, 1])
    expect(ask("SORT", "copy", "BY", "nosort", "STORE", "copy"), len(elements))
    expect(ask("LRANGE", "copy", 0, -1), elements)
    expect(ask.all(["SADD", "a", *elements[:700]], ["SADD", "b", *elements[700:1400]]), [700, 700])
    expect(ask.all(["SUNIONSTORE", "a", "a", "b"], ["ZUNIONSTORE", "z", 1, "a"], ["MOVE", "a", 1]), [1400, 1400, 1])
    expect(ask("ZRANGE", "z", 0, -1), sorted(elements[:1400]))


def a_large_dump_is_restored(cluster):
    elements = push_large(cluster.ask, "list", 20)
    expect(cluster.ask("RESTORE", "restored", 0, cluster.ask("DUMP", "list")), "OK")
    expect(cluster.ask("LRANGE", "restored", 0, -1), elements)


def the_largest_strings_fit_into_parts(cluster):
    script = "for i, size in ipairs(ARGV) do redis.call('SETRANGE', '{s}' .. i, size - 1, 'x') end"
    sizes = [250000, 8 << 20, 8 << 20]
    expect(cluster.ask("EVAL", script, 0, *sizes), None)
    expect(cluster.ask.all(*(["STRLEN", key] for key in names("{s}", 3))), sizes)


def commands_on_many_keys_are_not_torn(cluster):
    """They have more keys than one request, and than inflight_max."""
    def read(client):
        expect(len(set(client("MGET", *keys[::5000]))), 1)

    keys, client = names("k", 70000), cluster.first()
    with repeating(read, cluster.other()):
        expect(client("MSETNX", *(word for key in keys for word in (key, 1))), 1)
        expect(client("MSET", *(word for key in keys for word in (key, 2))), "OK")
        expect(client.all(["EXISTS", *keys], ["MGET", *keys], ["DEL", *keys]), [70000, 70000 * ["2"], 70000])


def large(cluster):
    cluster.begin(nodes=1)
    cluster.run_parts(a_large_exec_obeys_its_watch, large_collections_are_copied_and_stored,
                      the_largest_strings_fit_into_parts, a_large_dump_is_restored, commands_on_many_keys_are_not_torn)


def other_writers_lose_nothing(cluster):
    def add(client):
        first, second = random.sample(keys, 2)
        replies = client.all(["INCR", first], ["MULTI"], ["INCR", first], ["INCR", second], ["EXEC"])
        assert isinstance(replies[0], int) and isinstance(replies[-1], list), replies
        added.append(3)

    keys, added = names("k", FEW), []
    with repeating(add, cluster.first(), cluster.other()):
        expect(cluster.first().all(*2 * [["EVAL", ADD, 0, "k", 1, FEW, 1]]), [1, 1])
    expect(sum(map(int, cluster.ask("MGET", *keys))), 2 * FEW + sum(added))


def long_transactions_overlap(cluster):
    """They take their keys in opposite orders. Only a request's timeout ends some waits, so these routers have the
    usual one."""
    first, second, count = add_router(cluster, 203), add_router(cluster, 204), 2 * FEW
    clients = [Client(first), Client(second), Client(second)]
    for client, order in zip(clients, [(1, count, 1), (count, 1, -1), (count, 1, -1)]):
        client.send(*2 * [["EVAL", ADD, 1, f"k{order[0]}", "k", *order]])
    expect([client.read() for client in 2 * clients], 6 * [1])
    expect(cluster.values("k", count), {"6"})


def keys_expire_all_the_time(cluster):
    """A key expires every 3 ms, so no run of the script ends without an expiry."""
    began = time.monotonic()
    cluster.ask.all(*(["SET", f"k{i}", 1, "PX", 3 * i] for i in range(1, MANY)))
    count = cluster.ask("EVAL", DELETE, 0, "k*")
    assert isinstance(count, int) and count > FEW, (count, time.monotonic() - began)
    expect(cluster.ask("KEYS", "*"), [])


def contended(cluster):
    cluster.begin(nodes=1)
    cluster.run_parts(other_writers_lose_nothing, long_transactions_overlap, keys_expire_all_the_time)


run(basics, large, contended)
