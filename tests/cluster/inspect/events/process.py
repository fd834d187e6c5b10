#!/usr/bin/python3 -B
"""The log tells how a process starts and ends, and what the system or its clients do to it."""

import errno
import json
import os
import resource
import signal
import socket
import threading

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.faults import allow_failing_calls, fail_calls, metric, metrics_setting, run
from tests.cluster.lib.waiting import wait_until

ODD_KEYS = [b"<img src=x onerror=alert(1)>", b'oddkey" level=error x="\\', b"\xff\x00\n\x1b[2J"]


def send_garbage(cluster, node, count):
    """Sends messages that are none of torc's, in ZeroMQ's framing. Returns the connection."""
    connection = socket.create_connection((f"{cluster.net}.{node}", cluster.port))
    connection.sendall(b"\xff" + bytes(8) + b"\x7f\x03\x00" + b"NULL".ljust(52, b"\0"))
    ready = b"\x05READY\x0bSocket-Type\0\0\0\x06DEALER"
    connection.recv(64, socket.MSG_WAITALL)
    connection.sendall(bytes([4, len(ready)]) + ready)
    connection.recv(100)
    connection.sendall(b"\x00\x07garbage" * count)
    return connection


def a_life_is_told(cluster):
    allow_failing_calls(cluster)
    fail_calls(cluster, "schedule", errno.EPERM)
    cluster.settings = {"insecure": True}
    cluster.router_settings = {"insecure": True, "drain_timeout_ms": 100}
    cluster.start_router([cluster.at(1), "tcp://no host:1"])
    cluster.wait_logged("router", "event=peer_address")
    cluster.wait_logged("router", "event=map_missing .* for_s=[3-9]")
    cluster.start(1, 1)
    nodes = [f"1={cluster.at(1)}={cluster.storages[1]}"]
    cluster.admin("init", "--cluster", cluster.id, "--shards", 12, nodes=nodes, expect=0)
    cluster.wait_logged("router", "event=map_found")
    for key in 1, "router":
        for event in "event=memory ", "event=insecure ", "event=scheduling_refused ", "event=map ":
            cluster.wait_logged(key, event)
    wait_until(lambda: cluster.log(1).count("event=leads node=1") == 10, "the node logs as many leaders as it may")
    wait_until(cluster.is_healthy, "the node leads all shards")

    assert cluster.stop(1, number=signal.SIGTERM) == [0]
    cluster.wait_logged(1, "(?s)event=stopping node=1 .*event=stopped")
    cluster.wait_logged(1, "event=log_suppressed of_event=leads lines=[1-3]")
    with socket.create_connection((f"{cluster.net}.200", cluster.port)) as client:
        client.sendall(b"PING\r\nSET a b\r\n")
        assert client.recv(7) == b"+PONG\r\n"
        cluster.stop("router", number=signal.SIGTERM)
    cluster.wait_logged("router", "event=stop id=r1")

    cluster.launch(1, processes.SHARD, {"cluster": cluster.id, "node": 2, "dir": str(cluster.dir / "data1")}, None)
    cluster.wait_logged(1, "event=refused .*belongs to another node")


def descriptors_run_out(cluster):
    cluster.create(count=1, shards=1)
    pid = cluster.running["router"].pid
    limits = resource.prlimit(pid, resource.RLIMIT_NOFILE)
    resource.prlimit(pid, resource.RLIMIT_NOFILE, (len(os.listdir(f"/proc/{pid}/fd")) + 2, limits[1]))
    clients = [socket.create_connection((f"{cluster.net}.200", cluster.port)) for _ in range(20)]
    cluster.wait_logged("router", "event=clients_refused")
    resource.prlimit(pid, resource.RLIMIT_NOFILE, limits)
    assert cluster.serves()
    for client in clients:
        client.close()


def a_stalled_reader_loses_lines(cluster):
    reader, writer = os.pipe()
    cluster.settings = {"log.level": "debug", **metrics_setting(cluster)}
    cluster.start(1, 1, writer)
    os.close(writer)
    with send_garbage(cluster, 1, 20000):
        wait_until(lambda: metric(cluster, "torc_log_lines_dropped_total") > 0, "the node drops lines")
    lines = []
    threading.Thread(target=lambda: lines.extend(open(reader)), daemon=True).start()
    wait_until(lambda: any("event=log_dropped lines=" in line for line in lines), "the node counts the lost lines")
    assert any("event=message_refused node=1 size=7" in line for line in lines)


def json_lines_keep_odd_text(cluster):
    """Keys are never logged. A path and the router's name are, and stay one string each."""
    odd = "<b>\"q\" 'x' \\n\t\u00e9"
    shown = "<b>\"q\" 'x' \\n\\x09\\xc3\\xa9"
    common = {"log.format": "json", "log.level": "debug"}
    cluster.settings = dict(common)
    cluster.router_settings = {**common, "id": odd, "request_timeout_ms": 300}
    cluster.create(count=1, shards=1)
    cluster.stop(1)
    for key in ODD_KEYS:
        for command in ["SET", key, key], [key.replace(b"\n", b"")], ["CLIENT", "SETNAME", key]:
            try:
                cluster.client().execute_command(*command)
            except redis.ResponseError:
                pass
    cluster.wait_logged("router", '"event":"requests_timed_out"')
    (cluster.dir / "data1/damaged").write_bytes(b'<i>"\xff\n')
    cluster.settings["dir"] = str((cluster.dir / "data1").rename(cluster.dir / odd))
    cluster.start(1, 1)
    cluster.wait_logged(1, '"state":"refused"')
    assert cluster.stop(1, "router", number=signal.SIGTERM) == [0, 0]

    for key in 1, "router":
        assert cluster.log(key).isascii() and not any(word in cluster.log(key) for word in ("onerror", "oddkey", "[2J"))
    node, router = ([json.loads(line) for line in cluster.log(key).splitlines()] for key in (1, "router"))
    assert all(list(line)[:3] == ["ts", "level", "event"] for line in node + router)
    assert {line["id"] for line in router if "id" in line} == {shown}, router
    refused = next(line for line in node if line["event"] == "refused")
    assert refused["node"] == 1 and refused["dir"] == f"{cluster.dir}/{shown}", refused
    assert '<i>"\\xff' in refused["why"], refused


def the_calls_of_rocksdb_go_unseen(cluster):
    usual = dict(cluster.env)
    cluster.preload("unnamed_threads")
    cluster.create(count=1, shards=1)  # A node flushes its first map.
    cluster.wait_problem("state_calls_unseen", 1)
    cluster.stop(1)
    cluster.env = usual
    cluster.start(1, 1)
    wait_until(cluster.serves, "the node serves again")
    cluster.wait_problem_ends("state_calls_unseen")


run(a_life_is_told, json_lines_keep_odd_text, a_stalled_reader_loses_lines, descriptors_run_out,
    the_calls_of_rocksdb_go_unseen)
