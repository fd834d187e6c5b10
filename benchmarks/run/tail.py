"""./dev bench --tail: the slowest synced SETs of torc, etcd and Kvrocks at one fixed rate, and torc's causes.

A SET's time counts from when it was due, so a server that pauses cannot hide the SETs that it has put off.
"""

import argparse
import collections
import functools
import json
import os
import socket
from typing import Any, BinaryIO, NamedTuple, Optional

import outputs
from cold import install_kvrocks
from filled import KEY_SIZE, Found, bar_table, judged, say
from processes import Failure, Process, run, wait_until
from servers import LOAD, Etcd, Kvrocks, Torc

# At the fixed rate most clients are idle. The others take the SETs that become due while a server pauses.
CLIENTS, FLAT_OUT_CLIENTS = 256, 64
ETCD_PORT_OFFSET = 20
SLOWLOG_ENTRIES = 65536
SLOW_TIMES_P50 = 2  # SLOWLOG keeps the SETs that take so many times the median of the warm-up.
WARM_UP_SECONDS = 2
P999_TIMES_P50_MOST = 5
FLAT_OUT = "torc, flat out"


class Slow(NamedTuple):
    """An entry of SLOWLOG GET WITHCAUSES."""

    us: int
    shard: int
    node: int
    causes: dict[str, int]


def read_reply(stream: BinaryIO) -> Any:
    line = stream.readline().rstrip()
    kind, rest = line[:1], line[1:]
    if kind == b"*":
        return [read_reply(stream) for _ in range(int(rest))]
    if kind == b"$":
        return stream.read(int(rest) + 2)[:-2]
    if kind not in (b"+", b":"):
        raise Failure(f"the server answered {line.decode(errors='replace') or 'nothing'}")
    return int(rest) if kind == b":" else rest


def ask(port: int, command: str) -> Any:
    with socket.create_connection(("127.0.0.1", port), 60) as connection, connection.makefile("rb") as replies:
        connection.sendall(command.encode() + b"\r\n")
        return read_reply(replies)


def slow_commands(port: int) -> list[Slow]:
    return [
        Slow(us, shard, node, {name.decode(): part for name, part in zip(causes[::2], causes[1::2])})
        for _, _, us, _, _, _, shard, node, causes in ask(port, "SLOWLOG GET -1 WITHCAUSES")
    ]


def shares(slow: list[Slow]) -> dict[str, float]:
    """Returns each cause's share of the time of these commands, the largest first."""
    sums: collections.Counter[str] = collections.Counter()
    for one in slow:
        sums.update(one.causes)
    return {cause: us / sums.total() for cause, us in sums.most_common()}


def explain(slow: list[Slow], operations: int) -> Found:
    """Sums up the causes of the slowest hundredth and thousandth of all operations, if SLOWLOG has so many."""
    ranked = sorted(slow, key=lambda one: -one.us)
    counts = {"slowest 1 %": operations // 100, "slowest 0.1 %": operations // 1000, "slowest": 1}
    return {name: shares(ranked[:count]) for name, count in counts.items() if 0 < count <= len(ranked)}


def causes_table(found: dict[str, Found]) -> str:
    lines = ["| run | SETs | where their time in torc went |", "|---|---|---|"]
    for name, one in found.items():
        for part, causes in one.get("causes", {}).items():
            listed = ", ".join(f"{cause} {share:.0%}" for cause, share in causes.items() if share >= 0.005)
            lines.append(f"| {name} | {part} | {listed} |")
    return "\n".join(lines)


def times_table(found: dict[str, Found]) -> str:
    lines = ["| run | SETs per second | p50 ms | p99 ms | p99.9 ms | worst ms |", "|---|---|---|---|---|---|"]
    for name, one in found.items():
        times = " | ".join(f"{one[key] / 1000:.1f}" for key in ("p50_us", "p99_us", "p999_us", "max_us"))
        lines.append(f"| {name} | {one['ops_s']:,.0f} | {times} |")
    return "\n".join(lines)


def bars(found: dict[str, Found]) -> list[Found]:
    def beside(peer: str) -> Optional[float]:
        return float(found["torc"]["p999_us"] / found[peer]["p999_us"]) if peer in found else None

    return judged([
        *((f"{name}: p99.9 / p50", "<=", P999_TIMES_P50_MOST, found[name]["p999_us"] / found[name]["p50_us"])
          for name in ("torc", FLAT_OUT)),
        *((f"p99.9, torc / {peer}", "<=", 1, beside(peer)) for peer in ("etcd", "Kvrocks")),
    ])


class Tail:
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        self.options, self.folder = options, folder
        self.paced = ["--rate", str(options.rate), "--clients", str(CLIENTS)]
        self.found: dict[str, Found] = {}

    def load(self, backend: str, port: int, clients: list[str], seconds: int) -> Found:
        command = [LOAD, "--backend", backend, "--ports", str(port), "--op", "set", "--seconds", str(seconds)]
        command += ["--keys", str(self.options.keys), "--value", str(self.options.value), "--seed", str(seconds)]
        result: Found = json.loads(run(command + clients, seconds + 120))
        if result["errors"] > 0:
            raise Failure(f"{result['errors']} SETs failed on port {port}; --keep keeps the servers' logs")
        return result

    def measure(self, name: str, backend: str, port: int) -> None:
        say(f"{name}: {self.options.seconds} s")
        self.load(backend, port, self.paced, WARM_UP_SECONDS)
        self.found[name] = self.load(backend, port, self.paced, self.options.seconds)

    def run_torc(self, name: str, clients: list[str]) -> None:
        say(f"{name}: {self.options.seconds} s")
        torc = Torc(f"{self.folder}/torc-{len(self.found)}", self.options.port)
        try:
            torc.start()
            slow_us = int(SLOW_TIMES_P50 * self.load("resp", torc.port, clients, WARM_UP_SECONDS)["p50_us"])
            ask(torc.port, f"CONFIG SET slowlog-max-len {SLOWLOG_ENTRIES} slowlog-log-slower-than {slow_us}")
            ask(torc.port, "SLOWLOG RESET")
            found = self.found[name] = self.load("resp", torc.port, clients, self.options.seconds)
            found["causes"] = explain(slow_commands(torc.port), found["operations"])
        finally:
            torc.stop()

    def run_etcd(self) -> None:
        etcd = Etcd(f"{self.folder}/etcd", self.options.port + ETCD_PORT_OFFSET, self.options.go_client)
        try:
            etcd.start()
            self.measure("etcd", "etcd", etcd.leader() or etcd.port)
        finally:
            etcd.stop()

    def run_kvrocks(self, program: str) -> None:
        """One server without replicas. It syncs its write-ahead log before it answers."""
        kvrocks = Kvrocks(program, f"{self.folder}/kvrocks", self.options.port + Kvrocks.PORT_OFFSET)
        os.makedirs(kvrocks.folder)
        command = [program, "--bind", "127.0.0.1", "--port", str(kvrocks.port), "--dir", kvrocks.folder]
        kvrocks.server = Process(command + ["--rocksdb.write_options.sync", "yes"], f"{kvrocks.folder}/log")
        try:
            wait_until(kvrocks.listens, "Kvrocks answers")
            if ask(kvrocks.port, "CONFIG GET rocksdb.write_options.sync")[1:] != [b"yes"]:
                raise Failure(f"{program} does not sync its writes, although it was told to")
            self.measure("Kvrocks", "resp", kvrocks.port)
        finally:
            kvrocks.stop()


def run_tail(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written. All data stays until the end, since deleting it would load the disk."""
    program = install_kvrocks(options.dir)
    tail = Tail(options, folder)
    say(f"{options.rate:,} SETs per second of {KEY_SIZE} + {options.value} bytes, each run on empty servers")
    steps = [lambda: tail.run_torc("torc", tail.paced), tail.run_etcd]
    if program is not None:
        steps.append(functools.partial(tail.run_kvrocks, program))
    steps.append(lambda: tail.run_torc(FLAT_OUT, ["--clients", str(FLAT_OUT_CLIENTS)]))
    for step in steps:
        os.sync()
        step()
    listed = bars(tail.found)
    say("\n\n".join([times_table(tail.found), causes_table(tail.found), bar_table(listed)]))
    settings = {"keys": options.keys, "value": options.value, "seconds": options.seconds, "rate": options.rate}
    report = {"machine": machine, "settings": settings, "figures": tail.found, "bars": listed}
    return outputs.write({options.json: json.dumps(report, indent=1)})
