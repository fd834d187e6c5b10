#!/usr/bin/python3 -B
"""Fields of hashes expire on real processes: at once for clients, and then in the background."""

from tests.cluster.lib import processes, talk
from tests.cluster.lib.waiting import wait_until

FIELDS = 20000
SCRIPT = "redis.call('hlen', KEYS[1]) return redis.call('hset', KEYS[1], 'stays', ARGV[1])"


def ask(client, *words):
    """Repeats a command that an election has cut off. All commands here may run twice."""
    replies = []

    def is_answered():
        replies.append(client(*words))
        return not str(replies[-1]).startswith(("-UNKNOWN", "-TIMEOUT", "-TRYAGAIN", "-BUSY", "-CLUSTERDOWN"))

    wait_until(is_answered, f"{words[0]} is answered")
    return replies[-1]


def fill(client, key, count, *lifetime):
    for first in range(0, count, 500):
        words = [word for i in range(first, first + 500) for word in (f"f{i}", i)]
        assert ask(client, "HSETEX", key, *lifetime, "FIELDS", 500, *words) == 1


def now_ms(client):
    """Returns about the time of the shards."""
    ask(client, "SET", "clock", 1, "PX", 10**6)
    return ask(client, "PEXPIRETIME", "clock") - 10**6


def is_clean(client, key):
    """The size of a hash counts its expired fields until they are removed."""
    return ask(client, "MEMORY", "USAGE", key) < 20000


def a_mass_expiry_is_exact(cluster, client):
    """One command gives all fields of the copy the same expiry."""
    fill(client, "mass", FIELDS, "EX", 10**6)
    ask(client, "HSET", "mass", "stays", 0)
    assert ask(client, "COPY", "mass", "copy", "REPLACE") == 1
    assert ask(client, "HLEN", "copy") == FIELDS + 1 and ask(client, "HTTL", "copy", "FIELDS", 1, "f7")[0] > 10**5
    names = [f"f{i}" for i in range(FIELDS)]
    ask(client, "HPEXPIRE", "copy", 1000, "FIELDS", FIELDS, *names)

    def has_ended():
        length = ask(client, "HLEN", "copy")
        assert length in (1, FIELDS + 1), length
        return length == 1

    wait_until(has_ended, "the fields expire")
    assert ask(client, "HGET", "copy", "f7") is None and ask(client, "HRANDFIELD", "copy", -2) == ["stays"] * 2
    assert ask(client, "EVAL", SCRIPT, 1, "copy", "x") == 0 and ask(client, "HGETALL", "copy") == ["stays", "x"]
    wait_until(lambda: is_clean(client, "copy"), "the leader removes the fields")
    assert ask(client, "HLEN", "mass") == FIELDS + 1


def removal_survives_a_restart(cluster, client):
    ask(client, "HSET", "later", "stays", 0)
    at_ms = now_ms(client) + 2000
    fill(client, "later", 2000, "PXAT", at_ms)
    fill(client, "whole", 2000, "PXAT", at_ms)
    cluster.stop(1, 2, 3)
    for node in (1, 2, 3):
        cluster.start(node, node)
    wait_until(lambda: is_clean(client, "later"), "a new leader removes the fields")
    wait_until(lambda: ask(client, "TYPE", "whole") == "none", "the hash ends with its fields")
    assert ask(client, "HKEYS", "later") == ["stays"] and ask(client, "RPUSH", "whole", "x") > 0


def subscribers_hear_of_expiries(cluster, client):
    """A new subscriber, or an election, may miss an event. So the hash is made until one arrives."""
    assert ask(client, "CONFIG", "SET", "notify-keyspace-events", "Kgh") == "OK"
    listener, events = talk.Client(talk.address(cluster)), []
    listener("SUBSCRIBE", "__keyspace@0__:short")

    def has_heard():
        ask(client, "HSETEX", "short", "PX", 1, "FIELDS", 1, "f", "v")
        listener.send(["PING"])
        while (message := listener.read())[0] != "pong":
            events.append(message[2])
        return "hset hexpire hexpired del" in " ".join(events)

    wait_until(has_heard, "the events arrive")


def fields_expire(cluster):
    cluster.create()
    client = talk.Client(talk.address(cluster))
    for step in (a_mass_expiry_is_exact, subscribers_hear_of_expiries, removal_survives_a_restart):
        step(cluster, client)


processes.run(fields_expire)
