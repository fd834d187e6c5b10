#!/usr/bin/python3 -B
"""One program takes cut after cut, while nodes die and come back."""

import json
import subprocess
import time

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until


def await_cuts(series, first_us, count):
    """Waits for so many cuts whose tries began after that time of the series."""
    for line in series.stdout:
        one = json.loads(line)
        count -= one["outcome"] == "taken" and one["at_us"] > first_us
        if count == 0:
            return
    raise AssertionError("the series has ended without these cuts")


def outlasts_restarts(cluster):
    cluster.create()
    words = ["benchmarks/cuts/series", "--seconds", "200", "--nodes", ",".join(cluster.addresses())]
    began = time.monotonic()
    series = cluster.running["series"] = subprocess.Popen(words, stdout=subprocess.PIPE)
    await_cuts(series, 0, 5)  # A node keeps only four views.
    for node in (1, 2):  # Without node 2, each cut needs the restarted node 1.
        cluster.stop(node)
        await_cuts(series, (time.monotonic() - began) * 1e6, 2)
        cluster.start(node, node)
        wait_until(cluster.is_healthy, "the node is back")
    assert cluster.serves()


if __name__ == "__main__":
    processes.run(outlasts_restarts)
