#!/usr/bin/python3 -B
"""Neither the reader of the log nor SIGHUP stops a node or a router."""

import itertools
import os
import signal

from tests.cluster.lib.processes import run
from tests.cluster.lib.waiting import wait_until


def stalled_reader_stops_nothing(cluster):
    reader, writer = os.pipe()
    cluster.create(stderr=writer)
    # A descriptor of its own, since O_NONBLOCK would also hold for the servers' copies.
    with open(os.open(f"/proc/self/fd/{writer}", os.O_WRONLY | os.O_NONBLOCK), "wb", buffering=0) as filler:
        while filler.write(b"\n"):
            pass
    for key in (1, 2, "router"):
        cluster.running[key].send_signal(signal.SIGHUP)  # Makes each of them log.
    cluster.stop(3)
    wait_until(cluster.serves, "two nodes serve")
    assert cluster.stop("router", number=signal.SIGTERM) == [0]

    os.close(writer)
    with open(reader) as log:
        # A node that exits does not wait for a log that has long been stalled. So the log recovers first.
        kept = itertools.islice((line for line in log if "event=signal_ignored" in line), 2)
        assert len(list(kept)) == 2
        for node in (1, 2):
            cluster.running[node].terminate()
        text = log.read()
    assert text.count("event=stopped node=") == 2, text.strip()


def sighup_is_logged(cluster):
    cluster.create(count=1, shards=1)
    for key in (1, "router"):
        cluster.running[key].send_signal(signal.SIGHUP)
        wait_until(lambda: "event=signal_ignored" in cluster.log(key), f"{key} logs the signal", 10)
    assert cluster.serves()

    cluster.stop(1)
    (cluster.dir / "data1/damaged").write_text("a test says so\n")
    cluster.start(1, 1)
    wait_until(lambda: "state=refused" in cluster.log(1), "the node refuses")
    cluster.running[1].send_signal(signal.SIGHUP)
    wait_until(lambda: cluster.log(1).count("event=signal_ignored") == 2, "the refusing node logs the signal", 10)
    assert cluster.stop(1, number=signal.SIGTERM) == [0]


signal.signal(signal.SIGHUP, signal.SIG_DFL)  # The servers must not inherit the setting of nohup.
run(stalled_reader_stops_nothing, sighup_is_logged)
