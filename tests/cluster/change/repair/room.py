#!/usr/bin/python3 -B
"""Copies wait for room, on small file systems that really fill up."""

import json
import os
import re
import shutil
import subprocess

from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.processes import Cluster, run
from tests.cluster.lib.waiting import wait_until

MIB = 1 << 20
VALUE_SIZE = 50000


class Small(Cluster):
    """Each node is on a host of its own, and has a disk of its own."""

    def __init__(self):
        super().__init__()
        self.settings = {"memory": "256MiB", "state.free_size_min": "16MiB", "slow_handover": False}
        self.router_settings = {"memory": "256MiB"}
        self.disks = self.dir.with_suffix(".disks")

    def start(self, node, place, stderr=None):
        disk = self.disks / str(node)
        disk.mkdir(parents=True)
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", "size=1g", "tmpfs", disk])
        (disk / "data").mkdir()
        (self.dir / f"data{node}").symlink_to(disk / "data")
        self.settings["host"] = f"machine{node}"
        super().start(node, place, stderr)

    def json(self, *words):
        return json.loads(self.admin(*words, "--json")[1])

    def fill(self, size):
        client = self.client()
        for number in range(size // VALUE_SIZE):
            client.set(f"k{number}", os.urandom(VALUE_SIZE))

    def free(self, node):
        return next(row["disk_free_bytes"] for row in self.json("node", "list")["nodes"] if row["node"] == node)

    def used(self, node):
        return shutil.disk_usage(self.disks / str(node)).used

    def enlarge(self, node, more):
        disk = self.disks / str(node)
        size = shutil.disk_usage(disk).total + more
        subprocess.check_call(["mount", "-t", "tmpfs", "-o", f"remount,size={size}", "tmpfs", disk])

    def set_free(self, node, size):
        self.enlarge(node, size - self.free(node))
        wait_until(lambda: self.free(node) < size + 8 * MIB, f"node {node} reports its disk")

    def nodes_of(self, shard):
        return {row["node"] for row in self.json("replica", "list")["replicas"] if row["group"] == shard}

    def wait_status(self, field, pattern):
        wait_until(lambda: re.search(pattern, " ".join(self.status()[field])), f"the {field} have '{pattern}'")

    def check_never_full(self):
        wait_until(self.serves, "all shards take writes")
        assert not any("disk_nearly_full" in self.log(node) for node in self.places)


def one_shard_and_a_spare_node(cluster):
    """Returns a node of the shard, and the spare one."""
    cluster.create(count=4, shards=1)
    cluster.fill(32 * MIB)
    return min(cluster.nodes_of(1)), min({1, 2, 3, 4} - cluster.nodes_of(1))


def a_repair_waits(cluster):
    cluster.settings["replace_after"] = "10s"
    lost, spare = one_shard_and_a_spare_node(cluster)
    assert not cluster.status()["warnings"]
    cluster.set_free(spare, 44 * MIB)
    cluster.wait_status("warnings", f"could not absorb the loss of a machine.* node {spare}")
    wait_until(lambda: cluster.admin("status", "--check")[0] == 0, "the warning leaves the cluster healthy")
    forecast = cluster.json("rehearse", "--lose", lost)
    assert [replica["reason"] for replica in forecast["waiting"]] == ["no_room"], forecast

    cluster.stop(lost)
    cluster.wait_status("problems", rf"5\d(\.\d)? MiB of room are missing on the disk of node {spare}")
    said = cluster.admin("node", "remove", lost, "--dead", "--yes", "--timeout", 1, expect=3)[1]
    assert "1 replica will wait" in said, said

    cluster.enlarge(spare, max(disk["missing_bytes"] for disk in forecast["disks"]) + 4 * MIB)
    wait_until(lambda: lost not in cluster.nodes_of(1), "the repair ends")
    cluster.check_never_full()


def a_snapshot_gives_its_room_back(cluster):
    cluster.settings["rebuild_rate_max"] = "2MiB"
    old, spare = one_shard_and_a_spare_node(cluster)
    before = cluster.used(spare)
    replace = ("replica", "replace", 1, old, "--to", spare, "--yes")
    cluster.admin(*replace, "--detach", expect=0)
    wait_until(lambda: cluster.used(spare) > before + 12 * MIB, "a part of the snapshot is on the disk")
    cluster.set_free(spare, 44 * MIB)
    cluster.wait_status("problems", f"node {spare} is waiting to copy 1 replica: .* of room are missing")
    wait_until(lambda: cluster.used(spare) < before + 4 * MIB, "that part is deleted")
    assert "of room are missing" in cluster.admin(*replace, "--timeout", 1, expect=3)[1]
    cluster.enlarge(spare, 100 * MIB)
    wait_until(lambda: old not in cluster.nodes_of(1), "the replica has moved")
    cluster.check_never_full()


def a_shard_outgrows_the_room(cluster):
    cluster.settings["rebuild_rate_max"] = "256KiB"
    old, spare = one_shard_and_a_spare_node(cluster)
    cluster.set_free(spare, 110 * MIB)
    cluster.admin("replica", "replace", 1, old, "--to", spare, "--yes", "--detach", expect=0)
    cluster.wait_logged(spare, "snapshot_begins")
    cluster.fill(128 * MIB)
    cluster.wait_status("problems", f"node {spare} is waiting to copy")
    cluster.check_never_full()


def the_log_behind_a_snapshot_fits(cluster):
    """The client overwrites keys as fast as it may, for a copy of half a minute."""
    cluster.settings["rebuild_rate_max"] = "1MiB"
    old, spare = one_shard_and_a_spare_node(cluster)
    for node in cluster.nodes_of(1):
        cluster.set_free(node, 600 * MIB)
    cluster.admin("replica", "replace", 1, old, "--to", spare, "--yes", "--detach", expect=0)
    cluster.wait_logged(spare, "snapshot_begins")

    def has_moved():
        cluster.fill(8 * MIB)
        return old not in cluster.nodes_of(1)

    wait_until(has_moved, "the replica has moved", seconds=180, pause_s=0)
    assert cluster.log(spare).count("event=snapshot_begins") == 1
    cluster.check_never_full()


def moves_of_vnodes_wait(cluster):
    """A plan by numbers knows no sizes, so only the receivers protect the disks."""
    cluster.create(count=6, shards=1)
    cluster.fill(96 * MIB)
    keys = cluster.client().dbsize()
    cluster.admin("shard", "add", "--yes", expect=0)
    targets = cluster.nodes_of(2) - cluster.nodes_of(1)
    for node in targets:
        cluster.set_free(node, 70 * MIB)
    cluster.admin("rebalance", "--by", "vnodes", "--throttle", "off", "--yes", "--detach", expect=0)
    cluster.wait_status("notes", "moves between shards wait: .* of room are missing")
    cluster.check_never_full()
    for node in targets:
        cluster.enlarge(node, 500 * MIB)
    cluster.admin("rebalance", "--yes", expect=0)
    assert cluster.client().dbsize() == keys
    cluster.check_never_full()


enter_namespaces("--mount" if os.geteuid() == 0 else "--map-root-user --mount", "true", "a mount namespace")
LONG = (a_snapshot_gives_its_room_back, a_shard_outgrows_the_room, the_log_behind_a_snapshot_fits, moves_of_vnodes_wait)
run(a_repair_waits, *(LONG if "TORC_TEST_LONG" in os.environ else ()), kind=Small)
