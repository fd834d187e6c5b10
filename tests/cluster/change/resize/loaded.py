"""A cluster whose tenants differ in size and load, with a client that works all the time."""

import threading

from machines import Machines
from tests.cluster.lib.waiting import wait_until

TENANTS, READS, VALUE = 60, 100, b"v" * 2000


class Loaded(Machines):
    """The tenants' sizes fall as 1/n, and the busy ones are all in shard 1."""

    def admin(self, *words, **more):
        return super().admin(*words, *(["--vnodes", 256] if words[0] == "init" else []), **more)

    def fill(self, shards=3):
        self.create(shards=shards)
        self.keys = [f"{{tenant{n}}}:{i}" for n in range(1, TENANTS + 1) for i in range(600 // (n + 4))]
        for at in range(0, len(self.keys), 200):
            assert self.client().mset(dict.fromkeys(self.keys[at : at + 200], VALUE))
        tags = (f"{{busy{n}}}" for n in range(1000))
        self.counts = {}
        while len(self.counts) < 10:
            tag = next(tags)
            if self.shard_of(tag) == 1:
                self.counts[tag] = 0
        self.failures, self.ended = [], threading.Event()
        self.worker = threading.Thread(target=self.work, daemon=True)
        self.worker.start()
        # By then the busy tenants outweigh the writes of the filling, however slow the machine is.
        wait_until(lambda: min(self.counts.values()) >= 30 or self.failures, "the load has lasted")

    def work(self):
        client = self.client()
        while not self.ended.wait(0.1):
            pipeline = client.pipeline(transaction=False)
            for tag in self.counts:
                self.counts[tag] += 1
                pipeline.incr(tag).mget([tag] * READS)
            replies = pipeline.execute(raise_on_error=False)
            if replies != [reply for count in self.counts.values() for reply in (count, [b"%d" % count] * READS)]:
                self.failures.append(replies)

    def check_data(self):
        assert self.worker.is_alive()
        self.ended.set()
        self.worker.join()
        assert not self.failures, self.failures[0]
        assert self.client().mget(self.keys) == [VALUE] * len(self.keys)

    def layout(self):
        ring = self.json("ring", "show")
        return ring["owners"], {shard["group"]: sorted(shard["nodes"]) for shard in ring["groups"]}

    def causes(self, moves):
        return [row["cause"] for row in self.json("ring", "show")["decisions"] if row["moves"] == moves]

    def check_size(self, nodes, shards):
        owners, places = self.layout()
        assert len(self.nodes()) == nodes and len(places) == shards and set(owners) == set(places), places
        assert all(len(set(replicas)) == 3 for replicas in places.values()), places
        assert {node for replicas in places.values() for node in replicas} == set(self.nodes()), places

    def check_repeat(self, *words):
        before = self.layout()
        assert self.json(*words, "--yes")["plan"] is None
        assert self.layout() == before
