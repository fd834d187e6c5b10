"""./dev bench --values: what values of 2 to 100 KB cost, in CPU time and in gets of RocksDB."""

import argparse
import contextlib
import glob
import io
import json
import os
import random
import shutil
import socket
import threading
import time
from collections.abc import Iterator

import outputs
from cold import SLOW_READS
from filled import KEY_SIZE, Found, bar_table, judged, say
from processes import Failure, cpu_seconds, run
from servers import ADMIN, LOAD, Torc

KIB = 1024
SIZES = (4 * KIB, 32 * KIB, 100 * KIB)
DEPTHS, QUICK_DEPTHS = (1, 16, 128, 1024, 4096), (1, 16, 128, 1024)
CONNECTIONS, CROWD_SIZE, CROWD_DEPTHS = 16, 32 * KIB, (1, 16, 128)
PIPELINE_KEYS = 1024  # A router runs a connection's commands on one key one after the other.
# A case ends after so many bytes or rounds, but has one round. In a short case the first page faults count much.
CASE_BYTES, QUICK_CASE_BYTES, CASE_ROUNDS = 256 << 20, 64 << 20, 500
HOT_SIZES, HOT_KEYS = (2000, 2 * KIB, 4 * KIB, 16000, 16400, 32 * KIB, 100 * KIB), 64
HOT_GETS = 20480
SMALL_CACHES = ["state.cache_size=4MiB", "state.row_cache_size=256KiB"]
SLOW_READ_MS = 20  # So slow that all else counts little in the time of a GET.
COUNTERS_SECONDS = 1.5  # A node renews its counters once a second.
SILENCE_SECONDS_MAX = 60
GROWTH_MAX, HOT_GETS_MAX = 1.25, 0.01


@contextlib.contextmanager
def running(torc: Torc, settings: list[str]) -> Iterator[None]:
    torc.settings = ["memory=512MiB", *settings]
    try:
        torc.start()
        yield
    finally:
        torc.stop()


def say_row(*cells: object) -> None:
    say("| " + " | ".join(map(str, cells)) + " |")


def say_head(*cells: object) -> None:
    say("")
    say_row(*cells)
    say("|" + "---|" * len(cells))


def state_gets(torc: Torc) -> int:
    time.sleep(COUNTERS_SECONDS)
    nodes = json.loads(run([ADMIN, "status", "--json", "--dir", torc.folder]))["nodes"]
    return sum(node["state_gets"] for node in nodes)


def thread_seconds(pid: int) -> float:
    """Returns the CPU time of a process whose threads all stay. cpu_seconds counts in steps of 10 ms."""
    total = 0
    for path in glob.glob(f"/proc/{pid}/task/*/schedstat"):
        with open(path, encoding="ascii") as stream:
            total += int(stream.read().split()[0])
    return total / 1e9


def converse(port: int, op: str, size: int, depth: int, count: int, first_key: int = 0,
             key_count: int = PIPELINE_KEYS) -> None:
    """Sends `count` commands in rounds. It writes a whole round before it reads a reply."""
    value = b"$%d\r\n%b\r\n" % (size, random.Random(size).randbytes(size))
    form = b"*3\r\n$3\r\nSET\r\n" if op == "SET" else b"*2\r\n$3\r\nGET\r\n"
    form += b"$%d\r\npipe%%0%dd\r\n" % (KEY_SIZE, KEY_SIZE - 4)
    tail, reply = (value, b"+OK\r\n") if op == "SET" else (b"", value)
    together = max(1, (1 << 20) // size)
    with socket.create_connection(("127.0.0.1", port), SILENCE_SECONDS_MAX) as connection:
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        replies = io.BufferedReader(socket.SocketIO(connection, "rb"), 1 << 20)
        for first in range(first_key, first_key + count, depth):
            for part in range(first, first + depth, together):
                keys = range(part, min(part + together, first + depth))
                connection.sendall(b"".join(form % (key % key_count) + tail for key in keys))
            for _ in range(depth):
                if replies.peek(1)[:1] != reply[:1] or replies.read(len(reply)) != reply:
                    raise Failure(f"{op} of {size} bytes got a wrong reply: {replies.peek(1)[:200]!r}")


def pipeline_cpu_us(torc: Torc, op: str, size: int, depth: int, connections: int, case_bytes: int) -> float:
    """Returns the router's CPU time for a value."""
    count = depth * max(1, min(CASE_ROUNDS // connections, case_bytes // (size * depth * connections)))
    router = next(one["pid"] for one in torc.processes() if one["id"].startswith("r"))
    failures: list[Exception] = []

    def client(number: int) -> None:
        try:
            converse(torc.port, op, size, depth, count, number * PIPELINE_KEYS // connections)
        except (Failure, OSError) as failure:
            failures.append(failure)

    threads = [threading.Thread(target=client, args=(i,), daemon=True) for i in range(connections)]
    before = thread_seconds(router)
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if failures:
        raise Failure(f"{op} in pipelines of {depth}: {failures[0]}")
    return (thread_seconds(router) - before) / (count * connections) * 1e6


def run_pipelines(options: argparse.Namespace, torc: Torc, found: Found) -> list[Found]:
    depths, case_bytes = (QUICK_DEPTHS, QUICK_CASE_BYTES) if options.quick else (DEPTHS, CASE_BYTES)
    cases = [(size, 1, depths) for size in SIZES]
    cases.insert(SIZES.index(CROWD_SIZE) + 1, (CROWD_SIZE, CONNECTIONS, CROWD_DEPTHS))
    growth = []
    say_head("router's CPU per value in µs, in pipelines of", *(f"{depth:,}" for depth in depths))
    with running(torc, []):
        for size, connections, its_depths in cases:
            if connections == 1:
                converse(torc.port, "SET", size, depth=16, count=PIPELINE_KEYS)
            for op in ("SET", "GET"):
                name = f"{op}, {size // KIB} KiB, {connections} connection{'s' * (connections > 1)}"
                cpu_us = {depth: pipeline_cpu_us(torc, op, size, depth, connections, case_bytes)
                          for depth in its_depths}
                say_row(name, *(f"{cpu_us[depth]:.0f}" if depth in cpu_us else "" for depth in depths))
                found[name] = list(cpu_us.items())
                growth.append(max(us for depth, us in cpu_us.items() if depth > 16) / cpu_us[16])
    return judged([("router's CPU in deeper pipelines / in pipelines of 16, at worst", "<=", GROWTH_MAX, max(growth))])


def load(torc: Torc, op: str, size: int, keys: int, *more: str) -> Found:
    command = [LOAD, "--backend", "resp", "--ports", str(torc.port), "--op", op, "--keys", str(keys)]
    one: Found = json.loads(run(command + ["--value", str(size), *more]))
    if one["errors"] > 0 or one["operations"] == 0:
        raise Failure(f"{op} of {size} bytes: {one['errors']} errors in {one['operations']} operations")
    return one


def measure(torc: Torc, name: str, op: str, size: int, keys: int, *more: str) -> Found:
    """Runs a load. The CPU time of writes includes the compactions that follow them."""
    pids, gets = torc.pids(), state_gets(torc)
    cpu = cpu_seconds(pids)
    one = load(torc, op, size, keys, *more)
    if op == "set":
        torc.settle()
    one["cpu_us"] = (cpu_seconds(pids) - cpu) / one["operations"] * 1e6
    one["gets"] = (state_gets(torc) - gets) / one["operations"]
    say_row(name, f"{one['cpu_us']:.0f}", f"{one['gets']:.2f}", f"{one['p50_us'] / 1000:.1f}")
    return one


def idle_gets_per_second(torc: Torc) -> float:
    """Each replica reads one row twice a second, to learn which entries its log may drop."""
    gets, began = state_gets(torc), time.monotonic()
    time.sleep(2 * COUNTERS_SECONDS)
    return (state_gets(torc) - gets) / (time.monotonic() - began)


def run_hot(options: argparse.Namespace, torc: Torc, found: Found) -> list[Found]:
    say_head(f"GETs of {HOT_KEYS} keys in pipelines of 16, bytes", "server CPU, µs",
             "gets of RocksDB beyond those at rest")
    count, most = HOT_GETS, 0.0
    with running(torc, []):
        pids, idle_rate = torc.pids(), idle_gets_per_second(torc)
        for size in HOT_SIZES:
            for op in ("SET", "GET"):
                converse(torc.port, op, size, depth=16, count=HOT_KEYS, key_count=HOT_KEYS)
            before, began = state_gets(torc), time.monotonic()
            cpu = cpu_seconds(pids)
            converse(torc.port, "GET", size, depth=16, count=count, key_count=HOT_KEYS)
            cpu = cpu_seconds(pids) - cpu
            gets = state_gets(torc) - before - idle_rate * (time.monotonic() - began)
            one = {"cpu_us": cpu / count * 1e6, "gets": max(0.0, gets) / count}
            say_row(f"{size:,}", f"{one['cpu_us']:.0f}", f"{one['gets']:.3f}")
            found[f"hot GET, {size} bytes"] = one
            most = max(most, one["gets"])
    return judged([("gets of RocksDB for a hot GET, at most", "<=", HOT_GETS_MAX, most)])


def cold_gets(options: argparse.Namespace, torc: Torc, caches: str, keys: int, found: Found) -> None:
    """The time of a lone GET on the slow disk tells how often it waits for the disk."""
    seconds = ["--seconds", str(options.seconds)]
    name = f"cold GET, {caches}"
    found[name] = measure(torc, name, "get", options.value, keys, "--clients", "64", "--seed", "3", *seconds)
    switch = torc.env["TORC_TEST_SLOW_READS"]
    with open(switch, "wb"):
        name = f"lone cold GET, {caches}, {SLOW_READ_MS} ms a read"
        found[name] = measure(torc, name, "get", options.value, keys, "--seed", "4", "--seconds",
                              str(4 * options.seconds))
    os.remove(switch)


def run_overwrite(options: argparse.Namespace, torc: Torc, found: Found) -> list[Found]:
    keys = max(1, (options.size << 20) // options.value)
    torc.nodes = 1
    torc.env = {"LD_PRELOAD": os.path.abspath(SLOW_READS), "TORC_TEST_SLOW_READS": f"{torc.folder}-slow",
                "TORC_TEST_SLOW_READS_US": str(SLOW_READ_MS * 1000)}
    say_head(f"one node with 512 MiB and {keys:,} values of {options.value:,} bytes", "server CPU, µs",
             "gets of RocksDB", "p50, ms")
    with running(torc, []):
        load(torc, "fill", options.value, keys, "--clients", "16", "--pipeline", "16")
        torc.settle()
        found["overwrite"] = measure(torc, "SET of random keys", "set", options.value, keys, "--clients", "64",
                                     "--seed", "2", "--seconds", str(8 * options.seconds))
        cold_gets(options, torc, "usual caches", keys, found)
    with running(torc, SMALL_CACHES):
        cold_gets(options, torc, "tiny caches", keys, found)
    return judged([("servers' CPU for overwriting a value, µs", None, None, found["overwrite"]["cpu_us"]),
                   ("gets of RocksDB for that", None, None, found["overwrite"]["gets"])])


PARTS = {"hot": run_hot, "pipelines": run_pipelines, "overwrite": run_overwrite}


def run_values(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    found: Found = {}
    bars = []
    for name in PARTS if options.values == "all" else [options.values]:
        torc = Torc(f"{folder}/{name}", options.port)
        bars += PARTS[name](options, torc, found)
        if not options.keep:
            shutil.rmtree(torc.folder)
    say("\n" + bar_table(bars))
    settings = {"size": options.size, "value": options.value, "seconds": options.seconds}
    report = {"machine": machine, "settings": settings, "figures": found, "bars": bars}
    return outputs.write({options.json: json.dumps(report, indent=1)})
