#!/usr/bin/python3 -B
"""The shared library with access keys: the role `client` suffices for commands and notifications."""

import contextlib
import ctypes as c

from tests.cluster.lib.keyed import run
from tests.cluster.lib.waiting import wait_until


class Bytes(c.Structure):
    _fields_ = [("data", c.c_char_p), ("size", c.c_size_t)]


class Words(c.Structure):
    _fields_ = [("words", c.POINTER(Bytes)), ("count", c.c_size_t)]


class Options(c.Structure):
    _fields_ = [("struct_size", c.c_size_t), ("cluster", c.c_char_p), ("seeds", c.c_void_p), ("seed_count", c.c_size_t),
                ("completion", c.c_int), ("timeout_ms", c.c_uint32), ("inflight_max", c.c_uint32),
                ("inflight_size_max", c.c_size_t), ("key_rollout", c.c_uint32), ("cluster_file", c.c_char_p),
                ("key_file", c.c_char_p)]


lib = c.CDLL("router/libtorc/libtorc.so.0")
lib.torc_command.restype = lib.torc_put.restype = c.c_void_p
lib.torc_status_name.restype = c.c_char_p


@contextlib.contextmanager
def handle(cluster, role):
    torc = c.c_void_p()
    options = Options(struct_size=c.sizeof(Options), timeout_ms=45000, cluster_file=bytes(cluster.cluster_file),
                      key_file=bytes(cluster.keys / f"{role}.key"))
    assert lib.torc_open(c.byref(options), None, c.byref(torc)) == 0
    yield torc
    lib.torc_close(torc)


def status_of(reply):
    status = lib.torc_status_name(lib.torc_reply_status(c.c_void_p(reply)))
    lib.torc_reply_free(c.c_void_p(reply))
    return status.decode()


def command(torc, line):
    words = [Bytes(word, len(word)) for word in line.encode().split()]
    return status_of(lib.torc_command(torc, Words((Bytes * len(words))(*words), len(words)), None))


def heard(subscriber, count):
    messages = [subscriber.get_message(timeout=45) for _ in range(count)]
    return [f"{message['channel'].decode().split(':')[1]} {message['data'].decode()}" for message in messages]


def a_client_key_suffices(cluster):
    cluster.create_keyed(count=1)
    for role in "client", "reader":
        cluster.admin("access", "add", role, "--role", role, "--file", cluster.keys / f"{role}.key", expect=0)
    router = cluster.client()
    router.config_set("notify-keyspace-events", "KAnm")
    subscriber = router.pubsub()
    subscriber.psubscribe("__keyspace@0__:*")
    assert subscriber.get_message(timeout=45)["type"] == "psubscribe"

    # A handle that is closed at once has its events too. A node relays nothing in its first moments.
    def is_relayed():
        with handle(cluster, "client") as torc:
            assert status_of(lib.torc_put(torc, Bytes(b"probe", 5), Bytes(b"1", 1), None, None)) == "TORC_OK"
        return subscriber.get_message(timeout=0.2) is not None
    wait_until(is_relayed, "an event arrives")

    tracker = router.connection_pool.get_connection("CLIENT")
    listener = router.connection_pool.get_connection("SUBSCRIBE")
    listener.send_command("CLIENT", "ID")
    tracker.send_command("CLIENT", "TRACKING", "ON", "REDIRECT", listener.read_response(), "BCAST", "PREFIX", "jobs")
    listener.send_command("SUBSCRIBE", "__redis__:invalidate")
    assert tracker.read_response() == b"OK" and listener.read_response()[0] == b"subscribe"

    with handle(cluster, "client") as torc, handle(cluster, "reader") as reader:
        assert status_of(lib.torc_put(torc, Bytes(b"old", 3), Bytes(b"1", 1), None, None)) == "TORC_OK"
        assert command(reader, "GET absent") == "TORC_OK"
        assert command(reader, "RPUSH jobs a") == "TORC_DENIED"
        assert status_of(lib.torc_put(reader, Bytes(b"old", 3), Bytes(b"2", 1), None, None)) == "TORC_DENIED"
        assert [command(torc, line) for line in ("RPUSH jobs a", "BLMOVE jobs done LEFT LEFT 0")] == ["TORC_OK"] * 2
        assert command(reader, "LRANGE done 0 -1") == "TORC_OK"
        while (first := heard(subscriber, 1)[0]).startswith("probe"):
            pass
        assert [first, *heard(subscriber, 7)] == ["old new", "old set", "jobs new", "jobs rpush", "done new",
                                                  "done lpush", "jobs lpop", "jobs del"]
        assert listener.read_response()[2] in ([b"jobs"], None)  # None: forget all keys, as after an election.
    assert "publish or subscribe" not in cluster.log(1)


run(a_client_key_suffices)
