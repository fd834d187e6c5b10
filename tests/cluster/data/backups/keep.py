#!/usr/bin/python3 -B
"""`backup --keep` meets a wrong clock, a second run, kill -9 and a stopped cluster. Prometheus sees its metric."""

import functools
import http.server
import json
import os
import signal
import struct
import subprocess
import threading
import time
from pathlib import Path

from tests.cluster.lib import processes, watched
from tests.cluster.lib.processes import library
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Prometheus, get

DAY = 86400


class Backups:
    def __init__(self, cluster):
        self.cluster, self.dir, self.metrics = cluster, cluster.dir / "backups", cluster.dir / "torc.prom"

    def start(self, *more, clock_error_s=0):
        clock = self.cluster.dir / "clock"
        clock.unlink(missing_ok=True)  # An earlier run may still use it.
        clock.write_bytes(struct.pack("q", clock_error_s))
        env = dict(self.cluster.env, LD_PRELOAD=library("wrong_clock"), TORC_TEST_CLOCK=str(clock))
        words = [processes.ADMIN, "backup", self.dir, "--keep", "2", "--yes", "--json",
                 "--nodes", self.cluster.at(1), *more]
        words += [] if "--metrics-file" in more else ["--metrics-file", self.metrics]
        return subprocess.Popen(words, env=env, stdout=subprocess.PIPE)

    def take(self, *more, expect=0, **options):
        process = self.start(*more, **options)
        result = json.load(process.stdout)
        assert process.wait() == expect, result
        return result

    def names(self):
        """Verifies each backup too."""
        names = sorted(name for name in os.listdir(self.dir) if not name.startswith("."))
        for name in names:
            self.cluster.admin("backup", self.dir / name, "--check", nodes=[self.cluster.at(1)], expect=0)
        return names

    def time(self):
        return int(self.metrics.read_text().split()[-1])


class Exporter(http.server.SimpleHTTPRequestHandler):
    """Plays node_exporter: /metrics is the metrics file, or empty without one."""

    def do_GET(self):
        path = Path(self.directory, "torc.prom")
        self.send_response(200)
        self.end_headers()
        self.wfile.write(path.read_bytes() if path.exists() else b"")

    def log_message(self, *words):
        pass


def alerts_follow_the_backups(cluster, backups):
    """Returns the names of the two backups that it makes."""
    exporter = http.server.ThreadingHTTPServer((f"{cluster.net}.251", cluster.port),
                                               functools.partial(Exporter, directory=cluster.dir))
    threading.Thread(target=exporter.serve_forever, daemon=True).start()
    instance = "%s:%d" % exporter.server_address
    prometheus = Prometheus(cluster, {"torc": [cluster.http(1)], "node": [instance]})
    wait_until(lambda: get(prometheus.address, "/-/ready")[0] == 200, "Prometheus is ready")
    prometheus.wait_for(("TorcBackupMissing", "torc"))

    backups.dir.write_text("a file is in the way")
    assert "Not a directory" in backups.take(expect=2)["error"] and backups.time() == 0
    prometheus.wait_for(("TorcBackupMissing", instance))
    backups.dir.unlink()

    first = backups.take(clock_error_s=-2 * DAY)
    prometheus.wait_for(("TorcBackupOld", instance))
    began = int(time.time())
    second = backups.take()
    assert began <= backups.time() <= time.time()
    prometheus.wait_for_end(("TorcBackupOld", instance), ("TorcBackupMissing", instance), ("TorcBackupMissing", "torc"))
    cluster.stop("prometheus")
    assert first["deleted"] == second["deleted"] == [] and backups.names() == [first["name"], second["name"]]
    return backups.names()


def a_killed_run_costs_nothing(cluster, backups, names):
    """A second run is refused while the first one stands still."""
    before, unfinished = backups.time(), backups.dir / ".torc-unfinished/keys.torc"
    cluster.client().mset({f"large{i}": os.urandom(100_000) for i in range(50)})
    cluster.running["backup"] = backups.start("--throttle", "1")
    wait_until(lambda: unfinished.exists() and unfinished.stat().st_size > 0, "the backup copies")
    cluster.running["backup"].send_signal(signal.SIGSTOP)
    assert "is being written by another backup" in backups.take(expect=2)["error"]
    cluster.stop("backup")
    assert unfinished.exists() and backups.names() == names and backups.time() == before


def backups_are_kept(cluster):
    backups = Backups(cluster)
    cluster.create(count=1, shards=2)
    first, second = alerts_follow_the_backups(cluster, backups)
    a_killed_run_costs_nothing(cluster, backups, [first, second])

    third = backups.take(clock_error_s=-9 * DAY)
    assert third["keys"] == 90 and third["deleted"] == [first]
    fourth = backups.take("--metrics-file", cluster.dir / "missing/torc.prom", expect=3)
    assert fourth["deleted"] == [second]
    names = [third["name"], fourth["name"]]
    assert sorted(os.listdir(backups.dir)) == [".torc-lock", *names]

    assert "must end in .prom" in backups.take("--metrics-file", cluster.dir / "1.yaml", expect=2)["error"]
    assert "--check makes no backup" in backups.take("--check", expect=2)["error"]
    before = backups.time()
    cluster.stop(1)
    backups.take(expect=1)
    assert backups.names() == names and backups.time() == before


processes.run(backups_are_kept, kind=watched.Cluster)
