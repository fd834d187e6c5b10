#!/usr/bin/python3 -B
"""An index of names stays exact through writes, moves, a rebuild and a swap. A restore names it."""

import json
import subprocess
import threading

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

OTHERS, WANTED = 6000, {b"tenant:7:%d" % i for i in range(30)}


class Cluster(processes.Cluster):
    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", 32] if words[0] == "init" else []), **options)

    def result(self, *words):
        words = [processes.ADMIN, *map(str, words), "--json", "--nodes", self.at(1)]
        return json.loads(subprocess.run(words, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, check=True).stdout)

    def database(self, number):
        return redis.Redis(host=f"{self.net}.200", port=self.port, db=number, socket_timeout=30)

    def wait_rows(self, count):
        def is_settled():
            listed = self.result("index", "list")
            return listed["index_rows"] == count and not listed["index_removal"] and all(
                index["ready"] for index in listed["indexes"])

        wait_until(is_settled, f"the indexes are ready, with {count} rows")


def assert_listed(client):
    assert set(client.keys("tenant:7:*")) == WANTED
    assert sorted(client.scan_iter("tenant:7:*", count=7)) == sorted(WANTED)


def uses_index(client):
    """SLOWLOG advises an index when the shards have walked over other keys."""
    client.config_set("slowlog-log-slower-than", 0)
    client.slowlog_reset()
    assert_listed(client)
    return not any(b"index add" in entry["command"] for entry in client.slowlog_get(100))


class Churn(threading.Thread):
    """Creates and deletes keys under the prefix, and scans meanwhile. It leaves five keys."""

    def __init__(self, client):
        super().__init__(daemon=True)
        self.client, self.stops, self.has_ended = client, threading.Event(), False

    def run(self):
        count = 0
        while not self.stops.wait(0.005) or count < 5:
            self.client.set(f"tenant:9:{count}", count)
            self.client.delete(f"tenant:9:{count - 5}")
            if (count := count + 1) % 20 == 0:
                assert_listed(self.client)
        self.has_ended = True


def wrong_command_lines_change_nothing(cluster):
    wrong = ([], "give a prefix"), (["user:*"], "no pattern"), (["a\\b"], "backslash"), (["x" * 129], "128")
    for words, advice in wrong:
        assert advice in cluster.admin("index", "add", *words, expect=2)[1], words
    assert "no index of prefix a in" in cluster.admin("index", "remove", "a", expect=1)[1]
    assert cluster.result("index", "add", "a", "--dry-run")["plan"] == {"prefix": "a", "database": None}
    assert cluster.result("index", "list") == {"indexes": [], "index_rows": 0, "index_removal": False}


def the_index_follows_changes_of_the_cluster(cluster):
    churn = Churn(cluster.client())
    churn.start()
    added = cluster.result("index", "add", "tenant:")["indexes"]
    assert added == [{"prefix": "tenant:", "database": None, "ready": True, "filled_percent": 100}], added
    cluster.admin("shard", "add", "--yes", expect=0)
    cluster.admin("rebalance", "--yes", expect=0)
    follower = next(node for node in (1, 2, 3) if node != cluster.leader_of(1))
    cluster.admin("replica", "replace", 1, follower, "--yes", expect=0)
    churn.stops.set()
    churn.join()
    assert churn.has_ended
    cluster.wait_rows(OTHERS + len(WANTED) + 5)
    assert "indexes: 1 ready; 6,035 rows" in cluster.admin("status")[1]
    cluster.admin("leader", "transfer", 1, follower, expect=0)
    assert uses_index(cluster.client())
    cluster.admin("verify", expect=0)


def the_index_of_a_database_stays_with_its_number(cluster):
    cluster.database(1).mset({"a": 1, "b": 2})
    cluster.database(2).set("c", 3)
    said = cluster.admin("index", "add", "--database", 1, "--yes", expect=0)[1]
    assert "overlaps the index of prefix tenant:" in said
    cluster.wait_rows(OTHERS + len(WANTED) + 5 + 2)
    cluster.client().swapdb(1, 2)
    assert cluster.database(1).keys() == [b"c"]
    cluster.wait_rows(OTHERS + len(WANTED) + 5 + 1)
    assert cluster.database(1).keys() == [b"c"]
    cluster.admin("index", "remove", "--yes", "--database", 1, expect=0)


def a_restore_builds_the_index(source):
    target = Cluster()
    try:
        source.admin("backup", source.dir / "backup", expect=0)
        target.create(count=1, shards=1)
        target.client().flushall()
        assert target.result("restore", source.dir / "backup", "--yes")["settings"]["commands"] == []
        target.wait_rows(OTHERS + len(WANTED) + 5)
        assert uses_index(target.client())
    finally:
        target.stop(*target.running)


def the_life_of_an_index(cluster):
    cluster.create(shards=1)
    client = cluster.client()
    client.mset(dict.fromkeys(WANTED, 1))
    for first in range(0, OTHERS, 500):
        client.mset({f"tenant:8:{i}": i for i in range(first, first + 500)})
    wrong_command_lines_change_nothing(cluster)
    the_index_follows_changes_of_the_cluster(cluster)
    the_index_of_a_database_stays_with_its_number(cluster)
    a_restore_builds_the_index(cluster)
    cluster.admin("index", "remove", "tenant:", "--yes", expect=0)
    cluster.wait_rows(0)
    assert not uses_index(client)
    cluster.admin("verify", expect=0)


if __name__ == "__main__":
    processes.run(the_life_of_an_index, kind=Cluster)
