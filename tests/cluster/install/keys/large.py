#!/usr/bin/python3 -B
"""With keys and the default timeouts, values of 8 MiB cause no election once the nodes have seen the first ones."""

import os
import re
import time
from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib.keyed import run
from tests.cluster.lib.waiting import wait_until

CLIENTS, ROUNDS = 6, 4


def large_values(cluster):
    cluster.settings.update(memory="1GiB", leader_balance=False)
    cluster.router_settings.update(memory="1GiB", request_timeout_ms=50000)
    cluster.create_keyed()
    wait_until(cluster.is_healthy, "all replicas have caught up")
    value = os.urandom(8 << 20)

    def elections():
        """Leaves out the shards that a node has handed over because its disk was slow."""
        return sum(len(re.findall("event=leads_no_more .* in time", cluster.log(node))) for node in (1, 2, 3))

    def work(number, rounds):
        client = cluster.client()
        for i in range(rounds):
            assert client.set(f"large{number}-{i % 3}", value) and client.get(f"large{number}-{i % 3}") == value

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(work, range(CLIENTS), [1] * CLIENTS))
        before, began = elections(), time.monotonic()
        list(pool.map(work, range(CLIENTS), [ROUNDS] * CLIENTS))
    print(f"{CLIENTS * ROUNDS} values in {time.monotonic() - began:.1f} s; {elections() - before} elections")
    assert elections() == before


run(large_values)
