"""A vnode moves although clients write more keys during its snapshot than a leader can remember, and go on writing."""

from tests.cluster.lib.running import admin, admin_json, connect, repeating
from tests.cluster.lib.waiting import wait_until

OLD, NEW, BATCH = 2000, 9000, 100  # The new keys have 35 MiB, and a leader remembers 32 MiB.
client = connect()

# SCAN begins with the first vnode, and so does a shard that gives all its vnodes away.
client.mset({f"{{{i}}}": "" for i in range(20000)})
tag = next(client.scan_iter(count=10)).decode()
client.flushall()
place = admin_json("explain", tag)


def copy():
    return next(move for move in admin_json("move", "list")["moves"] if move["vnode"] == place["vnode"])


def new_key(i):
    return f"{tag}{i:04000}"


client.mset({f"{tag}old{i}": "before" for i in range(OLD)})
# At this rate the snapshot is taken, but none of its rows is sent for minutes.
admin("rebalance", "--yes", "--detach", "--throttle=0.1kB", f"--weight={place['owner']}=0")
wait_until(lambda: copy()["step"] == "copied", "the copy begins", 30, pause_s=0.05)
client.mset({f"{tag}old{i}": "after" for i in range(OLD // 2)})
client.delete(*(f"{tag}old{i}" for i in range(OLD // 2, OLD - 1)))
for first in range(0, NEW, BATCH):
    client.mset({new_key(i): i for i in range(first, first + BATCH)})
wait_until(lambda: copy()["sent_rows"] > NEW * 3 // 4,
           "written keys are sent before the snapshot ends", 30, pause_s=0.05)

counts = [0, 0]


def count(which):
    def write(own):
        with own.pipeline(transaction=False) as pipeline:
            for i in range(BATCH):
                pipeline.incr(f"{tag}count{which}:{i}")
            counts[which] += 1
            assert pipeline.execute() == [counts[which]] * BATCH

    return write


with repeating(count(0), count(1)):
    admin("rebalance", "--resume", "--throttle=auto")
    wait_until(lambda: admin_json("explain", tag)["owner"] != place["owner"], "the vnode has moved", 120)

# The rows of the snapshot are older than the keys that were sent before them.
values = [b"after"] * (OLD // 2) + [None] * (OLD // 2 - 1) + [b"before"]
assert client.mget(f"{tag}old{i}" for i in range(OLD)) == values
for first in range(0, NEW, BATCH):
    numbers = range(first, first + BATCH)
    assert client.mget(map(new_key, numbers)) == [b"%d" % i for i in numbers]
assert not admin_json("move", "list")["paused"], "the comparison has found a difference"
