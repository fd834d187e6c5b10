#!/usr/bin/python3
"""Each tool that writes in bulk ends well on volumes that take a small part of what it could send.

A light client runs beside each tool, and none of its commands may time out.
"""

import contextlib
import random
import shutil
import subprocess
import threading
import time

from tests.cluster.lib import following, processes, redis_servers
from tests.cluster.lib.redis_servers import admin_json, admin_words, do
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until

VOLUME_MB_S = 2
KEYS, ELEMENTS, SIZE = 4000, 1500, 4000  # The list has several parts.


def value(number):
    return random.Random(number).randbytes(SIZE).decode("latin-1")


def fill(server):
    for first in range(0, KEYS, 100):
        do(server, (["SET", f"bulk{i}", value(i)] for i in range(first, first + 100)))
    for first in range(0, ELEMENTS, 100):
        do(server, [["RPUSH", "list", *map(value, range(first, first + 100))]])


def check(cluster):
    wait_until(cluster.serves, "the cluster is open")
    client = Client(address(cluster))
    for first in range(0, KEYS, 100):
        numbers = range(first, first + 100)
        assert client.all(*(["GET", f"bulk{i}"] for i in numbers)) == list(map(value, numbers))
    assert client("LRANGE", "list", 0, -1) == list(map(value, range(ELEMENTS)))


def create_slow(cluster):
    """With small write buffers, flushes and compactions compete with the log."""
    cluster.settings = {"state.write_buffer_size": "1MiB"}
    cluster.volumes(VOLUME_MB_S)
    redis_servers.create(cluster, count=3)


@contextlib.contextmanager
def light_client(cluster, *command):
    """While a tool has closed the cluster, LOADING is the right answer."""
    def send(client):
        while not over.wait(0.1):
            began = time.monotonic()
            replies = client.all(["GET", "light"], *([command] if command else []))
            waits.append(time.monotonic() - began)
            errors.extend(reply for reply in map(str, replies) if reply[0] == "-" and "LOADING" not in reply)

    over, errors, waits = threading.Event(), [], []
    thread = threading.Thread(target=send, args=(Client(address(cluster)),))
    thread.start()
    try:
        yield
        assert thread.is_alive()
    finally:
        over.set()
        thread.join()
    print(f"the light client's longest of {len(waits)} waits: {max(waits):.2f} s")
    assert not errors, errors
    assert any("event=pacing " in cluster.log(node) for node in cluster.places), "the tool has met no limit"


def start_tool(cluster, key, *words):
    with open(cluster.dir / f"{key}.log", "ab") as log:
        cluster.running[key] = subprocess.Popen(admin_words(cluster, *words), stdout=log, stderr=log)


@contextlib.contextmanager
def filled_source():
    source = processes.Cluster()
    try:
        fill(redis_servers.create(source))
        yield source
    finally:
        source.stop(*source.running)
        source.reserved.close()
        shutil.rmtree(source.dir)


def backup_in(folder):
    with filled_source() as source:
        admin_json(source, "backup", folder / "backup")
    return folder / "backup"


def archive_in(folder):
    with filled_source() as source:
        start_tool(source, "recorder", "history", "record", folder / "archive")
        wait_until(lambda: (source.status()["history"] or {}).get("point_ms"), "the history has a complete point")
    return folder / "archive"


def load(cluster, *words, light=()):
    create_slow(cluster)
    with light_client(cluster, *light):
        admin_json(cluster, *words, "--yes")
    check(cluster)


def imports_a_file(cluster):
    server = following.source_start(cluster)
    fill(server)
    load(cluster, "import", server.save())


def restores(cluster):
    load(cluster, "restore", backup_in(cluster.dir))


def restores_missing_keys(cluster):
    load(cluster, "restore", backup_in(cluster.dir), "--missing", light=("INCR", "light"))


def restores_to_a_time(cluster):
    load(cluster, "restore", archive_in(cluster.dir), "--at", "latest")


def follows_redis(cluster):
    server = following.source_start(cluster)
    create_slow(cluster)
    following.follower_start(cluster)
    following.wait_caught_up(cluster)
    with light_client(cluster):
        fill(server)
        following.wait_caught_up(cluster, 300)
        following.finish(cluster)
    check(cluster)


def loads_a_standby(cluster):
    archive = archive_in(cluster.dir)
    create_slow(cluster)
    with light_client(cluster):
        start_tool(cluster, "loader", "standby", "follow", archive)
        wait_until(lambda: (cluster.status()["standby"] or {}).get("point_ms"), "the standby has a point", 300, 1)
        assert "level=warn" not in cluster.log("loader")
        admin_json(cluster, "standby", "promote", "--yes")
    check(cluster)


def rebalances(cluster):
    fill(redis_servers.create(cluster, count=3))
    cluster.stop(*cluster.places)
    cluster.volumes(VOLUME_MB_S)
    for node in cluster.places:
        cluster.start(node, node)
    wait_until(lambda: cluster.serves() and cluster.is_healthy(), "the nodes are back")
    with light_client(cluster, "INCR", "light"):
        cluster.admin("rebalance", "--weight", "1=100", "--throttle", "off", "--yes", expect=0)
    check(cluster)


processes.run(imports_a_file, restores, restores_missing_keys, restores_to_a_time, follows_redis, loads_a_standby,
              rebalances)
