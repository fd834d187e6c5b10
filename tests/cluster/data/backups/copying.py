#!/usr/bin/python3 -B
"""Types the commands of docs/reference/old-versions.md. The test has its own network: the archive fixes the ports."""

import json
import os
import re
import signal
import subprocess

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.manual import blocks_under, text_under
from tests.cluster.lib.namespaces import enter_namespaces
from tests.cluster.lib.waiting import wait_until
from tests.released import released

ARCHIVE = "tests/released/c16b9f9.tar.xz"
SECTION = "docs/reference/old-versions.md", "Copying a stopped cluster"
PACK, NOTES, OPEN, GO_BACK = blocks_under(*SECTION)
NODES = 1, 2, 3


def type_in(cluster, script):
    path = f"{processes.SHARD.parent}:{processes.ADMIN.parent}:{os.environ['PATH']}"
    return subprocess.run(["bash", "-ec", script], cwd=cluster.dir, env=dict(os.environ, PATH=path)).returncode


def on_node(cluster, node, block):
    assert "node=1 dir=/var/lib/torc/node-1\n" in block
    return type_in(cluster, block.replace("node=1 dir=/var/lib/torc/node-1", f"node={node} dir=data{node}"))


def copy_to_backup(cluster, lines, script=OPEN):
    notes = re.sub(r"cluster=\w+", f"cluster={cluster.id}", re.sub(r"(^\d .*\n)+", lines, NOTES, flags=re.M))
    assert type_in(cluster, notes + script) == 0


class Archived(processes.Cluster):
    """A cluster at the addresses of the archive, on 127.0.0.1."""

    first_port = released.manifest(ARCHIVE)["port"]

    def at(self, place):
        return f"tcp://127.0.0.1:{self.first_port + place}"

    def listens(self, place):
        return True  # A node that is refused may end before a test sees its port.

    def client(self):
        return redis.Redis(port=self.first_port, socket_timeout=30)

    def serves_reads(self):
        try:
            return self.client().dbsize() >= 0
        except redis.RedisError:
            return False

    def wait_healthy(self):
        wait_until(lambda: self.admin("status", "--check")[0] == 0, "the cluster is healthy", 180)

    def start_serving(self):
        self.wait_healthy()
        self.router_settings = {"resp.listen": f"127.0.0.1:{self.first_port}"}
        self.start_router(self.addresses())
        wait_until(self.serves_reads, "the router serves")

    def start_all(self):
        for node in NODES:
            self.start(node, node)
        self.start_serving()


def stop_all(cluster):
    assert cluster.stop("router", *NODES, number=signal.SIGTERM) == [0] * 4


def restore(backup):
    def case(new):
        for node in NODES:
            new.start(node, node)
        listed = ",".join(f"{node}={new.at(node)}={new.storages[node]}" for node in NODES)
        new.admin("init", "--cluster", new.id, nodes=[listed], expect=0)
        new.start_serving()
        new.admin("restore", backup, "--yes", expect=0)
        wait_until(new.serves_reads, "the router learns that the restore has ended")
        assert new.client().get("when") == b"before"
        released.check(ARCHIVE)

    processes.run(case, kind=Archived)


def data_of_level_3(old):
    subprocess.run(["tar", "-C", old.dir, "--transform", r"s/^s\([123]\)/data\1/", "-xf", ARCHIVE], check=True)
    old.id, old.storages = json.loads((old.dir / "cluster.json").read_text())["cluster"], dict.fromkeys(NODES)
    old.start_all()
    assert "needs level 4 for backups" in old.admin("backup", old.dir / "refused", expect=1)[1]
    old.client().set("when", "before")
    assert on_node(old, 1, PACK) != 0 and not (old.dir / "node-1.tar.gz").exists()
    stop_all(old)
    assert [on_node(old, node, PACK) for node in NODES] == [0] * 3

    # The original serves at the same addresses while the copy runs, and notices nothing.
    old.start_all()
    old.client().set("when", "after")
    copy_to_backup(old, "".join(f"{node} 127.0.0.1 {old.first_port + node}\n" for node in NODES))
    old.wait_healthy()
    assert old.client().get("when") == b"after" and old.status()["feature_level"] == 3

    # Running peers refuse one node on its copy.
    old.stop(3, number=signal.SIGTERM)
    assert on_node(old, 3, GO_BACK) == 0
    old.start(3, 3)
    old.expect_exit(3, 1)
    assert "is an older copy" in old.log(3)
    (old.dir / "data3.newer").rename(old.dir / "data3.newest")

    old.stop("router", 1, 2, number=signal.SIGTERM)
    assert [on_node(old, node, GO_BACK) for node in NODES] == [0] * 3
    old.start_all()
    assert old.client().get("when") == b"before"
    released.check(ARCHIVE)
    stop_all(old)
    restore(old.dir / "from-copy")


def nodes_with_names(cluster):
    cluster.create(named=True)
    stop_all(cluster)
    assert [on_node(cluster, node, PACK) for node in NODES] == [0] * 3
    (cluster.dir / "hosts").write_text("".join(f"10.0.0.{node} node{node}.test\n" for node in NODES))
    mount = re.search(r"`(mount --bind .*?)`", text_under(*SECTION))[1]
    lines = "".join(f"{node} 10.0.0.{node} {cluster.port}\n" for node in NODES)
    copy_to_backup(cluster, lines, OPEN.replace("while read", f"{mount}\nwhile read"))
    assert json.loads((cluster.dir / "from-copy/backup.json").read_text())["keys"] == 40


def main():
    enter_namespaces("--map-root-user --net", "unshare --map-root-user --net true", "nested network namespaces")
    subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
    processes.run(data_of_level_3, kind=Archived)
    processes.run(nodes_with_names)


main()
