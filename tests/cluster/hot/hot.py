"""`torc-admin hot` finds the keys that Redis clients use most, and shows any bytes as text.

It compares rates only with each other, since the speed of the machine decides their size.
"""

import sys

sys.path.insert(0, "tests/cluster/transactions")
from running import admin, admin_json, connect  # noqa: E402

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
