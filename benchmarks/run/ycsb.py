"""./dev bench --ycsb: YCSB's workloads A, B and F, on more data than the nodes have memory.

A cgroup limits each node's memory together with its page cache. One store runs at a time, since compactions outlast
the load that causes them, and would slow down the next store.
"""

import argparse
import contextlib
import json
import shutil
from pathlib import Path
from typing import Optional

import cgroups
import outputs
from capacity import table
from figures import number
from filled import CLIENTS, Found, say
from processes import Failure, cpu_seconds, run
from ycsb_stores import DEFAULT_STORES, STORES, Loaded, Setup

RECORDS, RECORD_SIZE, SECONDS = 800000, 1000, 45
# The warm-up and B get these shares of --seconds. Even in the whole time, B would write too little for a compaction.
WARM_UP_SHARE, B_SHARE = 1 / 9, 1 / 3
WORKLOADS = {"a": ["--writes", "50"], "b": ["--writes", "5"], "f": ["--writes", "50", "--read-first"]}
WORDS = (*STORES, *WORKLOADS)


def chosen(text: Optional[str]) -> tuple[list[str], list[str]]:
    """Reads the value of --only. Returns the stores and workloads. Raises ValueError with a message."""
    words = text.split(",") if text else []
    for word in words:
        if word not in WORDS:
            raise ValueError(f"--only {word!r}: with --ycsb there are {', '.join(WORDS)}")
    return ([one for one in STORES if one in words] or list(DEFAULT_STORES),
            [one for one in WORKLOADS if one in words] or list(WORKLOADS))


def counters(store: Loaded) -> dict[str, float]:
    """Returns totals of all processes. The bytes are those of the disk, so reads from the page cache do not count."""
    found = {"cpu_s": cpu_seconds(store.pids), "compactions": store.compactions()}
    files = [cgroups.words_in(Path(f"/proc/{pid}/io")) for pid in store.pids]
    if not all(files):
        raise Failure(f"/proc/PID/io of {store.name} cannot be read, so the use of the disk is unknown")
    for name in "read_bytes", "write_bytes":
        found[name] = sum(int(words[words.index(f"{name}:") + 1]) for words in files)
    return found


def turn(store: Loaded, workload: str, seconds: float, seed: int) -> Found:
    before, seconds = counters(store), max(1, round(seconds))
    said = json.loads(run([*store.client, "--op", "mix", *WORKLOADS[workload], "--choice", "ycsb", "--seed", str(seed),
                           "--clients", str(CLIENTS), "--seconds", str(seconds)], seconds + 60))
    if said["operations"] == 0:
        raise Failure("no operation has succeeded")
    return {"store": store.name, "workload": workload.upper(), **said,
            **{name: count - before[name] for name, count in counters(store).items()}}


def measure(name: str, setup: Setup, report: Found) -> None:
    say(f"{name} gets {setup.options.keys:,} records of {RECORD_SIZE:,} bytes")
    store = STORES[name](setup)
    if store is None:
        return
    if store.memory_mib is not None:
        setup.memory.limit(store.memory_mib << 20)
    report["stores"].append({"store": store.name, "copies": store.copies, "memory_mib": store.memory_mib,
                             "data_mib": store.data_size // store.copies >> 20})
    turn(store, "a", WARM_UP_SHARE * setup.options.seconds, seed=1)
    for seed, workload in enumerate(chosen(setup.options.only)[1], start=2):
        row = turn(store, workload, setup.options.seconds * (B_SHARE if workload == "b" else 1), seed)
        report["rows"].append(row)
        say(f"  {row['workload']}: {row['ops_s']:8,.0f}/s, {row['compactions']} compactions")


def store_table(stores: list[Found]) -> str:
    return table(["", "copies", "files of a copy, MiB", "memory of a node with its page cache, MiB"], [
        [one["store"], str(one["copies"]), f"{one['data_mib']:,}", str(one["memory_mib"] or "**no limit**")]
        for one in stores])


def rate_table(rows: list[Found]) -> str:
    head = ["workload", "per second", "p50, p99, p99.9, ms", "server CPU per operation, µs",
            "disk per operation: KB read, written", "compactions of all nodes"]
    return table(head, [
        [f"{one['workload']}, {one['store']}",
         number(one["ops_s"]) + (f"; **{one['errors']:,} errors**" if one["errors"] else ""),
         ", ".join(number(one[name] / 1000) for name in ("p50_us", "p99_us", "p999_us")),
         number(one["cpu_s"] / one["operations"] * 1e6),
         ", ".join(f"{one[name] / one['operations'] / 1000:,.1f}" for name in ("read_bytes", "write_bytes")),
         str(one["compactions"])] for one in sorted(rows, key=lambda one: one["workload"])])


def usable_place() -> Optional[cgroups.Place]:
    try:
        place = cgroups.find_place(controller="memory")
        with cgroups.memory_limits(place):
            return place
    except cgroups.Unavailable as why:
        say(f"SKIPPED: the page cache of the nodes cannot be limited: {why}.\n"
            "Run this benchmark as root, or in a cgroup that is delegated to you with the memory controller.")
        return None


def run_ycsb(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written, and nothing has failed. A store that fails does not stop the others."""
    place = usable_place()
    if place is None:
        return True
    settings = {"records": options.keys, "value": options.value, "seconds": options.seconds, "clients": CLIENTS}
    report: Found = {"machine": machine, "settings": settings, "stores": [], "rows": [], "failures": []}
    for name in chosen(options.only)[0]:
        with cgroups.memory_limits(place) as memory, contextlib.ExitStack() as stack:
            try:
                measure(name, Setup(options, f"{folder}/{name}", memory, stack), report)
            except Failure as failure:
                cause = "the kernel has killed a process at its limit of memory. " if memory.kills() else ""
                report["failures"].append(f"{name} has FAILED: {cause}{failure}")
        if not options.keep:
            shutil.rmtree(f"{folder}/{name}", ignore_errors=True)
    say("\n\n".join([store_table(report["stores"]), rate_table(report["rows"]), *report["failures"]]))
    is_written = outputs.write({options.json: json.dumps(report, indent=1)})
    return is_written and not report["failures"] and not any(one["errors"] for one in report["rows"])
