#!/usr/bin/python3
"""Runs ./dev bench, which compares torc with etcd and Redis Cluster. benchmarks/README.md explains the method."""

import argparse
import datetime
import difflib
import importlib
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from typing import Any, NamedTuple, NoReturn, Optional

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))

import busy_history  # noqa: E402
import capacity  # noqa: E402
import cgroups  # noqa: E402
import contention  # noqa: E402
import cores  # noqa: E402
import faults  # noqa: E402
import figures  # noqa: E402
import latency_plan  # noqa: E402
import outputs  # noqa: E402
import overload  # noqa: E402
import plot  # noqa: E402
import width  # noqa: E402
import ycsb  # noqa: E402
from figures import Row  # noqa: E402
from processes import Failure, Refusal, check_ports, cpu_seconds, run, stay_on  # noqa: E402
from servers import Client, Etcd, Redis, Server, Torc, TorcWithRouters, redis_name, redis_server  # noqa: E402

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "../..")
PEERS = ("torc", "torc-3", "torc-libtorc", "torc-lease", "etcd", "redis")
OPS = ("set", "get", "mix")
CLIENTS, PIPELINES, CHOICES = (1, 16, 64, 256), (1, 16), ("uniform", "zipf")
LEASE_MS = 1000
PROBE_SECONDS = 2
# Offsets of the ports from --port on. All ports must stay below the range of outgoing connections.
PORT_DEFAULT, PORT_MAX, PORTS = 21300, 32000, {"torc": 0, "torc-lease": 10, "etcd": 20, "redis": 28}
PORT_COUNT = 40
MEMORY_ONLY = ("tmpfs", "ramfs", "overlay")


class Mode(NamedTuple):
    """A run that replaces the comparison. The option --NAME chooses it, and run_NAME in NAME.py does it."""

    builds: str  # The word for tools/bench.sh.
    takes: str  # Its options, beside those of all modes.
    value: int = 256  # The defaults of --value and --size.
    size: int = 0


# If several modes are given, the error speaks of the first in this order.
MODES = {
    "instructions": Mode("instructions", "rounds renew"),
    "capacity": Mode("capacity", "quick only rounds seconds value quota"),
    "cores": Mode("torc", "quick rounds seconds value quota"),
    "bulk": Mode("torc", "quick keys rounds against"),
    "overload": Mode("torc", "quick only seconds against"),
    "faults": Mode("faults", "quick only seconds"),
    "ycsb": Mode("ycsb", "quick only keys seconds", value=ycsb.RECORD_SIZE),
    "latency": Mode("latency", "quick only rounds seconds value against"),
    "width": Mode("redis", "quick only rounds seconds"),
    "contention": Mode("redis", "quick only rounds seconds"),
    "fill": Mode("torc", "quick size seconds", size=7630),  # 8 GB
    "values": Mode("torc", "quick size seconds value", value=4096, size=800),
    "cache": Mode("redis", "quick keys rounds seconds value"),
    "against": Mode("torc", "rounds value"),
    "security": Mode("torc", "rounds value"),
    "elements": Mode("redis", "quick rounds"),
    "hyperloglog": Mode("torc", "quick rounds"),
    "layout": Mode("layout", "size", size=16),
    "tail": Mode("etcd", "quick keys rounds seconds value rate", value=1000),
    "cuts": Mode("cuts", "quick rounds seconds value rate"),
    "history": Mode("torc", "quick keys rounds seconds value rate size big_size", size=1430),
    "follow": Mode("torc", "quick value size big_size", value=1000, size=96),  # 100 MB
    "cold": Mode("torc", "quick keys seconds value", value=1000),
    "protocols": Mode("redis", "value"),
    "transactions": Mode("redis", "seconds value"),
    "sizes": Mode("torc", "size big_size value", value=1000, size=1430),  # 1.5 GB
    "repair": Mode("torc", "size seconds value", value=1000, size=2048),
    "move": Mode("torc", "quick size value rounds seconds", value=1000, size=512),
    "micro": Mode("micro", "keys rounds seconds value"),
}
COMPARISON = Mode("all", "quick only keys rounds seconds value")


def positive(text: str) -> int:
    number = int(text)
    if number < 1:
        raise ValueError(text)
    return number


positive.__name__ = "number over 0"


def port(text: str) -> int:
    number = int(text)
    if not 1024 <= number <= PORT_MAX:
        raise ValueError(text)
    return number


port.__name__ = f"port from 1024 to {PORT_MAX}"


def only(text: str) -> dict[str, set[Any]]:
    """Reads words such as "set,get,64,x16,uniform". Returns the wanted values of each dimension."""
    wanted: dict[str, set[Any]] = {
        "peer": set(), "op": set(), "clients": set(), "pipeline": set(), "choice": set(), "pinned": set()}
    for word in text.split(","):
        if word in PEERS:
            wanted["peer"].add(word)
        elif word in OPS:
            wanted["op"].add(word)
        elif word in CHOICES:
            wanted["choice"].add(word)
        elif word == "pinned":
            wanted["pinned"].add(True)
        elif word.startswith("x") and word[1:].isdigit() and int(word[1:]) in PIPELINES:
            wanted["pipeline"].add(int(word[1:]))
        elif word.isdigit() and int(word) in CLIENTS:
            wanted["clients"].add(int(word))
        else:
            raise argparse.ArgumentTypeError(
                f"{word!r}: there are {', '.join(PEERS + OPS + CHOICES)}, pinned, numbers of clients"
                f" ({', '.join(map(str, CLIENTS))}) and pipelines ({', '.join(f'x{p}' for p in PIPELINES)})"
            )
    return wanted


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        """Suggests the option that is most similar to a mistyped one, instead of printing the whole usage."""
        for word in re.findall(r"--[\w-]+", message) if "unrecognized" in message else ():
            for meant in difflib.get_close_matches(word, self._option_string_actions, 1):
                message = f"there is no option {word}; did you mean {meant}?"
        self.exit(2, f"bench: {message} (./dev bench --help lists all options)\n")


def make_parser() -> Parser:
    parser = Parser(
        prog="./dev bench",
        description="Measures torc, etcd and Redis Cluster in turn: ops/s, latency, server CPU and syncs."
        " benchmarks/README.md explains the results.",
        allow_abbrev=False,
    )
    parser.add_argument("--quick", action="store_true", help="fewer keys and cases, one round: only a trial run")
    words = "run only these peers, operations, numbers of clients, xPIPELINE, choices of keys, or pinned cases"
    words += f"; with --capacity: {', '.join(capacity.WORDS)}, or numbers of nodes"
    words += f"; with --overload: {', '.join(overload.WORDS)}"
    words += f"; with --faults: {', '.join(faults.WORDS)}"
    words += f"; with --ycsb: {', '.join(ycsb.WORDS)}"
    words += f"; with --latency: {', '.join(latency_plan.WORDS)}"
    words += "; with --width and --contention: names of shapes, in which * stands for any text"
    parser.add_argument("--only", metavar="WORD,...", help=words)
    parser.add_argument("--json", metavar="FILE", help="results, with a picture beside the file (DIR/bench.json)")
    parser.add_argument("--keep", action="store_true", help="keep the servers' data and logs")
    parser.add_argument("--dir", default=".bench", help="folder for the data of all servers, on a real disk (.bench)")
    parser.add_argument("--port", type=port, default=PORT_DEFAULT, help=f"first of 40 ports ({PORT_DEFAULT})")
    parser.add_argument("--rounds", type=positive, help="number of rounds (3)")
    parser.add_argument("--seconds", type=positive, help="duration of a measurement (5)")
    parser.add_argument("--keys", type=positive, help="number of keys (1000000)")
    parser.add_argument("--value", type=positive, help="size of a value in bytes (256; some modes: 1000)")
    parser.add_argument("--cpu", type=int, default=0, metavar="N", help="shared CPU in pinned cases (0)")
    parser.add_argument("--micro", action="store_true", help="only measure the parts of torc, without servers")
    move = "only move vnodes to a fourth shard and back, and measure the speed and the effect on clients"
    parser.add_argument("--move", nargs="?", const="all", choices=["all", "writers"], help=move)
    repair = "only measure the rebuild of a wiped node, the time without a leader, and 1,000 idle groups"
    parser.add_argument("--repair", nargs="?", const="all", choices=["all", "rebuild", "failover", "groups"],
                        help=repair)
    sizes = "only check that nodes stay within their memory, and what grows with ten times the data"
    parts = ["all", "growth", "small", "big", "values", "rebuild", "move", "groups", "deleted"]
    parser.add_argument("--sizes", nargs="?", const="all", choices=parts, help=sizes)
    parser.add_argument("--big-size", type=positive, metavar="MIB", help="the big size of a mode (10 x --size)")
    parser.add_argument("--transactions", action="store_true", help="only measure writes over two shards, and scripts")
    protocols = "only compare Multi-Paxos with Raft, and two-phase with three-phase commit"
    parser.add_argument("--protocols", action="store_true", help=protocols)
    cold = "only measure keys that are in no cache, on a slow disk, with Kvrocks as a peer"
    parser.add_argument("--cold", action="store_true", help=cold)
    scaling = "only measure the rates of 3 to 12 nodes with a CPU quota each, and a rebalance; takes 126 ports"
    parser.add_argument("--capacity", action="store_true", help=scaling)
    hosts = "only compare three hosts that have four nodes and routers each with three that have one"
    parser.add_argument("--cores", action="store_true", help=hosts)
    quota = f"--capacity: the share of one CPU that each node gets ({capacity.QUOTA_PERCENT})"
    quota += f"; --cores: each node and router ({cores.QUOTA_PERCENT})"
    parser.add_argument("--quota", type=positive, metavar="PERCENT", help=quota)
    tail = "only compare the slowest SETs with those of etcd and Kvrocks at one rate, and show their causes"
    parser.add_argument("--tail", action="store_true", help=tail)
    cuts = "only measure what a cut per second does to clients, at 3 and 12 nodes, and at 256 simulated ones"
    parser.add_argument("--cuts", nargs="?", const="all", choices=["all", "3", "12", "simulated"], help=cuts)
    history = "only measure what a history costs clients and nodes; or the recorder's memory at --size and --big-size;"
    history += " or the time between points on busy nodes"
    parser.add_argument("--history", nargs="?", const="clients", choices=["clients", "memory", "busy"], help=history)
    follow = "only measure import --follow: the pause of a move at --size (96) and --big-size, and its rates"
    parser.add_argument("--follow", nargs="?", const="all", choices=["all", "pause", "rates"], help=follow)
    parser.add_argument("--rate", type=positive, help="SETs per second for --tail, --history (2000), --cuts (500)")
    bulk = "only measure how fast one connection loads keys of 1,000 bytes"
    parser.add_argument("--bulk", action="store_true", help=bulk)
    delay = "--bulk: the time of a message between two nodes, and between the router and a node, in each direction"
    parser.add_argument("--delay", type=positive, metavar="MS", help=delay)
    overloaded = "only offer half to ten times the writes that the disk or a CPU takes, beside etcd and Kvrocks"
    parser.add_argument("--overload", action="store_true", help=overloaded)
    parser.add_argument("--beside", metavar="FILE", help="--overload: also show the curves of this earlier result")
    faulty = "only measure the pauses of clients while a node, link or disk fails, beside etcd"
    parser.add_argument("--faults", action="store_true", help=faulty)
    mixes = "only run YCSB's workloads A, B and F on more data than memory, beside etcd, Kvrocks and Valkey"
    parser.add_argument("--ycsb", action="store_true", help=mixes)
    latency = "only measure the latency of five operations for few clients, also between zones, beside etcd and Valkey"
    parser.add_argument("--latency", action="store_true", help=latency)
    shapes = "only measure the CPU time of many shapes of work, beside Kvrocks and Valkey"
    parser.add_argument("--width", action="store_true", help=shapes)
    hot = "only measure 64 clients on a few common keys, through one router and three, beside Kvrocks and Valkey"
    parser.add_argument("--contention", action="store_true", help=hot)
    fill = "only fill three nodes on volumes of 125 MB/s, for --seconds (900) or to --size (7630), beside a reader"
    parser.add_argument("--fill", action="store_true", help=fill)
    values = "only measure values of 2 to 100 KB: hot GETs, deep pipelines, and overwriting --size of them (800)"
    parser.add_argument("--values", nargs="?", const="all", choices=["all", "hot", "pipelines", "overwrite"],
                        help=values)
    cache = "only measure what the router's cache saves the nodes, and its rate beside Redis"
    parser.add_argument("--cache", action="store_true", help=cache)
    against = "only compare the CPU time for cached GETs and SETs with that of another built checkout"
    against += "; with --bulk, --latency or --overload: also measure that checkout"
    parser.add_argument("--against", metavar="DIR", help=against)
    security = "only measure what users, keys and TLS add to the servers' CPU time"
    parser.add_argument("--security", action="store_true", help=security)
    elements = "only measure commands on collections and BullMQ's jobs, beside Redis and Kvrocks"
    parser.add_argument("--elements", nargs="?", const="all", choices=["all", "jobs"], help=elements)
    hyperloglog = "only compare the CPU time of PFADD with that of SET, and measure other commands on HyperLogLogs"
    parser.add_argument("--hyperloglog", nargs="?", const="all", choices=["all", "adds", "others"], help=hyperloglog)
    layout = "only compare the trees of collections with a row for each element, without servers"
    parser.add_argument("--layout", action="store_true", help=layout)
    instructions = "only count the instructions, messages, syncs and RocksDB calls of operations, without servers"
    parser.add_argument("--instructions", nargs="?", const="all", metavar="WORKLOAD,...", help=instructions)
    renew = "--instructions: write the figures into tests/cost/instructions/figures.txt, with this reason"
    parser.add_argument("--renew", metavar="WHY", help=renew)
    size = "data for --move (512), --repair (2048), --sizes and --history (1430), or for each flush of --layout (16)"
    parser.add_argument("--size", type=positive, metavar="MIB", help=size)
    return parser


def read_only(parser: Parser, options: argparse.Namespace) -> None:
    try:
        options.only = only(options.only)
    except argparse.ArgumentTypeError as error:
        parser.error(f"argument --only: {error}")
    if not cases(options):
        quick = " with --quick" if options.quick else ""
        parser.error(f"--only leaves nothing to run: its words have no case in common{quick}")


def read_capacity_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        capacity.chosen(options.only)
    except ValueError as error:
        parser.error(str(error))
    read_quota_options(parser, options, capacity.QUOTA_PERCENT, capacity.SECONDS)


def read_quota_options(parser: Parser, options: argparse.Namespace, percent: int, seconds: int) -> None:
    options.quota = options.quota or percent
    options.seconds = options.seconds or (1 if options.quick else seconds)
    if not cgroups.PERCENT_MIN <= options.quota <= cgroups.PERCENT_MAX:
        parser.error(f"--quota is {options.quota}; it must be from {cgroups.PERCENT_MIN} to {cgroups.PERCENT_MAX}")


def read_overload_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        overload.chosen(options)
        overload.earlier_curves(options.beside)
    except ValueError as error:
        parser.error(str(error))
    options.seconds = options.seconds or (4 if options.quick else overload.SECONDS)


def read_faults_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        faults.chosen(options.only)
    except ValueError as error:
        parser.error(str(error))
    options.seconds = options.seconds or (4 if options.quick else faults.SECONDS)


def read_ycsb_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        ycsb.chosen(options.only)
    except ValueError as error:
        parser.error(str(error))
    options.seconds = options.seconds or (1 if options.quick else ycsb.SECONDS)
    options.keys = options.keys or (10000 if options.quick else ycsb.RECORDS)


def read_latency_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        latency_plan.chosen(options.only)
    except ValueError as error:
        parser.error(str(error))


def read_shape_options(parser: Parser, options: argparse.Namespace) -> None:
    try:
        (width if options.width else contention).chosen(options.only)
    except ValueError as error:
        parser.error(str(error))


def read_options(arguments: list[str]) -> argparse.Namespace:
    parser = make_parser()
    options = parser.parse_args(arguments)
    if options.capacity:
        read_capacity_options(parser, options)
    elif options.cores:
        read_quota_options(parser, options, cores.QUOTA_PERCENT, cores.SECONDS)
    elif options.quota:
        parser.error("--quota goes with --capacity or --cores")
    elif options.overload:
        read_overload_options(parser, options)
    elif options.faults:
        read_faults_options(parser, options)
    elif options.ycsb:
        read_ycsb_options(parser, options)
    elif options.latency:
        read_latency_options(parser, options)
    elif options.width or options.contention:
        read_shape_options(parser, options)
    elif options.only is not None:
        read_only(parser, options)
    options.mode = next((name for name in MODES if getattr(options, name)), None)
    mode = MODES.get(options.mode, COMPARISON)
    limited = {*MODES, *COMPARISON.takes.split(), "size", "big_size"} - {options.mode, *mode.takes.split()}
    if options.renew is not None and options.mode != "instructions":
        parser.error("--renew goes with --instructions")
    if options.rate and options.mode not in ("tail", "cuts", "history"):
        parser.error("--rate goes with --tail, --cuts or --history")
    if options.delay and options.mode != "bulk":
        parser.error("--delay goes with --bulk")
    if options.beside and options.mode != "overload":
        parser.error("--beside goes with --overload")
    if options.mode == "bulk" and options.rounds and not options.against:
        parser.error("--bulk has --rounds only with --against")
    if options.micro and options.json:
        parser.error("--micro writes no file: leave --json away")
    for option in (f"--{name.replace('_', '-')}" for name in sorted(limited) if getattr(options, name)):
        if options.mode is None:
            modes = "--move, --repair, --sizes or --layout" if options.size else "--sizes"
            parser.error(f"{option} goes with {modes}")
        beside = ", ".join(f"--{name.replace('_', '-')}" for name in mode.takes.split())
        parser.error(f"--{options.mode} runs alone, without {option}: beside it there are {beside}, --json, --keep,"
                     " --dir and --port")
    if options.tail:
        options.rate, options.seconds = options.rate or 2000, options.seconds or (3 if options.quick else 15)
        options.rounds = options.rounds or (1 if options.quick else 5)
    if options.bulk and options.against and not options.quick:
        options.rounds, options.keys = options.rounds or 4, options.keys or 400000
    if options.fill:
        options.seconds = options.seconds or (10 if options.quick else 900)
    if options.history == "busy":
        options.seconds = options.seconds or (3 if options.quick else busy_history.SECONDS)
        options.keys = options.keys or (20000 if options.quick else busy_history.BULK_KEYS)
    if options.cuts or options.history:
        options.rate = options.rate or (500 if options.cuts else 2000)
        options.rounds = options.rounds or (1 if options.quick else 4)
        options.seconds = options.seconds or (2 if options.quick else 20)
    if options.move:
        options.size = options.size or (mode.size // 2 if options.quick else mode.size)
        options.rounds = options.rounds or (1 if options.quick else 2)
        options.seconds = options.seconds or (3 if options.quick else 8)
    if options.instructions:
        options.rounds = options.rounds or 2
    options.size = options.size or mode.size
    options.value = options.value or mode.value
    if not 24 <= options.value <= 8192:
        parser.error(f"--value is {options.value}; it must be a number of bytes from 24 to 8192")
    if options.cpu not in os.sched_getaffinity(0):
        parser.error(f"--cpu is {options.cpu}; it must be one of {sorted(os.sched_getaffinity(0))}")
    if not (options.latency or options.width or options.contention):  # Their turns are shorter.
        options.rounds = options.rounds or (1 if options.quick else 3)
        options.seconds = options.seconds or (1 if options.quick else 5)
    options.keys = options.keys or (50000 if options.quick else 1000000)
    return options


def cases(options: argparse.Namespace) -> list[Row]:
    """Returns the wanted cases in the order in which they run."""
    wanted = options.only or {}

    def asked(name: str, value: Any) -> bool:
        return not wanted.get(name) or value in wanted[name]

    listed = []
    for op in ("set", "get"):
        listed.append({"op": op, "clients": 1, "pipeline": 1, "choice": "uniform", "pinned": True})
    for choice in CHOICES[:1] if options.quick else CHOICES:
        for pipeline in PIPELINES:
            for clients in (1, 64) if options.quick else CLIENTS:
                for op in OPS:
                    case = {"op": op, "clients": clients, "pipeline": pipeline, "choice": choice, "pinned": False}
                    listed.append(case)
    return [case for case in listed if all(asked(name, value) for name, value in case.items())]


def file_system_of(folder: str) -> tuple[str, str, str]:
    best = ("", "?", "?")
    with open("/proc/mounts", encoding="utf-8") as stream:
        for mount in stream:
            device, at, kind = mount.split()[:3]
            inside = os.path.commonpath([os.path.realpath(folder), at]) == at
            if inside and len(at) >= len(best[0]):
                best = (at, kind, device)
    return best


def first_line(command: list[str], env: Optional[dict[str, str]] = None) -> str:
    try:
        lines = run(command, 20, env).splitlines()
    except (Failure, OSError):
        return "?"
    return lines[0] if lines else "?"


def machine(options: argparse.Namespace) -> Row:
    models = set()
    with open("/proc/cpuinfo", encoding="utf-8") as stream:
        for line in stream:
            if line.startswith("model name"):
                models.add(line.partition(":")[2].strip())
    at, kind, device = file_system_of(options.dir)
    commit = first_line(["git", "rev-parse", "--short", "HEAD"])
    changed = subprocess.run(["git", "diff", "--quiet", "HEAD"], check=False, capture_output=True).returncode != 0
    return {
        "date": datetime.datetime.now(datetime.timezone.utc).isoformat(timespec="seconds"),
        "commit": commit + ("+changes" if changed else ""),
        "cpus": os.cpu_count(),
        "cpu": ", ".join(sorted(models)),
        "memory_mib": os.sysconf("SC_PAGE_SIZE") * os.sysconf("SC_PHYS_PAGES") >> 20,
        "kernel": platform.release(),
        "file_system": f"{kind} on {device}, at {at}",
        "load_before": os.getloadavg()[0],
        "etcd": first_line(["etcd", "--version"]),
        "redis": first_line([redis_server(), "--version"]),
    }


class Run:
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        self.options, self.folder = options, folder
        self.data = ["--keys", str(options.keys), "--value", str(options.value)]
        self.measurements: list[Row] = []
        self.probes: list[Row] = []
        self.servers: list[Server] = []
        self.seed = 0

    def wants(self, *peers: str) -> bool:
        asked = (self.options.only or {}).get("peer")
        return not asked or any(peer in asked for peer in peers)

    def make_servers(self, round_number: int, wanted_cases: list[Row]) -> list[Server]:
        base, at = self.options.port, f"{self.folder}/round{round_number}"
        servers: list[Server] = []
        if self.wants("torc", "torc-3", "torc-libtorc"):
            servers.append(TorcWithRouters(f"{at}/torc", base + PORTS["torc"]))
        if self.wants("torc-lease") and any(case["op"] == "get" for case in wanted_cases):
            servers.append(Torc(f"{at}/torc-lease", base + PORTS["torc-lease"], LEASE_MS))
        if self.wants("etcd"):
            servers.append(Etcd(f"{at}/etcd", base + PORTS["etcd"], self.options.go_client))
        if self.wants("redis"):
            servers.append(Redis(f"{at}/redis", base + PORTS["redis"]))
        return servers

    def start(self, round_number: int, wanted_cases: list[Row]) -> None:
        os.makedirs(f"{self.folder}/round{round_number}")
        self.servers = self.make_servers(round_number, wanted_cases)
        for server in self.servers:
            say(f"round {round_number}: {server.name}: start, load {self.options.keys} keys")
            server.start()
            server.fill(self.data)
        for server in self.servers:
            say(f"round {round_number}: {server.name}: flush, compact")
            server.settle()

    def stop(self) -> None:
        """Stops all servers, even if one of them fails to stop."""
        failures = []
        for server in self.servers:
            try:
                server.stop()
            except Failure as failure:
                failures.append(str(failure))
        self.servers = []
        if failures:
            raise Failure("; ".join(failures))

    def command(self, client: Client, case: Row, seconds: float) -> list[str]:
        self.seed += 1
        command = client.command + ["--op", case["op"], "--clients", str(case["clients"])]
        command += ["--pipeline", str(case["pipeline"]), "--choice", case["choice"]]
        command += ["--seconds", str(seconds), "--seed", str(self.seed)] + self.data
        if client.wait and case["op"] != "get":
            command += ["--wait"]
        if case["pinned"]:
            command = ["taskset", "--cpu-list", str(self.options.cpu)] + command
        return command

    def measure(self, client: Client, case: Row, round_number: int) -> None:
        pids = client.server.pids()
        syncs, cpu = client.server.syncs(), cpu_seconds(pids)
        result = json.loads(run(self.command(client, case, self.options.seconds), self.options.seconds + 60))
        cpu, after = cpu_seconds(pids) - cpu, client.server.syncs()
        if result["operations"] == 0:
            where = figures.case_text(case)
            raise Failure(f"{client.name}: no operation was done in {where}; --keep keeps the servers' logs")
        measurement: Row = {**case, "peer": client.name, "round": round_number, **result}
        measurement["server_cpu_s_per_kop"] = cpu / result["operations"] * 1000
        measurement["syncs_s"] = {node: (after[node] - syncs[node]) / result["seconds"] for node in after}
        self.measurements.append(measurement)
        per_node = " ".join(f"{node}:{count:.0f}" for node, count in measurement["syncs_s"].items())
        say(
            f"{figures.case_text(case):32} {client.name:13} {result['ops_s']:10,.0f} ops/s"
            f"  p50 {result['p50_us']:8,.0f}  p99 {result['p99_us']:8,.0f} µs"
            f"  CPU {measurement['server_cpu_s_per_kop']:.4f} s/1000"
            f"  syncs/s {per_node}" + (f"  ERRORS {result['errors']}" if result["errors"] else "")
        )

    def probe(self) -> None:
        probe = ["bazel-bin/benchmarks/load/sync-probe", f"{self.folder}/probe"]
        result = json.loads(run(probe + [str(PROBE_SECONDS), str(self.options.cpu)]))
        self.probes.append(result)
        rate = result["syncs"] / PROBE_SECONDS
        say(f"{'append 4 KiB and fdatasync, pinned':46} {rate:10,.0f} /s     p50 {result['p50_us']:8,.0f}")

    def round(self, number: int, wanted_cases: list[Row]) -> None:
        self.start(number, wanted_cases)
        clients = [client for server in self.servers for client in server.clients()]
        clients = [client for client in clients if self.wants(client.name, client.server.name)
                   and (client.server.name != "torc" or self.wants(client.name))]
        for client in clients:  # Warm up the caches, the connections and the knowledge of leaders.
            case = {"op": client.ops[-1], "clients": 16, "pipeline": 1, "choice": "uniform", "pinned": False}
            run(self.command(client, case, 1))
        all_cpus = os.sched_getaffinity(0)
        turned = clients[number % len(clients) :] + clients[: number % len(clients)]
        pinned = [case for case in wanted_cases if case["pinned"]]
        for server in self.servers if pinned else []:
            stay_on(server.pids(), {self.options.cpu})
        for case in pinned:
            self.probe()
            self.one_case(turned, case, number)
        for server in self.servers if pinned else []:
            stay_on(server.pids(), all_cpus)
        for case in wanted_cases:
            if not case["pinned"]:
                self.one_case(turned, case, number)

    def one_case(self, clients: list[Client], case: Row, number: int) -> None:
        for client in clients:
            if case["op"] in client.ops:
                self.measure(client, case, number)

    def report(self, described: Row) -> Row:
        import statistics

        rows = figures.summarize(self.measurements)
        probe = statistics.median(one["p50_us"] for one in self.probes) if self.probes else None
        return {
            "machine": described,
            "settings": {
                "quick": self.options.quick,
                "rounds": self.options.rounds,
                "seconds": self.options.seconds,
                "keys": self.options.keys,
                "value": self.options.value,
                "lease_ms": LEASE_MS,
                "pinned_to": self.options.cpu,
            },
            "sync_probe_p50_us": probe,
            "bars": figures.bars(rows, probe, redis_name()),
            "ratios": figures.ratios(rows),
            "rows": rows,
            "measurements": self.measurements,
            "probes": self.probes,
        }


def say(words: str) -> None:
    print(words, flush=True)


def write_report(report: Row, path: str) -> bool:
    """Prints the main figures, and writes the report. Returns True if all files were written."""
    stem = path.removesuffix(".json")
    commit = report["machine"]["commit"]
    rounds = report["settings"]["rounds"]
    title = f"torc {commit} beside etcd and {redis_name()} Cluster, {rounds} round(s)" + (
        ", QUICK: no figures" if report["settings"]["quick"] else ""
    )
    parts = [figures.bar_table(report["bars"]), figures.ratio_table(report["ratios"]), figures.table(report["rows"])]
    say(f"{figures.peer_table(report['rows'], redis_name())}\n\n{parts[0]}")
    return outputs.write(
        {
            path: json.dumps(report, indent=1),
            f"{stem}.svg": plot.comparison(report["rows"], title),
            f"{stem}.md": f"# {title}\n\n" + "\n\n".join(parts) + "\n",
        }
    )


def compare(options: argparse.Namespace, folder: str) -> bool:
    wanted_cases = cases(options)
    described = machine(options)
    done, written = Run(options, folder), True
    try:
        for number in range(1, options.rounds + 1):
            try:
                done.round(number, wanted_cases)
            except Failure as failure:
                # Print the reason now, because stopping the servers may then fail too.
                print(f"bench: {failure}", file=sys.stderr, flush=True)
                raise
            finally:
                done.stop()
                if not options.keep:
                    shutil.rmtree(f"{folder}/round{number}", ignore_errors=True)
    finally:
        # An interrupted run also reports what it has measured.
        if done.measurements:
            written = write_report(done.report(described), options.json)
    return written and sum(one["errors"] for one in done.measurements) == 0


def prepare(options: argparse.Namespace) -> None:
    has_servers = not (options.micro or options.instructions)
    if has_servers:
        check_ports(options.port, PORT_COUNT)
    what = MODES.get(options.mode, COMPARISON).builds
    parts = capacity.chosen(options.only)[0] if options.capacity else []
    if options.ycsb:
        parts = ycsb.chosen(options.only)[0]
    if options.latency:
        parts = latency_plan.chosen(options.only, bool(options.against)).stores
    if options.overload and "etcd" in overload.chosen(options).stores:
        what = "etcd"
    if subprocess.run(["tools/bench.sh", what, options.dir, *parts], check=False).returncode != 0:
        raise Failure("the programs could not be built; the reason is above")
    options.go_client = os.path.join(options.dir, "etcd-load")
    at, kind, _ = file_system_of(options.dir)
    if kind in MEMORY_ONLY and has_servers:
        where = f"{options.dir} is on {kind} ({at})"
        raise Failure(f"{where}, where a sync costs nothing: choose a folder on a disk with --dir")


def check_outputs(options: argparse.Namespace) -> None:
    """Checks that the results can be written, before a run of many minutes begins."""
    try:
        os.makedirs(options.dir, exist_ok=True)
    except OSError as error:
        raise Refusal(f"--dir {options.dir}: {error.strerror}; name a folder that can be made") from None
    outputs.check([os.path.join(options.dir, "run")], "--dir")
    if options.micro:
        return
    option = "--json" if options.json else "--dir"
    options.json = options.json or os.path.join(options.dir, f"{options.mode or 'bench'}.json")
    stem = options.json.removesuffix(".json")
    endings = {None: ["svg", "md"], "capacity": ["svg"], "overload": ["svg"]}
    outputs.check([options.json, *(f"{stem}.{ending}" for ending in endings.get(options.mode, []))], option)


def work(options: argparse.Namespace) -> bool:
    check_outputs(options)
    prepare(options)
    if options.micro:
        return subprocess.run(["bazel-bin/benchmarks/micro/micro"], check=False).returncode == 0
    folder = tempfile.mkdtemp(prefix="run.", dir=os.path.abspath(options.dir))
    try:
        if options.mode is None:
            return compare(options, folder)
        run_mode = getattr(importlib.import_module(options.mode), f"run_{options.mode}")
        return bool(run_mode(options, folder, machine(options)))
    finally:
        if options.keep:
            say(f"kept: {folder}")
        else:
            shutil.rmtree(folder, ignore_errors=True)


def interrupted(number: int, frame: Any) -> None:
    # Ignore further signals, so that the run can stop its servers.
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    signal.signal(signal.SIGTERM, signal.SIG_IGN)
    signal.signal(signal.SIGHUP, signal.SIG_IGN)
    raise KeyboardInterrupt


def main(arguments: list[str]) -> int:
    options = read_options(arguments)
    os.chdir(ROOT)
    signal.signal(signal.SIGINT, interrupted)
    signal.signal(signal.SIGTERM, interrupted)
    if signal.getsignal(signal.SIGHUP) != signal.SIG_IGN:  # Under nohup the run goes on.
        signal.signal(signal.SIGHUP, interrupted)
    try:
        return 0 if work(options) else 1
    except Refusal as refusal:
        print(f"bench: {refusal}", file=sys.stderr)
        return 2
    except Failure as failure:
        print(f"bench: not finished: {failure}", file=sys.stderr)
        return 1
    except KeyboardInterrupt:
        print("bench: interrupted; all servers have ended", file=sys.stderr)
        return 130


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
