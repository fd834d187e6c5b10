"""./dev bench --cold: rows that are in no cache, on a disk whose reads take a millisecond."""

import argparse
import contextlib
import glob
import json
import os
import shutil
import socket
import statistics
from collections.abc import Iterator
from typing import Optional

import outputs
from filled import CLIENTS, KEY_SIZE, Found, bar_table, judged, results, say, start
from processes import Failure, Process, cpu_seconds, disk_bytes, run
from servers import ADMIN, BIN, FILL, LOAD, Kvrocks, Torc

SLOW_READS = f"{BIN}/tests/cluster/shard/slow_reads/libslow_reads.so"
CACHE_MIB = 8  # For blocks, and as much again for rows.
CACHED_KEYS = 1000
FEW_CLIENTS, MANY_CLIENTS, PIPELINE = 4, 256, 16
COUNTERS_AT_ONCE = 1000
TURN_SECONDS = 2
GET_SHARE_LEAST, INCR_LEAST, P99_MOST = 0.5, 5000, 2

# One client reads a cached key. Each case has the number of other clients, and that of their keys. 0 keys: all.
ALONE, FEW_COLD, FEW_CACHED = "alone", f"beside {FEW_CLIENTS} cold readers", f"beside {FEW_CLIENTS} cached readers"
MANY_COLD, MANY_CACHED = f"beside {CLIENTS} cold readers", f"beside {CLIENTS} cached readers"
BESIDE = {ALONE: (0, 0), FEW_COLD: (FEW_CLIENTS, 0), FEW_CACHED: (FEW_CLIENTS, CACHED_KEYS),
          MANY_COLD: (CLIENTS, 0), MANY_CACHED: (CLIENTS, CACHED_KEYS)}


def install_kvrocks(folder: str) -> Optional[str]:
    """Returns the program, or says why there is none."""
    prefix = os.path.abspath(os.path.join(folder, "kvrocks"))
    program = shutil.which("kvrocks") or shutil.which("kvrocks", path=f"{prefix}/bin")
    if program is not None:
        return program
    if shutil.which("micromamba") is None:
        say("Kvrocks is skipped: install it, or micromamba, which gets it from conda-forge")
        return None
    say(f"installing Kvrocks from conda-forge into {prefix}")
    try:
        channel = ["--override-channels", "--channel", "conda-forge"]
        run(["micromamba", "create", "--yes", "--prefix", prefix, *channel, "kvrocks"])
    except Failure as failure:
        say(f"Kvrocks is skipped, because it could not be installed: {failure}")
        return None
    return f"{prefix}/bin/kvrocks"


def write_counters(port: int, count: int) -> None:
    """Sets the first keys of torc-load to 1 in database 1, so that INCR finds a number there."""
    with socket.create_connection(("127.0.0.1", port), timeout=60) as connection:
        replies = connection.makefile("rb")

        def send(commands: list[bytes]) -> None:
            connection.sendall(b"".join(commands))
            for _ in commands:
                reply = replies.readline()
                if reply != b"+OK\r\n":
                    raise Failure(f"a counter was not written: {reply!r}")

        send([b"SELECT 1\r\n"])
        for first in range(0, count, COUNTERS_AT_ONCE):
            numbers = range(first, min(first + COUNTERS_AT_ONCE, count))
            send([b"SET key%0*d 1\r\n" % (KEY_SIZE - 3, number) for number in numbers])


class Cold:
    def __init__(self, options: argparse.Namespace, folder: str) -> None:
        self.options, self.folder = options, folder
        self.switch = f"{folder}/slow"
        self.env = {"LD_PRELOAD": os.path.abspath(SLOW_READS), "TORC_TEST_SLOW_READS": self.switch}
        # With few keys, the usual write buffer would hold all of them.
        self.write_buffer_mib = max(1, min(64, options.keys * options.value // 15_000_000))
        settings = {"cache_size": CACHE_MIB, "row_cache_size": CACHE_MIB, "write_buffer_size": self.write_buffer_mib}
        self.torc = Torc(f"{folder}/torc", options.port)
        self.torc.env = self.env
        self.torc.settings = [f"state.{name}={mib}MiB" for name, mib in settings.items()]
        self.torc.settings.append("leader_balance=false")  # Its hand-overs would count as elections.
        self.port = options.port  # The port of the server that is being measured.
        self.data = ["--keys", str(options.keys), "--value", str(options.value)]
        self.counters = max(1, options.keys // 2)
        self.runs = 0
        self.found: Found = {}

    def cache_files(self) -> None:
        """Reads all table files into the page cache. Some virtual machines drop pages that were idle for a minute.
        A read would then take the time of the real disk too, on the fast disk as on the slow one."""
        for path in glob.glob(f"{glob.escape(self.folder)}/**/*.sst", recursive=True):
            with contextlib.suppress(FileNotFoundError), open(path, "rb", buffering=0) as table:
                while table.read(1 << 20):
                    pass

    @contextlib.contextmanager
    def slow_disk(self) -> Iterator[None]:
        self.cache_files()
        with open(self.switch, "wb"):
            pass
        try:
            yield
        finally:
            os.remove(self.switch)

    def load(self, op: str, clients: int, keys: int = 0, seconds: int = 0) -> list[str]:
        """Returns the command for one run of clients. Each run has other keys, or caches would have some."""
        self.runs += 1
        what = ["--commands", "SELECT 1;INCR KEY"] if op == "incr" else ["--backend", "resp", "--op", op]
        return [LOAD, "--ports", str(self.port), *what, "--clients", str(clients), "--seed", str(self.runs),
                "--keys", str(keys or self.options.keys), "--value", str(self.options.value),
                "--seconds", str(seconds or self.options.seconds)]

    def measure(self, name: str, command: list[str], beside: Optional[list[str]] = None) -> Found:
        """Runs `command`, while `beside` runs too."""
        one, *others = results([start(words) for words in (command, beside) if words is not None])
        errors = one["errors"] + sum(other["errors"] for other in others)
        say(f"  {name:52} {one['ops_s']:8,.0f}/s, p50 {one['p50_us'] / 1000:6.2f}, p99 {one['p99_us'] / 1000:7.2f} ms"
            + (f"  ERRORS {errors}" if errors else ""))
        if one["operations"] == 0:
            raise Failure(f"{name}: no operation was done; --keep keeps the servers' logs")
        self.found[name] = dict(one, errors=errors)
        return one

    def fill(self) -> None:
        run([LOAD, "--backend", "resp", "--ports", str(self.port)] + FILL + self.data)

    def gets(self, server: str) -> None:
        self.cache_files()
        self.measure(f"{server}: GET, fast disk", self.load("get", CLIENTS))
        with self.slow_disk():
            self.measure(f"{server}: GET, slow disk", self.load("get", CLIENTS))

    def cached_key(self) -> None:
        """The clients beside it also take processor time from it. Readers of cached keys show how much.
        The cases take turns, because the machine's speed changes within seconds."""
        p99s: dict[str, list[float]] = {name: [] for name in BESIDE}
        with self.slow_disk():
            for turn in range(1, self.options.seconds + 1):
                for name, (clients, keys) in BESIDE.items():
                    beside = self.load("get", clients, keys, TURN_SECONDS) if clients else None
                    one = self.load("get", 1, 1, TURN_SECONDS)
                    p99s[name].append(self.measure(f"one cached key, {name}, turn {turn}", one, beside)["p99_us"])
        for name, turns in p99s.items():
            say(f"  median p99 of one cached key, {name}: {statistics.median(turns) / 1000:.2f} ms")
        self.found["p99s_us"] = list(p99s.items())

    def cached_cpu(self) -> None:
        pids = self.torc.pids()
        for op in ("get", "set"):
            before = cpu_seconds(pids)
            one = self.measure(f"{op.upper()}, cached", self.load(op, CLIENTS, keys=CACHED_KEYS))
            self.found[f"{op}_cpu_us"] = (cpu_seconds(pids) - before) / one["operations"] * 1e6

    def admin(self, *words: str) -> str:
        return run([ADMIN, *words, "--dir", self.torc.folder])

    def rounds(self) -> dict[int, int]:
        """Returns the highest round of each shard. Every attempt at an election raises it."""
        groups = json.loads(self.admin("status", "--json"))["groups"]
        return {
            group["group"]: max(one["ballot"]["round"] for one in group["replicas"] if one["ballot"])
            for group in groups
        }

    def everything_at_once(self) -> None:
        self.admin("shard", "add", "--yes")
        self.torc.settle()
        before, copy = self.rounds(), f"{self.folder}/backup"
        with self.slow_disk():
            backup = Process([ADMIN, "backup", copy, "--dir", self.torc.folder], f"{copy}.log")
            try:
                planned = json.loads(self.admin("rebalance", "--yes", "--detach", "--json"))["plan"]["moves"]
                clients = self.load("get", MANY_CLIENTS, seconds=3 * self.options.seconds)
                self.measure(f"{MANY_CLIENTS} clients x {PIPELINE}, a backup and a move",
                             clients + ["--pipeline", str(PIPELINE)])
                if backup.child.poll():
                    raise Failure(f"the backup has failed; --keep keeps {copy}.log")
                self.found["backup_bytes"] = disk_bytes(copy)
            finally:
                backup.end()
            self.found["loop_waits"] = os.path.getsize(self.switch)
        after = self.rounds()
        self.found["elections"] = sum(after[group] - before[group] for group in before)
        self.found["vnodes_moved"] = planned - json.loads(self.admin("move", "list", "--json"))["left"]

    def run_torc(self) -> None:
        say(f"torc gets {self.counters:,} counters, then {self.options.keys:,} keys of {self.options.value} bytes")
        try:
            self.torc.start()
            write_counters(self.port, self.counters)
            self.fill()
            self.torc.settle()
            self.gets("torc")
            self.cached_key()
            with self.slow_disk():
                self.measure("INCR, slow disk", self.load("incr", CLIENTS, keys=self.counters))
            self.cached_cpu()
            self.everything_at_once()
        finally:
            self.torc.stop()
        if not self.options.keep:
            shutil.rmtree(self.torc.folder)

    def run_kvrocks(self, program: str) -> None:
        say(f"Kvrocks gets {self.options.keys:,} keys")
        self.port = self.options.port + Kvrocks.PORT_OFFSET
        kvrocks = Kvrocks(program, f"{self.folder}/kvrocks", self.port)
        try:
            kvrocks.start(self.env, 2 * CACHE_MIB, self.write_buffer_mib)
            self.fill()
            kvrocks.settle()
            self.gets("Kvrocks")
        finally:
            kvrocks.stop()


def bars(found: Found) -> list[Found]:
    def ratio(figure: str, one: str, other: str) -> Optional[float]:
        return float(found[one][figure] / found[other][figure]) if other in found else None

    def p99_ratio(one: str, other: str) -> float:
        p99s = dict(found["p99s_us"])
        return float(statistics.median(a / b for a, b in zip(p99s[one], p99s[other], strict=True)))

    slow = "torc: GET, slow disk"
    return judged([
        *((f"{name}, per second", None, None, one["ops_s"]) for name, one in found.items() if ": GET, " in name),
        ("GETs a second, slow disk / fast disk", ">=", GET_SHARE_LEAST, ratio("ops_s", slow, "torc: GET, fast disk")),
        (f"GETs a second on the slow disk, torc / Kvrocks with {Kvrocks.WORKERS} workers", ">=", 1,
         ratio("ops_s", slow, "Kvrocks: GET, slow disk")),
        ("INCRs of cold keys a second, slow disk", ">=", INCR_LEAST, found["INCR, slow disk"]["ops_s"]),
        (f"elections with {MANY_CLIENTS} pipelining clients, a backup and a move", "<=", 0, found["elections"]),
        ("meanwhile: vnodes moved", None, None, found["vnodes_moved"]),
        ("meanwhile: MB backed up", None, None, found["backup_bytes"] / 1e6),
        ("meanwhile: reads for which a loop waited", None, None, found["loop_waits"]),
        (f"p99 of a cached key, beside {FEW_CLIENTS} cold readers / alone", "<=", P99_MOST, p99_ratio(FEW_COLD, ALONE)),
        # So many readers keep a small machine busy, whatever they read. Only the difference is the disk's doing.
        (f"the same, beside {CLIENTS} cold readers / beside {CLIENTS} readers of cached keys", "<=", P99_MOST,
         p99_ratio(MANY_COLD, MANY_CACHED)),
        (f"the same, beside {CLIENTS} cold readers / alone", None, None, p99_ratio(MANY_COLD, ALONE)),
        ("failed requests", "<=", 0, sum(one["errors"] for one in found.values() if isinstance(one, dict))),
        ("µs of server CPU for a cached GET", None, None, found["get_cpu_us"]),
        ("µs of server CPU for a cached SET", None, None, found["set_cpu_us"]),
    ])


def run_cold(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Whether all was measured, and told."""
    program = install_kvrocks(options.dir)
    cold = Cold(options, folder)
    cold.run_torc()
    if program is not None:
        cold.run_kvrocks(program)
    listed = bars(cold.found)
    say(bar_table(listed))
    settings = {"keys": options.keys, "value": options.value, "seconds": options.seconds, "cache_mib": CACHE_MIB}
    report = {"machine": machine, "settings": settings, "figures": cold.found, "bars": listed}
    return outputs.write({options.json: json.dumps(report, indent=1)})
