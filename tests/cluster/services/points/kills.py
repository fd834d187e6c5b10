#!/usr/bin/python3 -B
"""Kills nodes, the recorder and the object store under the workload, and restores random times into other clusters.

Each restore must have exactly the writes that were acknowledged before its point. TORC_TEST_SEED repeats the choices.
"""

import contextlib
import os
import random
import time

import recorded
from tests.cluster.lib import processes
from tests.cluster.lib.seaweed import Seaweed
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.workload import Workload

SEED = int(os.environ.get("TORC_TEST_SEED") or random.randrange(1 << 32))
draw = random.Random(SEED)


def kill_nodes(cluster, count):
    nodes = draw.sample([1, 2, 3], count)
    cluster.stop(*nodes)
    if count == 1:
        cluster.wait_point()
    for node in nodes:
        cluster.start(node, node)


def kill_recorder(cluster, load):
    cluster.stop("recorder")
    load.wait_for(draw.randrange(20))
    cluster.start_recorder()


def kill_store(store, load):
    store.kill()
    load.wait_for(50)
    store.start()


def move_vnodes(cluster, load):
    cluster.admin("shard", "add", "--yes", expect=0)
    cluster.start_tool("rebalance", "rebalance", "--yes")
    kill_recorder(cluster, load)
    assert cluster.running.pop("rebalance").wait(300) == 0


def record_through(cluster, load, faults):
    """Returns the times of the first complete point and of the last."""
    cluster.start_recorder()
    first = cluster.wait_point()
    draw.shuffle(faults)
    for fault in faults:
        time.sleep(draw.random())  # So that the fault meets the recorder at any step of a point.
        fault()
        load.wait_for(10)
        cluster.wait_point()
        wait_until(cluster.is_healthy, "the cluster is healthy again")
    return first, cluster.wait_point()


def restore_random_times(cluster, load, span, shapes, count):
    """One time comes from each of `count` equal parts of the span. Each shape is nodes, shards and vnodes."""
    cluster.stop("recorder")
    cluster.check_archive()
    complete = [point["time_ms"] / 1000 for point in cluster.points() if point["complete"]]
    cluster.stop(*cluster.running)
    first, last = span
    times = [first + (last - first) * (i + draw.random()) / count + 0.001 for i in range(count)]
    for i, shape in enumerate(shapes):
        with recorded.another(*shape) as target:
            for at in times[i::len(shapes)]:
                assert recorded.judge_restore(load, cluster, target, at) == max(one for one in complete if one <= at)
    print(f"{len(load.writes)} writes, {len(complete)} complete points in {last - first:.0f} s, {count} restores")


def in_a_directory(cluster):
    cluster.create()
    with Workload(cluster.client, pause_s=0.05) as load:
        faults = [lambda: kill_nodes(cluster, 1), lambda: kill_nodes(cluster, 3), lambda: kill_recorder(cluster, load)]
        span = record_through(cluster, load, faults)
    restore_random_times(cluster, load, span, [(1, 5, 16)], 4)


def in_seaweedfs(cluster):
    with contextlib.ExitStack() as stack:
        store = stack.enter_context(Seaweed(cluster.dir))
        cluster.env, cluster.archive = store.environment(cluster.env), f"s3://{store.bucket}/history"
        cluster.create()
        with Workload(cluster.client) as load:
            faults = [lambda: kill_nodes(cluster, 1), lambda: kill_nodes(cluster, draw.choice([2, 3])),
                      lambda: kill_recorder(cluster, load), lambda: kill_store(store, load)]
            span = record_through(cluster, load, 3 * faults + [lambda: move_vnodes(cluster, load)])
        restore_random_times(cluster, load, span, [(1, 1, 16), (2, 7, 4096), (5, 2, 256)], 20)


print(f"TORC_TEST_SEED={SEED}")
processes.run(in_a_directory, in_seaweedfs, kind=recorded.Cluster)
