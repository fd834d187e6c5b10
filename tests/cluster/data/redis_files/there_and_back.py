#!/usr/bin/python3
"""Moves data from Debian's Redis into a cluster and back, with `import` and `export`."""

import gzip
import signal
import subprocess
import time

from tests.cluster.lib.long import IS_LONG
from tests.cluster.lib.processes import run
from tests.cluster.lib.redis_servers import (Server, admin_json, admin_words, create, do, exported, fill, lua,
                                             primaries, there_and_back)
from tests.cluster.lib.waiting import wait_until


def refused(cluster, torc, words, *texts, status=2):
    """The command names the cause, and leaves the cluster open and empty."""
    said = cluster.admin("import", *words, expect=status)[1]
    assert all(text in said for text in texts), said
    assert torc("DBSIZE") == 0 and cluster.problems() == []


def bad_files(cluster, torc, good, other):
    whole, bad = good.read_bytes(), cluster.dir / "bad.rdb"
    middle = whole.index(b"the empty key")
    for content, text in [
            (b"", "is truncated"), (whole[:middle], "truncated"), (whole[:-1], "is truncated"),
            (whole[:middle] + b"T" + whole[middle + 1:], "is damaged: its checksum"),
            (whole[:-1] + bytes([whole[-1] ^ 1]), "is damaged: its checksum"),
            (whole[:middle] + bytes(4096) + whole[middle + 4096:], "is damaged"),
            (whole + b"*1\r\n$5\r\nMULTI\r\n", "append-only file"), (b"*1\r\n$5\r\nMULTI\r\n", "append-only file"),
            (gzip.compress(whole, 1), "is no RDB file: gzip"), (b"name,value\na,1\n", "is no RDB file"),
            (b"REDIS0099" + whole[9:], "has RDB version 99")]:
        bad.write_bytes(content)
        refused(cluster, torc, [other, bad, "--yes"], str(bad), text)
    refused(cluster, torc, [cluster.dir / "none.rdb", "--yes"], "No such file")
    refused(cluster, torc, [cluster.dir / "backup", "--yes"], "is a directory")
    refused(cluster, torc, [other, good, other, "--yes"], f"is in {other} and again in {other}")
    refused(cluster, torc, [good, "--yes", "--temp-dir", bad], "Not a directory", "--temp-dir")
    refused(cluster, torc, [good], "of type zset", "in database 19", "--yes", status=1)
    assert admin_json(cluster, "import", good, "--check")["keys"] is None and torc("DBSIZE") == 0


def bad_exports(cluster):
    backup, file = cluster.dir / "backup", cluster.dir / "export.rdb"
    file.write_text("older")
    assert "exists" in admin_json(cluster, "export", backup, file, expect=2)["error"]
    keys = (backup / "keys.torc").read_bytes()
    (backup / "keys.torc").write_bytes(keys[:-1] + bytes([keys[-1] ^ 1]))
    assert "is damaged" in admin_json(cluster, "export", backup, file, "--overwrite", "--yes", expect=2)["error"]
    assert file.read_text() == "older" and list(cluster.dir.glob("export.rdb*")) == [file]


def unsupported(cluster, torc):
    redis = Server(cluster, 206, "--databases", 300, "--rdbchecksum", "no")
    library = "#!lua name=library\nredis.register_function('one', function() return 1 end)"
    do(redis, [["DEBUG", "SET-ACTIVE-EXPIRE", 0], ["SET", "gone", 1, "PX", 1], ["SET", "kept", 1],
               ["SET", "late", 1, "PXAT", 2**62], ["FUNCTION", "LOAD", library], ["SET", 4097 * "k", 1],
               ["SETRANGE", "long", 2**23, "x"], ["RPUSH", "list", "a", (2**23 + 1) * "x"],
               ["SELECT", 256], ["SET", "far", 1]])
    file = redis.save()
    cluster.admin("limits", "--string-size-max", "8MiB", "--yes", expect=0)
    refused(cluster, torc, [file, "--yes"], "--skip-unsupported", '"long" in database 0', "has no checksum")
    told = admin_json(cluster, "import", file, "--yes", "--skip-unsupported")
    assert {lack["kind"]: lack["count"] for lack in told["unsupported"]} == {
        "key_size": 1, "value_size": 2, "database": 1}, told
    assert told["libraries"] == 1, told
    assert told["expired"] == 1 and sorted(torc("KEYS", "*")) == ["kept", "late"] and torc("TTL", "late") > 10**10

    # A cluster with keys takes files only with --overwrite.
    assert torc.all(["SET", "kept", 2], ["SET", "ours", 3]) == ["OK", "OK"]
    assert "--overwrite" in cluster.admin("import", file, "--yes", "--skip-unsupported", expect=1)[1]
    assert torc("GET", "kept") == "2"
    admin_json(cluster, "import", file, "--yes", "--skip-unsupported", "--overwrite")
    assert torc("MGET", "kept", "ours") == ["1", "3"]
    redis.stop()


def interrupt(cluster, file):
    """Kills an import between two parts of a collection."""
    at_mark = None
    process = subprocess.Popen(admin_words(cluster, "import", file, "--yes"), stdout=subprocess.DEVNULL)
    cluster.running["import"] = process
    while True:  # It runs in short steps, so that it cannot end between two looks.
        process.send_signal(signal.SIGSTOP)
        assert process.poll() is None, "the import has ended"
        status = cluster.status()
        applied = sum(replica["applied"] for group in status["groups"] for replica in group["replicas"])
        if at_mark is None and any(problem["code"] == "restore_unfinished" for problem in status["problem_details"]):
            at_mark = applied
        if at_mark is not None and applied > at_mark + 8:
            break
        process.send_signal(signal.SIGCONT)
        time.sleep(0.02)
    cluster.stop("import")


def killed(cluster, torc, other):
    redis = Server(cluster, 207)
    lua(redis, 400, "call('RPUSH', 'queue', i .. string.rep('x', 100000))")
    do(redis, [["DEBUG", "POPULATE", 2000]])
    interrupt(cluster, redis.save())
    assert torc("LLEN", "queue").startswith("-LOADING") and torc("SET", "a", 1).startswith("-LOADING")
    said = cluster.admin("status", "--check", expect=1)[1]
    assert "the import of" in said and "same files" in said, said
    assert "has not ended" in cluster.admin("import", other, "--yes", "--overwrite", expect=1)[1]
    assert admin_json(cluster, "import", redis.path.rename(cluster.dir / "renamed.rdb"), "--yes")["keys"] == 2001
    assert torc("LLEN", "queue") == 400
    wait_until(cluster.is_healthy, "the cluster is healthy")
    cluster.admin("verify", expect=0)
    assert exported(cluster, 210)("DEBUG", "DIGEST") == redis("DEBUG", "DIGEST")


def with_debians_redis(cluster):
    torc = create(cluster)
    redis = Server(cluster, 201)
    fill(redis)
    there_and_back(cluster, torc, redis)
    assert torc("FLUSHALL") == "OK"
    files = primaries(cluster, torc)
    assert torc("FLUSHALL") == "OK"
    bad_files(cluster, torc, redis.path, files[0])
    bad_exports(cluster)
    unsupported(cluster, torc)
    if IS_LONG:  # configure/settings/loading.py kills a restore, which leaves the same mark.
        assert torc("FLUSHALL") == "OK"
        killed(cluster, torc, files[0])


run(with_debians_redis)
