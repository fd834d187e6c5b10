#!/usr/bin/python3
"""No command on a huge collection, and neither its move nor its deletion, stalls other keys."""

import argparse
import contextlib
import json
import multiprocessing
import os
import sys
import time
from pathlib import Path

from tests.cluster.lib.processes import run
from tests.cluster.lib.talk import Client, add_router, address
from tests.cluster.lib.waiting import wait_until

parser = argparse.ArgumentParser(description=__doc__)
parser.add_argument("--elements", type=int, default=10_000_000, help="a multiple of 1,000")
parser.add_argument("--worst-ms", type=int, default=500, help="the latency from which the test fails")
options, sys.argv[1:] = parser.parse_known_args()
COUNT, STEP, MIB = options.elements, 1000, 1 << 20
PART = 5 * STEP


class Probe:
    """A process that reads and writes other keys, in all shards. The worst latency of PING is the router's own."""

    def __init__(self, at, folder):
        self.worst, self.rounds = multiprocessing.Array("d", 3), multiprocessing.Array("q", 3)
        self.only_reads = multiprocessing.Event()
        self.processes = [multiprocessing.Process(target=self.ask, args=(at, i), daemon=True) for i in range(2)]
        self.processes.append(multiprocessing.Process(target=self.sync, args=(folder / "probe", 2), daemon=True))
        for process in self.processes:
            process.start()

    def ask(self, at, index):
        client, keys = Client(at), [f"other{i}" for i in range(15)] + ["{huge}other"]
        while True:
            writes = [] if self.only_reads.is_set() else [["SET", key, "OK"] for key in keys]
            for commands in [[["PING"]]] if index else [writes, [["GET", key] for key in keys]]:
                began = time.monotonic()
                replies = client.all(*commands)
                assert set(replies) <= {"OK", "PONG"}, replies
                self.note(index, began)
            self.rounds[index] += 1
            time.sleep(0.005)

    def sync(self, path, index):
        descriptor = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_DSYNC)
        while True:
            began = time.monotonic()
            os.pwrite(descriptor, b"x", 0)
            self.note(index, began)
            self.rounds[index] += 1
            time.sleep(0.02)

    def note(self, index, began):
        with self.worst.get_lock():
            self.worst[index] = max(self.worst[index], (time.monotonic() - began) * 1000)

    def take(self):
        """Returns the worst milliseconds of keys, of PING and of the disk's sync since the last call."""
        before = self.rounds[:]
        wait_until(lambda: all(self.rounds[i] > before[i] for i in range(3)), "other keys are served")
        with self.worst.get_lock():
            worst, self.worst[:] = self.worst[:], [0, 0, 0]
        return worst


class Bench:
    def __init__(self, cluster):
        cluster.router_settings = {"memory": "3GiB", "slowlog-log-slower-than": options.worst_ms * 1000 // 2}
        cluster.create()
        self.cluster, self.client, self.probe = cluster, Client(address(cluster)), Probe(address(cluster), cluster.dir)
        self.client.socket.settimeout(600)
        self.stalls = []

    def __enter__(self):
        return self

    def __exit__(self, kind, *_):
        for process in self.probe.processes:
            process.kill()
        assert kind or not self.stalls, self.stalls

    @contextlib.contextmanager
    def measured(self, name, only_reads=False):
        """A virtual disk may stall long after the load. A command that only reads is not to blame for that."""
        router = Path(f"/proc/{self.cluster.running['router'].pid}")
        (router / "clear_refs").write_text("5")  # Resets the peak of its memory.
        self.probe.take()
        began = time.monotonic()
        yield
        seconds, (keys, ping, sync) = time.monotonic() - began, self.probe.take()
        peak = int((router / "status").read_text().split("VmHWM:")[1].split()[0]) // 1024
        print(f"{name[:44]:44} {seconds:5.1f} s; worst GET or SET {keys:4.0f} ms, PING {ping:4.0f} ms; "
              f"sync {sync:4.0f} ms; router {peak:4} MiB", flush=True)
        if keys - only_reads * sync >= options.worst_ms:
            self.stalls.append(name)
            for entry in self.client("SLOWLOG", "GET", 20, "WITHCAUSES"):
                print(f"    {entry[3][:2]!r:.40} {entry[2]} us, shard {entry[6]}, node {entry[7]}: {entry[8]}")

    def load(self, words_of):
        """`words_of` makes an inline command for a range of numbers."""
        firsts = range(0, COUNT, STEP)
        for at in range(0, len(firsts), 20):
            lines = [words_of(range(first, first + STEP)) + "\r\n" for first in firsts[at:at + 20]]
            self.client.socket.sendall("".join(lines).encode())
            replies = [self.client.read() for _ in lines]
            assert all(isinstance(reply, int) for reply in replies), replies

    def expect(self, command, expected, only_reads=False):
        words = command.split() if isinstance(command, str) else command
        with self.measured(" ".join(map(str, words)), only_reads):
            reply = self.client(*words)
            assert reply == expected, reply

    def expect_array(self, command, count, in_multi=False):
        """Only counts the lines of the elements, since Python would parse them for a long time."""
        with self.measured(in_multi * "MULTI: " + command, only_reads=True):
            assert not in_multi or self.client.all(["MULTI"], command.split()) == ["OK", "QUEUED"]
            self.client.send(["EXEC"] if in_multi else command.split())
            for size in in_multi * [1] + [count]:
                line = self.client.file.readline()
                assert line == b"*%d\r\n" % size, line
            left = 2 * count
            while left > 0 and (piece := self.client.file.read1(MIB)):
                left -= piece.count(b"\n")
            assert left == 0

    def dump(self):
        with self.measured("DUMP huge", only_reads=True):
            assert len(self.client("DUMP", "huge")) > 2 * COUNT

    def move(self):
        def group():
            return json.loads(self.cluster.admin("key", "huge", "--json", expect=0)[1])["group"]
        before = group()
        with self.measured("the move of its vnode"):
            self.cluster.admin("rebalance", "--yes", "--weight", f"{before}=0", expect=0)
            wait_until(self.logs_rest, "the old shard has dropped the pages", 600)
        assert group() != before

    def logs_rest(self):
        """Measures writes for a while, and then looks whether the leaders still write by themselves."""
        time.sleep(1.5)
        self.probe.only_reads.set()
        time.sleep(0.1)
        before = self.cluster.chosen()
        time.sleep(0.3)
        rests = self.cluster.chosen() == before
        self.probe.only_reads.clear()
        return rests

    def delete(self):
        with self.measured("DEL huge, and its garbage"):
            assert self.client("DEL", "huge") == 1
            wait_until(self.logs_rest, "the garbage is freed", 600)


def numbers(command):
    return lambda some: f"{command} " + " ".join(map(str, some))


def a_list(cluster):
    with Bench(cluster) as bench:
        bench.load(numbers("RPUSH huge"))
        bench.expect_array("LRANGE huge 0 -1", COUNT)
        bench.expect_array("LRANGE huge 0 -1", COUNT, in_multi=True)
        bench.expect_array("SORT huge DESC", COUNT)
        bench.expect(["EVAL", "return redis.call('LPOS', 'huge', ARGV[1])", 0, COUNT - 1], COUNT - 1, only_reads=True)
        bench.expect("LREM huge 0 7", 1)
        bench.dump()
        bench.expect("RENAME huge renamed", "OK")
        bench.expect("SORT renamed BY nosort DESC STORE huge", COUNT - 1)
        bench.move()
        bench.expect("LPOS huge 0", COUNT - 2, only_reads=True)
        bench.delete()


def a_set(cluster):
    with Bench(cluster) as bench:
        # Each SADD into the huge set would change a thousand pages, so small sets are united.
        bench.load(lambda some: numbers(f"SADD part{some[0] // PART}")(some))
        with bench.measured("SUNIONSTORE of small sets"):
            assert bench.client("SUNIONSTORE", "huge", *(f"part{i}" for i in range(-(-COUNT // PART)))) == COUNT
        bench.expect_array("SMEMBERS huge", COUNT)
        bench.expect_array(f"SRANDMEMBER huge {COUNT // 2}", COUNT // 2)
        bench.expect("SUNIONSTORE united huge none", COUNT)
        bench.delete()


def past_the_limit(cluster):
    cluster.create()
    loader, client = Client(address(cluster)), Client(add_router(cluster, 202, {"transaction_size_max": "16MiB"}))
    for _ in range(20):
        loader("RPUSH", "huge", *1000 * ["x" * 1000])
    for command in ["LRANGE huge 0 -1", "RENAME huge new", "SORT huge ALPHA STORE new", "DUMP huge"]:
        reply = client(*command.split())
        assert "transaction_size_max" in reply and str(16 * MIB) in reply, reply
    assert client.all(["LLEN", "huge"], ["EXISTS", "new"]) == [20000, 0]


run(a_list, a_set, past_the_limit)
