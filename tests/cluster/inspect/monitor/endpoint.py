#!/usr/bin/python3 -B
"""Real nodes and routers serve /metrics, /healthz and /readyz."""

import json
import os
import re
import select
import signal
import socket
import subprocess
import time
from pathlib import Path

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.manual import text_under
from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Cluster, get, program, scrape

ODD = b'<b>odd"} 1\n\\\xff\x00'


def documented(heading):
    part = text_under("docs/reference/metrics.md", heading)
    return set(re.findall(r"^\| `(\w+)", part, flags=re.M))


def check_page(address, names):
    text = get(address, "/metrics")[1]
    subprocess.run([program("promtool"), "check", "metrics"], input=text, text=True, check=True)
    found = set(re.findall(r"^# TYPE (\w+)", text, flags=re.M))
    assert names is None or found == names, found ^ names
    assert "odd" not in text and len(scrape(address)) == len(re.findall(r"^torc_", text, flags=re.M))


def is_ready(cluster, key):
    return get(cluster.http(key), "/readyz") == (200, "ok\n")


def readiness_follows_the_life_of_a_process(cluster):
    cluster.start(1, 1)
    cluster.start_router([cluster.at(1)])
    for key in 1, "router":
        cluster.wait_logged(key, f"event=http_started .* http={cluster.http(key)}")
        assert get(cluster.http(key), "/healthz") == (200, "ok\n")
        status, text = get(cluster.http(key), "/readyz")
        assert status == 503 and "map" in text, text
        check_page(cluster.http(key), None)
    cluster.stop(1, "router")
    cluster.create()
    wait_until(lambda: all(is_ready(cluster, key) for key in cluster.running), "all are ready")

    # A router that stops stays up for a command that waits.
    cluster.stop(2, 3)
    with socket.create_connection((f"{cluster.net}.200", cluster.port)) as client:
        client.sendall(b"PING\r\nSET a b\r\n")
        assert client.recv(7) == b"+PONG\r\n"
        cluster.running["router"].terminate()
        wait_until(lambda: "is stopping" in get(cluster.http("router"), "/readyz")[1], "the router says so", 4)
    assert is_ready(cluster, 1)

    (cluster.dir / "data3/damaged").write_text("a test says so\n")
    cluster.start(3, 3)
    wait_until(lambda: "damaged" in get(cluster.http(3), "/readyz")[1], "the damaged node says so")
    assert get(cluster.http(3), "/healthz")[0] == 200 and scrape(cluster.http(3))["torc_state_damaged"] == 1
    check_page(cluster.http(3), None)
    assert cluster.stop(3, number=signal.SIGTERM) == [0]


def pages_have_all_metrics_and_no_byte_of_a_client(cluster):
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create(count=1, shards=2)
    # Some metrics exist only for each stored user, and for each quota.
    cluster.admin("user", "set", "shop", "on", "nopass", "+get", "--yes", expect=0)
    cluster.admin("quota", "set", 0, "1GiB", expect=0)
    client = cluster.client()
    before = scrape(cluster.http("router"))
    for _ in range(10):
        client.set(ODD, ODD)
    for command in ["CLIENT", "SETNAME", "odd\"}<b>"], ["CLIENT", ODD], [ODD.replace(b"\n", b"")], ["INCR", ODD]:
        try:
            client.execute_command(*command)
        except redis.ResponseError:
            pass
    after = scrape(cluster.http("router"))
    for series, rise in {
        'torc_commands_total{command="set"}': 10,
        'torc_command_seconds_count{class="write"}': 11,
        'torc_command_errors_total{code="other"}': 3,
    }.items():
        assert after[series] - before[series] == rise, series
    node = scrape(cluster.http(1))
    for series in "torc_log_sync_seconds_count", "torc_commit_seconds_count", "torc_loop_turn_seconds_count":
        assert node[series] >= 10, series
    for direction in "in", "out":
        series = f'torc_net_bytes_total{{direction="{direction}"}}'
        assert node[series] > after[series] - before[series] > 10 * len(ODD)
    check_page(cluster.http("router"), documented("Nodes and routers") | documented("Routers"))
    check_page(cluster.http(1), documented("Nodes and routers") | documented("Nodes"))

    # Clients and health checks are served while all places for HTTP are taken by requests that never end.
    for key in 1, "router":
        host, _, port = cluster.http(key).partition(":")
        slow = [socket.create_connection((host, port)) for _ in range(40)]
        for one in slow:
            one.sendall(b"GET /metrics HTTP/1.1\r\nName: ")
        assert client.set("key", 1) and is_ready(cluster, key)
        slow[-1].setblocking(False)
        try:
            slow[-1].recv(1)
            raise AssertionError("the answers have waited for the timeout of the slow requests")
        except BlockingIOError:
            pass
        for one in slow:
            one.close()


def loop_seconds(process):
    """Returns how long the main thread has run. Other work on the machine does not change that."""
    fields = Path(f"/proc/{process.pid}/task/{process.pid}/stat").read_text().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


def rests(process):
    used = loop_seconds(process)
    time.sleep(1.5)
    return loop_seconds(process) - used < 0.05


def flood(address, request, seconds):
    """Keeps 64 connections busy with a request, of which each takes as much as it can. Returns how many have ended."""
    host, _, port = address.partition(":")
    connections, ended, deadline = {}, 0, time.monotonic() + seconds
    while time.monotonic() < deadline:
        while len(connections) < 64:
            connection = socket.create_connection((host, port))
            connection.setblocking(False)
            connection.send(request)
            connections[connection.fileno()] = connection
        for ready in select.select(list(connections), [], [], 0.01)[0]:
            connections.pop(ready).close()
            ended += 1
    for connection in connections.values():
        connection.close()
    return ended


def floods_get_a_small_share_of_the_loop(cluster):
    cluster.create(count=1, shards=2)
    # The first writes reach RocksDB within a second. The kernel then clears the pages of the node's Bloom filter, and
    # that time would count for the first flood.
    wait_until(lambda: rests(cluster.running[1]), "the node rests")
    for name, request in {
        "valid": b"GET /metrics HTTP/1.1\r\nHost: a\r\n\r\n",
        "malformed": b"\xff\x00 <b>\r\n\r\n",
        "endless": b"GET /metrics HTTP/1.1\r\n" + b"Name: value\r\n" * 5000,
        "slow": b"GET /metrics HTTP/1.1\r\nName: ",
    }.items():
        began, used = time.monotonic(), loop_seconds(cluster.running[1])
        ended = flood(cluster.http(1), request, 1)
        share = (loop_seconds(cluster.running[1]) - used) / (time.monotonic() - began)
        print(f"{ended} {name} requests took {share:.0%} of the loop's time")
        assert ended > 0 and share < 0.2, name
    assert cluster.serves() and is_ready(cluster, 1)


def a_wrong_address_is_explained(cluster):
    cluster.start(1, 1)
    cluster.start_router([cluster.at(1)])
    cluster.stop(1, "router")
    busy = "%s:%d" % cluster.reserved.getsockname()
    for key, binary in (1, processes.SHARD), ("router", processes.ROUTER):
        for value, more, status, words in (
            ("9401", ["--check-config"], 2, "such as 127.0.0.1:9401"),
            ("http://127.0.0.1:9401", ["--check-config"], 2, "without http://"),
            ("0.0.0.0:9401", ["--check-config"], 2, "http.remote: true"),
            (busy, [], 1, f"cannot listen on {busy}: address already in use"),
        ):
            command = [binary, "--config", cluster.dir / f"{key}.yaml", "--set", f"http.listen={value}", *more]
            done = subprocess.run(command, capture_output=True, text=True, timeout=60)
            assert done.returncode == status and words in done.stderr and "http.listen" in done.stderr, done
        check = [binary, "--config", cluster.dir / f"{key}.yaml", "--check-config", "--set", "http.listen=0.0.0.0:9401"]
        other = "listen=tcp://0.0.0.0:7401" if key == 1 else "resp.listen=0.0.0.0:7379"
        for settings, status in (["insecure=true"], 0), (["http.remote=true"], 0), (["http.remote=true", other], 2):
            more = [word for setting in settings for word in ("--set", setting)]
            done = subprocess.run(check + more, capture_output=True, text=True, timeout=60)
            assert done.returncode == status, done


def dev_up_gives_each_process_a_port(cluster):
    def dev(*words):
        return subprocess.check_output([processes.ADMIN, "dev", *words, "--dir", cluster.dir / "dev"])

    def addresses():
        return {process["id"]: process["http"] for process in json.loads(dev("ps", "--json"))}

    try:
        dev("up", "--detach", "--no-load", "--nodes", "1", "--segment-size", "20971520", "--port", str(free_ports(2)))
        first = addresses()
        dev("restart", "s1")
        assert addresses() == first
        for address in first.values():
            assert address.startswith("127.0.0.1:") and address.encode() in dev("ps")
            wait_until(lambda: get(address, "/readyz")[0] == 200, f"{address} is ready")
    finally:
        dev("down")


processes.run(readiness_follows_the_life_of_a_process, pages_have_all_metrics_and_no_byte_of_a_client,
              floods_get_a_small_share_of_the_loop, a_wrong_address_is_explained,
              dev_up_gives_each_process_a_port, kind=Cluster)
