#!/usr/bin/python3 -B
"""A rebuild during which clients write four times log_size_max needs one snapshot."""

import os
import re

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

MIB = 1 << 20
LOG_MIB = 192


def write(cluster, mebibytes):
    """Overwrites the same 20 MiB of keys, so only the log grows."""
    client, value = cluster.client(), os.urandom(MIB // 16)
    for number in range(mebibytes):
        client.mset({f"key{number % 20}:{i}": value for i in range(16)})


def log_mib(cluster, node):
    return len(os.listdir(cluster.dir / f"data{node}/log")) * 20


def senders(cluster):
    return re.findall(r"event=snapshot_begins node=4 group=1 from_node=(\d)", cluster.log(4))


def one_snapshot_is_enough(cluster):
    cluster.settings = {"log_size_max": f"{LOG_MIB}MiB", "flush_bytes": "8MiB", "memory": "512MiB"}
    cluster.create(shards=1)
    write(cluster, 20)
    cluster.start(4, 4)
    cluster.admin("node", "add", cluster.at(4), "--empty", "--yes", expect=0)
    # The copy would take over five minutes, so it outlasts the writes on a slow machine too.
    cluster.admin("config", "set", "rebuild_rate_max=64KiB", "--yes", expect=0)
    cluster.admin("replica", "replace", 1, 3, "--to", 4, "--yes", "--detach", expect=0)
    wait_until(lambda: senders(cluster), "the copy begins")
    write(cluster, 4 * LOG_MIB)
    assert all(log_mib(cluster, node) >= 4 * LOG_MIB for node in (1, 2, 3))

    cluster.admin("config", "set", "rebuild_rate_max=0", expect=0)
    cluster.wait_logged(4, "event=snapshot_installed node=4 group=1")
    # Another voter must supply the rest of the entries.
    sender = int(senders(cluster)[0])
    cluster.stop(sender)
    cluster.start(sender, sender)
    wait_until(cluster.serves, "the shard has a leader again")

    def has_ended():
        write(cluster, 1)
        return cluster.is_healthy() and any("event=replacements_ended" in cluster.log(node) for node in (1, 2, 3))

    wait_until(has_ended, "the new replica votes", seconds=120)
    assert len(senders(cluster)) == 1
    cluster.admin("verify", expect=0)
    wait_until(lambda: all(log_mib(cluster, node) < 2 * LOG_MIB for node in (1, 2, 3)), "the logs shrink")


run(one_snapshot_is_enough)
