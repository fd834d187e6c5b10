#!/usr/bin/python3 -B
"""`status`, /readyz and the alerts follow what the clients of a router get."""

import contextlib
import os
import signal
import threading
import time

import redis

from tests.cluster.lib import processes, watched
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Prometheus, get, scrape


class Cluster(watched.Cluster):
    def problems(self, nodes=None):
        time.sleep(0.3)  # These problems need seconds, and each `status` takes CPU time from other tests.
        return super().problems(nodes)

    def restart_router_with(self, *nodes, companion=None):
        """The new router can resolve only the names of these nodes. The node `companion` shares its fate."""
        self.stop("router")
        (self.dir / "few_names").mkdir()
        self.reveal(*nodes)
        usual, self.env = self.env, {**self.env, "TORC_TEST_NAMES": str(self.dir / "few_names")}
        if companion:
            self.stop(companion, number=signal.SIGTERM)
            self.start(companion, companion)
        self.start_router([self.name(node) for node in nodes])
        self.env = usual

    def reveal(self, *nodes):
        for node in nodes:
            os.link(self.dir / f"names/node{node}.test", self.dir / f"few_names/node{node}.test")

    def readiness(self):
        return get(self.http("router"), "/readyz")[0]

    def watch_router(self):
        prometheus = Prometheus(self, {"torc": [self.http("router")]})
        wait_until(lambda: get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
        return prometheus


@contextlib.contextmanager
def repeating(cluster, *functions):
    def repeat(function, client):
        while not over.wait(0.02):
            with contextlib.suppress(redis.ResponseError):
                function(client)

    over = threading.Event()
    threads = [threading.Thread(target=repeat, args=(function, cluster.client())) for function in functions]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join()


def only_writes_time_out(cluster):
    """Each sync takes longer than a command may."""
    cluster.preload("slow_disk")
    cluster.env["TORC_TEST_DIR"] = str(cluster.dir / "data1")
    cluster.create(count=1, shards=1)
    wait_until(lambda: cluster.admin("config", "set", "request_timeout_ms=100ms", "--yes")[0] == 0, "a short timeout")
    (cluster.dir / "data1.slow").touch()
    with repeating(cluster, lambda client: client.set("a", 1), lambda client: client.get("b")):
        prometheus = cluster.watch_router()
        cluster.wait_problem("commands_failing")
        print(cluster.admin("status")[1])
        prometheus.wait_for(("TorcShardFailing", cluster.http("router")))
    cluster.wait_problem_ends("commands_failing")
    prometheus.wait_for_end(("TorcShardFailing", cluster.http("router")))


def an_idle_router_loses_one_shard(cluster):
    """Each of the two nodes has the only replica of one shard."""
    cluster.create(count=2, shards=2, named=True)
    wait_until(cluster.is_healthy, "shard 0 has a leader too")
    cluster.restart_router_with(1, companion=1)
    cluster.wait_problem("group_unreachable")
    wait_until(lambda: cluster.readiness() == 200, "one lost shard leaves the router ready")
    assert scrape(cluster.http("router"))["torc_groups_unreachable"] > 0
    cluster.reveal(2)
    cluster.wait_problem_ends("group_unreachable")


def an_idle_router_is_in_the_minority(cluster):
    cluster.create(shards=1, named=True)
    wait_until(cluster.is_healthy, "all nodes have the map")
    cluster.restart_router_with(1, companion=1)
    cluster.wait_problem("router_cut_off")
    assert cluster.readiness() == 503
    cluster.reveal(2, 3)
    wait_until(lambda: cluster.readiness() == 200, "the router gets ready without a client")
    cluster.wait_problem_ends("router_cut_off")


def a_link_is_reported_though_clients_are_served(cluster):
    cluster.create(shards=3, named=True)
    cluster.restart_router_with(1, 2)
    prometheus = cluster.watch_router()
    cluster.wait_problem("router_link_down", 3)
    wait_until(cluster.serves, "the router serves all shards")
    prometheus.wait_for(("TorcLinkDown", cluster.http("router")))
    cluster.reveal(3)
    cluster.wait_problem_ends("router_link_down")


def lasting_overload_is_a_problem(cluster):
    value = os.urandom(100_000)
    cluster.volumes(2)
    cluster.router_settings["request_timeout_ms"] = 1000
    cluster.create(count=1, shards=1)
    with repeating(cluster, *[lambda client: client.set(os.urandom(8), value)] * 100):
        cluster.wait_problem("group_overloaded")
        print(cluster.admin("status")[1])
        assert cluster.readiness() == 200
    cluster.wait_problem_ends("group_overloaded")


processes.run(only_writes_time_out, an_idle_router_loses_one_shard, an_idle_router_is_in_the_minority,
              a_link_is_reported_though_clients_are_served, lasting_overload_is_a_problem, kind=Cluster)
