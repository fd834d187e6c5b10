"""A cluster with two routers, and a client that keeps pushes apart from replies."""

import contextlib
import signal
import time

from tests.cluster.lib import processes, talk
from tests.cluster.lib.talk import expect

OTHER_ROUTER = 202


class Push(list):
    pass


class Client(talk.Client):
    """Speaks RESP3. Pushes that come before a reply are kept in `pushes`."""

    def __init__(self, address):
        super().__init__(address)
        self.pushes = []
        self("HELLO", 3)

    def item(self):
        kind = self.file.peek(1)[:1].decode()
        if kind == "" or kind not in "_>%~=,*":
            return super().read()
        rest = self.file.readline()[1:-2].decode()
        if kind == "=":
            return self.file.read(int(rest) + 2)[4:-2].decode()
        if kind in "_,":
            return rest or None
        items = [self.item() for _ in range(int(rest) * (2 if kind == "%" else 1))]
        return Push(items) if kind == ">" else items

    def read(self):
        while isinstance(item := self.item(), Push):
            self.pushes.append(item)
        return item

    def take(self):
        """Returns the pushes that the router has sent so far."""
        expect(self("PING"), "PONG")
        pushes, self.pushes = self.pushes, []
        return pushes

    def info(self, name):
        lines = self("INFO", "stats", "clients", "torc").splitlines()
        return int(dict(line.split(":", 1) for line in lines if ":" in line)[name])


class Cluster(processes.Cluster):
    """Tests watch through the first router. `writer` uses the other one."""

    SETTINGS = {}  # For both routers.

    def begin(self):
        # A busy machine must not look like a fault.
        self.router_settings = {"request_timeout_ms": 30000, **self.SETTINGS}
        self.settings["election_timeout_ms"] = 2000  # A new leader loses reports of changes.
        self.settings["insecure"] = True  # It stores users without keys.
        self.create()
        self.writer = Client(talk.add_router(self, OTHER_ROUTER, self.router_settings))
        expect(self.writer("FLUSHALL"), "OK")

    def first(self, *commands):
        client = Client(talk.address(self))
        expect(client.all(*commands), len(commands) * ["OK"])
        return client

    @contextlib.contextmanager
    def paused(self, *keys):
        for key in keys:
            self.running[key].send_signal(signal.SIGSTOP)
        try:
            yield
        finally:
            for key in keys:
                self.running[key].send_signal(signal.SIGCONT)

    def grow(self):
        """Adds a shard, and moves a quarter of the vnodes to it."""
        self.admin("shard", "add", "--yes", expect=0)
        self.admin("rebalance", "--yes", "--throttle", "off", expect=0)


def run(*cases):
    """The cases share one cluster, so those with faults come last."""

    def all_cases(cluster):
        cluster.begin()
        for case in cases:
            began = time.monotonic()
            case(cluster)
            expect(cluster.writer("FLUSHALL"), "OK")
            print(f"{case.__name__}: passed in {time.monotonic() - began:.1f} s", flush=True)

    processes.run(all_cases, kind=Cluster)
