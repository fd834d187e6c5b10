#!/usr/bin/python3 -B
"""CLIENT TRACKING, for changes that come from elsewhere. Redis's own unit `tracking` tries the options."""

import subprocess

from tests.cluster.lib.talk import expect
from tests.cluster.lib.waiting import wait_until
from two_routers import run

KEYS = [f"k{i}" for i in range(8)]  # They lie in all shards.
ALL = "all keys"


def forgotten(client, wanted, seconds=20):
    """Waits until the client was told to forget these keys. Returns what the invalidations named."""
    told = set()

    def has_all():
        for kind, keys in client.take():
            expect(kind, "invalidate")
            told.update([ALL] if keys is None else keys)
        return ALL in told or told >= set(wanted)

    wait_until(has_all, f"invalidations of {wanted}", seconds)
    return told


def tracker(cluster, *options):
    client = cluster.first(["CLIENT", "TRACKING", "ON", *options])
    client("MGET", *KEYS)
    return client


def each_kind_of_change_is_told(cluster):
    for commands, told in (
        ([["SET", key, 1] for key in KEYS], KEYS),
        ([["MSET", *(word for key in KEYS for word in (key, 2))]], KEYS),
        ([["EVAL", "for _, key in ipairs(ARGV) do redis.call('INCR', key) end", 0, *KEYS]], KEYS),
        ([["DEL", *KEYS]], KEYS),
        ([["RPUSH", key, 1] for key in KEYS], KEYS),
        ([["SWAPDB", 0, 1]], [ALL]),
        ([["FLUSHALL"]], [ALL]),
    ):
        clients = tracker(cluster), tracker(cluster, "BCAST", "PREFIX", "k")
        cluster.writer.all(["SET", "other", 1], *commands)
        for client in clients:
            # A new or slow leader makes the client forget all keys at any moment, also after some single ones.
            found = forgotten(client, told)
            assert found <= {*KEYS, ALL}, (commands, found)


def an_expiry_is_told(cluster):
    cluster.writer("SET", "k0", 1, "PX", 1000)
    client = tracker(cluster)
    while client("GET", "k0") is not None:
        forgotten(client, ["k0"])


def a_write_by_libtorc_is_told(cluster):
    client = tracker(cluster, "BCAST")
    subprocess.run(["router/libtorc/examples/put_get", cluster.id, *cluster.addresses()], check=True)
    wait_until(lambda: any(keys for _, keys in client.take()), "an invalidation", 20)


def a_client_hears_of_its_own_write_with_the_reply(cluster):
    client = tracker(cluster)
    for i in range(20):
        expect(client.all(["SET", "k0", i], ["PING"]), ["OK", "PONG"])
        assert client.take() in ([["invalidate", ["k0"]]], [["invalidate", None]])
        expect(client("GET", "k0"), str(i))


def a_script_tracks_the_keys_that_it_reads(cluster):
    client = tracker(cluster)
    client("EVAL_RO", "return redis.call('HGET', 'undeclared', 'a')", 0)
    cluster.writer("HSET", "undeclared", "a", 1)
    forgotten(client, ["undeclared"])


def a_prefix_names_no_forbidden_key(cluster):
    client = cluster.first(["ACL", "SETUSER", "app", "on", "nopass", "~app:*", "+@all"])
    expect(client.all(["AUTH", "app", "any"], ["CLIENT", "TRACKING", "ON", "BCAST"]), ["OK", "OK"])
    cluster.writer("MSET", "{x}secret", 1, "app:{x}", 1)
    assert "{x}secret" not in forgotten(client, ["app:{x}"])


def silence_and_new_leaders_are_told(cluster):
    client = tracker(cluster)
    with cluster.paused(1, 2, 3):
        expect(forgotten(client, KEYS, 5), {ALL})
    wait_until(cluster.serves, "the cluster serves")
    client = tracker(cluster)
    with cluster.paused("router"):  # It misses all reports of the new leaders.
        cluster.stop(1, 2, 3)
        for node in (1, 2, 3):
            cluster.start(node, node)
        expect(cluster.writer("MSET", *(word for key in KEYS for word in (key, 1))), "OK")
    expect(forgotten(client, KEYS), {ALL})


def keys_that_have_moved_are_told(cluster):
    keys, client = [f"m{i}" for i in range(200)], tracker(cluster)
    cluster.admin("shard", "add", "--yes", expect=0)
    forgotten(client, KEYS)
    client("MGET", *keys)
    cluster.admin("rebalance", "--yes", "--throttle", "off", expect=0)
    cluster.writer.all(*(["SET", key, 1] for key in keys))
    forgotten(client, keys)


run(each_kind_of_change_is_told, an_expiry_is_told, a_write_by_libtorc_is_told,
    a_client_hears_of_its_own_write_with_the_reply, a_script_tracks_the_keys_that_it_reads,
    a_prefix_names_no_forbidden_key, silence_and_new_leaders_are_told, keys_that_have_moved_are_told)
