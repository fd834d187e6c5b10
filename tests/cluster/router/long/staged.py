"""A cluster with two routers, and ways to catch a long transaction at one of its steps."""

import contextlib
import json
import os
import select
import signal
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib import processes
from tests.cluster.lib.talk import Client, add_router, address, expect
from tests.cluster.lib.waiting import wait_until

FEW = 4200  # So many keys make a transaction long.
MANY = 15000  # Each of three shards gets five parts.
OTHER_ROUTER = 202
FILL = "for i = 1, ARGV[2] do redis.call('SET', ARGV[1] .. i, ARGV[3]) end return 1"
ADD = "for i = ARGV[2], ARGV[3], ARGV[4] do redis.call('INCR', ARGV[1] .. i) end return 1"
DELETE = """local names = redis.call('KEYS', ARGV[1])
for i = 1, #names, 1000 do redis.call('DEL', unpack(names, i, math.min(i + 999, #names))) end
return #names"""


def names(prefix, count):
    return [f"{prefix}{i}" for i in range(1, count + 1)]


def fill(prefix, count, value):
    return "EVAL", FILL, 0, prefix, count, value


def has_reply(client):
    return bool(select.select([client.socket], [], [], 0)[0])


class Cluster(processes.Cluster):
    """Long transactions go to the first router, which tests stop and kill. `ask` uses the other one."""

    def begin(self, nodes):
        # A busy machine must not look like a fault.
        self.router_settings = {"request_timeout_ms": 30000, **self.router_settings}
        self.create(count=nodes)
        self.ask = Client(add_router(self, OTHER_ROUTER, self.router_settings))
        expect(self.ask("FLUSHALL"), "OK")

    def first(self):
        return Client(address(self))

    def other(self):
        return Client(address(self, OTHER_ROUTER))

    def start_first_router(self):
        self.start_router(self.addresses())
        wait_until(lambda: self.listens(200), "the router listens")

    def values(self, prefix, count):
        reply = self.ask("MGET", *names(prefix, count))
        assert isinstance(reply, list), reply
        return set(reply)

    def transactions(self):
        return json.loads(self.admin("txn", "list", "--json")[1])["transactions"]

    @contextlib.contextmanager
    def open_stages(self, command):
        """Stops the first router while it has staged some of the MANY keys of a transaction. Yields its client."""
        client, router = self.first(), self.running["router"]
        wait_until(lambda: isinstance(client("DBSIZE"), int), "the router reaches all shards")
        router.send_signal(signal.SIGSTOP)
        client.send(command)
        try:
            while not (listed := self.transactions()):
                assert not has_reply(client), client.read()
                # The router cannot get far while the nodes stand still, however late this process wakes up.
                self.signal_nodes(signal.SIGSTOP)
                router.send_signal(signal.SIGCONT)
                time.sleep(0.02)
                router.send_signal(signal.SIGSTOP)
                self.signal_nodes(signal.SIGCONT)
            expect([one["state"] for one in listed], ["long"])
            expect({part["state"] for part in listed[0]["parts"]}, {"staging"})
            assert 0 < listed[0]["locks_held"] < MANY, listed
            yield client
        finally:
            router.send_signal(signal.SIGCONT)

    def signal_nodes(self, number):
        for node in self.places:
            self.running[node].send_signal(number)

    def commit(self, prefix, value):
        """Fills MANY keys. Returns the client when the first key has its value. Later parts may be unfinished."""
        client, deadline = self.first(), time.monotonic() + 60
        client.send(fill(prefix, MANY, value))
        while self.ask("GET", f"{prefix}1") != value:
            assert time.monotonic() < deadline, "the transaction does not commit"
            time.sleep(0.001)
        return client

    def run_parts(self, *parts):
        """The variable TORC_PARTS may name the only parts that run."""
        for part in parts:
            if part.__name__ not in os.environ.get("TORC_PARTS", part.__name__).split(","):
                continue
            began = time.monotonic()
            part(self)
            wait_until(lambda: not self.transactions(), "all stages have gone")
            self.admin("verify", expect=0)
            expect(self.ask("FLUSHALL"), "OK")
            print(f"{part.__name__}: passed in {time.monotonic() - began:.1f} s", flush=True)


@contextlib.contextmanager
def repeating(action, *clients):
    """Calls the action for each client again and again, and at least once."""
    ended = threading.Event()

    def repeat(client):
        action(client)
        while not ended.wait(0.005):
            action(client)

    with ThreadPoolExecutor(len(clients)) as pool:
        running = [pool.submit(repeat, client) for client in clients]
        try:
            yield
        finally:
            ended.set()
        for one in running:
            one.result()


def run(*cases):
    processes.run(*cases, kind=Cluster)
