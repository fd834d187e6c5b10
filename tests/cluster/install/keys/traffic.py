#!/usr/bin/python3 -B
"""With keys, the network shows no data; and repairs, backups and restores work as without."""

import contextlib
import socket
import threading

from tests.cluster.lib.keyed import run
from tests.cluster.lib.waiting import wait_until

KEY, VALUE = b"a-telltale-key", b"a-telltale-value"
BEHIND = 10  # A node listens so many places behind its proxy.


def pump(source, sink, captured):
    with contextlib.suppress(OSError):
        while data := source.recv(1 << 16):
            captured += data
            sink.sendall(data)
    with contextlib.suppress(OSError):
        sink.shutdown(socket.SHUT_RDWR)


def forward(listener, target, streams):
    while True:
        near = listener.accept()[0]
        try:
            far = socket.create_connection(target)
        except OSError:
            near.close()
            continue
        for source, sink in (near, far), (far, near):
            sink.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            captured = bytearray()
            streams.append(captured)
            threading.Thread(target=pump, args=(source, sink, captured), daemon=True).start()


def capture(cluster, with_keys):
    """Returns each direction of each connection to a node, while one key is written and read."""
    streams: list[bytearray] = []
    if with_keys:
        cluster.make_keys()
        cluster.give_keys()
    for node in 1, 2, 3:
        listener = socket.create_server((f"{cluster.net}.{node}", cluster.port))
        target = f"{cluster.net}.{node + BEHIND}", cluster.port
        threading.Thread(target=forward, args=(listener, target, streams), daemon=True).start()
        cluster.start(node, node + BEHIND)
    listed = [f"{node}={cluster.at(node)}={storage}" for node, storage in cluster.storages.items()]
    cluster.admin("init", "--cluster", cluster.id, "--shards", 1, nodes=listed, expect=0)
    if with_keys:
        cluster.admin("cluster", "adopt", cluster.keys, nodes=[cluster.at(1)], expect=0)
    cluster.start_router([cluster.at(1)])
    wait_until(cluster.serves, "the cluster serves")
    assert cluster.client().set(KEY, VALUE) and cluster.client().get(KEY) == VALUE
    return streams


def a_capture_shows_data_without_keys(cluster):
    streams = capture(cluster, with_keys=False)
    # The router's request, and the entry on its way to a follower.
    assert sum(KEY in stream and VALUE in stream for stream in streams) >= 2


def a_capture_shows_nothing_with_keys(cluster):
    streams = capture(cluster, with_keys=True)
    assert sum(b"\x07MESSAGE" in stream for stream in streams) >= 4
    for telltale in KEY, VALUE, bytes.fromhex(cluster.id):
        assert not any(telltale in stream for stream in streams)


def a_damaged_node_is_rebuilt(cluster):
    cluster.settings["replace_after"] = "1s"
    cluster.create_keyed(shards=1)
    cluster.client().set(KEY, VALUE)
    wait_until((cluster.dir / "data1/peers").exists, "node 1 has noted its peers")
    wait_until((cluster.dir / "data1/access").exists, "node 1 has the access record")
    cluster.stop(1, 2)  # Without a majority, the damaged node has to wait.
    (cluster.dir / "data1/state/CURRENT").unlink()
    cluster.start(1, 1)
    with cluster.using(cluster.keys / "admin.key"):
        wait_until(lambda: "state/CURRENT is missing" in cluster.admin("status")[1], "it admits an access key")
        cluster.start(2, 2)
        cluster.wait_logged(1, "event=rebuild_begins")
        wait_until(cluster.is_healthy, "node 1 is rebuilt")


def a_backup_is_restored(cluster):
    cluster.create_keyed(count=1, shards=1)
    cluster.client().set(KEY, VALUE)
    with cluster.using(cluster.keys / "admin.key"):
        cluster.admin("backup", cluster.dir / "backup", expect=0)
        cluster.client().flushall()
        cluster.admin("restore", cluster.dir / "backup", "--yes", expect=0)
    wait_until(cluster.serves, "the cluster is open again")
    assert cluster.client().get(KEY) == VALUE


run(a_capture_shows_data_without_keys, a_capture_shows_nothing_with_keys, a_damaged_node_is_rebuilt,
    a_backup_is_restored)
