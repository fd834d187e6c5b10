#!/usr/bin/python3 -B
"""Rounds with real processes (docs/understand/transactions.md): three routers, and a few hot keys in different shards.

Each client adds 1 to all keys in one MULTI. If two shards ran two rounds in different orders, or one ran only half of a
round, the numbers in a reply would differ.
"""

import contextlib
import json
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib import processes
from tests.cluster.lib.talk import Client, add_router, address, expect
from tests.cluster.lib.waiting import wait_until

PLACES = 200, 201, 202
CLIENTS_PER_ROUTER = 6


def begin(cluster, nodes=3, shards=3):
    """Returns a key of each shard, by the shard's number."""
    cluster.settings["memory"] = "512MiB"
    cluster.create(nodes, shards=shards)
    for place in PLACES[1:]:
        add_router(cluster, place)
    keys, number = {}, 0
    while len(keys) < shards:
        number += 1
        keys.setdefault(json.loads(cluster.admin("key", f"hot{number}", "--json")[1])["group"], f"hot{number}")
    return keys


class Load:
    def __init__(self, cluster, keys):
        self.cluster, self.keys, self.stops = cluster, list(keys), threading.Event()
        self.numbers, self.failures = [], []

    def add_ones(self, place):
        commands = [("MULTI",), *(("INCR", key) for key in self.keys), ("EXEC",)]
        while not self.stops.is_set():
            try:
                client = Client(address(self.cluster, place))
                while not self.stops.is_set() and isinstance(reply := client.all(*commands)[-1], list):
                    assert len(set(reply)) == 1, reply
                    self.numbers.append(reply[0])
            except OSError as error:
                reply = repr(error)
            if not isinstance(reply, list):
                self.failures.append((place, reply))
                time.sleep(0.05)

    def goes_on(self):
        count = len(self.numbers)
        wait_until(lambda: len(self.numbers) > count + 200 or self.stops.is_set(), "the clients go on", pause_s=0.02)

    def rounds(self):
        return self.cluster.client().info("torc")["rounds"]


@contextlib.contextmanager
def loaded(cluster, keys):
    load = Load(cluster, keys)
    with ThreadPoolExecutor(len(PLACES) * CLIENTS_PER_ROUTER) as pool:
        clients = [pool.submit(load.add_ones, place) for place in PLACES * CLIENTS_PER_ROUTER]
        for client in clients:
            client.add_done_callback(lambda _: load.stops.set())
        try:
            wait_until(lambda: load.rounds() > 10, "the router sends rounds")
            yield load
        finally:
            load.stops.set()
            for client in clients:
                client.result()
    expect(len(set(load.numbers)), len(load.numbers))
    values = set(map(int, cluster.client().mget(load.keys)))
    assert len(values) == 1 and len(load.numbers) <= min(values) <= len(load.numbers) + len(load.failures), values
    wait_until(lambda: json.loads(cluster.admin("txn", "list", "--json")[1])["count"] == 0, "no key stays locked")


def outlast_their_routers(cluster):
    """The shards end the rounds of a router that dies or stalls, and the clients of other routers get no error."""
    with loaded(cluster, begin(cluster).values()) as load:
        wait_until(lambda: '"state":"round"' in cluster.admin("txn", "list", "--json")[1], "`txn list` shows a round")
        for _ in range(2):
            cluster.stop(201)
            load.goes_on()
            add_router(cluster, 201)
            load.goes_on()
        cluster.running[201].send_signal(signal.SIGSTOP)
        time.sleep(1.2)  # Long enough for the shards to give its rounds up.
        load.goes_on()
        cluster.running[201].send_signal(signal.SIGCONT)
        load.goes_on()
    expect([failure for failure in load.failures if failure[0] != 201], [])


def are_whole_in_backups(cluster):
    backups = [cluster.dir / f"backup{i}" for i in range(3)]
    with loaded(cluster, begin(cluster).values()) as load:
        for backup in backups:
            load.goes_on()
            cluster.admin("backup", backup, expect=0)
    expect(load.failures, [])
    for backup in backups:
        cluster.client().flushall()
        cluster.admin("restore", backup, "--missing", "--yes", expect=0)
        values = cluster.client().mget(load.keys)
        assert None not in values and len(set(values)) == 1, values


def go_on_while_the_ordering_shard_is_removed(cluster):
    with loaded(cluster, begin(cluster).values()) as load:
        cluster.admin("rebalance", "--weight", "1=0", "--throttle", "off", "--yes", expect=0)
        cluster.admin("shard", "remove", 1, "--yes", expect=0)
        rounds = load.rounds()
        wait_until(lambda: load.rounds() > rounds + 10, "another shard orders the rounds")
    expect(load.failures, [])


def get_another_shard_if_theirs_is_down(cluster):
    """Only the keys of rounds that are in doubt wait for the ordering shard, and `status` then says so."""
    cluster.settings["leader_balance"] = False
    keys = begin(cluster, nodes=5)
    replicas = json.loads(cluster.admin("replica", "list", "--json")[1])["replicas"]
    nodes = {shard: {replica["node"] for replica in replicas if replica["group"] == shard} for shard in keys}
    lost = next({a, b} for a in nodes[1] for b in nodes[1] - {a} if all(len(nodes[s] - {a, b}) > 1 for s in (2, 3)))
    for shard in 2, 3:
        cluster.admin("leader", "transfer", shard, min(nodes[shard] - lost), expect=0)
    with loaded(cluster, [keys[2], keys[3]]) as load:
        for node in lost:
            cluster.running[node].send_signal(signal.SIGSTOP)
        with_other_keys = Load(cluster, [f"{{{keys[shard]}}}other" for shard in (2, 3)])
        with ThreadPoolExecutor(CLIENTS_PER_ROUTER) as pool:
            # A leader that has lost its majority takes decisions until it steps down, and those are in doubt too.
            cluster.wait_logged("router", "event=group_unreachable")
            clients = [pool.submit(with_other_keys.add_ones, 200) for _ in range(CLIENTS_PER_ROUTER)]
            rounds = load.rounds()
            with_other_keys.goes_on()
            with_other_keys.stops.set()
        expect(([client.result() for client in clients][0], with_other_keys.failures), (None, []))
        assert load.rounds() > rounds
        count = len(load.numbers)
        wait_until(lambda: len(load.numbers) > count + 20 or "transaction_old" in dict(cluster.problems()),
                   "the hot keys are free, or `status` shows their locks")
        for node in lost:
            cluster.running[node].send_signal(signal.SIGCONT)
        load.goes_on()


if __name__ == "__main__":
    processes.run(outlast_their_routers, are_whole_in_backups,
                  *processes.if_long(go_on_while_the_ordering_shard_is_removed, get_another_shard_if_theirs_is_down))
