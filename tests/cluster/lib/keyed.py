"""A cluster with keys, whose processes a test starts one by one.

    from tests.cluster.lib.keyed import run

    def my_case(cluster):
        cluster.create_keyed()
        cluster.admin("status", expect=0)               # with the cluster key
        with cluster.using(cluster.keys / "admin.key"):
            cluster.admin("status", expect=0)

    run(my_case)
"""

import contextlib
import signal
import subprocess
import threading
import time

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until


class KeyedCluster(processes.Cluster):
    def __init__(self):
        super().__init__()
        self.keys = self.dir / "keys"
        self.cluster_file = self.keys / "cluster.yaml"
        self.settings["memory"] = self.router_settings["memory"] = "512MiB"

    def tool(self, *words, expect=0):
        """Runs torc-admin without --nodes, and returns its output with single blanks between the words."""
        done = subprocess.run([ADMIN, *map(str, words)], env=self.env, stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, text=True)
        assert expect in (None, done.returncode), done
        return " ".join(done.stdout.split())

    def make_keys(self, count=3):
        seeds = ",".join(self.at(node) for node in range(1, count + 1))
        self.tool("cluster", "keys", self.keys, "--cluster", self.id, "--seeds", seeds)

    def give_keys(self, rollout=0, node_key="cluster.key", router_key="router.key"):
        """For the processes that start from now on, and for torc-admin."""
        for settings, key in (self.settings, node_key), (self.router_settings, router_key):
            settings.update(cluster_file=str(self.cluster_file), key_file=str(self.keys / key), key_rollout=rollout)
        self.env.update(TORC_CLUSTER_FILE=str(self.cluster_file), TORC_KEY_FILE=str(self.keys / node_key),
                        TORC_KEY_ROLLOUT=str(rollout))

    def create_keyed(self, count=3, shards=3):
        self.make_keys(count)
        self.give_keys()
        self.create(count, shards=shards, after_init=lambda: self.admin("cluster", "adopt", self.keys, expect=0))

    @contextlib.contextmanager
    def using(self, key_file, cluster_file=None):
        """Meanwhile torc-admin has this key, or none."""
        before = self.env
        self.env = {name: value for name, value in before.items() if "TORC_KEY" not in name}
        self.env.pop("TORC_CLUSTER_FILE", None)
        if key_file:
            self.env.update(TORC_KEY_FILE=str(key_file), TORC_CLUSTER_FILE=str(cluster_file or self.cluster_file))
        try:
            yield
        finally:
            self.env = before

    def start_other_router(self, name, place, **settings):
        listen = {"resp.listen": f"{self.net}.{place}:{self.port}"}
        self.launch(name, processes.ROUTER, {**listen, "memory": "512MiB", **settings}, None)

    def restart(self, node):
        """One step of a rolling restart."""
        assert self.stop(node, number=signal.SIGTERM) == [0]
        self.start(node, self.places[node])
        wait_until(self.is_healthy, f"the cluster is healthy after the restart of node {node}")

    def list_cluster_keys(self, *halves):
        head = self.cluster_file.read_text().split("cluster_keys:")[0]
        (self.keys / "new").write_text(f"{head}cluster_keys: [{', '.join(halves)}]\n")
        (self.keys / "new").chmod(0o644)
        (self.keys / "new").rename(self.cluster_file)


class Load:
    """Counts up keys of all shards through the router at `place`, and fails if one request does."""

    KEYS = 12

    def __init__(self, cluster, place=200):
        self.cluster, self.place, self.rounds, self.error = cluster, place, 0, None
        self.stopping = False
        self.thread = threading.Thread(target=self.work, daemon=True)

    def work(self):
        clients = {}
        try:
            while not self.stopping:
                place = self.place
                if place not in clients:
                    clients[place] = redis.Redis(f"{self.cluster.net}.{place}", self.cluster.port, socket_timeout=60)
                pipeline = clients[place].pipeline(transaction=False)
                for i in range(self.KEYS):
                    pipeline.incr(f"count{i}")
                assert pipeline.execute() == [self.rounds + 1] * self.KEYS
                self.rounds += 1
                time.sleep(0.005)
        except Exception as error:
            self.error = error

    def goes_on(self):
        """Returns when a round has ended that began after this call."""
        goal = self.rounds + 2
        wait_until(lambda: self.error or self.rounds >= goal, "the load goes on")
        assert self.error is None, repr(self.error)

    def __enter__(self):
        self.thread.start()
        self.goes_on()
        return self

    def __exit__(self, kind, *_):
        if kind is None:
            self.goes_on()
        self.stopping = True
        self.thread.join(70)


def run(*cases):
    processes.run(*cases, kind=KeyedCluster)
