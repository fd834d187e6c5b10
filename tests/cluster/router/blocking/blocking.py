#!/usr/bin/python3
"""Blocking commands and the order of pipelines, with real nodes and two routers."""

import contextlib
import json
import os
import random
import select
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib.processes import run
from tests.cluster.lib.talk import Client, add_router, address
from tests.cluster.lib.waiting import wait_until


class Router:
    def __init__(self, at):
        self.at, self.ask = at, Client(at)

    def blocked(self, *which):
        return self.ask("CLIENT", "LIST", *(which or ("LADDR", "%s:%d" % self.at))).count(" flags=b ")

    def wait_blocked(self, count, *which):
        deadline = time.monotonic() + 60
        while (found := self.blocked(*which)) != count:
            assert time.monotonic() < deadline, f"{found} clients are blocked, and not {count}"
            time.sleep(0.002)

    def block(self, *commands):
        """Returns a new client that waits in one of the commands."""
        client = Client(self.at)
        client.id = client("CLIENT", "ID")
        client.send(*commands)
        self.wait_blocked(1, "ID", client.id)
        return client

    def block_many(self, count, command):
        before, clients = self.blocked(), [Client(self.at) for _ in range(count)]
        for client in clients:
            client.send(command)
        self.wait_blocked(before + count)
        return clients


def leave(client):
    client.file.close()
    client.socket.close()


def first_replies(clients, count):
    """Reads the replies of the first `count` clients that get one, and removes these from the list."""
    replies = []
    while len(replies) < count:
        ready = select.select([client.socket for client in clients], [], [], 60)[0]
        assert ready, f"only {len(replies)} of {count} clients got a reply"
        for client in [client for client in clients if client.socket in ready]:
            replies.append(client.read())
            clients.remove(client)
            leave(client)
    return replies


def place(cluster, key):
    def with_leader():
        found = json.loads(cluster.admin("key", key, "--json")[1])
        return found.get("leader") and found

    return wait_until(with_leader, f"the shard of {key} has a leader")


def keys_apart(cluster):
    """Returns a key of each of the three shards."""
    keys = {}
    for i in range(99):
        if len(keys) < 3:
            keys.setdefault(place(cluster, f"q{i}")["group"], f"q{i}")
    return list(keys.values())


def each_write_wakes(cluster, a, b):
    """The renewal of a LISTEN would find each write too, but only after up to a second."""
    script = "return redis.call('RPUSH', KEYS[1], 'x')"
    x, y, z = keys_apart(cluster)
    cases = [
        (["BLPOP", x, y, z, 0], [["RPUSH", z, "x"]], [z, "x"]),
        (["BRPOP", x, x, y, 0], [["MULTI"], ["RPUSH", y, "y"], ["RPUSH", x, "x"], ["EXEC"]], [x, "x"]),
        (["BLMPOP", 0, 2, x, z, "LEFT", "COUNT", 9], [["LMOVE", y, z, "LEFT", "LEFT"]], [z, ["y"]]),
        (["BLPOP", x, 0], [["EVAL", script, 1, x]], [x, "x"]),
        (["BLPOP", x, 0], [["RPUSH", y, "r"], ["RENAME", y, x]], [x, "r"]),
        (["BLPOP", x, 0], [["SADD", y, 1], ["SORT", y, "STORE", x], ["DEL", y]], [x, "1"]),
        (["BLPOP", x, 0], [["SET", x, "string"], ["DEL", x], ["HSET", x, 1, 1], ["DEL", x], ["RPUSH", x, 2]], [x, "2"]),
        (["BZPOPMIN", x, y, 0], [["ZADD", y, 2, "two", 1, "one"]], [y, "one", "1"]),
        (["BZMPOP", 0, 1, x, "MAX"], [["ZUNIONSTORE", x, 1, y], ["DEL", y]], [x, [["two", "2"]]]),
        (["BLMOVE", x, y, "LEFT", "LEFT", 0], [["RPUSH", x, "m"]], "m"),
    ]
    for command, writes, reply in cases:
        waiter = a.block(command)
        b.ask.all(*writes)
        assert waiter.read() == reply, command
    waiter, payload = a.block(["BLPOP", x, 0]), b.ask("DUMP", y)
    assert b.ask.all(["RESTORE", x, 0, payload], ["DEL", y]) == ["OK", 1] and waiter.read() == [x, "m"]

    # One element passes through a chain of waiters.
    chain = [(a, b)[i % 2].block(["BRPOPLPUSH", f"link{i}", f"link{i + 1}", 0]) for i in range(60)]
    began = time.monotonic()
    b.ask("RPUSH", "link0", "baton")
    assert [waiter.read() for waiter in chain] == 60 * ["baton"] and a.ask("LPOP", "link60") == "baton"
    assert time.monotonic() - began < 15, "only the renewals wake the clients"


def oldest_first(cluster, a, b):
    waiters = [a.block(["BLPOP", "fair", 0]) for _ in range(150)]
    for i in range(5):
        b.ask("RPUSH", "fair", i)
        assert waiters[i].read() == ["fair", str(i)]
    b.ask("RPUSH", "fair", *range(5, 150))
    assert [int(waiter.read()[1]) for waiter in waiters[5:]] == list(range(5, 150))


def newcomers_give_way(cluster, a, b):
    """A lock as a list with one token. On a busy machine the waiter's router may miss its 250 ms, so the newcomer may
    get the token, but never sooner. After a wait below 550 ms, it would rightly give way for less."""
    for turn in range(4):
        waiter = b.block(["BLMOVE", "token", "held", "LEFT", "LEFT", 0] if turn % 2 else ["BLPOP", "token", 0])
        time.sleep(0.8)  # The length of its wait.
        began = time.monotonic()
        if a.ask.all(["RPUSH", "token", turn], ["BLPOP", "token", 0.001])[1] is not None:
            assert time.monotonic() - began >= 0.24, "the newcomer has not given way"
            a.ask("RPUSH", "token", turn)
        assert waiter.read()[-1] == str(turn)


def crowds(cluster, a, b):
    waiters = a.block_many(200, ["BLPOP", "other", "crowd", 0]) + b.block_many(200, ["BRPOP", "crowd", 0])
    a.ask("RPUSH", "crowd", *range(90))
    got = first_replies(waiters, 90)
    assert a.blocked() + b.blocked() == 310
    b.ask("RPUSH", "crowd", *range(90, 500))
    got += first_replies(waiters, 310)
    assert sorted(int(element) for element in [reply[1] for reply in got] + a.ask("LRANGE", "crowd", 0, -1)) == list(
        range(500))


def waits_end(cluster, a, b):
    began = time.monotonic()
    assert a.ask.all(["BLPOP", "none", 0.1], ["XREAD", "BLOCK", 100, "STREAMS", "none", "$"], ["PING"]) == [
        None, None, "PONG"]
    assert time.monotonic() - began >= 0.2
    assert a.ask.all(["MULTI"], ["BLPOP", "none", 0], ["EXEC"])[2] == [None]

    for how, reply in [("TIMEOUT", None), ("ERROR", "-UNBLOCKED client unblocked via CLIENT UNBLOCK")]:
        waiter = a.block(["BLPOP", "end", 0], ["PING"])
        assert a.ask.all(["CLIENT", "UNBLOCK", waiter.id, how], ["CLIENT", "UNBLOCK", waiter.id]) == [1, 0]
        assert [waiter.read(), waiter.read()] == [reply, "PONG"]

    # A client that has left takes no element, and its later commands do not run.
    gone = [a.block(["BLPOP", "end", 0], *count * [["SET", "ran", 1000 * "x"]]) for count in (0, 1, 200)]
    killed, last = a.block(["BLPOP", "end", 0]), a.block(["BLPOP", "end", 0])
    for client in gone:
        leave(client)
    assert a.ask("CLIENT", "KILL", "ID", killed.id) == 1
    a.wait_blocked(1)
    b.ask("RPUSH", "end", 1, 2)
    assert last.read() == ["end", "1"] and b.ask.all(["LPOP", "end"], ["EXISTS", "ran"]) == ["2", 0]


def streams(cluster, a, b):
    b.ask("XADD", "s", "1-1", "old", 1)
    readers = [router.block(["XREAD", "BLOCK", 0, "STREAMS", "unborn", "s", "$", "$"]) for router in (a, a, b)]
    b.ask.all(["XGROUP", "CREATE", "s", "g", "$"], ["XDEL", "s", "1-1"])
    group = [router.block(["XREADGROUP", "GROUP", "g", f"c{i}", "COUNT", 1, "BLOCK", 0, "STREAMS", "s", ">"])
             for i, router in enumerate(10 * [a, b])]
    b.ask("XADD", "s", "2-1", "new", 1)
    assert [reader.read() for reader in readers] == 3 * [[["s", [["2-1", ["new", "1"]]]]]]
    b.ask.all(*(["XADD", "s", f"2-{i}", "new", i] for i in range(2, 19)))
    assert sorted(int(reply[0][1][0][1][1]) for reply in first_replies(group, 18)) == list(range(1, 19))
    assert b.ask("XPENDING", "s", "g")[0] == 18
    b.ask("DEL", "s")
    assert first_replies(group, 2) == 2 * ["-UNBLOCKED the stream key no longer exists"]


def swapped(cluster, a, b):
    waiter, other = a.block(["BLPOP", "swap", 0]), Client(b.at)
    assert other.all(["SELECT", 1], ["RPUSH", "swap", "x"], ["SWAPDB", 0, 1]) == ["OK", 1, "OK"]
    assert waiter.read() == ["swap", "x"]
    waiter = a.block(["BLPOP", "swap", 0])
    assert other.all(["RPUSH", "swap", "y"], ["MOVE", "swap", 0]) == [1, 1] and waiter.read() == ["swap", "y"]


def names_follow_jobs(cluster, a, b):
    """A pipeline stores a job and then pushes its name. While the job's node is stopped, no worker gets the name."""
    job, queue, third = keys_apart(cluster)
    node, writer = place(cluster, job)["leader"], Client(b.at)
    assert node != place(cluster, queue)["leader"]
    stores = [[["HSET", job, "f", 1]], [["SET", job, 1], ["SET", third, 1]], [["MSET", job, 1, third, 1]],
              [["EVAL", "return redis.call('HSET', KEYS[1], 'f', 1)", 1, job]],
              [["MULTI"], ["HSET", job, "f", 1], ["EXEC"]]]
    pushes = [[["RPUSH", queue, job]], [["MULTI"], ["RPUSH", queue, job], ["EXEC"]]]
    for commands in (store + push for store in stores for push in pushes):
        worker = a.block(["BLPOP", queue, 0], ["DEL", job])
        cluster.running[node].send_signal(signal.SIGSTOP)
        os.waitpid(cluster.running[node].pid, os.WUNTRACED)
        writer.send(*commands)
        came_first = select.select([worker.socket], [], [], 0.1)[0]
        cluster.running[node].send_signal(signal.SIGCONT)
        assert not came_first, commands
        assert [worker.read(), worker.read()] == [[queue, job], 1], commands
        assert not any(str(writer.read()).startswith("-") for _ in commands)


def idle_waiters_write_nothing(cluster, a, b):
    b.ask("XGROUP", "CREATE", "idle", "g", "$", "MKSTREAM")
    waiters = [router.block(command) for router in (a, b) for command in [
        ["BLMOVE", "idle1", "idle2", "LEFT", "LEFT", 0], ["BZPOPMIN", "idle3", "idle4", 0],
        ["XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", "idle", ">"]]]

    def logs_rest():
        before = cluster.chosen()
        assert a.ask("BLPOP", "idle1", 2.2) is None  # Long enough for two renewals.
        return cluster.chosen() == before
    wait_until(logs_rest, "the logs do not grow")
    for waiter in waiters:
        leave(waiter)
    a.wait_blocked(0)
    b.wait_blocked(0)


def push(router, key, element):
    """The key was empty. A reply may be an error while its shard has no leader."""
    wait_until(lambda: router.ask("EXISTS", key) == 0, "the shard serves")
    assert router.ask("RPUSH", key, element) == 1


@contextlib.contextmanager
def queues_under_load(routers):
    """No element arrives twice, and only a reply of UNKNOWN excuses one that is missing. The pops have
    timeouts so short that they often end while a try is under way."""
    over, keys = threading.Event(), [f"load{i}" for i in range(6)]

    def produce(index):
        client, replies = Client(routers[index].at), {}
        while not over.wait(0.01):
            element = f"{index} {len(replies)}"
            replies[element] = client("RPUSH", random.choice(keys), element)
        return replies

    def consume(index):
        client, replies = Client(routers[index % 2].at), []
        while not over.is_set():
            timeout = random.choice([0.001, 0.02, 0.5])
            if index < 2:
                client("BLMOVE", random.choice(keys), "moved", "LEFT", "RIGHT", timeout)
            else:
                replies.append(client("BLPOP", *random.sample(keys, 3), timeout))
        return replies

    with ThreadPoolExecutor(8) as pool:
        producers, consumers = pool.map(produce, range(2)), pool.map(consume, range(6))
        try:
            yield
        finally:
            over.set()
        pushes = {element: reply for replies in producers for element, reply in replies.items()}
        pops = [reply for replies in consumers for reply in replies if reply is not None]
    errors = [reply for reply in [*pops, *pushes.values()] if isinstance(reply, str)]
    assert all(error.startswith(("-UNKNOWN", "-TIMEOUT")) for error in errors), errors
    arrived = [reply[1] for reply in pops if isinstance(reply, list)]
    arrived += sum(routers[0].ask.all(*(["LRANGE", key, 0, -1] for key in keys + ["moved"])), [])
    assert len(set(arrived)) == len(arrived) > 0
    assert not any(str(pushes[element]).startswith("-TIMEOUT") for element in arrived)
    missing = {element for element, reply in pushes.items() if isinstance(reply, int)} - set(arrived)
    assert len(missing) <= sum(str(reply).startswith("-UNKNOWN") for reply in pops), missing
    print(f"{len(arrived)} elements arrived, {len(missing)} are missing, {len(errors)} errors")


def vnodes_move(cluster, a, b):
    keys = keys_apart(cluster)
    waiters = [a.block(["BLPOP", key, 0]) for key in keys]
    group = place(cluster, keys[0])["group"]
    cluster.admin("rebalance", "--yes", "--weight", f"{group}=0", expect=0)
    assert place(cluster, keys[0])["group"] != group
    for key, waiter in zip(keys, waiters):
        push(b, key, "moved")
        assert waiter.read() == [key, "moved"]


def leader_dies(cluster, a, b):
    b.ask("XADD", "log", "1-1", "old", 1)
    for key, command in [("dies", ["BLPOP", "dies", 0]), ("log", ["XREAD", "BLOCK", 0, "STREAMS", "log", "$"])]:
        waiters, node = [router.block(command) for router in (a, b)], place(cluster, key)["leader"]
        cluster.stop(node)
        wait_until(lambda: b.ask("EXISTS", key) in (0, 1), "the shard serves")
        b.ask.all(["RPUSH", key, 1, 2] if key == "dies" else ["XADD", key, "2-1", "new", 1])
        replies = sorted(waiter.read() for waiter in waiters)
        assert replies in ([[key, "1"], [key, "2"]], 2 * [[[key, [["2-1", ["new", "1"]]]]]]), replies
        cluster.start(node, node)
        wait_until(cluster.is_healthy, "the node is back")


def faults_under_load(cluster, a, b):
    with queues_under_load([a, b]):
        leader_dies(cluster, a, b)
        vnodes_move(cluster, a, b)


def router_drains(cluster, a, b):
    waiters, survivor = b.block_many(20, ["BLPOP", "drain", 0]), a.block(["BLPOP", "drain", 0])
    assert cluster.stop(202, number=signal.SIGTERM) == [0]
    assert [[waiter.read(), waiter.read()] for waiter in waiters] == 20 * [[None, "CLOSED"]]
    assert a.ask("RPUSH", "drain", "x") == 1 and survivor.read() == ["drain", "x"]


def create(cluster, replicas):
    """With one replica, each node has one of the three shards."""
    admin = cluster.admin
    cluster.admin = lambda *words, **options: admin(*words, *(words[0] == "init") * ["--replicas", replicas], **options)
    cluster.create()


def run_parts(cluster, *parts):
    routers = Router(address(cluster)), Router(add_router(cluster, 202))
    wait_until(lambda: routers[1].ask("EXISTS", "x") == 0, "the second router serves")
    for part in parts:
        began = time.monotonic()
        part(cluster, *routers)
        print(f"{part.__name__}: passed in {time.monotonic() - began:.1f} s", flush=True)


def without_faults(cluster):
    create(cluster, replicas=1)
    run_parts(cluster, each_write_wakes, oldest_first, newcomers_give_way, crowds, waits_end, streams, swapped,
              names_follow_jobs, router_drains)


def with_faults(cluster):
    create(cluster, replicas=3)
    run_parts(cluster, idle_waiters_write_nothing, faults_under_load)


def with_a_dead_shard(cluster):
    """Many older waiters that also need the dead shard do not hold up a waiter that does not."""
    cluster.router_settings["request_timeout_ms"] = 1000
    create(cluster, replicas=1)
    router, (dead, live, _) = Router(address(cluster)), keys_apart(cluster)
    older, last = router.block_many(100, ["BLPOP", dead, live, 0]), router.block(["BLPOP", live, 0])
    node = place(cluster, dead)["leader"]
    cluster.stop(node)
    push(router, live, "x")
    assert last.read() == [live, "x"]
    cluster.start(node, node)
    wait_until(cluster.serves, "the shard is back")
    assert router.ask("RPUSH", dead, *range(100)) == 100
    assert sorted(int(waiter.read()[1]) for waiter in older) == list(range(100))


def with_a_hung_shard(cluster):
    """The same if the shard's node hangs, so that the router still takes it for the leader."""
    cluster.router_settings["request_timeout_ms"] = 30000
    create(cluster, replicas=1)
    router, (hung, live, _) = Router(address(cluster)), keys_apart(cluster)
    older, last = router.block_many(3, ["BLPOP", hung, live, 0]), router.block(["BLPOP", live, 0])
    cluster.running[place(cluster, hung)["leader"]].send_signal(signal.SIGSTOP)
    time.sleep(3)  # The length of the fault before the push.
    began = time.monotonic()
    push(router, live, "x")
    assert last.read() == [live, "x"] and time.monotonic() - began < 10
    assert router.blocked() == len(older)


run(without_faults, with_faults, with_a_dead_shard, with_a_hung_shard)
