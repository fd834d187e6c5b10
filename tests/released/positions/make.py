#!/usr/bin/python3
"""Lets a release follow a Redis, and saves the position that it stores. ../README.md says how to run this."""

import json
import os
import re
import subprocess
import time
from pathlib import Path

from tests.cluster.lib.following import follower_start, source_start, wait_caught_up
from tests.cluster.lib.processes import ADMIN, run
from tests.cluster.lib.redis_servers import create, do
from tests.cluster.lib.talk import address
from tests.cluster.services.follow.redis_cluster import FIRST, Source, info

HERE = "tests/released/positions"
VERSION = re.search(r"\d+\.\d+\.\d+", subprocess.check_output([ADMIN, "--version"], text=True))[0]


def save(cluster, name, primaries, **facts):
    """The facts come from this script and from Redis, and none from a reader of the row."""
    wait_caught_up(cluster)
    cluster.stop("follower")
    facts["saved_ms"] = int(1000 * time.time())
    facts["primaries"] = [{"host": address(cluster, server.place)[0], "port": cluster.port,
                           "replication_id": info(server)["master_replid"],
                           "offset": int(info(server)["master_repl_offset"])} for server in primaries]
    path = Path(os.environ["BUILD_WORKSPACE_DIRECTORY"], HERE, f"{VERSION}-{name}.row")
    path.write_bytes(subprocess.check_output([f"{HERE}/print_row", cluster.at(1)]))
    path.with_suffix(".json").write_text(json.dumps(facts, indent=2) + "\n")


def single(cluster):
    create(cluster)
    # A PING would move the offset after the follower's last batch.
    source = source_start(cluster, "--repl-ping-replica-period", 3000, "--repl-timeout", 6000)
    follower_start(cluster)
    wait_caught_up(cluster)
    do(source, [["SWAPDB", 0, 1], ["SWAPDB", 1, 2], ["SELECT", 3], ["RPUSH", "list", "a"],
                ["SORT", "list", "ALPHA", "STORE", "sorted"]])
    save(cluster, "single", [source], database=3, swaps=2, exclusions="", suspects=["sorted"])


def redis_cluster(cluster):
    """The suspects are so many that the row has only their prefixes."""
    create(cluster)
    source, names = Source(cluster), [f"{{a}}{i:03}:{40 * 'x'}" for i in range(100)]
    follower_start(cluster, "--exclude", "cache:*", "--exclude-database", 5, place=FIRST)
    wait_caught_up(cluster)
    source.write([["RPUSH", "a", "a"], ["SET", "b", 1], ["SET", "c", 22],
                  *(["SORT", "a", "ALPHA", "STORE", name] for name in names)])
    save(cluster, "cluster", source.primaries, database=0, swaps=0, suspects=names[::33],
         exclusions=" --exclude-database 5 --exclude 'cache:*'")


run(single, redis_cluster)
