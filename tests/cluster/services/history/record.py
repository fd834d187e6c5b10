#!/usr/bin/python3 -B
"""`torc-admin history record` with real nodes and a directory."""

import json
import os
import shutil
import signal
import struct
import subprocess
import time

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until


def record(cluster, key, *options, archive="archive", nodes=None, env=None):
    words = [processes.ADMIN, "history", "record", cluster.dir / archive, "--every", "200ms", *options]
    with open(cluster.dir / f"{key}.log", "ab") as log:
        cluster.running[key] = subprocess.Popen(words + ["--nodes", nodes or cluster.addresses()[0]], stderr=log,
                                                env=env)


def listed(cluster, end):
    """Returns the "oldest" or the "newest" complete point."""
    done = subprocess.run([processes.ADMIN, "history", "list", cluster.dir / "archive", "--json"], capture_output=True)
    return json.loads(done.stdout).get(end) or {"point": 0, "time_ms": 0}


def await_point(cluster):
    """Returns the number of a complete point whose cut comes after the call."""
    began_ms = time.time() * 1000
    wait_until(lambda: listed(cluster, "newest")["time_ms"] > began_ms, "a new point is complete")
    return listed(cluster, "newest")["point"]


def write_all_kinds(client, prefix):
    pipeline = client.pipeline(transaction=False)
    for i in range(1500):
        pipeline.set(f"{prefix}:{i}", os.urandom(i % 200))
    pipeline.set(f"{prefix}:split", os.urandom(300_000), ex=100_000)
    pipeline.hset(f"{prefix}:hash", mapping={f"field{i}": i for i in range(2000)})
    pipeline.rpush(f"{prefix}:list", "small", os.urandom(5 << 20))  # Its page comes in pieces.
    pipeline.pfadd(f"{prefix}:counter", *range(3000))
    pipeline.execute()
    for i in range(20):  # These bytes wait in the value's head.
        client.pfadd(f"{prefix}:counter", f"later{i}")


def contents(client):
    keys = sorted(client.scan_iter(count=5000))
    pipeline = client.pipeline(transaction=False)
    for key in keys:
        if key.endswith(b":hash"):
            pipeline.hgetall(key)
        elif key.endswith(b":list"):
            pipeline.lrange(key, 0, -1)
        else:
            pipeline.get(key)
        pipeline.execute_command("PEXPIRETIME", key)
    replies = pipeline.execute()
    return dict(zip(keys, zip(replies[::2], replies[1::2])))


def brings_back_a_flushall(cluster):
    """Some keys come from images, and others from changes that wait in the journals for a restarted recorder."""
    cluster.settings["insecure"] = True  # It stores users without keys.
    cluster.create()
    client = cluster.client()
    write_all_kinds(client, "imaged")
    record(cluster, "recorder")
    await_point(cluster)
    cluster.admin("backup", cluster.dir / "backup", expect=0)
    cluster.admin("verify", expect=0)
    cluster.stop("recorder")
    write_all_kinds(client, "changed")
    client.delete("imaged:7")
    client.append("imaged:split", "more")
    client.hdel("imaged:hash", "field5")
    cluster.admin("user", "set", "reader", "on", "nopass", "+@read", "~*", expect=0)
    record(cluster, "recorder")
    point, expected = await_point(cluster), contents(client)
    client.flushall()
    await_point(cluster)
    cluster.admin("restore", cluster.dir / "archive", "--point", point, "--missing", "--yes", expect=0)
    assert contents(client) == expected
    words = [processes.ADMIN, "history", "extract", cluster.dir / "archive", cluster.dir / "extracted"]
    subprocess.run(words + ["--point", str(point)], check=True, capture_output=True)
    assert b"reader" in (cluster.dir / "extracted/users.torc").read_bytes()
    assert "history_gap" not in cluster.log("recorder")
    assert cluster.stop("recorder", number=signal.SIGTERM) == [0]
    assert len(cluster.log("recorder").splitlines()) < 20


def runs_as_a_service(cluster):
    record(cluster, "first", "--keep", "2s", nodes=cluster.at(1))
    cluster.wait_logged("first", "waiting for the cluster")
    cluster.create()
    point = await_point(cluster)
    wait_until(lambda: listed(cluster, "oldest")["point"] > point, "the first points are pruned")

    record(cluster, "second", "--keep", "2s")
    rivals = "first", "second"
    losers = lambda: [key for key in rivals if "event=history_stands_by" in cluster.log(key)]  # noqa: E731
    wait_until(losers, "one of two recorders stands by")
    heir = losers()[0]
    cluster.stop("first" if heir == "second" else "second")
    cluster.wait_logged(heir, "event=history_takes_over")
    await_point(cluster)

    # A file in the place of the archive fails all puts, whoever runs the test.
    archive = cluster.dir / "archive"
    os.kill(cluster.running[heir].pid, signal.SIGSTOP)
    archive.rename(cluster.dir / "away")
    archive.touch()
    os.kill(cluster.running[heir].pid, signal.SIGCONT)
    cluster.wait_logged(heir, f"event=history_waits .*{archive}")
    cluster.wait_logged(heir, "event=history_not_pruned")
    assert cluster.serves()
    archive.unlink()
    (cluster.dir / "away").rename(archive)
    await_point(cluster)

    told = cluster.admin("history", "record", cluster.dir / "other", expect=1)[1]
    assert "in another archive" in told and "level=error event=stopped service=recorder status=1" in told
    for option, value in ("--every", "5"), ("--every", "2h"), ("--keep", "0s"), ("--journal-size", "1"):
        assert option in cluster.admin("history", "record", archive, option, value, expect=2)[1]
    cluster.admin("history", "record", cluster.dir / "no/parent", expect=2)

    warning, brace, rest = cluster.admin("history", "stop", "--json", "--yes")[1].partition("{")
    stopped = json.loads(brace + rest)
    assert warning.startswith("warning: The history in")
    assert stopped["stopped"] and "/archive" in stopped["archive"]
    cluster.expect_exit(heir, 0)
    assert "event=history_stopped" in cluster.log(heir)
    assert "has no history" in cluster.admin("history", "stop", expect=0)[1]

    # A damaged newest point must not keep a new history from the archive.
    max(archive.glob("points/*/[0-9]*")).write_bytes(b"damaged")
    shutil.rmtree(archive / "retention")
    record(cluster, "third")
    cluster.wait_logged("third", "event=history_keep_unknown.* 168h")
    cluster.wait_logged("third", "(?s)event=history_archive_damaged.*event=history_complete")


def notices_lost_objects(cluster):
    """A recorder must not go on with points that nobody can restore."""
    def extracts():
        words = [processes.ADMIN, "history", "extract", archive, cluster.dir / "extracted", "--at", "latest", "--json"]
        shutil.rmtree(cluster.dir / "extracted", ignore_errors=True)
        return json.loads(subprocess.run(words, capture_output=True).stdout).get("keys") == 100

    archive = cluster.dir / "archive"
    cluster.create(count=1)
    cluster.client().flushall()
    cluster.client().mset({f"key{i}": i for i in range(100)})
    record(cluster, "recorder", "--keep", "forever")
    cluster.wait_logged("recorder", "event=history_begun")
    wait_until(extracts, "the newest point can be restored")
    cluster.stop("recorder")

    # A file in the place of the images keeps the next recorder from healing the archive.
    (archive / "rows").rename(cluster.dir / "rows")
    (archive / "rows").touch()
    record(cluster, "heir", "--keep", "2s", "--verify-rate", "1GiB/s")
    cluster.wait_logged("heir", "(?s)event=history_keeps_longer.*event=history_archive_damaged")
    cluster.wait_problem("history_damaged")
    (archive / "rows").unlink()
    cluster.wait_problem_ends("history_damaged")
    wait_until(extracts, "the newest point can be restored")
    wait_until(lambda: (cluster.status()["history"] or {}).get("keep_ms") == -1, "status has the retention")

    (archive / "points").rename(cluster.dir / "points")
    wait_until(extracts, "a running recorder has noticed the loss")
    archive.rename(cluster.dir / "away")
    cluster.wait_logged("heir", "event=history_not_verified")


def logs_its_troubles(cluster):
    """The recorder's clock is an hour ahead, a file stands in the place of the images, and the node restarts."""
    cluster.create(count=1, shards=1)
    cluster.client().set("large", os.urandom(300_000))
    (cluster.dir / "clock").write_bytes(struct.pack("2q", 3600, 0))
    (cluster.dir / "archive").mkdir()
    (cluster.dir / "archive/rows").touch()
    cluster.preload("wrong_clock")
    record(cluster, "recorder", env=dict(cluster.env, TORC_TEST_CLOCK=str(cluster.dir / "clock")))
    cluster.wait_logged("recorder", r"event=history_clock_wrong .* machine differs by \+3\d{3} s")
    cluster.wait_logged("recorder", "event=history_images_failed")
    cluster.stop(1)
    cluster.wait_logged("recorder", "event=history_waits")
    cluster.start(1, 1)
    cluster.wait_logged("recorder", "event=history_resumed")


if __name__ == "__main__":
    processes.run(brings_back_a_flushall, logs_its_troubles,
                  *processes.if_long(runs_as_a_service, notices_lost_objects))
