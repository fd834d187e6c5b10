#!/usr/bin/python3 -B
"""A follower returns far behind its leader. `status` and `ok-to-stop` say so until the follower has caught up."""

import os

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def catch_up_ms(cluster, node):
    shards = cluster.status()["groups"][1:2]
    return next((one["catch_up_ms"] for shard in shards for one in shard["replicas"] if one["node"] == node), None)


def a_follower_returns_with_a_slow_disk(cluster):
    cluster.settings = {"replace_after": "0s", "slow_handover": False}
    cluster.create(shards=1)
    cluster.stop(3)
    wait_until(cluster.serves, "the other nodes serve")
    for _ in range(150):  # Lasts a minute or more on the volume below, so a crowded machine cannot miss the lag.
        wait_until(lambda: cluster.client().pipeline(transaction=False).set("key", os.urandom(400000))
                   .execute(raise_on_error=False) == [True], "a value is written")
    cluster.volumes(1)
    cluster.start(3, 3)
    cluster.wait_problem("replica_behind", 3)
    wait_until(lambda: (catch_up_ms(cluster, 3) or 0) >= 20000, "the leader has measured the follower's speed")
    wait_until(lambda: "has not caught up" in cluster.admin("ok-to-stop", 2, "--settle", "0s")[1], "node 2 must stay")

    cluster.stop(3)
    cluster.volumes(0)
    cluster.start(3, 3)
    wait_until(lambda: catch_up_ms(cluster, 3) == 0 and cluster.is_healthy(), "the follower has caught up")
    cluster.wait_problem_ends("replica_behind")
    wait_until(lambda: cluster.admin("ok-to-stop", 2, "--settle", "0s")[0] == 0, "node 2 may stop")


run(a_follower_returns_with_a_slow_disk)
