#!/usr/bin/python3 -B
"""The messages of a GET with many shards, and its time when all processes are 5 ms apart."""

import queue
import signal
import socket
import statistics
import subprocess
import threading
import time

from tests.cluster.lib import processes
from tests.cluster.lib.waiting import wait_until

DELAY = 0.005
RELAYS = 100  # The relay of node N has the place RELAYS + N.
KEYS = [f"key{i}" for i in range(40)]


def in_thread(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def take(source, chunks):
    data = True
    while data:
        try:
            data = source.recv(1 << 16)
        except OSError:
            data = b""
        chunks.put((time.monotonic() + DELAY, data))


def give(chunks, sink):
    try:
        while True:
            due, data = chunks.get()
            time.sleep(max(0, due - time.monotonic()))
            if not data:
                return sink.shutdown(socket.SHUT_RDWR)
            sink.sendall(data)
    except OSError:
        return None  # The other direction has ended the connection.


def relay(listener, address):
    """Passes each connection on to the address, and delays the bytes of both directions."""
    while True:
        near = listener.accept()[0]
        try:
            far = socket.create_connection(address)
        except OSError:
            near.close()
            continue
        for source, sink in (near, far), (far, near):
            source.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            chunks = queue.SimpleQueue()
            in_thread(take, source, chunks)
            in_thread(give, chunks, sink)


class Cluster(processes.Cluster):
    def begin(self, shards=3, consensus="paxos", is_far=False, **router_settings):
        self.settings = {"memory": "512MiB", "election_timeout_ms": 2000}
        offset = RELAYS if is_far else 0
        for node in 1, 2, 3:
            self.start(node, node)
            if is_far:
                listener = socket.create_server((f"{self.net}.{offset + node}", self.port))
                in_thread(relay, listener, (f"{self.net}.{node}", self.port))
        self.seeds = [self.at(offset + node) for node in self.storages]
        listed = ",".join(f"{node}={seed}={self.storages[node]}" for node, seed in zip(self.storages, self.seeds))
        self.admin("init", "--cluster", self.id, "--shards", shards, "--consensus", consensus, nodes=[listed], expect=0)
        self.renew_router(**router_settings)

    def renew_router(self, **settings):
        self.stop(*self.running.keys() & {"router"})
        self.router_settings = {"request_timeout_ms": 30000, **settings}
        self.start_router(self.seeds)
        wait_until(self.serves, "the router serves")
        self.redis = self.client()

    def counter(self, name):
        return self.redis.info("torc")[name]

    def read_all(self):
        """Returns the time of each GET."""
        times = []
        for value, key in enumerate(KEYS):
            began = time.monotonic()
            assert self.redis.get(key) == b"%d" % value
            times.append(time.monotonic() - began)
        return times

    def confirms_all(self):
        before = self.counter("reads_confirmed")
        self.read_all()
        return self.counter("reads_confirmed") - before >= len(KEYS)


def many_shards(cluster):
    enough = 50000
    cluster.begin(shards=24)
    wait_until(lambda: len({shard["leader"] for shard in cluster.status()["groups"][1:]}) == 3, "all nodes lead")
    before = cluster.counter("messages_sent")
    words = f"redis-benchmark -h {cluster.net}.200 -p {cluster.port} -t get -c 64 -r 100000 -n {enough} -q"
    subprocess.run(words.split(), check=True, stdout=subprocess.DEVNULL)
    messages = (cluster.counter("messages_sent") - before) / enough
    print(f"24 shards, 64 clients: the router sends {messages:.3f} messages for a GET")
    assert messages <= 0.25


def far(cluster, consensus):
    cluster.begin(consensus=consensus, is_far=True)
    confirmed = statistics.median(cluster.read_all() + cluster.read_all())
    cluster.renew_router(confirm_reads="never")
    by_round = statistics.median(cluster.read_all() + cluster.read_all())
    print(f"{consensus}: a GET takes {confirmed * 1000:.1f} ms, and {by_round * 1000:.1f} ms with a round")
    assert cluster.counter("reads_confirmed") == 0 and confirmed <= 0.65 * by_round


def far_paxos(cluster):
    far(cluster, "paxos")


def far_raft(cluster):
    far(cluster, "raft")


def reads_outlive_a_voter(cluster):
    """The long silence gives confirmations a second, so that a busy machine does not make them late."""
    cluster.begin(shards=1, confirm_reads="always", silence_timeout_ms=30000)
    wait_until(cluster.confirms_all, "all reads are confirmed")
    leader = cluster.leader_of(1)
    for voter in {1, 2, 3} - {leader}:
        cluster.running[voter].send_signal(signal.SIGSTOP)
        wait_until(cluster.confirms_all, "the other voter confirms all reads")
        cluster.running[voter].send_signal(signal.SIGCONT)


processes.run(many_shards, far_paxos, far_raft, reads_outlive_a_voter, kind=Cluster)
