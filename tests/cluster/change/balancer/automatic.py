#!/usr/bin/python3 -B
"""Automatic balancing waits for a node that is down, recommends, evens a skewed cluster out, and then stops."""

import itertools
import json
import os
import re
import time

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until

TENANTS, KEYS, VALUE_SIZE = 12, 10, 60000
# For so long the test watches that nothing moves. tests/unit/shard/node/balancer does that in simulated time.
WATCH_SECONDS = 15 if "TORC_TEST_LONG" in os.environ else 0


def ask(cluster, *words):
    return json.loads(cluster.admin(*words, "--json", expect=0)[1])


def wait_state(cluster, state):
    seen = {}

    def has_state():
        seen.update(ask(cluster, "balance"))
        return seen["state"] == state

    wait_until(has_state, f"the balancer is in the state {state}", seconds=120)
    return seen


def wait_status(cluster, pattern):
    wait_until(lambda: re.search(pattern, cluster.admin("status")[1]), f"status says {pattern}")


def shard_of(cluster, tag):
    """During an election the command names the shard all the same, but exits with 1."""
    return json.loads(cluster.admin("key", tag, "--json")[1])["group"]


def tenant_counts(cluster, tags):
    shards = [shard_of(cluster, tag) for tag in tags]
    return [shards.count(shard) for shard in (1, 2, 3)]


def skew(cluster):
    """Gives shard 1 all tenants, and returns their tags and data."""
    candidates = (f"{{tenant{i}}}" for i in itertools.count())
    tags = list(itertools.islice((tag for tag in candidates if shard_of(cluster, tag) == 1), TENANTS))
    data = {f"{tag}{i}": os.urandom(VALUE_SIZE) for tag in tags for i in range(KEYS)}
    client = cluster.client()
    for key, value in data.items():
        client.set(key, value)
    return tags, data


def a_skewed_cluster(cluster):
    cluster.create()
    assert "automatic balancing" not in cluster.admin("status")[1]
    cluster.admin("balance", "on", "--dry-run", expect=0)
    assert cluster.status()["balancer"]["mode"] == "off"
    # A new balancer orders nothing for 10 s. The next steps use that time.
    cluster.admin("balance", "recommend", "--after", "1s", "--throttle", "20MiB", expect=0)
    tags, data = skew(cluster)

    down, witness = sorted({1, 2, 3} - {cluster.leader_of(0)})[:2]
    cluster.stop(down)
    wait_state(cluster, "degraded")
    cluster.admin("balance", "on", "--yes", expect=0)
    wait_status(cluster, f"automatic balancing is on: node {down} is unreachable")
    cluster.wait_logged(witness, "event=balance_mode .*mode=on")
    time.sleep(WATCH_SECONDS)
    assert "No automatic move is under way" in cluster.admin("balance", "recommend", expect=0)[1]
    cluster.start(down, down)

    advice = wait_state(cluster, "recommends")
    assert advice["recommendation"]["subject"] == 1 and advice["recommendation"]["before"] > 2.9, advice
    wait_status(cluster, "automatic balancing only recommends: .*shard 1 had")
    wait_until(
        lambda: any(re.search("event=balance_recommended .*subject=1 ", cluster.log(node)) for node in (1, 2, 3)),
        "the leader of shard 0 logs its recommendation",
    )
    time.sleep(WATCH_SECONDS)
    assert ask(cluster, "balance")["decisions"] == [] and tenant_counts(cluster, tags) == [TENANTS, 0, 0]

    cluster.admin("balance", "on", "--yes", expect=0)
    cluster.wait_logged(witness, 'event=balance_decided .*cause=automatic moves=vnodes .*why=".*shard 1 had')
    decisions = wait_state(cluster, "balanced")["decisions"]
    assert tenant_counts(cluster, tags) == [TENANTS // 3] * 3
    client = cluster.client()
    assert all(client.get(key) == value for key, value in data.items())
    time.sleep(WATCH_SECONDS)
    later = ask(cluster, "balance")
    assert later["decisions"] == decisions, later
    shown = cluster.admin("balance", expect=0)[1]
    print(shown)
    assert "at most 20.0 MiB" in shown and "decision 1 at " in shown

    assert "No automatic move is under way" in cluster.admin("balance", "off", expect=0)[1]
    assert "automatic balancing" not in cluster.admin("status")[1]
    cluster.admin("balance", "--by", "load", expect=0)
    assert [ask(cluster, "balance")[field] for field in ("mode", "by", "after_ms")] == ["off", "load", 1000]


run(a_skewed_cluster)
