#!/usr/bin/python3
"""Under a load on a constant amount of live data, backlog, disk, memory and CPU time per command level off.

A run is a number of pipelines, and not a time. So a busy machine changes how long it takes, but not what it must show.
"""

import argparse
import itertools
import selectors
import statistics
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from tests.cluster.lib import processes
from tests.cluster.lib.talk import Client, address
from tests.cluster.lib.waiting import wait_until
from tests.cluster.lib.watched import Cluster, scrape
from workloads import CLIENTS, ROUND, WORKLOADS

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--times", type=int, default=1, help="run so many times as long, and from 10 on with less slack")
parser.add_argument("--nodes", type=int, default=1)
parser.add_argument("--planted", type=Path, help="a torc-shard with bugs, of which each named workload must show one")
options, sys.argv[1:] = parser.parse_known_args()

MIB, SAMPLES = 1 << 20, 40
END = b"$3\r\nend\r\n"
# The last quarter of a run may have so many times what a quarter of the first half has, and so much more.
# In a short run caches still fill, and RocksDB has compacted only a few times.
GROWTH = {"disk": (1.3, 32 * MIB), "memory": (1.2, 32 * MIB), "cpu": (1.6, 0)} if options.times >= 10 else \
    {"disk": (2, 64 * MIB), "memory": (1.5, 64 * MIB), "cpu": (4, 0)}
ROWS_MAX = {"attempts": 1000, "stages": 100}
DISK_AT_REST_MAX = 16 * MIB


def encode(commands):
    return "".join(f"*{len(words)}\r\n" + "".join(f"${len(str(word))}\r\n{word}\r\n" for word in words)
                   for words in commands).encode()


class Load:
    """Clients that pipeline, and workers that wait. The client that ends a 40th of the run takes a sample."""

    def __init__(self, cluster, workload):
        self.cluster, self.workload = cluster, workload
        self.rounds = workload.rounds * options.times
        self.begun, self.ended, self.samples = itertools.count(), 0, []
        self.lock, self.is_over = threading.Lock(), False

    def run(self):
        with ThreadPoolExecutor(CLIENTS + 1) as pool:
            workers = pool.submit(self.work)
            try:
                list(pool.map(self.pipeline, range(CLIENTS)))
            finally:
                self.is_over = True
            workers.result()
        return self.samples

    def pipeline(self, index):
        connection = Client(address(self.cluster)).socket
        commands = encode([*self.workload.pipeline(index), ["ECHO", "end"]])
        while (number := next(self.begun)) < self.rounds and not self.is_over:
            connection.sendall(commands.replace(ROUND.encode(), b"%0*d" % (len(ROUND), number)))
            replies = b"\n"
            while not replies.endswith(END):
                part = connection.recv(MIB)
                assert part, "the router has closed the connection"
                replies += part
            errors = [line for line in replies.split() if line[:1] == b"-" and line[1:].isupper()]
            assert not errors, replies[replies.index(errors[0]):][:200]
            with self.lock:
                self.ended += 1
                if self.ended % (self.rounds // SAMPLES) == 0:
                    self.samples.append(sample(self.cluster))

    def work(self):
        with selectors.DefaultSelector() as selector:
            for command in self.workload.workers:
                worker = Client(address(self.cluster))
                worker.send(command)
                selector.register(worker.socket, selectors.EVENT_READ, (worker, command))
            while self.workload.workers and not self.is_over:
                for key, _ in selector.select(0.1):
                    worker, command = key.data
                    job = worker.read()
                    assert isinstance(job, list), job
                    worker.send(command)


def sample(cluster):
    """Returns the figures of the node that has the most, and the CPU time of all processes."""
    nodes = [scrape(cluster.http(node)) for node in cluster.places]
    everybody = [*nodes, scrape(cluster.http("router"))]
    figures = {kind: max(node[f'torc_state_rows{{kind="{kind}"}}'] for node in nodes)
               for kind in ("keys", "pages", "expiries", "records", "attempts", "stages")}
    return {**figures,
            "disk": max(node["torc_state_bytes"] + node["torc_log_bytes"] for node in nodes),
            "state": max(node["torc_state_bytes"] for node in nodes),
            "lag": max(node[f"torc_{kind}_lag_seconds"] for node in nodes for kind in ("expiry", "garbage")),
            "slowed": sum(node["torc_writes_slowed_total"] for node in nodes),
            "memory": max(process["torc_process_resident_memory_bytes"] for process in everybody),
            "cpu": sum(process["torc_process_cpu_seconds_total"] for process in everybody)}


def quarters_of(samples):
    """Returns the median of each figure in each quarter. For "cpu" that is the time since the sample before."""
    steps = [{**after, "cpu": after["cpu"] - before["cpu"]} for before, after in zip(samples, samples[1:])]
    parts = [steps[len(steps) * i // 4:len(steps) * (i + 1) // 4] for i in range(4)]
    return {name: [statistics.median(step[name] for step in part) for part in parts] for name in samples[0]}


def faults_of(workload, quarters):
    faults = [f"{quarters[kind][3]:.0f} rows of {kind}, and not at most {most}"
              for kind, most in {**ROWS_MAX, **workload.rows_max}.items() if quarters[kind][3] > most]
    return faults + [f"{name} has grown from {quarters[name][1]:.6g} to {quarters[name][3]:.6g}"
                     for name, (factor, slack) in GROWTH.items()
                     if quarters[name][3] > factor * max(quarters[name][:2]) + slack]


def levels_off(cluster, name):
    # Small caches and buffers are full soon. A long timeout keeps a busy machine from failing commands.
    cluster.settings.update({"memory": "512MiB", "state.write_buffer_size": "8MiB", "records_bytes_max": "64MiB"})
    cluster.router_settings.update({"memory": "1GiB", "request_timeout_ms": 10000})
    cluster.create(options.nodes, shards=2)
    Client(address(cluster))("FLUSHALL")
    quarters = quarters_of(Load(cluster, WORKLOADS[name]).run())
    for figure, values in quarters.items():
        print(f"{name:>14} {figure:>9}", *(f"{value:12.6g}" for value in values), flush=True)
    faults = faults_of(WORKLOADS[name], quarters)
    if options.planted:
        assert any("rows of" in fault for fault in faults), "the planted bug was not noticed"
        print("noticed:", faults)
        return
    assert not faults, faults
    assert Client(address(cluster))("FLUSHALL") == "OK"
    wait_until(lambda: not any(map(sample(cluster).get, ("keys", "pages", "expiries", "stages", "lag"))),
               "FLUSHALL leaves no row behind")
    if options.times >= 10:
        wait_until(lambda: sample(cluster)["state"] <= DISK_AT_REST_MAX, "the disk space is freed", 120)


def case_of(name):
    def case(cluster):
        levels_off(cluster, name)
    case.__name__ = name
    return case


if options.planted:
    processes.SHARD = options.planted.resolve()
processes.run(*map(case_of, WORKLOADS), kind=Cluster)
