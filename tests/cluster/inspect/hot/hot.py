"""`torc-admin hot` finds the keys that Redis clients use most, and shows any bytes as text. It also finds
their vnodes, whose sizes and loads `ring show` and `explain` have too.

It compares rates only with each other, since the speed of the machine decides their size.
"""

import re

from tests.cluster.lib.running import admin, admin_json, connect
from tests.cluster.lib.waiting import wait_until

ODD = b"<b>\"a'\\\x1b[2J\n\x00\xff\xc3</b>"
ODD_TEXT = r"<b>\x22a'\x5c\x1b[2J\x0a\x00\xff\xc3</b>"
LONG = "long" * 100
first, second = connect(), connect(db=2)

assert admin_json("hot")["keys"] == []
for turn in range(40):  # All keys get their operations at the same times, so their counts decay alike.
    pipeline = first.pipeline(transaction=False)
    for i in range(400):
        pipeline.get(ODD) if i % 4 else pipeline.incr("counter")
    pipeline.execute()
    second.mget([LONG] * 100 + [ODD] * 100)
    # One shard coordinates this transaction, and gets the operations of all.
    transaction = second.pipeline().mset({f"cold:{turn}:{i}": i for i in range(100)})
    for i in range(100):
        transaction.incr("counter")
    transaction.execute()

hot = admin_json("hot")
keys = {(key["database"], key["key"]): key for key in hot["keys"]}
assert set(keys) == {(0, ODD_TEXT), (0, "counter"), (2, ODD_TEXT), (2, LONG[:128]), (2, "counter")}, hot
assert hot["missing"] == [] and hot["key_count"] == 5, hot
odd, counter, long = keys[0, ODD_TEXT], keys[0, "counter"], keys[2, LONG[:128]]
assert hot["keys"][0] == odd and odd["writes_per_second"] == 0 and counter["reads_per_second"] == 0, hot
assert 1.5 < odd["reads_per_second"] / counter["writes_per_second"] < 6, hot
assert long["cut"] and long["size"] == 400 and not odd["cut"] and odd["size"] == len(ODD), hot
place = admin_json("key", "counter")
assert (counter["shard"], counter["vnode"]) == (place["group"], place["vnode"]), (counter, place)
shards = {shard["shard"]: shard for shard in hot["shards"]}
assert shards[odd["shard"]]["reads_per_second"] >= odd["reads_per_second"], hot
assert sum(shard["operations_per_second"] for shard in hot["shards"]) == hot["operations_per_second"], hot
assert odd["leader"] == shards[odd["shard"]]["leader"] and any(shard["leader"] for shard in hot["shards"]), hot

text = admin("hot").stdout
print(text)
assert text.isascii() and text.replace("\n", "").isprintable()
assert f'  0  "{ODD_TEXT}"\n' in text and f'  2  "{LONG[:128]}"... (400 bytes)\n' in text
assert "and 4 more; --limit lists them" in admin("hot", "--limit", "1").stdout
assert admin("hot", "--limit", "0", check=False).returncode == 2

first.set("{big}", "x" * 500000)
big = admin_json("explain", "{big}")["vnode"]


def finds_the_busy_vnode():
    """A new leader knows no load at first, so the reads go on."""
    first.mget([ODD] * 2000)
    reads = {row["vnode"]: row["usage"]["reads_per_minute"] for row in admin_json("hot")["vnodes"]}
    return reads.get(odd["vnode"]) and f"\nvnode {odd['vnode']} of shard {odd['shard']} " in admin("hot").stdout


def finds_the_large_vnode():
    ring = admin_json("ring", "show")
    if ring["usage_missing"] is not None:
        return False
    sizes = ring["vnode_usage"]["bytes"]
    assert 500000 <= sizes[big] < 510000, sizes[big]
    for shard in ring["groups"]:
        own = [size for size, owner in zip(sizes, ring["owners"]) if owner == shard["group"]]
        assert shard["usage"]["bytes"] == sum(own), shard
    text = admin("ring", "show").stdout
    print(text)
    return (re.search(rf"\nlargest vnodes .*\nvnode {big} of shard \d+ +4\d\d\.\d KiB", text)
            and f"the fullest is shard {ring['owners'][big]}, " in text
            and re.search(r"\nsize    the vnode has 4\d\d\.\d KiB in ", admin("explain", "{big}").stdout))


wait_until(finds_the_busy_vnode, "hot lists the busy vnode", 30)
wait_until(finds_the_large_vnode, "ring show lists the large vnode", 30)
