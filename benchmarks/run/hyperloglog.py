"""./dev bench --hyperloglog: the servers' CPU time for commands on HyperLogLogs, beside that for SET."""

import argparse
import io
import json
import socket
import statistics
import time
from typing import NamedTuple

import outputs
from filled import Found, bar_table, judged, say
from processes import Failure, cpu_seconds, run
from servers import QUIET_SHARE, Torc
from values import SILENCE_SECONDS_MAX, say_head, say_row

COMMANDS, CLIENTS, DEPTHS, KEYS = 100000, 50, (1, 16), 1000
RATE_MIN = 0.5  # The rate that PFADD must reach, as a share of SET's.
QUIET_SECONDS, QUIET_TRIES = 0.25, 200
# redis-benchmark draws each placeholder by itself, below its option -r, and writes it with twelve digits.
ANY = "__rand_int__"
NEW = 3 * ANY
DENSE = 3000  # So many elements make a value dense, and most further ones still change it.
SINGLES = 4  # So many PFADDs of one element leave pending bytes in the head of a dense value.


class Case(NamedTuple):
    name: str
    keys: int
    command: str  # KEY stands for a random key.
    elements: int = 0  # Each key starts as a copy of a value with so many.
    numbers: int = KEYS  # The placeholders are below this number.


ADDS = (
    Case("100 different elements", 1, f"PFADD KEY {ANY}", numbers=100),
    Case("1,500 different elements: nearly the largest sparse value", 1, f"PFADD KEY {ANY}", numbers=1500),
    Case("new elements, to a dense value with 100,000", 1, f"PFADD KEY {NEW}", 100000),
    Case("new elements, to sparse values with 100", KEYS, f"PFADD KEY {NEW}", 100),
    Case("new elements, to sparse values with 1,000", KEYS, f"PFADD KEY {NEW}", 1000),
    Case("new elements, to sparse values with 1,500", KEYS, f"PFADD KEY {NEW}", 1500),
    Case("new elements, to dense values with 3,000", KEYS, f"PFADD KEY {NEW}", DENSE),
)
OTHERS = (
    Case("PFADD of 4 new elements", KEYS, "PFADD KEY" + 4 * f" {NEW}", DENSE),
    Case("PFADD of 20 new elements", KEYS, "PFADD KEY" + 20 * f" {NEW}", DENSE),
    Case("PFADD of 100 new elements", KEYS, "PFADD KEY" + 100 * f" {NEW}", DENSE),
    Case("GET", KEYS, "GET KEY", DENSE),
    Case("PFCOUNT", KEYS, "PFCOUNT KEY", DENSE),
    Case("PFMERGE of two into a third key", KEYS, f"PFMERGE union{ANY} KEY KEY", DENSE),
    Case("SETRANGE", KEYS, "SETRANGE KEY 5000 x", DENSE),
)
OTHER_COMMANDS = 5000


class Bench:
    def __init__(self, torc: Torc, connection: socket.socket, divisor: int) -> None:
        self.torc, self.pids, self.divisor = torc, torc.pids(), divisor
        self.connection, self.replies = connection, io.BufferedReader(socket.SocketIO(connection, "rb"))
        self.fills = 0

    def call(self, commands: list[list[bytes]]) -> bytes:
        """Returns the last reply: a string, or else its line."""
        for words in commands:
            self.connection.sendall(b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%b\r\n" % (len(w), w) for w in words))
        reply = b""
        for words in commands:
            reply = self.replies.readline()
            if reply[:1] not in (b"+", b":", b"$"):
                raise Failure(f"{words[0].decode()} got the reply {reply!r}")
            if reply[:1] == b"$":
                reply = self.replies.read(int(reply[1:]) + 2)[:-2]
        return reply

    def fill(self, case: Case, adds_singly: bool = False) -> str:
        """Makes new keys for one run. Returns their name, as redis-benchmark takes it."""
        self.fills += 1
        prefix = f"k{self.fills}:"
        keys = [f"{prefix}{number:012}".encode() for number in range(case.keys)]
        if case.elements > 0:
            value = self.call([[b"DEL", b"model"], [b"PFADD", b"model", *(b"%d" % i for i in range(case.elements))],
                               [b"GET", b"model"]])
            self.call([[b"SET", key, value] for key in keys])
        for element in range(SINGLES if adds_singly else 0):
            self.call([[b"PFADD", key, b"single %d" % element] for key in keys])
        return keys[0].decode() if case.keys == 1 else prefix + ANY

    def quiet_cpu_seconds(self) -> float:
        """Waits for running flushes and compactions, so that they count for the case that caused them."""
        before = cpu_seconds(self.pids)
        for _ in range(QUIET_TRIES):
            time.sleep(QUIET_SECONDS)
            now = cpu_seconds(self.pids)
            if now - before < QUIET_SHARE * QUIET_SECONDS:
                return now
            before = now
        raise Failure("the servers do not become idle")

    def cpu_us(self, case: Case, depth: int, count: int, adds_singly: bool = False) -> float:
        words = case.command.replace("KEY", self.fill(case, adds_singly)).split()
        count = -(-count // self.divisor // (CLIENTS * depth)) * CLIENTS * depth  # Whole pipelines.
        before = self.quiet_cpu_seconds()
        run(["redis-benchmark", "-q", "-p", str(self.torc.port), "-c", str(CLIENTS), "-n", str(count), "-P",
             str(depth), "-r", str(case.numbers), *words])
        return (self.quiet_cpu_seconds() - before) / count * 1e6


def run_adds(bench: Bench, rounds: int, found: Found) -> list[Found]:
    """Each run of PFADD follows a run of SET, as the machine's speed drifts."""
    bars = []
    say_head("PFADD of", "keys", *(f"{name}: PFADD, SET" for name in ("one at a time", "pipelines of 16")))
    for case in ADDS:
        cells = []
        for depth in DEPTHS:
            count = COMMANDS if depth > 1 else COMMANDS // 5
            pairs = [(bench.cpu_us(Case("SET", case.keys, f"SET KEY {NEW}"), depth, count),
                      bench.cpu_us(case, depth, count)) for _ in range(rounds)]
            set_us, add_us = (statistics.median(column) for column in zip(*pairs))
            name = f"{case.name}, pipelines of {depth}"
            found[name] = pairs
            cells.append(f"{add_us:.1f}, {set_us:.1f}")
            bars.append((f"SET / PFADD of {name}", ">=", RATE_MIN, set_us / add_us))
        say_row(case.name, f"{case.keys:,}", *cells)
    return judged(bars)


def run_others(bench: Bench, rounds: int, found: Found) -> None:
    say_head(f"{KEYS:,} dense values, pipelines of 16", "as SET stores them", "with pending bytes")
    for case in OTHERS:
        pairs = [[bench.cpu_us(case, 16, OTHER_COMMANDS, adds_singly) for adds_singly in (False, True)]
                 for _ in range(rounds)]
        found[case.name] = pairs
        say_row(case.name, *(f"{statistics.median(column):.0f}" for column in zip(*pairs)))


def run_hyperloglog(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    found: Found = {}
    bars: list[Found] = []
    torc = Torc(f"{folder}/torc", options.port)
    say("CPU time of a command in a router and three nodes together, in µs")
    try:
        torc.start()
        with socket.create_connection(("127.0.0.1", torc.port), SILENCE_SECONDS_MAX) as connection:
            bench = Bench(torc, connection, 5 if options.quick else 1)
            if options.hyperloglog != "others":
                bars = run_adds(bench, options.rounds, found)
                say("\n" + bar_table(bars))
            if options.hyperloglog != "adds":
                run_others(bench, options.rounds, found)
    finally:
        torc.stop()
    return outputs.write({options.json: json.dumps({"machine": machine, "figures": found, "bars": bars}, indent=1)})
