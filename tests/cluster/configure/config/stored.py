#!/usr/bin/python3
"""`torc-admin config` stores settings, and running nodes and routers follow them."""

import json
import re
import signal
import socket
import urllib.request
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def config(cluster, *words, expect=0):
    return cluster.admin("config", *words, expect=expect)[1]


def survey(cluster):
    return json.loads(config(cluster, "get", "--json"))


def await_all(cluster):
    def have_reported():
        found = survey(cluster)
        return [process["version"] for process in found["processes"]] == [found["version"]] * 4

    wait_until(have_reported, "three nodes and a router report their settings")


def error_of(call):
    try:
        call()
    except redis.RedisError as error:
        return str(error)
    return ""


def metrics(cluster, place):
    """Returns the page, or None if nothing listens."""
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        return opener.open(f"http://{cluster.net}.{place}:{cluster.port + 2000}/metrics", timeout=30).read().decode()
    except OSError:
        return None


def check_refusals(cluster):
    for words, text in [
        (["log.levl=debug"], "did you mean log.level?"),
        (["log.level=loud"], "one of debug, info, warn, error"),
        (["timeout=5", "dir=/tmp"], "does not store dir"),
        (["timeout=5", "timeout=6"], "named twice"),
        (["timeout=5", "--for", "nodes"], "only routers have"),
        (["heartbeat_interval_ms=200"], "at most a third of election_timeout_ms"),
        (["log_size_max=128MiB"], "must be at least 1GiB"),
        (["request_time_max_ms=2s"], "at most 7/8"),
    ]:
        assert text in config(cluster, "set", *words, expect=2), words
    assert "warning: With this value" in config(cluster, "set", "clients_max=1", expect=1)
    assert "--yes" in config(cluster, "set", "rebuild_rate_max=100", expect=1)
    assert "miss heartbeats" in config(cluster, "set", "election_timeout_ms=3s", "heartbeat_interval_ms=1s", expect=1)
    assert "timeout of routers: 0 (default) -> 5" in config(cluster, "set", "timeout", "5", "--dry-run")
    assert survey(cluster)["version"] == 0


def check_router(cluster):
    client = cluster.client()
    client.config_set("slowlog-max-len", 7)
    client.config_set("tracking-table-max-keys", 9)
    config(cluster, "set", "slowlog-log-slower-than=0", "slowlog-max-len=2", "databases=32", "busy-reply-threshold=100",
           "redis_version=7.4.0", "clients_max=10001", "client_output_max=1MiB", "--yes")
    assert client.config_get("tracking-*", "clients_max") == {"tracking-table-max-keys": "9", "clients_max": "10001"}
    assert client.info()["redis_version"] == "7.4.0" and client.info()["maxclients"] == 10001
    assert client.slowlog_len() == 2
    assert redis.Redis(host=f"{cluster.net}.200", port=cluster.port, db=31).ping()
    # An idle machine runs this script in under a second, which the default of 5 s would allow.
    assert "busy-reply-threshold" in error_of(lambda: client.eval("for i = 1, 1e8 do end", 0))
    client.set("large", "x" * (4 << 20))
    assert error_of(lambda: cluster.client().get("large")) != ""

    config(cluster, "set", "clients_max=1", "--yes")
    # redis-py hides an error that arrives before its first command, and says that the connection is not ready.
    with socket.create_connection((f"{cluster.net}.200", cluster.port), timeout=30) as refused:
        assert b"max number of clients" in refused.recv(100) and client.ping()
    assert "warning" in config(cluster, "set", "clients_max=500", "timeout=1", "--yes")
    with socket.create_connection((f"{cluster.net}.200", cluster.port), timeout=30) as idle:
        assert idle.recv(100) == b""
    config(cluster, "unset", "timeout", "client_output_max", "redis_version")
    assert len(cluster.client().get("large")) == 4 << 20


def check_nodes(cluster):
    assert metrics(cluster, 1) is None
    with socket.create_server((f"{cluster.net}.2", cluster.port + 2000)):
        assert "node 2 runs without it" in config(cluster, "set", "metrics=on", "rebuild_rate_max=3MiB", expect=1)
    wait_until(lambda: all(metrics(cluster, place) for place in (1, 2, 3, 200)), "all serve metrics")
    assert re.search(r'"rebuild_rate_max": ?3145728', cluster.admin("status", "--json")[1])
    config(cluster, "set", "replace_after=0s", "--yes")
    wait_until(lambda: "replace_after is 0" in cluster.admin("rehearse", "--lose", 1)[1], "no node would be replaced")

    # Full disks must not keep the operator from taking back the value that made them full.
    config(cluster, "set", "state.free_size_min=1024TiB", "log.level=debug", "log.format=json", "--yes")
    cluster.wait_problem("disk_full", 1)
    wait_until(lambda: "stored setting state.free_size_min=" in cluster.admin("status", "--json")[1], "it is named")
    config(cluster, "unset", "state.free_size_min", "metrics")
    cluster.wait_problem_ends("disk_full")
    assert metrics(cluster, 1) is None and metrics(cluster, 200) is None
    for key in (1, "router"):
        cluster.wait_logged(key, r'"level":"debug","event":"map"')


def at_once(cluster):
    cluster.create()
    await_all(cluster)
    check_refusals(cluster)
    check_router(cluster)
    check_nodes(cluster)
    logs = "".join(map(cluster.log, (1, 2, 3)))
    assert "set_config nodes metrics=true,rebuild_rate_max=3MiB routers metrics=true" in logs
    config(cluster, "set", "request_timeout_ms=1234")
    cluster.stop(1, 2)
    assert "1234" in error_of(lambda: cluster.client().set("a", 1))


def at_restart(cluster):
    cluster.create()
    await_all(cluster)
    names = ["election_timeout_ms=900", "scrub_interval=24h", "replace_after=1h", "databases=20"]
    with ThreadPoolExecutor(len(names)) as pool:  # Operators at the same moment lose no change.
        list(pool.map(lambda name: config(cluster, "set", name), names))
    said = config(cluster, "set", "heartbeat_interval_ms=110")
    assert "heartbeat_interval_ms: 110ms awaits a restart of nodes 1, 2 and 3" in said, said
    assert "at most a third" in config(cluster, "unset", "election_timeout_ms", expect=2)
    assert len(survey(cluster)["stored"]["nodes"]) == 4
    wait_until(cluster.is_healthy, "pending settings are no problem")

    # A node gets them while shard 0 has no majority.
    cluster.stop(1, 2, 3, "router")
    cluster.start(1, 1)
    cluster.wait_logged(1, r"event=setting_changed node=1 name=election_timeout_ms value=900ms")
    # A local value wins, and a stored one that does not fit beside it is left out.
    cluster.settings = {"election_timeout_ms": 320}
    cluster.start(2, 2)
    cluster.settings = {}
    (cluster.dir / "data3/config").write_text("damaged")
    cluster.start(3, 3)
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the cluster serves")
    assert redis.Redis(host=f"{cluster.net}.200", port=cluster.port, db=19).ping()
    await_all(cluster)
    cluster.wait_logged(2, "event=setting_refused node=2 name=heartbeat_interval_ms")
    cluster.wait_logged(3, "(?s)event=config_file_damaged.*event=setting_pending node=3 name=scrub_interval")
    notes = survey(cluster)["notes"]
    assert notes[0].startswith("heartbeat_interval_ms: not in force on node 2: "), notes
    assert notes[1:] == [
        "scrub_interval: 24h awaits a restart of node 3",
        "election_timeout_ms: 900ms awaits a restart of node 3",
        "heartbeat_interval_ms: 110ms awaits a restart of node 3",
        "election_timeout_ms: 320ms from a local file overrides the stored 900ms on node 2",
    ], notes


def drain(cluster):
    """With the default of 5 s, the router would stop before this command has its reply."""
    cluster.create()
    await_all(cluster)
    config(cluster, "set", "drain_timeout_ms=1m", "request_timeout_ms=8s")
    with socket.create_connection((f"{cluster.net}.200", cluster.port), timeout=30) as client:
        cluster.stop(1, 2, 3)
        client.sendall(b"PING\r\nGET a\r\n")
        replies = client.makefile("rb")
        assert replies.readline() == b"+PONG\r\n"
        assert cluster.stop("router", number=signal.SIGTERM) == [0]
        assert b"8000" in replies.readline()


run(at_once, at_restart, drain)
