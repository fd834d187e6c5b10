#!/usr/bin/python3 -B
"""A router, a node and torc-admin that cannot reach node 1 use a proxy, in a cluster with keys.

They get a wrong address for the name of node 1. Each shard has one replica, so no other leader can hide the fault.
"""

import os
import shutil

from tests.cluster.lib import keyed, processes
from tests.cluster.lib.waiting import wait_until


class Cluster(keyed.KeyedCluster):
    def admin(self, *words, **options):
        return super().admin(*words, *(["--replicas", 1] if words[0] == "init" else []), **options)


def create_and_break(cluster):
    """Processes that start afterwards cannot reach node 1."""
    cluster.make_keys()
    cluster.give_keys()
    cluster.router_settings["request_timeout_ms"] = 25000
    cluster.create(named=True, after_init=lambda: cluster.admin("cluster", "adopt", cluster.keys, expect=0))
    names = shutil.copytree(cluster.dir / "names", cluster.dir / "wrong_names")
    (names / "node1.test").write_text(f"{cluster.net}.99")
    cluster.env["TORC_TEST_NAMES"] = str(names)


def broken_links(cluster):
    create_and_break(cluster)
    cluster.stop("router", 2)
    cluster.start(2, 2)
    cluster.start_router([cluster.name(3)])
    wait_until(cluster.serves, "the router serves all shards")

    client, keys = cluster.client(), [f"key{i}" for i in range(20)]
    for first in keys:  # The shard of the first key coordinates.
        pairs = {**dict.fromkeys([first, *keys], first.encode()), first: os.urandom(300_000)}
        assert client.mset(pairs)
        assert client.mget(list(pairs)) == list(pairs.values())
    assert client.info("everything")["path_changes"] > 0


def the_tool_uses_a_proxy(cluster):
    create_and_break(cluster)
    wait_until(cluster.is_healthy, "the tool sees all leaders")
    assert cluster.client().mset({f"key{i}": os.urandom(100_000) for i in range(20)})
    assert "node 1 answers this machine only through node" in cluster.admin("status", expect=0)[1]
    assert f": {cluster.client().dbsize()} keys" in cluster.admin("backup", cluster.dir / "backup", expect=0)[1]
    cluster.admin("verify", expect=0)
    cluster.admin("config", "set", "timeout=500", "--yes", expect=0)
    cluster.stop(1)
    assert "2 of 3 up" in cluster.admin("status", expect=1)[1]


processes.run(broken_links, the_tool_uses_a_proxy, kind=Cluster)
