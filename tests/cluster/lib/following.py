"""A follower as a process beside a cluster, and the comparison of that cluster with its source."""

import json
import shutil
import subprocess

from tests.cluster.lib.redis_servers import DEBIAN, Server, admin_json, admin_words
from tests.cluster.lib.talk import Client, address, pairs
from tests.cluster.lib.waiting import wait_until

SOURCE, BACK = 201, 210
DATABASES = range(19, -1, -1)  # The connection is left in database 0.


def source_start(cluster, *options, program=DEBIAN):
    """Its backlog outlasts each absence of the follower, and its values fit into torc."""
    return Server(cluster, SOURCE, "--repl-backlog-size", "64mb", "--proto-max-bulk-len", "8mb", *options,
                  program=program)


def source_address(cluster, place=SOURCE):
    return "redis://%s:%d" % address(cluster, place)


def follow_words(cluster, *words, spool="spool", place=SOURCE):
    return ["import", source_address(cluster, place), "--follow", "--spool", cluster.dir / spool, "--yes", *words]


def follower_start(cluster, *words, place=SOURCE):
    words = follow_words(cluster, *words, place=place)
    with open(cluster.dir / "follower.log", "ab") as log, open(cluster.dir / "lines", "wb") as lines:
        cluster.running["follower"] = subprocess.Popen(admin_words(cluster, *words, "--json"),
                                                       stdin=subprocess.DEVNULL, stdout=lines, stderr=log)


def follower_lines(cluster):
    text = (cluster.dir / "lines").read_text()
    return [json.loads(line) for line in text[:text.rfind("\n") + 1].splitlines()]


def follower_end(cluster, expect):
    """Returns the follower's last error."""
    assert cluster.running["follower"].wait(120) == expect, follower_lines(cluster)[-1:]
    del cluster.running["follower"]
    return follower_lines(cluster)[-1]["error"]


def wait_caught_up(cluster, seconds=120):
    """Waits for a line that was written after the call."""
    seen = len(follower_lines(cluster))

    def has_caught_up():
        assert cluster.running["follower"].poll() is None, follower_lines(cluster)[-1:]
        return any(line.get("caught_up") and line["lag_bytes"] == 0 for line in follower_lines(cluster)[seen + 1:])

    wait_until(has_caught_up, "the follower catches up", seconds)


def finish(cluster, *words):
    """On a busy machine the first try may meet an election. No try may find a difference."""
    for _ in range(5):
        done = subprocess.run(admin_words(cluster, "import", "--finish", "--json", *words), capture_output=True,
                              text=True)
        assert "sides differ" not in done.stderr and "all keys are counted" not in done.stderr, done
        if done.returncode == 0:
            assert follower_end(cluster, 0) is None
            return json.loads(done.stdout)
    raise AssertionError(done)


def facts(server):
    """Returns what DEBUG DIGEST leaves out: the times of expiries, the groups of streams, and the functions.

    A consumer that reads its pending entries again raises their counts of deliveries, and no replica hears of that.
    Nor does a replica hear when XDELEX DELREF drops the pending entry of a deleted message. So those do not count.
    """
    found = {"functions": sorted(str(library[1]) + str(library[-1]) for library in
                                 server("FUNCTION", "LIST", "WITHCODE"))}
    for database in DATABASES:
        assert server("SELECT", database) == "OK"
        keys = server("KEYS", "*")
        # Redis keeps the last count of a HyperLogLog in its value, and torc does not. This renews it on both sides.
        heads = server.all(*(["GETRANGE", key, 0, 3] for key in keys))
        server.all(*(["PFCOUNT", key] for key, head in zip(keys, heads) if head == "HYLL"))
        for key, kind, expiry, digest in zip(keys, *(server.all(*([*words, key] for key in keys)) for words in
                                                     (["TYPE"], ["PEXPIRETIME"], ["DEBUG", "DIGEST-VALUE"]))):
            found[database, key] = [kind, expiry, digest]
            for group in server("XINFO", "GROUPS", key) if kind == "stream" else []:
                pending = server("XPENDING", key, group[1], "-", "+", 100000)
                messages = server.all(*(["XRANGE", key, one[0], one[0]] for one in pending))
                kept = [one[:2] for one, message in zip(pending, messages) if message]
                found[database, key].append((group[1], group[7], kept))
    return found


def minus_zeros_drop(server):
    """torc stores a score of -0 as 0."""
    for database in DATABASES:
        assert server("SELECT", database) == "OK"
        for key in server("SCAN", 0, "COUNT", 10 ** 9, "TYPE", "zset")[1]:
            for member, score in pairs(server("ZRANGEBYSCORE", key, 0, 0, "WITHSCORES")).items():
                if score == "-0":
                    server.all(["ZADD", key, 1, member], ["ZADD", key, 0, member])


def assert_same(cluster, source, program=DEBIAN, dialect="7.0"):
    """Loads an export of the open cluster into a second server. A key may expire between two looks."""
    minus_zeros_drop(source)
    for _ in range(3):
        backup = cluster.dir / "backup"
        shutil.rmtree(backup, ignore_errors=True)
        admin_json(cluster, "backup", backup)
        (cluster.dir / f"{BACK}.rdb").unlink(missing_ok=True)
        admin_json(cluster, "export", backup, cluster.dir / f"{BACK}.rdb", "--for", dialect)
        back = Server(cluster, BACK, program=program)
        ours, theirs = facts(back), facts(source)
        differences = [(key, ours.get(key), theirs.get(key)) for key in {**ours, **theirs}
                       if ours.get(key) != theirs.get(key)]
        digests = back("DEBUG", "DIGEST"), source("DEBUG", "DIGEST")
        for key, *_ in differences[:5]:
            if key != "functions":
                print(key, *(repr(server.all(["SELECT", key[0]], ["DUMP", key[1]])[1])[:400]
                             for server in (back, source)), sep="\n")
        back.stop()
        if not differences and digests[0] == digests[1] != 40 * "0":
            return len(theirs) - 1
    raise AssertionError((len(differences), [str(one)[:600] for one in differences[:5]], digests))


def is_closed(cluster):
    return str(Client(address(cluster))("GET", "key")).startswith("-LOADING")
