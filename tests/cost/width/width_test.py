#!/usr/bin/python3
"""width_test.py PROGRAM [--renew] -- fails if a figure has left figures.txt, or writes that file (README.md)."""

import itertools
import os
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, "benchmarks/run")

import width_data  # noqa: E402
from width_client import Clients  # noqa: E402
from width_shapes import SHAPES, events_set, operation_of  # noqa: E402

PATH = "tests/cost/width/figures.txt"
RENEW = "bazel run //tests/cost/width:width_test -- --renew"
WARM_UPS, SAMPLES = 2, 3
TAIL_SECONDS = 0.002  # Messages that follow the last reply count too.
# A change of one shape moves the heartbeats and versions of later ones. So a figure may differ by this share of
# itself, and by a little more.
SHARE, SLACK = 0.1, {"requests": 0, "bytes": 600}


class Cluster:
    def __init__(self, program):
        self.process = subprocess.Popen([program], stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        self.connections = itertools.count()

    def order(self, word, client=0, number=0, data=b""):
        self.process.stdin.write(f"{word} {client} {number}\n".encode() + data)
        self.process.stdin.flush()

    def counts(self):
        self.order("count")
        return [int(word) for word in self.process.stdout.readline().split()]


class Connection:
    """Stands in for a socket."""

    def __init__(self, cluster):
        self.cluster, self.number = cluster, next(cluster.connections)

    def sendall(self, data):
        self.cluster.order("send", self.number, len(data), data)

    def recv(self, _):
        self.cluster.order("receive", self.number)
        output = self.cluster.process.stdout
        return output.read(int(output.readline()))

    def close(self):
        pass


class VirtualClients(Clients):
    def __init__(self, cluster):
        super().__init__(port=0)
        self.cluster = cluster

    def dial(self):
        return Connection(self.cluster)

    def pause(self, seconds):
        self.cluster.order("pause", number=round(seconds * 1e6))


def count(cluster, shape, loaded):
    """Returns the medians of the requests and the bytes."""
    clients, samples = VirtualClients(cluster), []
    control = clients.open()
    width_data.load(control, shape.data(), loaded)
    if shape.events:
        events_set(clients, shape.events)
    width_data.rng.seed(shape.name)
    operation = operation_of(shape, clients)
    for number in range(WARM_UPS + SAMPLES):
        control.load(shape.before(number) if shape.before else [])
        clients.pause(TAIL_SECONDS)
        before = cluster.counts()
        operation(number)
        clients.pause(TAIL_SECONDS)
        samples.append([now - then for now, then in zip(cluster.counts(), before)])
    if shape.events:
        events_set(clients, "")
    return [statistics.median(column) for column in zip(*samples[WARM_UPS:])]


def differences(measured):
    rows = (line.split() for line in Path(PATH).read_text().splitlines()[1:])
    stored = {name: [int(word) for word in words] for name, *words in rows}
    for name in stored.keys() ^ measured.keys():
        yield f"{name} is only in {PATH if name in stored else 'the shapes'}"
    for name in stored.keys() & measured.keys():
        for (figure, slack), old, new in zip(SLACK.items(), stored[name], measured[name]):
            if abs(new - old) > SHARE * old + slack:
                yield f"{name} takes {new:,} {figure} instead of {old:,}"


def main(program, option=""):
    cluster, loaded = Cluster(program), set()
    measured = {shape.name: count(cluster, shape, loaded) for shape in SHAPES}
    cluster.process.stdin.close()
    assert cluster.process.wait() == 0
    rows = [("shape", *SLACK), *((name, *figures) for name, figures in measured.items())]
    table = "".join(f"{name:28}{requests:>9}{size:>10}\n" for name, requests, size in rows)
    print(table)
    problems = sorted(differences(measured))
    print("\n".join(problems))
    if option == "--renew":
        Path(os.environ["BUILD_WORKSPACE_DIRECTORY"], PATH).write_text(table)
    elif problems:
        sys.exit(f"FAILED if these changes are meant, run {RENEW} and commit {PATH}")


if __name__ == "__main__":
    main(*sys.argv[1:])
