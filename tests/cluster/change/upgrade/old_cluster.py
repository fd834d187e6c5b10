#!/usr/bin/python3 -B
"""An operator raises a cluster of feature level 19, whose nodes have moved, and of which one is dead.

The test has its own network, because the nodes dial the addresses of the archive.
"""

import json
import subprocess
import tarfile

from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.processes import ADMIN, run
from tests.cluster.lib.waiting import wait_until

FIRST, SECOND, DEAD = NODES = 1, 4, 5  # Two nodes of the archive were replaced.


def unpack(cluster):
    with tarfile.open("tests/released/7624546.tar.xz") as tar:
        tar.extractall(cluster.dir)
    cluster.id = json.loads((cluster.dir / "cluster.json").read_text())["cluster"]
    cluster.settings["insecure"] = True  # It stores users without keys.
    for position, node in enumerate(NODES, 1):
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
    unpack(cluster)
    for node in FIRST, SECOND:
        cluster.start(node, node)
    cluster.wait_problem("upgrade_needed")
    for node in FIRST, SECOND:
        assert "after `torc-admin upgrade" in cluster.admin("node", "address", node, cluster.at(node), expect=0)[1]
    assert sorted(cluster.problems()) == [("node_silent", DEAD), ("upgrade_needed", None)], cluster.problems()
    cluster.admin("status", expect=1)
    tools_name_the_upgrade(cluster)

    assert f"--without {DEAD}" in cluster.admin("upgrade", "--yes", expect=1)[1]
    # This leaves what a kill after the first mark would: shard 0 has no majority of marked nodes.
    cluster.admin("upgrade", "--yes", "--without", DEAD, "--without", SECOND, "--timeout", "1s", expect=1)
    assert cluster.status()["feature_level"] == 19
    cluster.admin("upgrade", "--yes", "--without", DEAD, expect=0)
    cluster.start_router(cluster.addresses())
    wait_until(cluster.serves, "the raised cluster serves")
    assert "upgrade_needed" not in dict(cluster.problems())


enter_namespaces("--map-root-user --net", "unshare --map-root-user --net true", "nested network namespaces")
subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
run(an_old_cluster_is_raised)
