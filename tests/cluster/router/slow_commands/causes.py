#!/usr/bin/python3
"""SLOWLOG GET WITHCAUSES on real processes: a slow sync, a lock, and a long turn of the router.

A busy machine adds causes of its own. So each case repeats its command until an entry has mostly the wanted cause.
"""

from concurrent.futures import ThreadPoolExecutor

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

SYNC_US = 100000  # libslow_disk.so adds so much to each sync.


def entries(cluster):
    """Returns the command, shard, node and causes of each entry."""
    client = cluster.client()
    found = []
    for _, _, took_us, words, _, _, shard, node, listed in client.execute_command("SLOWLOG", "GET", -1, "WITHCAUSES"):
        causes = {name.decode(): us for name, us in zip(listed[::2], listed[1::2])}
        assert sum(causes.values()) == took_us, (took_us, causes)
        found.append((words[0].decode(), shard, node, causes))
    return found


def provoke(cluster, act, command, cause, least_us):
    """Returns the shard and node of an entry with the command whose longest cause is this one."""
    wanted = []

    def is_seen():
        cluster.client().slowlog_reset()
        act()
        found = entries(cluster)
        print(found)
        wanted.extend((shard, node) for name, shard, node, causes in found
                      if name == command and next(iter(causes)) == cause and causes[cause] >= least_us)
        return wanted

    wait_until(is_seen, f"{command} waits for {cause}")
    return wanted[0]


def causes(cluster):
    cluster.preload("slow_disk")
    cluster.env["TORC_TEST_DIR"] = str(cluster.dir / "disks")
    cluster.create()
    client = cluster.client()

    def script_has_not_queued():
        """A busy machine may delay one run in the router's queue, but not each run."""
        provoke(cluster, lambda: client.eval("for i = 1, 3e6 do end", 0), "EVAL", "router_loop", 5000)
        return all(causes.get("router_queue", 0) <= causes["router_loop"] / 4
                   for name, _, _, causes in entries(cluster) if name == "EVAL")

    wait_until(script_has_not_queued, "a script's own time does not count as router_queue")

    (cluster.dir / "disks.slow").touch()
    shard, node = provoke(cluster, lambda: client.set("key0", "x"), "SET", "sync", SYNC_US * 0.8)
    assert 1 <= shard <= 3 and 1 <= node <= 3, (shard, node)
    # Without the option, the reply is the one that a client library knows.
    assert [entry["command"] for entry in client.slowlog_get()] == [b"SET key0 x"]

    def read_beside_a_transaction():
        """The transaction keeps its keys locked over several slow syncs."""
        keys = [f"key{i}" for i in range(12)]
        with ThreadPoolExecutor() as pool:
            writing = pool.submit(cluster.client().mset, dict.fromkeys(keys, "y"))
            while not writing.done():
                list(pool.map(client.get, keys))
            assert writing.result()

    provoke(cluster, read_beside_a_transaction, "GET", "lock", SYNC_US / 2)


processes.run(causes)
