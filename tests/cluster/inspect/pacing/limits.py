#!/usr/bin/python3
"""The log, the metrics, an alert, SLOWLOG and `status` name the limit of an overloaded cluster, until the load ends."""

import contextlib
import json
import os
import subprocess
import threading

from tests.cluster.lib import processes, watched
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Prometheus, get, scrape


def sets(count, size):
    return lambda: [("SET", os.urandom(8).hex(), os.urandom(size).decode("latin-1")) for _ in range(count)]


@contextlib.contextmanager
def load(cluster, commands, clients=4):
    """Each client sends one pipeline after the other. Errors do not matter here."""
    def send(client):
        while not over.is_set():
            client.all(*commands())

    over = threading.Event()
    threads = [threading.Thread(target=send, args=(Client(address(cluster)),)) for _ in range(clients)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        over.set()
        for thread in threads:
            thread.join()


def wait_pacing(cluster, seconds=60, **fields):
    def is_named():
        status = cluster.status()
        texts = [item["text"] for item in status["pacing"] if fields.items() <= item.items()]
        assert set(texts) <= set(status["notes"]), status
        for text in texts:
            print(text)
        return texts

    wait_until(is_named, f"status has pacing with {fields}", seconds, pause_s=0.5)


def slowlog_causes(cluster):
    entries = Client(address(cluster))("SLOWLOG", "GET", 32, "WITHCAUSES")
    return {cause for entry in entries for cause in entry[8][::2]}


def a_slow_disk_is_named(cluster):
    def status_tells():
        code, text = cluster.admin("status", "--check")
        return code == 0 and "the cluster is healthy note: node 1 is pacing writes, because its disk" in text

    def explain_tells():
        code, text = cluster.admin("explain", "key", "--json")
        return code == 0 and [item["limit"] for item in json.loads(text)["pacing"]] == ["disk"]

    node, gauge = cluster.http(1), 'torc_pacing{limit="disk"}'
    prometheus = Prometheus(cluster, {"torc": [node]})
    cluster.volumes(2)
    cluster.create(count=1, shards=1)
    wait_until(lambda: get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    with load(cluster, sets(32, 16384)):
        cluster.wait_logged(1, "level=warn event=pacing node=1 limit=disk .* remedy=.use a faster disk")
        wait_until(lambda: scrape(node)[gauge] == 1, "the metric names the disk")
        wait_pacing(cluster, node=1, limit="disk")
        wait_until(status_tells, "status names the disk, and passes its check")
        wait_until(explain_tells, "explain names the disk")
        wait_until(lambda: slowlog_causes(cluster) & {"paced", "overload"}, "SLOWLOG names the pacing")
        prometheus.wait_for(("TorcPacingLasts", node))
    cluster.wait_logged(1, "event=pacing_ended node=1")
    prometheus.wait_for_end(("TorcPacingLasts", node))
    wait_until(lambda: "pacing" not in cluster.admin("status")[1], "the line goes away")
    assert scrape(node)['torc_paced_seconds_total{limit="disk"}'] > 0


def compactions_are_named(cluster):
    cluster.settings = {"state.write_buffer_size": "1MiB"}
    cluster.volumes(20)
    cluster.create(count=1, shards=1)
    with load(cluster, sets(32, 16384)):
        # Compactions keep up with the first gigabyte, for about three minutes. Until then the disk is the limit.
        wait_until(lambda: scrape(cluster.http(1))["torc_state_level0_files"] >= 24, "compactions are behind", 600,
                   pause_s=1)
        wait_pacing(cluster, node=1, limit="compactions")
        wait_until(lambda: "paced" in slowlog_causes(cluster), "SLOWLOG names the pacing")
        cluster.wait_logged(1, "event=state_behind")


def a_slow_follower_is_named(cluster):
    cluster.settings = {"log_size_max": "672MiB"}
    cluster.volumes(20)
    cluster.create(shards=1)
    cluster.stop(3)
    cluster.volumes(8)
    cluster.start(3, place=3)
    with load(cluster, sets(32, 16384)):
        wait_pacing(cluster, 120, limit="follower", follower=3, group=1)


def saturated_loops_are_named(cluster):
    cluster.create(count=1, shards=1)
    with load(cluster, lambda: [("EVAL", "for i = 1, 1000000 do end", 0)]):
        wait_pacing(cluster, limit="router_loop")
        cluster.wait_logged("router", "event=pacing .* limit=router_loop")
    host, port = address(cluster)
    # Under SETs, the loop also waits for the disk and the router, and may be busy for only four fifths of its time.
    assert Client((host, port))("SET", "bits", 60000 * "x") == "OK"
    words = f"redis-benchmark -h {host} -p {port} -P 64 -n 1000000000 BITCOUNT bits".split()
    cluster.running["load"] = subprocess.Popen(words, stdout=subprocess.DEVNULL)
    wait_pacing(cluster, node=1, limit="loop")


processes.run(a_slow_disk_is_named, compactions_are_named, a_slow_follower_is_named, saturated_loops_are_named,
              kind=watched.Cluster)
