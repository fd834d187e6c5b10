#!/usr/bin/python3 -B
"""Large writes, moves, snapshots and catching up, while all processes share one link of 100 Mbit/s.

The test runs in a network namespace of its own. It counts the bytes on that link, and the elections.
With TORC_TEST_DEFAULTS the nodes have their default timeouts, which a busy machine may exceed. Otherwise the
election timeout is 1 s. It must stay below the 1.3 s for which the largest entry holds up heartbeats on its way to two
followers, or that write could not show a needless election.
"""

import json
import os
import re
import signal
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib import processes
from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.waiting import wait_until

MIB = 1 << 20
DEFAULTS = "TORC_TEST_DEFAULTS" in os.environ
SLACK = 1.25 if DEFAULTS else 1.7  # One more copy of everything would make 2.


def tc(words):
    return subprocess.check_output(["tc", *words.split()], text=True)


class Cluster(processes.Cluster):
    def begin(self, consensus, shards=3):
        self.settings = {"memory": "512MiB", **({} if DEFAULTS else {"election_timeout_ms": 1000})}
        self.router_settings = {} if DEFAULTS else {"request_timeout_ms": 30000}
        self.consensus = consensus
        self.create(shards=shards)
        self.redis = self.client()
        for shard in range(1, shards + 1):
            self.pin(shard)
        wait_until(self.serves, "the router knows the leaders")

    def pin(self, shard):
        """Keeps the nodes from balancing the shard's leader, which would look like an election."""
        wait_until(lambda: self.admin("leader", "transfer", shard, shard)[0] == 0, "the shard has its leader")

    def admin(self, *words, **options):
        protocol = ["--consensus", self.consensus] if words[0] == "init" else []
        return super().admin(*words, *protocol, **options)

    def slow_down(self):
        """Clients reach the router at full speed."""
        subprocess.run("tc qdisc del dev lo root".split(), stderr=subprocess.DEVNULL)
        tc("qdisc add dev lo root handle 1: htb")
        tc("class add dev lo parent 1: classid 1:1 htb rate 100mbit burst 64k cburst 64k quantum 65536")
        for side in "src", "dst":
            tc(f"filter add dev lo parent 1: protocol ip u32 match ip {side} {self.net}.0/28 flowid 1:1")

    def carried(self):
        return int(re.search(r"Sent (\d+) bytes", tc("-s class show dev lo"))[1])

    def shards(self):
        return self.status()["groups"]

    def generations(self):
        return {shard["group"]: max(one["ballot"]["round"] for one in shard["replicas"] if one.get("ballot"))
                for shard in self.shards()}

    def has_caught_up(self):
        applied = [{replica.get("applied") for replica in shard["replicas"]} for shard in self.shards()]
        return all(len(slots) == 1 for slots in applied) and self.is_healthy()

    def key_in(self, shard):
        names = (f"large{i}" for i in range(1000))
        return next(name for name in names if json.loads(self.admin("key", name, "--json")[1])["group"] == shard)

    def measure(self, what, needed, action):
        """Runs the action, which has to carry `needed` bytes over the link."""
        generations, carried, began = self.generations(), self.carried(), time.monotonic()
        action()
        seconds = time.monotonic() - began
        wait_until(self.has_caught_up, "all replicas have everything")
        share = (self.carried() - carried) / needed
        changed = [shard for shard, now in self.generations().items() if generations[shard] != now]
        print(f"{self.consensus}: {what}: {seconds:.1f} s, {share:.2f} of the needed bytes, elections in {changed}")
        assert share < SLACK and not changed


def at_once(*actions):
    with ThreadPoolExecutor(len(actions)) as pool:
        return [done.result() for done in [pool.submit(action) for action in actions]]


def writes(cluster, consensus):
    cluster.begin(consensus)
    redis, keys = cluster.redis, [cluster.key_in(shard) for shard in (1, 2, 3)]
    largest, large = os.urandom(8 * MIB), os.urandom(4 * MIB)
    cluster.slow_down()
    # The router sends one copy to the leader, and the leader one to each follower.
    cluster.measure("the largest SET", 3 * len(largest), lambda: redis.set(keys[0], largest))
    cluster.measure("its GET", len(largest), lambda: redis.get(keys[0]))
    assert redis.strlen(keys[0]) == len(largest)
    sets = [lambda key=key: redis.set(key, large) for key in keys]
    cluster.measure("a SET in each shard", 9 * len(large), lambda: at_once(*sets))
    # The coordinator passes the other shard's part on.
    if "TORC_TEST_LONG" in os.environ:
        pairs = {keys[0]: large[::-1], keys[1]: large[::-1]}
        cluster.measure("an MSET in two shards", 7 * len(large), lambda: redis.mset(pairs))
    pairs = {keys[0]: "small", keys[1]: largest, keys[2]: "small"}
    cluster.measure("an uneven MSET", 4 * len(largest), lambda: redis.mset(pairs))
    assert redis.mget(keys) == [b"small", largest, b"small"]


def beside_small_writes(cluster, is_done):
    """Fails if a write does."""
    while not is_done():
        for i in range(20):
            cluster.redis.set(f"small{i}", i)
        time.sleep(0.5)


def copies(cluster, consensus):
    cluster.begin(consensus, shards=2)
    row_size, row_count = 65536, 768
    for i in range(row_count):
        cluster.redis.set(f"row{i}", os.urandom(row_size))
    cluster.admin("shard", "add", "--yes", expect=0)
    cluster.pin(3)
    cluster.slow_down()

    def rebuild():
        cluster.admin("replica", "replace", 1, 2, "--yes", expect=0)
        beside_small_writes(cluster, cluster.has_caught_up)

    def rebalance():
        with ThreadPoolExecutor(1) as pool:
            moved = pool.submit(cluster.admin, "rebalance", "--yes", expect=0)
            beside_small_writes(cluster, moved.done)
            moved.result()

    cluster.measure("a snapshot", cluster.shards()[1]["keys"] * row_size, rebuild)
    # Each row that moves crosses the link three times. The steps of 1,365 vnodes, and their maps, add a fifth.
    cluster.measure("a third moves", row_count * row_size * 6 // 5, rebalance)


def failover(cluster, consensus):
    """A leader dies while its large entry is on the way, and catches up later."""
    cluster.begin(consensus, shards=1)
    value, leader = os.urandom(4 * MIB), cluster.leader_of(1)
    cluster.slow_down()
    carried = cluster.carried()
    with ThreadPoolExecutor(1) as pool:
        written = pool.submit(cluster.redis.set, "first", value)
        wait_until(lambda: cluster.carried() - carried > 1.2 * len(value), "the leader sends the entry")
        cluster.stop(leader, number=signal.SIGKILL)
        assert written.result()
    for i in range(4):
        cluster.redis.set(f"missed{i}", value)

    def catch_up():
        cluster.start(leader, leader)
        beside_small_writes(cluster, cluster.has_caught_up)

    cluster.measure("catching up", 5 * len(value), catch_up)


def under(consensus, case):
    def run(cluster):
        case(cluster, consensus)

    run.__name__ = f"{consensus}_{case.__name__}"
    return run


enter_namespaces("--map-root-user --net", "tc qdisc add dev lo root htb", "network namespaces, and tc with htb")
subprocess.run("ip link set lo up".split(), check=True)
cases = [under(consensus, case) for case in (writes, copies, failover) for consensus in ("paxos", "raft")]
processes.run(*cases, kind=Cluster)
