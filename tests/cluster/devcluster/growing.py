#!/usr/bin/python3 -B
"""`dev grow` adds nodes to a dev cluster, and no dry run changes that cluster."""

import json
import os
import shutil
import subprocess
import tempfile
from pathlib import Path

import redis

from tests.cluster.lib.ports import free_ports
from tests.cluster.lib.processes import ADMIN
from tests.cluster.lib.waiting import wait_until

SCRATCH = Path(tempfile.mkdtemp(dir=os.environ.get("TEST_TMPDIR")))
os.environ["TMPDIR"] = str(SCRATCH)  # For the spool of the standby.
PORT = free_ports(10)
KEYS = {f"key:{i}": b"%d" % i * 100 for i in range(2000)}
client = redis.Redis("127.0.0.1", PORT, socket_timeout=60)


def admin(line, expect=0):
    done = subprocess.run([ADMIN, *line.split()], cwd=SCRATCH, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    assert done.returncode == expect, done
    return done


def status():
    return json.loads(admin("status --json").stdout)


def state():
    files = sorted([*SCRATCH.glob("*"), *SCRATCH.glob("backups/*"), *SCRATCH.glob(".torc/*")])
    return max(node["map_version"] for node in status()["nodes"]), files, client.get("key:0")


def run_dry(*cases):
    before = state()
    for line, plan in cases:
        done = admin(f"{line} --dry-run -y --json")
        assert plan in done.stderr and json.loads(done.stdout), done
        if line.startswith(("dev", "node", "shard", "replica replace", "balance")):
            assert json.loads(done.stdout)["plan"], done
        assert state() == before, line


def a_repeated_grow_finishes_the_first():
    admin("rebalance --pause")
    assert "paused" in admin("dev grow", expect=1).stderr
    admin("rebalance --resume")
    admin("dev down")
    admin("dev up --detach --no-load --nodes 3")
    new = f"127.0.0.1:{PORT + 4}"
    run_dry((f"node add {new}", "joins"), (f"node replace 1 --with {new}", "STILL RUNS"), ("dev grow", "s4"))
    assert json.loads(admin("dev grow --json").stdout)["done"]
    assert len(status()["nodes"]) == 4 and "in 4 shards" in admin("verify").stdout


def dry_runs_change_nothing():
    first = "backups/" + json.loads(admin("backup backups --keep 1 --json").stdout)["name"]
    admin(f"export {first} dump.rdb")
    admin("shard add -y")
    client.set("key:0", "newer")
    holder = next(group for group in status()["groups"] if group["group"] == 1)["replicas"][0]["node"]
    run_dry(
        ("dev grow --count 2", "s6"), ("dev replace s2", "empty node 5"), ("shrink 4", ""),
        ("node drain 4", "gives its"), ("node drain 4 --cancel", "again"), ("node remove 4", "leaves"),
        ("node zone 4 east", "zone"), (f"replica replace 1 {holder}", "deletes its replica"), ("replica balance", ""),
        ("shard add", "6"), ("shard remove 5", "can be removed"), ("rebalance", ""), ("balance on", ""),
        ("backup backups --keep 1", f"{first} is deleted"), ("backup backups --keep 2", "No older"),
        ("backup other --keep 1", "No older"), (f"restore {first} --overwrite", "lose their present values"),
        ("import dump.rdb --overwrite", "lose their present values"),
    )
    for refused in f"restore {first}", "import dump.rdb", "shard remove 1", "node remove 4 --dead":
        admin(f"{refused} --dry-run", expect=1)
    for place in "backups", first, "dump.rdb", "absent/new", "absent/new --keep 1":
        assert admin(f"backup {place} --dry-run", expect=2).stderr == admin(f"backup {place}", expect=2).stderr
    assert "older than the archive's retention" in admin("history record archive --dry-run").stdout
    assert "delete the points before" in admin("history record archive --keep 7d --dry-run").stdout
    assert not (SCRATCH / "archive").exists()
    client.set("key:0", KEYS["key:0"])


def the_new_nodes_survive_a_restart():
    admin("dev grow --count 2")
    admin("dev down")
    assert "6 nodes, 6 shards" in admin("dev up --detach --no-load --history").stdout
    assert client.mget(*KEYS) == list(KEYS.values())
    admin("history stop --dry-run")
    wait_until(lambda: status()["history"] is not None, "the history is still on")
    assert "at most 16" in admin("dev grow --count 11", expect=2).stderr


def dry_runs_leave_a_standby_alone():
    follow = "standby follow .torc/history --dir second --spool second"
    admin(f"dev up --detach --no-load --dir second --nodes 1 --port {PORT + 8}")
    try:
        assert "gets the keys" in admin(f"{follow} --dry-run").stderr
        assert "no standby" in admin("standby promote --dir second --dry-run").stdout
        with subprocess.Popen([ADMIN, *follow.split(), "--json"], cwd=SCRATCH, stdout=subprocess.PIPE) as follower:
            assert any(json.loads(line)["time_ms"] for line in follower.stdout)
            follower.terminate()
        run_dry(
            ("standby switch --from .torc --to second --new-archive new", "closes"),
            ("standby promote --dir second --empty", "are deleted"), ("standby promote --dir second", "are lost"),
            (follow, "a standby already"),
        )
        admin("standby switch --from .torc --to second --new-archive absent/new --dry-run", expect=2)
    finally:
        admin("dev down --dir second")


try:
    admin(f"dev up --detach --no-load --port {PORT}")
    client.mset(KEYS)
    a_repeated_grow_finishes_the_first()
    dry_runs_change_nothing()
    the_new_nodes_survive_a_restart()
    dry_runs_leave_a_standby_alone()
finally:
    admin("dev down")
    shutil.rmtree(SCRATCH)
