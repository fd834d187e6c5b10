"""./dev bench --elements: commands on collections, beside Redis and Kvrocks that sync each write.

The client is redis-benchmark with 64 connections. The servers take turns with each case, so that a change of the
machine's speed hits all alike. Redis and Kvrocks are one process with one copy of the data; torc has three copies.
"""

import argparse
import contextlib
import json
import os
import re
import socket
import statistics
import time
from typing import NamedTuple

import outputs
from cold import install_kvrocks
from filled import Found, bar_table, judged, say
from processes import Failure, Process, cpu_seconds, run, wait_until
from servers import Kvrocks, Torc, redis_name, redis_server, start_router

CLIENTS, REQUESTS, FEW = 64, 30000, 1000
NUMBER = "__rand_int__"  # redis-benchmark puts 12 digits here, below the case's `spread`.
VALUE = "v" * 64
BULLMQ, JOBS = ["tests/compat/clients/node.sh", "queues/bullmq_jobs"], 5000
QUEUES = {"jobs": 0, "jobs with priorities": 10}  # The number of different priorities.
THREE, ROUTER_PORT_OFFSET = "three routers", 20
JOBS_SHARE_MIN = 0.5  # BullMQ should reach this share of its rate on Redis.

JobRates = dict[str, list[dict[str, float]]]  # By server and round: the jobs per second that it adds, does, and both.


class Case(NamedTuple):
    name: str
    words: list[str]
    spread: int = 10000
    of_set: float = 0  # The share of SET's rate that it should reach. 0: there is no such bar.


class Server(NamedTuple):
    name: str
    port: int
    pids: list[int]


def cases(many: int) -> list[Case]:
    return [
        Case("SET", ["SET", f"string:{NUMBER}", VALUE]),
        Case("HSET, small keys", ["HSET", f"hash:{NUMBER}", NUMBER, VALUE], of_set=0.5),
        Case("SADD, small keys", ["SADD", f"set:{NUMBER}", f"m{NUMBER}"], of_set=0.5),
        Case("ZADD, small keys", ["ZADD", f"zset:{NUMBER}", NUMBER, NUMBER], of_set=0.5),
        Case("LPUSH, long list", ["LPUSH", "list:many", VALUE], of_set=0.5),
        Case("RPOP, long list", ["RPOP", "list:many"], of_set=0.5),
        Case("XADD", ["XADD", "stream", "*", "field", VALUE], of_set=0.7),
        Case("HSET, large key", ["HSET", "hash:many", NUMBER, NUMBER], many, 0.3),
        Case("ZADD, large key", ["ZADD", "zset:many", NUMBER, NUMBER], many, 0.3),
    ]


def lookups(many: int) -> list[Case]:
    sizes = {"few": FEW, "many": many}
    return [Case(f"ZRANK {name}", ["ZRANK", f"zset:{name}", NUMBER], size) for name, size in sizes.items()] + [
        Case(f"LINDEX {name}", ["LINDEX", f"list:{name}", str(size // 2)]) for name, size in sizes.items()
    ]


def send(server: Server, case: Case, count: int) -> tuple[float, float]:
    """Returns the rate, and the server's CPU time for a command in µs. redis-benchmark fails at the first error."""
    before, began = cpu_seconds(server.pids), time.monotonic()
    run(["redis-benchmark", "-p", str(server.port), "-q", "-n", str(count), "-c", str(CLIENTS),
         "-r", str(case.spread), *case.words])
    return count / (time.monotonic() - began), (cpu_seconds(server.pids) - before) / count * 1e6


def encoded(words: list[str]) -> bytes:
    return (f"*{len(words)}\r\n" + "".join(f"${len(word)}\r\n{word}\r\n" for word in words)).encode()


def fill(server: Server, many: int) -> None:
    with socket.create_connection(("127.0.0.1", server.port), timeout=60) as connection:
        replies = connection.makefile()
        for name, size in ("few", FEW), ("many", many):
            for first in range(0, size, FEW):
                names = [f"{i:012}" for i in range(first, first + FEW)]
                pairs = [word for one in names for word in (one, one)]
                for command, kind, words in ("RPUSH", "list", names), ("HSET", "hash", pairs), ("ZADD", "zset", pairs):
                    connection.sendall(encoded([command, f"{kind}:{name}", *words]))
                    if not (reply := replies.readline()).startswith(":"):
                        raise Failure(f"{server.name} has answered {command} with {reply!r}")


def answers(port: int) -> bool:
    return os.system(f"redis-cli -p {port} PING >/dev/null 2>&1") == 0


def start_servers(options: argparse.Namespace, folder: str, stack: contextlib.ExitStack) -> list[Server]:
    port = options.port
    torc = Torc(f"{folder}/torc", port)
    stack.callback(torc.stop)
    torc.start()
    servers = [Server("torc", port, torc.pids())]
    durable = ["--appendonly", "yes", "--appendfsync", "always", "--save", ""]
    peers = {redis_name(): [redis_server(), *durable]}
    if options.elements != "jobs" and (kvrocks := install_kvrocks(options.dir)):
        peers["Kvrocks"] = [kvrocks, "--workers", str(Kvrocks.WORKERS), "--rocksdb.write_options.sync", "yes"]
    for number, (name, command) in enumerate(peers.items(), port + 10):
        os.makedirs(f"{folder}/{name}")
        place = ["--bind", "127.0.0.1", "--port", str(number), "--dir", f"{folder}/{name}"]
        peer = Process([*command, *place], f"{folder}/{name}.log")
        stack.callback(peer.end)
        wait_until(lambda: answers(number), f"{name} answers")
        servers.append(Server(name, number, [peer.pid]))
    return servers


def add_routers(torc: Server, folder: str, stack: contextlib.ExitStack) -> dict[int, int]:
    """Starts two further routers. Returns their process ids by their ports."""
    pids = {}
    for port in range(torc.port + ROUTER_PORT_OFFSET, torc.port + ROUTER_PORT_OFFSET + 2):
        router = start_router(f"{folder}/torc", torc.port, port)
        stack.callback(router.end)
        pids[port] = router.pid
    return pids


def queue_share(torc: Server, jobs: int) -> float:
    """Returns the rate of a short queue after so many jobs have passed it, as a share of the rate of a new one."""

    def rate(key: str) -> float:
        both = (send(torc, Case("", words), REQUESTS // 2)[0] for words in (["LPUSH", key, VALUE], ["RPOP", key]))
        return statistics.harmonic_mean(list(both))

    for _ in range(0, jobs, REQUESTS):
        send(torc, Case("", ["LPUSH", "queue:old", *[VALUE] * 100]), REQUESTS // 100)
        send(torc, Case("", ["RPOP", "queue:old", "100"]), REQUESTS // 100)
    return statistics.median(rate("queue:old") / rate(f"queue:{i}") for i in range(3))


def has_bullmq(folder: str) -> bool:
    if why := run([*BULLMQ, "check"], env={"TEST_TMPDIR": folder}).strip():
        say(f"BullMQ is skipped: {why.removeprefix('SKIPPED: ')}")
    return not why


def job_rates(ports: dict[str, list[int]], folder: str, rounds: int, priorities: int) -> JobRates:
    """Leaves out a server that cannot run BullMQ."""
    env = {"TEST_TMPDIR": folder}
    rates: JobRates = {name: [] for name in ports}
    for name in list(ports) * rounds:
        if name not in rates:
            continue
        env["QUEUE_URL"] = " ".join(f"redis://127.0.0.1:{port}" for port in ports[name])
        try:
            printed = run([*BULLMQ, "rate", str(JOBS), str(CLIENTS), "rate", str(priorities)], 120, env)
        except Failure as failure:
            if name != "Kvrocks":
                raise
            say(f"BullMQ is skipped on Kvrocks, which cannot run it: {failure}")
            del rates[name]
            continue
        added, done = map(float, re.findall(r"(\d+) jobs/s", printed))
        rates[name].append({"added": added, "done": done, "added and done": 1 / (1 / added + 1 / done)})
    return rates


def say_job_rates(kind: str, rates: JobRates) -> dict[str, float]:
    """Returns torc's share of Redis's rate, with one router and with three."""

    def median(server: str, step: str = "added and done") -> float:
        return statistics.median(one[step] for one in rates[server])

    say(f"\n| BullMQ's {kind}, a second | {' | '.join(rates)} |\n|---|{'---|' * len(rates)}")
    for step in rates["torc"][0]:
        say(f"| {step} | {' | '.join(f'{median(name, step):,.0f}' for name in rates)} |")
    return {name: median(name) / median(redis_name()) for name in ("torc", THREE)}


def measure_commands(servers: list[Server], many: int, rounds: int) -> tuple[Found, list[Found]]:
    """Prints the table of rates. Returns the measurements, and the bars."""
    measured: dict[str, dict[str, list[tuple[float, float]]]] = {}
    for server in servers:
        say(f"{server.name} gets collections of {many:,} elements")
        fill(server, many)
    for _ in range(rounds):
        for case in cases(many) + lookups(many):
            # Kvrocks counts members to find a rank, so it would take hours.
            for server in servers if case in cases(many) else servers[:1]:
                measured.setdefault(case.name, {}).setdefault(server.name, []).append(send(server, case, REQUESTS))
    share = queue_share(servers[0], many)

    def median(case: str, server: str = "torc", column: int = 0) -> float:
        return statistics.median(one[column] for one in measured[case][server])

    names = [server.name for server in servers]
    say(f"| commands a second | {' | '.join(names)} | torc's CPU, µs |\n|---|{'---|' * (len(names) + 1)}")
    for case in cases(many):
        rates = " | ".join(f"{median(case.name, name):,.0f}" for name in names)
        say(f"| {case.name} | {rates} | {median(case.name, column=1):.0f} |")
    listed = [(f"{case.name} / SET", ">=", case.of_set, median(case.name) / median("SET")) for case in cases(many)[1:]]
    listed.append((f"a queue after {many:,} jobs / a new one", ">=", 0.9, share))
    for command in "ZRANK", "LINDEX":
        ratio = median(f"{command} many", column=1) / median(f"{command} few", column=1)
        listed.append((f"CPU of {command} in {many:,} / in {FEW:,} elements", "<=", 3, ratio))
    return measured, judged(listed)


def run_elements(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    many = 100000 if options.quick else 1000000
    with contextlib.ExitStack() as stack:
        servers = start_servers(options, folder, stack)
        torc, *peers = servers
        queues = QUEUES if has_bullmq(folder) else {}
        with contextlib.ExitStack() as routers:
            ports = {"torc": [torc.port], THREE: [torc.port, *add_routers(torc, folder, routers)],
                     **{peer.name: [peer.port] for peer in peers}}
            jobs = {kind: job_rates(ports, folder, options.rounds, priorities) for kind, priorities in queues.items()}
        measured, bars = measure_commands(servers, many, options.rounds) if options.elements == "all" else ({}, [])
    shares = {kind: say_job_rates(kind, rates) for kind, rates in jobs.items()}
    bars += judged([(f"BullMQ's {kind}, {name} / {redis_name()}", ">=", JOBS_SHARE_MIN, shares.get(kind, {}).get(name))
                    for kind in QUEUES for name in ("torc", THREE)])
    say("\n" + bar_table(bars))
    report = {"machine": machine, "settings": {"elements": many}, "bars": bars, "measurements": measured, "jobs": jobs}
    return outputs.write({options.json: json.dumps(report, indent=1)})
