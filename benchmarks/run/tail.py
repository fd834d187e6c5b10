"""./dev bench --tail: the slowest synced SETs of torc, etcd and Kvrocks at one fixed rate, and torc's causes.

A SET's time counts from when it was due, so a server that pauses cannot hide the SETs that it has put off.
During each turn a bare writer syncs a file of its own, which shows the pauses that the disk gives to any program.
"""

import argparse
import collections
import functools
import json
import math
import os
import socket
import statistics
import time
from concurrent.futures import ThreadPoolExecutor
from typing import Any, BinaryIO, NamedTuple, Optional

import outputs
from capacity import table
from cold import install_kvrocks
from filled import KEY_SIZE, Found, bar_table, judged, say
from processes import Failure, run
from servers import LOAD, Etcd, Kvrocks, Torc

# At the fixed rate most clients are idle. The others take the SETs that become due while a server pauses.
CLIENTS, FLAT_OUT_CLIENTS = 256, 64
ETCD_PORT_OFFSET = 20
SLOWLOG_ENTRIES = 65536
SLOW_TIMES_P50 = 2  # SLOWLOG keeps the SETs that take so many times the median of the warm-up.
WARM_UP_SECONDS = 2
BARE_RATE, BARE_BLOCK_SIZE, BARE_BLOCKS = 200, 4096, 256
QUANTILES = {"p50_us": 500, "p99_us": 990, "p999_us": 999, "max_us": 1000}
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
        for part, causes in one.items():
            listed = ", ".join(f"{cause} {share:.0%}" for cause, share in causes.items() if share >= 0.005)
            lines.append(f"| {name} | {part} | {listed} |")
    return "\n".join(lines)


def write_bare(path: str, seconds: int) -> Found:
    """Overwrites blocks at a fixed rate, and syncs them, as a log does. One sync serves all writes that are due."""
    block, times_us = os.urandom(BARE_BLOCK_SIZE), list[float]()
    with open(path, "wb", buffering=0) as file:
        for _ in range(BARE_BLOCKS):  # After one large write, the kernel might write the file back in large pieces.
            file.write(block)
        os.fsync(file)
        began = time.monotonic()
        while (done := len(times_us)) < seconds * BARE_RATE:
            time.sleep(max(0, began + done / BARE_RATE - time.monotonic()))
            last_due = max(done, int((time.monotonic() - began) * BARE_RATE))
            os.pwrite(file.fileno(), block, done % BARE_BLOCKS * BARE_BLOCK_SIZE)
            os.fdatasync(file)
            synced = time.monotonic() - began
            times_us += [(synced - number / BARE_RATE) * 1e6 for number in range(done, last_due + 1)]
    times_us.sort()
    return {"ops_s": BARE_RATE,
            **{key: times_us[math.ceil(len(times_us) * permille / 1000) - 1] for key, permille in QUANTILES.items()}}


def times_row(name: str, turns: list[Found]) -> list[str]:
    row = [name, f"{statistics.median(one['ops_s'] for one in turns):,.0f}"]
    for key in QUANTILES:
        ms = [one[key] / 1000 for one in turns]
        row.append(f"{statistics.median(ms):.1f}" + (f" ({min(ms):.1f}-{max(ms):.1f})" if len(ms) > 1 else ""))
    return row


def times_table(found: dict[str, list[Found]]) -> str:
    rows = []
    for name, turns in found.items():
        rows += [times_row(name, turns), times_row(f"the disk beside {name}", [one["disk"] for one in turns])]
    return table(["run", "writes per second", "p50 ms", "p99 ms", "p99.9 ms", "worst ms"], rows)


def bars(found: dict[str, list[Found]]) -> list[Found]:
    def beside(others: list[Found]) -> Optional[float]:
        ratios = [float(one["p999_us"] / other["p999_us"]) for one, other in zip(found["torc"], others)]
        return statistics.median(ratios) if ratios else None

    return judged([
        ("p99.9, torc / the disk beside it", None, None, beside([one["disk"] for one in found["torc"]])),
        *((f"p99.9, torc / {peer}", "<=", 1, beside(found.get(peer, []))) for peer in ("etcd", "Kvrocks")),
    ])


class Tail:
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        self.options, self.folder = options, folder
        self.paced = ["--rate", str(options.rate), "--clients", str(CLIENTS)]
        self.found: dict[str, list[Found]] = {}
        self.slow: dict[str, list[Slow]] = {}

    def turn_folder(self) -> str:
        return f"{self.folder}/turn{sum(map(len, self.found.values()))}"

    def load(self, backend: str, port: int, clients: list[str], seconds: int) -> Found:
        command = [LOAD, "--backend", backend, "--ports", str(port), "--op", "set", "--seconds", str(seconds)]
        command += ["--keys", str(self.options.keys), "--value", str(self.options.value), "--seed", str(seconds)]
        result: Found = json.loads(run(command + clients, seconds + 120))
        if result["errors"] > 0:
            raise Failure(f"{result['errors']} SETs failed on port {port}; --keep keeps the servers' logs")
        return result

    def turn(self, name: str, backend: str, port: int, clients: list[str]) -> None:
        with ThreadPoolExecutor() as threads:
            disk = threads.submit(write_bare, f"{self.turn_folder()}-bare", self.options.seconds)
            one: Found = {**self.load(backend, port, clients, self.options.seconds), "disk": disk.result()}
        self.found.setdefault(name, []).append(one)
        say(f"{name}: p99.9 {one['p999_us'] / 1000:.1f} ms; the disk beside it {one['disk']['p999_us'] / 1000:.1f} ms")

    def measure(self, name: str, backend: str, port: int) -> None:
        self.load(backend, port, self.paced, WARM_UP_SECONDS)
        self.turn(name, backend, port, self.paced)

    def run_torc(self, name: str, clients: list[str]) -> None:
        torc = Torc(self.turn_folder(), self.options.port)
        try:
            torc.start()
            slow_us = int(SLOW_TIMES_P50 * self.load("resp", torc.port, clients, WARM_UP_SECONDS)["p50_us"])
            ask(torc.port, f"CONFIG SET slowlog-max-len {SLOWLOG_ENTRIES} slowlog-log-slower-than {slow_us}")
            ask(torc.port, "SLOWLOG RESET")
            self.turn(name, "resp", torc.port, clients)
            self.slow.setdefault(name, []).extend(slow_commands(torc.port))
        finally:
            torc.stop()

    def run_etcd(self) -> None:
        etcd = Etcd(self.turn_folder(), self.options.port + ETCD_PORT_OFFSET)
        try:
            etcd.start()
            self.measure("etcd", "etcd", etcd.leader() or etcd.port)
        finally:
            etcd.stop()

    def run_kvrocks(self, program: str) -> None:
        """One server without replicas. It syncs its write-ahead log before it answers."""
        kvrocks = Kvrocks(program, self.turn_folder(), self.options.port + Kvrocks.PORT_OFFSET)
        try:
            kvrocks.start_syncing()
            self.measure("Kvrocks", "resp", kvrocks.port)
        finally:
            kvrocks.stop()


def run_tail(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written. All data stays until the end, since deleting it would load the disk."""
    program = install_kvrocks(options.dir)
    tail = Tail(options, folder)
    say(f"{options.rate:,} SETs per second of {KEY_SIZE} + {options.value} bytes, each turn on empty servers")
    steps = [lambda: tail.run_torc("torc", tail.paced), tail.run_etcd]
    if program is not None:
        steps.append(functools.partial(tail.run_kvrocks, program))
    turns = [steps[(number + i) % len(steps)] for number in range(options.rounds) for i in range(len(steps))]
    turns.append(lambda: tail.run_torc(FLAT_OUT, ["--clients", str(FLAT_OUT_CLIENTS)]))
    for step in turns:
        os.sync()
        step()
    causes = {name: explain(slow, sum(one["operations"] for one in tail.found[name]))
              for name, slow in tail.slow.items()}
    listed = bars(tail.found)
    say("\n\n".join([times_table(tail.found), causes_table(causes), bar_table(listed)]))
    settings = {"keys": options.keys, "value": options.value, "seconds": options.seconds, "rate": options.rate}
    # The turn with the median p99.9 stands for its store.
    figures = {name: dict(sorted(own, key=lambda one: one["p999_us"])[len(own) // 2])
               for name, own in tail.found.items()}
    for name, shares in causes.items():
        figures[name]["causes"] = shares
    report = {"machine": machine, "settings": settings, "figures": figures, "turns": tail.found, "bars": listed}
    return outputs.write({options.json: json.dumps(report, indent=1)})
