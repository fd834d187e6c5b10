"""A cluster with a recorder, whose clock and files a test can make wrong."""

import contextlib
import json
import shutil
import struct
import subprocess
import time

import redis

from tests.cluster.lib import watched
from tests.cluster.lib.processes import ADMIN, library
from tests.cluster.lib.waiting import wait_until


class Cluster(watched.Cluster):
    vnodes = 64

    def __init__(self):
        super().__init__()
        self.archive, self.settings = self.dir / "archive", {"memory": "512MiB"}
        self.env |= {"TMPDIR": str(self.dir), "STATE_DIRECTORY": str(self.dir)}
        self.set_tool_clock(0)

    def admin(self, *words, **options):
        return super().admin(*words, *(["--vnodes", self.vnodes] if words[0] == "init" else []), **options)

    def words(self, *words):
        return [ADMIN, *map(str, words), "--nodes", ",".join(map(self.at, self.places.values()))]

    def start_tool(self, key, *words):
        """The tool obeys set_tool_clock and faults.fail_calls."""
        libraries = ["wrong_clock", "failing_calls"]
        env = dict(self.env, TORC_TEST_CLOCK=str(self.dir / "clock"),
                   TORC_TEST_FAULT=str(self.dir / "fault"),
                   LD_PRELOAD=" ".join(map(library, libraries)))
        with open(self.dir / f"{key}.log", "ab") as log:
            self.running[key] = subprocess.Popen(self.words(*words), env=env, stdout=log, stderr=log)

    def set_tool_clock(self, error_s):
        with open(self.dir / "clock", "r+b" if (self.dir / "clock").exists() else "wb") as file:
            file.write(struct.pack("q", error_s))

    def start_recorder(self, *options):
        self.start_tool("recorder", "history", "record", self.archive, "--every", "1s", *options)

    def history(self):
        return self.status()["history"] or {}

    def wait_point(self, after=None):
        """Waits for a complete point that is later than this Unix time, or than now. Returns its time."""
        after = after or time.time()
        wait_until(lambda: (self.history().get("point_ms") or 0) > after * 1000, "a new complete point", 120)
        return self.history()["point_ms"] / 1000

    def run_json(self, words):
        done = subprocess.run([*words, "--json"], env=self.env, capture_output=True, text=True)
        assert done.returncode == 0, done
        return json.loads(done.stdout)

    def points(self):
        return self.run_json([ADMIN, "history", "list", self.archive, "--all"])["points"]

    def check_archive(self):
        self.run_json([ADMIN, "history", "check", self.archive])

    def restore(self, source, at):
        """Restores the history of the cluster `source` into this cluster. Returns the Unix time of the point."""
        text = time.strftime("%Y-%m-%dT%H:%M:%S", time.gmtime(int(at))) + f".{int(at % 1 * 1000):03}Z"
        return source.run_json(self.words("restore", source.archive, "--at", text, "--yes"))["time_ms"] / 1000


@contextlib.contextmanager
def another(count=1, shards=2, vnodes=Cluster.vnodes):
    """Yields an empty cluster beside that of the case."""
    cluster = Cluster()
    try:
        cluster.vnodes = vnodes
        cluster.create(count=count, shards=shards)
        cluster.client().flushall()
        yield cluster
    except BaseException:
        for log in sorted(cluster.dir.glob("*.log")):
            print(f"--- {log.name} of the other cluster", *log.read_text().splitlines()[-10:], sep="\n")
        raise
    finally:
        cluster.stop(*cluster.running)
        cluster.reserved.close()
        shutil.rmtree(cluster.dir)


def judge_restore(load, source, target, at):
    """The last complete point at or before the time must have exactly the writes of its instant."""
    target.client().flushall()
    point_at = target.restore(source, at)
    assert point_at <= at, (point_at, at)
    wait_until(lambda: is_open(target), "the router admits clients")
    load.judge(target.client(), at=point_at)
    return point_at


def is_open(cluster):
    try:
        return cluster.client().ping()
    except redis.BusyLoadingError:
        return False
