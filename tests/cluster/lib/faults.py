"""Ways to cause faults in the clusters of processes.py."""

import os
import socket
import sys
from concurrent.futures import ThreadPoolExecutor

import redis

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

METRICS_PLACE = 101
CASES_AT_ONCE = 3  # On a busy machine each test gets one share of the CPUs, however many clusters it runs.


def replace_text(path, text):
    path.with_suffix(".new").write_text(text)
    path.with_suffix(".new").rename(path)


def allow_failing_calls(cluster):
    cluster.preload("failing_calls")
    cluster.env["TORC_TEST_FAULT"] = str(cluster.dir / "fault")


def fail_calls(cluster, kind, number, pattern="*"):
    replace_text(cluster.dir / "fault", f"{kind} {number} {pattern}\n")


def heal_calls(cluster):
    (cluster.dir / "fault").unlink()


def metrics_setting(cluster):
    """For one process of the cluster."""
    return {"http.listen": f"{cluster.net}.{METRICS_PLACE}:{cluster.port}"}


def metric(cluster, name):
    wait_until(lambda: cluster.listens(METRICS_PLACE), "the process serves its metrics")
    with socket.create_connection((f"{cluster.net}.{METRICS_PLACE}", cluster.port)) as connection:
        connection.sendall(b"GET /metrics HTTP/1.0\r\n\r\n")
        return next(float(line.split()[1]) for line in connection.makefile() if line.startswith(f"{name} "))


def flip(path, offset):
    with open(path, "r+b") as file:
        os.pwrite(file.fileno(), bytes([os.pread(file.fileno(), 1, offset)[0] ^ 1]), offset)


def write_until_logged(cluster, key, text, size=100000, after=0):
    """Writes new values until the process has logged the text, behind `after` characters. The writes may fail."""
    client = cluster.client()

    def is_logged():
        try:
            client.mset({f"{{fill}}{i}": os.urandom(size) for i in range(8)})
        except redis.RedisError:
            pass
        return text in cluster.log(key)[after:]

    wait_until(is_logged, f"{key} logs {text}")


def run(*cases):
    """Does what processes.run does. The cases mostly wait, so several run at once."""
    if sys.argv[1:]:
        return processes.run(*cases)
    with ThreadPoolExecutor(CASES_AT_ONCE) as pool:
        list(pool.map(processes.run, cases))
