#!/usr/bin/python3 -B
"""Real faults raise alerts in a real Prometheus, and their ends clear them. The dashboard's queries find data."""

import json
import random
import re
import shutil
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

import redis

from tests.cluster.lib import processes, watched
from tests.cluster.lib.processes import library
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Prometheus, get

LIBRARIES = ["wrong_clock", "small_disk", "slow_disk"]
GIB = 1 << 30


class Cluster(watched.Cluster):
    """The test sets the clock, the free space and the speed of the disk of each node."""

    def launch(self, key, binary, settings, stderr):
        if key == "router":
            settings = {**settings, "request_timeout_ms": 1500}
        self.set_clock(key, 0)
        self.set_free(key, 9 * GIB)
        self.env["LD_PRELOAD"] = " ".join(map(library, LIBRARIES))
        self.env["TORC_TEST_CLOCK"] = str(self.dir / f"clock{key}")
        self.env["TORC_TEST_DIR"] = str(self.dir / f"data{key}")
        super().launch(key, binary, settings, stderr)
        del self.env["LD_PRELOAD"]

    def set_clock(self, node, error_s):
        path = self.dir / f"clock{node}"
        with open(path, "r+b" if path.exists() else "wb") as file:
            file.write(struct.pack("q", error_s))

    def set_free(self, node, size):
        (self.dir / "free").write_text(str(size))
        (self.dir / "free").rename(self.dir / f"data{node}.free")


def write_until(over, client):
    while not over.wait(0.05):
        try:
            client.mset({f"key{i}": i for i in random.sample(range(20), 20)})  # The first key chooses the coordinator.
            client.get("key0")
        except redis.RedisError:
            pass


def writes(client, value):
    try:
        return client.set("large", value)
    except redis.ResponseError:
        return False


def machines_fail(cluster, pair, prometheus):
    cluster.set_clock(1, 30)
    cluster.set_free(2, GIB // 2)
    (cluster.dir / "data3.slow").touch()
    alerts = [("TorcClockWrong", 1), ("TorcDiskFillsUp", 1), ("TorcDiskFull", 2), ("TorcSyncSlow", 3)]
    alerts = [(name, cluster.http(node)) for name, node in alerts]

    client = redis.Redis(host=f"{cluster.net}.200", port=cluster.port, db=1)
    wait_until(lambda: writes(client, "x" * 9000), "database 1 takes a value")
    cluster.admin("quota", "set", 1, 10000, expect=0)
    alerts.append(("TorcQuotaNear", "torc"))

    # Each shard of the pair has one replica, so transactions and the drain of node 1 wait for node 2.
    pair.running[2].send_signal(signal.SIGSTOP)
    pair.running["drain"] = subprocess.Popen([processes.ADMIN, "node", "drain", "1", "--yes", "--nodes", pair.at(1)])
    alerts += [("TorcTransactionOld", pair.http(1)), ("TorcShardMisplaced", "torc-pair")]

    cluster.set_free(1, 8 * GIB)  # This comes last, because one step raises its alert for only 2 s.
    prometheus.wait_for(*alerts)
    cluster.set_clock(1, 0)
    cluster.admin("quota", "set", 1, 0, expect=0)
    cluster.set_free(2, 9 * GIB)
    (cluster.dir / "data3.slow").unlink()
    pair.running[2].send_signal(signal.SIGCONT)
    prometheus.wait_for_end(*alerts)


def nodes_fail(cluster, prometheus):
    cluster.stop(3)
    (cluster.dir / "data3/damaged").write_text("a test says so\n")
    cluster.start(3, 3)
    damage = [("TorcStateDamaged", cluster.http(3)), ("TorcShardDegraded", "torc")]
    prometheus.wait_for(*damage)
    cluster.stop(2)
    outage = [("TorcProcessDown", cluster.http(2)), ("TorcShardUnreachable", cluster.http("router"))]
    outage += [("TorcShardLeaderless", "torc"), ("TorcCommandsTimeOut", "torc")]
    prometheus.wait_for(*outage)
    cluster.stop(3)
    (cluster.dir / "data3/damaged").unlink()
    cluster.start(2, 2)
    cluster.start(3, 3)
    wait_until(cluster.is_healthy, "the cluster is healthy")
    prometheus.wait_for_end(*damage, *outage)


def dashboard_finds_data(prometheus, since):
    dashboard = json.loads(Path("packaging/dashboard.json").read_text())
    queries = [target["expr"] for panel in dashboard["panels"] for target in panel.get("targets", [])]
    assert len(queries) == json.dumps(dashboard).count('"expr"') > 0
    for query in (query for query in queries if "timestamp" not in query):  # points/watching.py runs the others.
        query = query.replace("$job", "torc").replace("$__rate_interval", "2s")
        found = prometheus.ask("query_range", query=query, start=since, end=time.time(), step=1)["result"]
        assert any(value != "NaN" for series in found for _, value in series["values"]), query
    for variable in dashboard["templating"]["list"]:
        if variable["type"] == "query":
            metric, label = re.fullmatch(r"label_values\((\w+), (\w+)\)", variable["query"]).groups()
            assert prometheus.ask(f"label/{label}/values", **{"match[]": metric}) == ["torc", "torc-pair"]


def faults_raise_alerts(cluster):
    pair, over = Cluster(), threading.Event()
    jobs = {"torc": map(cluster.http, (1, 2, 3, "router")), "torc-pair": map(pair.http, (1, 2, "router"))}
    since, prometheus = time.time(), Prometheus(cluster, jobs)
    try:
        cluster.settings = {"replace_after": "0s"}
        cluster.create()
        pair.create(count=2, shards=2)
        for one in cluster, pair:
            threading.Thread(target=write_until, args=(over, one.client()), daemon=True).start()
        wait_until(lambda: get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
        wait_until(lambda: len(prometheus.ask("query", query="torc_ready == 1")["result"]) == 7, "scrapes")
        unsaved = {("TorcBackupMissing", job) for job in jobs}
        wait_until(lambda: prometheus.firing() == unsaved, "healthy clusters lack only backups")
        machines_fail(cluster, pair, prometheus)
        nodes_fail(cluster, prometheus)
        dashboard_finds_data(prometheus, since)
        pair.stop(*pair.running)
        prometheus.wait_for(("TorcClusterDown", "torc-pair"))
    finally:
        over.set()
        pair.stop(*pair.running)
        shutil.rmtree(pair.dir)


processes.run(faults_raise_alerts, kind=Cluster)
