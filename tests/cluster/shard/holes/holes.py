"""A replica has lost keys, and its store reports no error. No backup lacks them, and verify finds the replica."""

import json
import os
import shutil
import signal
import subprocess
import sys

from tests.cluster.lib.running import DIR, admin, admin_json, connect, repeating, wait_problem
from tests.cluster.lib.waiting import wait_until

KEYS, SHARD = 3000, 1
BACKUP = f"{DIR}-backup"


def process(node):
    return next(p for p in admin_json("dev", "ps") if p["id"] == f"s{node}")


def is_healthy():
    return admin("status", "--check", check=False).returncode == 0


def lose_keys(node):
    stopped = process(node)
    os.kill(stopped["pid"], signal.SIGTERM)
    wait_until(lambda: process(node)["state"] != "running", "the node ends", 30)
    subprocess.run([sys.argv[1], stopped["dir"] + "/state", str(SHARD), "100"], check=True)
    admin("dev", "restart", f"s{node}")
    wait_until(is_healthy, "the node is back", 30)


def log_says_damaged(node):
    with open(process(node)["log"]) as log:
        return "event=rows_damaged" in log.read()


def repair(node):
    wait_until(lambda: log_says_damaged(node), "the node logs the damage", 30)
    admin("replica", "replace", str(SHARD), str(node), "--yes", check=False)  # The node may be quicker.
    wait_until(is_healthy, "the replica is rebuilt", 60)


admin("config", "set", "slow_handover=false")  # The checks depend on who leads.
LARGE = os.urandom(8 << 20)  # Snapshots and backups send it in pieces.
connect().mset({f"key:{i}": os.urandom(1000) for i in range(KEYS)})
for i in range(KEYS - 4, KEYS):
    connect().set(f"key:{i}", LARGE)

# Replicas are compared at one slot, so writes do not make them differ.
with repeating(lambda client: client.incr("key:hot"), lambda client: client.mset({f"key:{i}": i for i in range(20)})):
    for _ in range(5 if "TORC_TEST_LONG" in os.environ else 2):
        assert admin_json("verify")["flaws"] == []
connect().delete("key:hot")
assert admin_json("verify") == {"keys": KEYS, "flaws": [], "uncompared": []}

lose_keys(2)
admin("leader", "transfer", str(SHARD), "1")
found = admin("verify", "--json", check=False)
flaws = json.loads(found.stdout)["flaws"]
assert found.returncode == 1 and flaws == ["shard 1: node 2 has rows that do not read back as they were written"], found
wait_problem("state_damaged", 2, SHARD)
repair(2)

lose_keys(3)
admin("leader", "transfer", str(SHARD), "3")
made = admin("backup", BACKUP, "--json")
with open(f"{BACKUP}/keys.torc", "rb") as keys:
    assert keys.read().count(LARGE) == 4
shutil.rmtree(BACKUP)
assert "node 3 has damaged rows" in made.stderr, made
assert json.loads(made.stdout)["keys"] == KEYS and json.loads(made.stdout)["summed"], made
repair(3)
assert admin_json("verify") == {"keys": KEYS, "flaws": [], "uncompared": []}
