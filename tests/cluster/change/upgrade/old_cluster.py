#!/usr/bin/python3 -B
"""An operator raises old clusters whose nodes have moved, and of which one is down.

The test has its own network, because the nodes dial the addresses of the archive.
"""

import json
import subprocess
import tarfile

from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.processes import ADMIN, run
from tests.cluster.lib.waiting import wait_until

FIRST, SECOND, DEAD = 1, 4, 5  # The nodes of the archive of level 19.


def unpack(cluster, commit, nodes):
    with tarfile.open(f"tests/released/{commit}.tar.xz") as tar:
        tar.extractall(cluster.dir)
    cluster.id = json.loads((cluster.dir / "cluster.json").read_text())["cluster"]
    cluster.settings["insecure"] = True  # It stores users without keys.
    for position, node in enumerate(nodes, 1):
        (cluster.dir / f"s{position}").rename(cluster.dir / f"data{node}")
        cluster.storages[node] = None


def tools_name_the_upgrade(cluster):
    for words in (["ok-to-stop", FIRST], ["shard", "add", "--yes"], ["user", "list"], ["router", "forget", "--yes"],
                  ["recover", "--lost", DEAD], ["backup", cluster.dir / "backup"]):
        assert "`torc-admin upgrade" in cluster.admin(*words, expect=1)[1], words
    cluster.admin("report", cluster.dir / "report.json", expect=0)
    words = [ADMIN, "history", "record", cluster.dir / "archive", "--nodes", cluster.at(FIRST)]
    with open(cluster.dir / "recorder.log", "ab") as log:
        cluster.running["recorder"] = subprocess.Popen(words, stderr=log)
    cluster.wait_logged("recorder", "event=history_waits .*torc-admin upgrade")
    cluster.stop("recorder")


def an_old_cluster_is_raised(cluster):
    unpack(cluster, "7624546", (FIRST, SECOND, DEAD))
    for node in FIRST, SECOND:
        cluster.start(node, node)
    cluster.wait_problem("upgrade_needed")
    cluster.wait_logged(FIRST, "event=upgrade_needed")
    for node in FIRST, SECOND:
        assert "after `torc-admin upgrade" in cluster.admin("node", "address", node, cluster.at(node), expect=0)[1]
    assert sorted(cluster.problems()) == [("node_silent", DEAD), ("upgrade_needed", None)], cluster.problems()
    cluster.admin("status", expect=1)
    tools_name_the_upgrade(cluster)

    assert f"--without {DEAD}" in cluster.admin("upgrade", "--yes", expect=1)[1]
    # This leaves what a kill after the first mark would: shard 0 has no majority of marked nodes.
    cluster.admin("upgrade", "--yes", "--without", DEAD, "--without", SECOND, "--timeout", "1s", expect=1)
    assert cluster.status()["feature_level"] == 19
    # The previous release still opens that directory, and could recover the cluster.
    assert max(node.get("level", 0) for node in json.loads(cluster.admin("upgrade", "--json")[1])["nodes"]) == 23
    cluster.admin("upgrade", "--yes", "--without", DEAD, expect=0)
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the raised cluster serves")
    cluster.wait_problem_ends("upgrade_needed")
    cluster.wait_logged(FIRST, "event=level_raised node=1")


def the_first_count_finds_lost_keys(cluster):
    """Data of level 3 has no checksums. The node with the hole comes late, so that it does not lead the count."""
    unpack(cluster, "c16b9f9", (1, 2, 3))
    subprocess.run(["tests/cluster/shard/holes/lose_keys", cluster.dir / "data3/state", "1", "1"], check=True)
    for node in 1, 2:
        cluster.start(node, node)
    for node in 1, 2:
        cluster.admin("node", "address", node, cluster.at(node), expect=0)
    cluster.admin("upgrade", "--yes", "--without", 3, expect=0)
    cluster.leader_of(1)
    cluster.start(3, 3)
    cluster.admin("node", "address", 3, cluster.at(3), expect=0)
    cluster.wait_problem("replica_differs", 3)
    cluster.admin("replica", "replace", 1, 3, "--yes", expect=0)
    cluster.wait_problem_ends("replica_differs")
    cluster.admin("verify", expect=0)


def the_previous_level_is_balanced_without_stored_orders(cluster):
    def result(*words):
        text = cluster.admin(*words, "--json", expect=0)[1]
        return json.loads(text[text.index("{"):])

    cluster.settings["leader_balance"] = False
    unpack(cluster, "5a2d8db", (FIRST, SECOND, DEAD))
    for node in FIRST, SECOND, DEAD:
        cluster.start(node, node)
    for node in FIRST, SECOND, DEAD:
        cluster.admin("node", "address", node, cluster.at(node), expect=0)
    cluster.admin("shrink", "--cancel", "--force", "--yes", expect=0)  # The archive has this order.
    before = cluster.status()["order"]
    cluster.start(20, 20)
    cluster.admin("node", "add", cluster.at(20), "--empty", "--yes", expect=0)
    assert result("replica", "balance", "--by", "vnodes", "--yes", "--detach")["moves"]
    assert result("replica", "balance", "--watch")["done"]
    assert result("node", "list")["nodes"][-1]["replicas"] > 0
    assert not result("replica", "balance", "--by", "vnodes", "--yes")["moves"]
    assert result("leader", "balance", "--by", "vnodes", "--detach")["done"]
    assert cluster.status()["feature_level"] == 23 and cluster.status()["order"] == before


enter_namespaces("--map-root-user --net", "unshare --map-root-user --net true", "nested network namespaces")
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
run(an_old_cluster_is_raised, the_first_count_finds_lost_keys, the_previous_level_is_balanced_without_stored_orders)
