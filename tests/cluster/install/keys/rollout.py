#!/usr/bin/python3 -B
"""The two procedures of docs/run/keys.md, under a load of which no request may fail."""

import signal

import redis

from tests.cluster.lib.keyed import Load, run
from tests.cluster.lib.waiting import wait_until

NODES = 1, 2, 3


def replace_router(cluster, load):
    """Starts the next router, moves the load to it, and stops the one before."""
    old = "router" if load.place == 200 else f"router{load.place}"
    place = load.place + 1
    cluster.start_other_router(f"router{place}", place, **cluster.router_settings)
    wait_until(lambda: cluster.listens(place), "the next router listens")
    redis.Redis(f"{cluster.net}.{place}", cluster.port, socket_timeout=60).get("count0")
    load.place = place
    load.goes_on()
    cluster.stop(old, number=signal.SIGTERM)


def restart_nodes(cluster, load):
    for node in NODES:
        cluster.restart(node)
        load.goes_on()


def keys_are_turned_on(cluster):
    cluster.router_settings["request_timeout_ms"] = 30000
    cluster.create(shards=2)
    adopt = "cluster", "adopt", cluster.keys
    with Load(cluster) as load:
        first = cluster.admin(*adopt, expect=0)[1]
        assert "key 'router', role router" in first and cluster.admin(*adopt, expect=0)[1] == first
        assert "still listens without keys" in cluster.admin(*adopt, "--check", expect=3)[1]

        cluster.give_keys(rollout=1)
        restart_nodes(cluster, load)
        replace_router(cluster, load)
        cluster.give_keys(rollout=2)
        restart_nodes(cluster, load)
        cluster.give_keys()
        restart_nodes(cluster, load)
        replace_router(cluster, load)

    with cluster.using(None):
        cluster.admin("status", expect=1)
    with cluster.using(cluster.keys / "admin.key"):
        assert cluster.admin(*adopt, "--check", expect=0)[1].endswith("none")
        cluster.tool("user", "set", "guest", "--new", "--", "on", "nopass")
        cluster.admin(*adopt, expect=0)
        assert "added: user guest" in cluster.admin(*adopt, "--check", expect=3)[1]
        assert "has keys already" in cluster.admin("cluster", "adopt", cluster.dir / "second", expect=2)[1]


def the_cluster_key_is_rotated(cluster):
    cluster.router_settings["request_timeout_ms"] = 30000
    cluster.create_keyed(shards=2)
    old, new = (cluster.tool("cluster", "keygen", cluster.keys / name) for name in ("cluster.key", "next.key"))

    def list_keys(*halves):
        cluster.list_cluster_keys(*halves)
        for process in cluster.running:
            cluster.wait_logged(process, f"event=keys_reloaded .*cluster_keys={','.join(halves)}\n")

    with Load(cluster) as load:
        list_keys(old, new)
        cluster.give_keys(node_key="next.key")
        restart_nodes(cluster, load)
        list_keys(new)
    assert cluster.is_healthy()
    with cluster.using(cluster.keys / "cluster.key"):
        wait_until(lambda: "does not admit this key" in cluster.admin("status", expect=1)[1], "the old key is out")


run(keys_are_turned_on, the_cluster_key_is_rotated)
