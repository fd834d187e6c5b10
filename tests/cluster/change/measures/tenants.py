"""Twelve busy tenants are spread by load, and sixty tenants of very different sizes by size, beside clients."""

import collections
import itertools
import os
import sys
import time

from tests.cluster.lib.running import admin, admin_json, connect, repeating
from tests.cluster.lib.waiting import wait_until

LARGEST, VALUE, TENANTS = int(sys.argv[1]), b"v" * 1000, range(1, 61)
client = connect()


def owners():
    return admin_json("ring", "show")["owners"]


def counter(tags):
    """Returns a client's step. A request that fails, is lost or runs twice ends the test."""
    turns = itertools.count(1)
    first = [int(client.get(f"{tag}count") or 0) for tag in tags]

    def count(own):
        turn = next(turns)
        with own.pipeline(transaction=False) as pipeline:
            for tag in tags:
                pipeline.incr(f"{tag}count")
            assert pipeline.execute() == [number + turn for number in first]
        time.sleep(0.01)  # The load has to be uneven, but not high.

    return count


def rebalance(*words):
    said = admin_json("rebalance", "--yes", *words)
    plan, measured = said["plan"], said["measured"]
    print(f"by {plan['by']}: {plan['moves']} vnodes; {plan['bytes']} bytes and {plan['ms']} ms expected,"
          f" {measured['bytes']} bytes and {measured['ms']} ms measured")
    assert said["done"], said
    return plan, measured


def busy_tenants_are_spread():
    busy = {}
    for tag in (f"{{busy{i}}}" for i in itertools.count()):
        place = admin_json("explain", tag)
        if place["owner"] == 1:
            busy[place["vnode"]] = tag
        if len(busy) == 12:
            break
    with repeating(counter(list(busy.values()))):
        assert "nothing to do" in admin("rebalance").stdout
        wait_until(lambda: admin_json("ring", "plan", "--by=load")["moves"] >= 8, "the leaders see the load", 90)
        rebalance("--by=load")
    now = owners()
    spread = collections.Counter(now[vnode] for vnode in busy)
    print("busy tenants on the shards:", dict(spread))
    assert max(spread.values()) <= 5, spread
    client.delete(*(f"{tag}count" for tag in busy.values()))


def keys_of(tenant, first, end):
    return [f"{{tenant{tenant}}}{i:06}" for i in range(first, end)]


def fill(tenant, count):
    for first in range(counts[tenant], count, 200):
        client.mset(dict.fromkeys(keys_of(tenant, first, min(first + 200, count)), VALUE))
    counts[tenant] = count


def ratios():
    """Returns each shard's multiple of the mean, by what this test has written."""
    now, sizes = owners(), dict.fromkeys(range(1, 7), 0)
    for tenant, count in counts.items():
        sizes[now[vnodes[tenant]]] += count
    found = {shard: round(size * 6 / sum(sizes.values()), 3) for shard, size in sizes.items()}
    print("multiples of the mean:", found)
    return found


def rebalance_by_size(*words):
    with repeating(counter([f"{{tenant{tenant}}}" for tenant in TENANTS[::6]])):
        plan, measured = rebalance(*words)
    moving = {move["vnode"] for move in plan["moving"]}
    written = sum(count * (len(VALUE) + 16) for tenant, count in counts.items() if vnodes[tenant] in moving)
    assert plan["by"] == "size"
    assert abs(plan["bytes"] - measured["bytes"]) <= measured["bytes"] / 10, (plan["bytes"], measured)
    assert abs(plan["bytes"] - written) <= written / 10, (plan["bytes"], written)
    assert admin_json("ring", "plan")["changes"] == 0
    return plan


def tenants_that_fit_are_spread():
    """With 1/n exactly, the largest tenant is 1.28 of a sixth. So it first has only seven tenths of its keys."""
    for tenant in TENANTS:
        fill(tenant, LARGEST * 7 // 10 if tenant == 1 else LARGEST // tenant)
    admin("shard", "add", "--count=3", "--yes")
    plan = rebalance_by_size("--by=size")
    assert plan["oversized"] == []
    assert max(ratios().values()) <= 1.15
    assert min(collections.Counter(owners()).values()) > 600, "the new shards have their share of the empty vnodes"


def the_largest_tenant_is_isolated():
    fill(1, LARGEST)

    def names_the_tenant():
        """The tool leaves the name out if the leader needs more than a second to list the vnode's keys."""
        shown = admin("ring", "plan").stdout
        assert " alone has" in shown, shown
        return "(hash tag {tenant1}) alone has" in shown

    wait_until(names_the_tenant, "the plan names the tenant")
    plan = rebalance_by_size()  # The cluster has kept the choice.
    now, found = owners(), ratios()
    shard = now[vnodes[1]]
    assert [(one["name"], one["shard"]) for one in plan["oversized"]] == [("{tenant1}", shard)]
    assert now.count(shard) == 1
    assert max(ratio for other, ratio in found.items() if other != shard) <= 1.15
    for tenant, count in counts.items():
        for first in range(0, count, 1000):
            keys = keys_of(tenant, first, min(first + 1000, count))
            assert client.exists(*keys) == len(keys)


busy_tenants_are_spread()
if "TORC_TEST_LONG" in os.environ:
    counts = dict.fromkeys(TENANTS, 0)
    vnodes = {tenant: admin_json("explain", f"{{tenant{tenant}}}")["vnode"] for tenant in TENANTS}
    tenants_that_fit_are_spread()
    the_largest_tenant_is_isolated()
