#!/usr/bin/python3 -B
"""A dev cluster with the most nodes that `dev up` allows starts, and starts again with its keys."""

import json
import os
import subprocess
import tempfile

import redis

from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN

NODES = 16
PORT = free_ports(1 + NODES)
KEYS = {f"key:{i}": b"%d" % i for i in range(100)}


def dev(line):
    done = subprocess.run([ADMIN, "dev", *line.split()], cwd=scratch, stdin=subprocess.DEVNULL, capture_output=True)
    assert done.returncode == 0, done
    return done.stdout


def up(options=""):
    dev(f"up --detach --no-load {options}")
    assert [one["state"] for one in json.loads(dev("ps --json"))] == ["running"] * (NODES + 1)
    return redis.Redis("127.0.0.1", PORT, socket_timeout=60)


with tempfile.TemporaryDirectory(dir=os.environ.get("TEST_TMPDIR")) as scratch:
    try:
        up(f"--nodes {NODES} --shards 1 --segment-size 20971520 --port {PORT}").mset(KEYS)
        dev("down")
        assert up().mget(KEYS) == list(KEYS.values())
    finally:
        dev("down")
