"""./dev bench --follow: for how long a move from Redis stops the writers, and how fast the follower applies writes.

Redis, the follower and the cluster share the machine.
"""

import argparse
import json
import os
import shutil
import socket
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

import figures
import outputs
from cuts import table
from filled import Found, bar_table, judged, say
from processes import Failure, Process, cpu_seconds, run, wait_until
from servers import ADMIN, FILL, LOAD, Torc

SOURCE_PORT = 30  # Above --port.
WRITERS = ["--op", "set", "--clients", "16", "--rate", "2000", "--seconds", "3600"]
CLIENTS, PIPELINE, KEYS = 50, 16, 100000
LOADS = {
    "SET": (400000, ["SET", "s:__rand_int__", 100 * "v"]),
    "INCR": (400000, ["INCR", "n:__rand_int__"]),
    "HSET": (200000, ["HSET", "h:__rand_int__", "field", 100 * "v"]),
    "LPUSH": (400000, ["LPUSH", "queue", 100 * "v"]),
    "ZADD": (100000, ["ZADD", "ranking", "__rand_int__", "m:__rand_int__"]),
}


def takes_writes(port: int) -> bool:
    try:
        with socket.create_connection(("127.0.0.1", port), 30) as connection:
            connection.sendall(b"SET probe 1\r\n")
            return connection.recv(100) == b"+OK\r\n"
    except OSError:
        return False


@contextmanager
def cluster(options: argparse.Namespace, folder: str, nodes: int) -> Iterator[Torc]:
    os.makedirs(folder)
    torc = Torc(f"{folder}/torc", options.port, nodes=nodes)
    torc.shards = 3
    try:
        torc.start()
        yield torc
    finally:
        torc.stop()
        if not options.keep:
            shutil.rmtree(folder)


@contextmanager
def source(options: argparse.Namespace, folder: str) -> Iterator[int]:
    """Runs a Redis, and gives its port. Debian's redis-check-rdb is the server under another name."""
    program, port = shutil.which("redis-server") or shutil.which("redis-check-rdb"), options.port + SOURCE_PORT
    if program is None:
        raise Failure("--follow needs Debian's package redis-tools")
    os.symlink(program, f"{folder}/redis-server")
    server = Process([f"{folder}/redis-server", "--bind", "127.0.0.1", "--port", str(port), "--dir", folder,
                      "--save", "", "--repl-backlog-size", "128mb", "--repl-diskless-sync-delay", "0"],
                     f"{folder}/redis.log")
    try:
        wait_until(lambda: takes_writes(port), "Redis answers")
        yield port
    finally:
        server.end()


@contextmanager
def following(torc: Torc, port: int) -> Iterator[Process]:
    log = f"{torc.folder}-follower-{time.monotonic_ns()}.log"
    follower = Process([ADMIN, "import", f"redis://127.0.0.1:{port}", "--follow", "--spool", f"{torc.folder}-spool",
                        "--yes", "--json", "--dir", torc.folder], log)
    try:
        yield follower
    finally:
        follower.end()


def wait_for_line(follower: Process, condition: Callable[[Found], bool]) -> None:
    def has_line() -> bool:
        if not follower.alive():
            raise Failure(f"the follower has stopped; --keep keeps {follower.log}")
        with open(follower.log, encoding="utf-8") as log:
            return any(condition(json.loads(line)) for line in log if line.startswith('{"phase"') and line[-1] == "\n")

    wait_until(has_line, "the follower catches up", 3600)


# ---- The pause ----


def measure_pause(options: argparse.Namespace, folder: str, size_mib: int) -> Found:
    """The writers run from before the snapshot until the follower has caught up."""
    data = ["--keys", str((size_mib << 20) // options.value), "--value", str(options.value)]
    with cluster(options, folder, nodes=1) as torc, source(options, folder) as port:
        load = [LOAD, "--backend", "resp", "--ports", str(port), *data]
        run(load + FILL)
        writers, began = Process(load + WRITERS, f"{folder}/writers.log"), time.monotonic()
        try:
            with following(torc, port) as follower:
                wait_for_line(follower, lambda line: line["caught_up"] and line["writes"] > 0)
                if not writers.alive():
                    raise Failure(f"the writers have stopped early; --keep keeps {writers.log}")
                stopped = time.monotonic()
                writers.end()
                told = json.loads(run([ADMIN, "import", "--finish", "--json", "--dir", torc.folder]))
                wait_until(lambda: takes_writes(torc.port), "the cluster serves")
                found = {"size_mib": size_mib, "keys": told["keys"], "catch_up_s": stopped - began,
                         "pause_s": time.monotonic() - stopped, "load": os.getloadavg()[0]}
        finally:
            writers.end()
    say(f"  {size_mib} MiB: a pause of {found['pause_s']:.2f} s")
    return found


# ---- The rates ----


def send(port: int, count: int, command: list[str]) -> float:
    """Returns the writes per second. redis-benchmark fails at the first error."""
    began = time.monotonic()
    run(["redis-benchmark", *map(str, ["-p", port, "-c", CLIENTS, "-P", PIPELINE, "-r", KEYS, "-n", count]), *command])
    return count / (time.monotonic() - began)


def apply(torc: Torc, port: int, count: int, command: list[str]) -> Found:
    """The writes wait in Redis's backlog. The time counts from the start of the follower."""
    send(port, count, command)
    began = time.monotonic()
    with following(torc, port) as follower:
        wait_for_line(follower, lambda line: line["writes"] >= count)
        return {"follower": count / (time.monotonic() - began),
                "follower_us": cpu_seconds([follower.pid]) * 1e6 / count}


def measure_rates(options: argparse.Namespace, folder: str) -> list[Found]:
    """The clients and the follower each get a new cluster, and send it the same loads in the same order."""
    loads = {name: (count // 10 if options.quick else count, command) for name, (count, command) in LOADS.items()}
    with cluster(options, f"{folder}/clients", nodes=3) as torc:
        rates: list[Found] = [{"command": name, "clients": send(torc.port, *load)} for name, load in loads.items()]
    with cluster(options, f"{folder}/follower", nodes=3) as torc, source(options, f"{folder}/follower") as port:
        with following(torc, port) as follower:
            wait_for_line(follower, lambda line: line["caught_up"])
        for rate, load in zip(rates, loads.values()):
            rate.update(apply(torc, port, *load))
        run([ADMIN, "import", "--finish", "--dir", torc.folder])  # Compares the two sides.
    return rates


def figures_table(columns: dict[str, str], rows: list[Found]) -> str:
    return table(list(columns), [
        [one[key] if key == "command" else figures.number(one[key]) for key in columns.values()] for one in rows
    ])


def run_follow(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    found: Found = {}
    tables, bars = [], []
    if options.follow != "rates":
        size = options.size // 10 + 1 if options.quick else options.size
        small, big = found["pauses"] = [measure_pause(options, f"{folder}/{name}", size_mib) for name, size_mib in
                                        (("small", size), ("big", options.big_size or 10 * size))]
        tables.append(figures_table({"data, MiB": "size_mib", "keys": "keys", "until caught up, s": "catch_up_s",
                                     "pause, s": "pause_s", "load average": "load"}, found["pauses"]))
        bars += judged([("pause, big size / small size", "<=", 1.25, big["pause_s"] / small["pause_s"]),
                        ("longest pause, s", "<=", 3, max(small["pause_s"], big["pause_s"]))])
    if options.follow != "pause":
        found["rates"] = measure_rates(options, folder)
        tables.append(figures_table({"writes per second": "command", "pipelined clients": "clients",
                                     "follower": "follower", "follower's CPU per write, µs": "follower_us"},
                                    found["rates"]))
        bars += judged([(f"{one['command']}: rate of the follower / of the clients", ">=", 0.5,
                         one["follower"] / one["clients"]) for one in found["rates"]])
    say("\n\n".join([*tables, bar_table(bars)]))
    settings = {name: getattr(options, name) for name in ("quick", "value", "size", "big_size")}
    report = {"machine": machine, "settings": settings, **found, "bars": bars}
    return outputs.write({options.json: json.dumps(report, indent=1)})
