"""./dev bench --repair: the rebuild of a wiped node, the time without a leader, and the cost of idle groups."""

import argparse
import json
import math
import os
import random
import shutil
import signal
import socket
import statistics
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor

import outputs
import spent
from filled import CLIENTS, TURN_SECONDS, Filled, Found, bar_table, judged, say
from processes import Failure, cpu_seconds, disk_bytes, resident_bytes, run, wait_until
from servers import ADMIN, Torc

KILLS, GROUPS, ADDED_AT_ONCE, IDLE_SECONDS, REST_TURNS, COPIES = 100, 1000, 64, 20, 8, 3


def admin(torc: Torc, *words: str) -> str:
    return run([ADMIN, *words, "--dir", torc.folder], 3600)


def node_pids(torc: Torc) -> list[int]:
    return torc.pids()[:3]


def evict(folder: str) -> None:
    """Drops the files from the page cache, so that copy and rebuild both read from the disk."""
    os.sync()
    for parent, _, names in os.walk(folder):
        for path in (os.path.join(parent, name) for name in names if name.endswith((".sst", ".blob"))):
            with open(path, "rb") as file:
                os.posix_fadvise(file.fileno(), 0, 0, os.POSIX_FADV_DONTNEED)


class Rebuild(Filled):
    """Copies and wipes a node in turns without clients, since the disk's speed varies. Then wipes it beside clients."""

    def replace(self) -> float:
        """Returns the seconds from the order until all new replicas vote and the old ones are out."""
        said = admin(self.torc, "dev", "replace", "s3", "--yes", "--json")
        return float(json.loads(said.splitlines()[-1])["elapsed_ms"] / 1000)

    def copy(self) -> Found:
        state, copy = f"{self.torc.folder}/s3/state", f"{self.folder}/copy"
        evict(self.torc.folder)
        began = time.monotonic()
        run(["cp", "-r", "--reflink=never", state, copy])
        run(["sync", "--file-system", copy])
        found = {"copy_seconds": time.monotonic() - began, "bytes": disk_bytes(copy)}
        shutil.rmtree(copy)
        say(f"cp and sync of a node's state: {found['bytes'] / 1e6:,.0f} MB in {found['copy_seconds']:.1f} s")
        return found

    def alone(self) -> Found:
        evict(self.torc.folder)
        watch = spent.Watch(node_pids(self.torc)[:2], self.folder)
        began = time.monotonic()
        seconds = self.replace()
        say(f"rebuilt without clients in {seconds:.1f} s; the new node took "
            f"{cpu_seconds(node_pids(self.torc)[2:]):.1f} s of processor time, and the two others:")
        say(spent.text(watch.stop(time.monotonic() - began)))
        self.torc.settle()
        return {"alone_seconds": seconds}

    def beside(self) -> Found:
        say(f"{CLIENTS} clients before, during and after a rebuild")
        self.clients(2 * TURN_SECONDS)
        rest, beside = [self.turn("before") for _ in range(REST_TURNS)], []
        with ThreadPoolExecutor() as pool:
            running = pool.submit(self.replace)
            while not running.done():
                beside.append(self.turn("rebuild"))
        say(f"rebuilt beside clients in {running.result():.1f} s")
        rest += [self.turn("after") for _ in range(REST_TURNS)]
        return {"beside_seconds": running.result(), "rest": rest, "beside": beside}

    def run(self) -> Found:
        try:
            self.torc.start()
            self.fill()
            turns = [{**self.copy(), **self.alone()} for _ in range(COPIES)]
            medians = {name: statistics.median(turn[name] for turn in turns) for name in turns[0]}
            return {**medians, "alone": turns, **self.beside()}
        finally:
            self.torc.stop()


def failovers(torc: Torc, kills: int = KILLS, command: str = "SET key value") -> Found:
    """Measures from kill -9 of the leader of "key" to the acknowledgement of a write that is sent right after."""
    times = []
    with socket.create_connection(("127.0.0.1", torc.port), timeout=10) as router:
        def write() -> None:
            router.sendall(f"{command}\r\n".encode())
            if (answer := router.recv(1024)) != b"+OK\r\n":
                raise Failure(f"{command} was answered with {answer!r}")

        for _ in range(kills):
            node = json.loads(admin(torc, "key", "key", "--json"))["leader"]
            pid = node_pids(torc)[node - 1]
            until = time.monotonic() + random.uniform(0.4, 0.5)
            while time.monotonic() < until:
                write()
            began = time.monotonic()
            os.kill(pid, signal.SIGKILL)
            write()
            times.append(time.monotonic() - began)
            admin(torc, "dev", "restart", f"s{node}")
    say(f"{kills} leaders killed: {min(times):.3f} to {max(times):.3f} s until the next write")
    return {"failover_seconds": times}


def idle_groups(torc: Torc) -> Found:
    before = sum(resident_bytes(pid) for pid in node_pids(torc))
    for have in range(3, GROUPS, ADDED_AT_ONCE):
        admin(torc, "shard", "add", "--yes", "--detach", f"--count={min(ADDED_AT_ONCE, GROUPS - have)}")
    wait_until(lambda: admin(torc, "replica", "list").count("leader ") == GROUPS + 1, "all groups have leaders")
    for pid in torc.pids():
        os.kill(pid, signal.SIGKILL)
    torc.stop()
    began = time.monotonic()
    torc.start()  # It returns when every group has a leader that serves.
    found: Found = {"restart_seconds": time.monotonic() - began}
    time.sleep(IDLE_SECONDS / 2)
    used = {pid: cpu_seconds([pid]) for pid in node_pids(torc)}
    time.sleep(IDLE_SECONDS)
    found["idle_percent"] = [100 * (cpu_seconds([pid]) - used[pid]) / IDLE_SECONDS for pid in used]
    found["bytes_per_replica"] = (sum(resident_bytes(pid) for pid in used) - before) / 3 / (GROUPS - 3)
    return found


def bars(found: Found) -> list[Found]:
    def ratio(op: str, figure: str) -> float:
        beside, rest = ([turn[op][figure] for turn in found[name]] for name in ("beside", "rest"))
        return statistics.geometric_mean(beside) / statistics.geometric_mean(rest)

    listed = []
    if "rest" in found:
        listed += judged([
            ("rate of a rebuild without clients / of cp and sync", ">=", 0.5,
             found["copy_seconds"] / found["alone_seconds"]),
            ("the same beside clients", None, None, found["copy_seconds"] / found["beside_seconds"]),
            ("p99 of SETs during a rebuild / without", "<=", 1.5, ratio("set", "p99_us")),
            ("p99 of GETs during a rebuild / without", "<=", 1.5, ratio("get", "p99_us")),
            ("operations a second during a rebuild / without", None, None,
             math.sqrt(ratio("set", "ops_s") * ratio("get", "ops_s"))),
        ])
    if "failover_seconds" in found:
        listed += judged([
            ("seconds from kill -9 of a leader to the next write, median", "<=", 0.4,
             statistics.median(found["failover_seconds"])),
            (f"the same, worst of {KILLS}", "<=", 1, max(found["failover_seconds"])),
        ])
    if "idle_percent" in found:
        listed += judged([
            (f"{GROUPS:,} idle groups: percent of a core, busiest node", "<=", 2, max(found["idle_percent"])),
            ("KiB of memory for each on a node", None, None, found["bytes_per_replica"] / 1024),
            ("seconds from a start of all nodes until all have leaders", "<=", 10, found["restart_seconds"]),
        ])
    return listed


def run_repair(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    found = Rebuild(options, folder).run() if options.repair in ("all", "rebuild") else {}
    parts: dict[str, Callable[[Torc], Found]] = {"failover": failovers, "groups": idle_groups}
    for name, measure in parts.items():
        torc = Torc(f"{folder}/{name}", options.port)
        try:
            if options.repair in ("all", name):
                torc.start()
                found.update(measure(torc))
        finally:
            torc.stop()
    found["bars"] = bars(found)
    say(bar_table(found["bars"]))
    settings = {"size_mib": options.size, "value": options.value, "clients": CLIENTS}
    return outputs.write({options.json: json.dumps({"machine": machine, "settings": settings, **found}, indent=1)})
