"""./dev bench --history: what a history costs clients and nodes, and whether the recorder's memory grows with the data.

Runs without a history and with one alternate on one cluster. The recorder and its archive share the machine and the
disk with the nodes.
"""

import argparse
import glob
import json
import os
import shutil
import statistics
import time
from collections.abc import Iterator
from contextlib import contextmanager
from typing import Optional

import busy_history
import figures
import outputs
import sizes
from cuts import table
from filled import Found, bar_table, judged, say, verdicts
from processes import Failure, Process, cpu_seconds, disk_bytes, run
from servers import ADMIN, LOAD, Torc

INTERVAL_S = 1
FULL_CLIENTS, PACED_CLIENTS = 64, 256
MEMORY_VALUE, MEMORY_GROWTH_MOST = 1000, 1.25
WITHOUT, WITH = "off", "on"


@contextmanager
def recording(folder: str, archive: str) -> Iterator[Process]:
    """Turns a history on for the cluster in the folder, and enters when it has a complete point."""
    command = [ADMIN, "history", "record", archive, "--every", f"{INTERVAL_S}s", "--dir", folder]
    recorder, began = Process(command, f"{archive}.log"), time.time()
    try:
        while ((history_of(folder) or {}).get("point_ms") or 0) < began * 1000:
            if not recorder.alive() or time.time() > began + sizes.HOURS:
                raise Failure(f"the recorder has stored no complete point; --keep keeps {recorder.log}")
            time.sleep(0.5)
        yield recorder
    finally:
        recorder.end()
    run([ADMIN, "history", "stop", "--yes", "--dir", folder])
    shutil.rmtree(archive)


def history_of(folder: str) -> Optional[Found]:
    found: Optional[Found] = json.loads(run([ADMIN, "status", "--json", "--dir", folder]))["history"]
    return found


# ---- Clients ----


def greatest_age_s(archive: str, began: float, ended: float) -> float:
    """A point is the newest until the file of the next complete one appears. Asking meanwhile would cost CPU time."""
    stored = {int(os.path.basename(path)): os.stat(path).st_ctime for path in glob.glob(f"{archive}/points/*/[0-9]*")}
    listed = json.loads(run([ADMIN, "history", "list", archive, "--all", "--json"]))["points"]
    points = [one for one in listed if one["complete"] and stored.get(one["point"], ended) < ended]
    ends = [stored[one["point"]] for one in points[1:]] + [ended]
    return float(max(end - one["time_ms"] / 1000 for one, end in zip(points, ends, strict=True) if end > began))


def one_run(torc: Torc, options: argparse.Namespace, rate: int, seed: int, recorder: Optional[Process]) -> Found:
    """`rate` 0 is full load. At a fixed rate, a SET's time counts from when it was due."""
    command = [LOAD, "--backend", "resp", "--ports", str(torc.port), "--op", "set", "--seconds", str(options.seconds)]
    command += ["--keys", str(options.keys), "--value", str(options.value), "--seed", str(seed)]
    command += ["--clients", str(PACED_CLIENTS), "--rate", str(rate)] if rate else ["--clients", str(FULL_CLIENTS)]
    if not options.quick:
        torc.settle()
    pids = {"nodes": [one["pid"] for one in torc.processes() if one["role"] == "shard"],
            "recorder": [recorder.pid] if recorder else []}
    before, began = {name: cpu_seconds(listed) for name, listed in pids.items()}, time.time()
    found: Found = json.loads(run(command, options.seconds + 120))
    ended = time.time()
    if found["errors"] > 0:
        raise Failure(f"{found['errors']} SETs failed; --keep keeps the servers' logs")
    for name, listed in pids.items():
        found[f"{name}_us"] = (cpu_seconds(listed) - before[name]) * 1e6 / found["operations"]
    found["age_s"] = greatest_age_s(f"{torc.folder}-archive", began, ended) if recorder else 0
    return {**found, "load": os.getloadavg()[0]}


def measure_clients(options: argparse.Namespace, folder: str) -> dict[str, dict[str, list[Found]]]:
    """Returns the runs by their load, and by whether a history was on."""
    rates = {"full load": 0, f"{options.rate:,} per second": options.rate}
    runs: dict[str, dict[str, list[Found]]] = {load: {WITHOUT: [], WITH: []} for load in rates}
    torc = Torc(f"{folder}/torc", options.port)

    def all_loads(number: int, recorder: Optional[Process]) -> None:
        state = WITH if recorder else WITHOUT
        for i, (load, rate) in enumerate(rates.items()):
            found = one_run(torc, options, rate, 1 + 4 * number + 2 * i + (state == WITH), recorder)
            runs[load][state].append(found)
            say(f"  history {state:3}, {load}: {found['ops_s']:,.0f} SETs per second, p99 {found['p99_us']:,.0f} µs")

    say(f"3 nodes, {options.keys:,} keys: {options.rounds} rounds of 4 runs of {options.seconds} s")
    try:
        torc.start()
        torc.fill(["--keys", str(options.keys), "--value", str(options.value)])
        for number in range(options.rounds):
            if number % 2 == 0:
                all_loads(number, None)
            with recording(torc.folder, f"{torc.folder}-archive") as recorder:
                all_loads(number, recorder)
            if number % 2 == 1:
                all_loads(number, None)
    finally:
        torc.stop()
    return runs


def clients_table(runs: dict[str, dict[str, list[Found]]]) -> str:
    columns = {"SETs per second": ("ops_s", 1), "p50, ms": ("p50_us", 1000), "p99, ms": ("p99_us", 1000),
               "nodes' CPU per SET, µs": ("nodes_us", 1), "recorder's, µs": ("recorder_us", 1),
               "greatest age of a point, s": ("age_s", 1), "load average": ("load", 1)}
    return table(["load", "history", *columns], [
        [load, state, *(figures.range_text(figures.spread([one[key] / unit for one in listed]))
                        for key, unit in columns.values())]
        for load, by_state in runs.items() for state, listed in by_state.items()
    ])


def clients_bars(runs: dict[str, dict[str, list[Found]]]) -> list[Found]:
    def ratio(load: str, key: str) -> float:
        pairs = zip(runs[load][WITH], runs[load][WITHOUT], strict=True)
        return float(statistics.median(on[key] / off[key] for on, off in pairs))

    return [bar for load in runs for bar in judged([
        (f"{load}: rate with a history / without", ">=", 0.8, ratio(load, "ops_s")),
        (f"{load}: p99 with / without", "<=", 1.5, ratio(load, "p99_us")),
        (f"{load}: nodes' CPU per SET with / without", "<=", 1.15, ratio(load, "nodes_us")),
        (f"{load}: greatest age of the newest complete point, in intervals", "<=", 3,
         max(one["age_s"] for one in runs[load][WITH]) / INTERVAL_S),
    ])]


# ---- The recorder's memory ----


def measure_images(options: argparse.Namespace, folder: str, size_mib: int) -> Found:
    """Fills one node with values of at least MEMORY_VALUE bytes, and lets a recorder read all images."""
    filling = argparse.Namespace(value=max(options.value, MEMORY_VALUE), keep=options.keep)
    with sizes.started(filling, folder, size_mib, options.port) as cluster:
        cluster.load("fill")
        cluster.settle()
        began = time.monotonic()
        with recording(folder, f"{folder}-archive") as recorder:
            return {"size_mib": size_mib, "seconds": time.monotonic() - began, "cpu_s": cpu_seconds([recorder.pid]),
                    "peak_mib": sizes.proc_number(recorder.pid, "status", "VmHWM") / 1024,
                    "archive_mib": disk_bytes(f"{folder}-archive") / sizes.MIB}


def images_table(images: list[Found]) -> str:
    columns = {"data, MiB": "size_mib", "archive, MiB": "archive_mib", "until the first complete point, s": "seconds",
               "recorder's CPU, s": "cpu_s", "recorder's peak memory, MiB": "peak_mib"}
    return table(list(columns), [[figures.number(one[key]) for key in columns.values()] for one in images])


def run_history(options: argparse.Namespace, folder: str, machine: Found) -> bool:
    """Returns True if the report was written."""
    found: Found = {}
    if options.history == "clients":
        found["runs"] = measure_clients(options, folder)
        text, bars = clients_table(found["runs"]), clients_bars(found["runs"])
    elif options.history == "busy":
        found["rows"] = busy_history.measure(options, folder)
        text, bars = busy_history.rows_table(found["rows"]), busy_history.bars(found["rows"])
    else:
        sizes_mib = {"small": options.size, "big": options.big_size or 10 * options.size}
        small, big = (measure_images(options, f"{folder}/{name}", mib) for name, mib in sizes_mib.items())
        found["images"] = [small, big]
        text = images_table(found["images"])
        bars = judged([("recorder's peak memory, big / small", "<=", MEMORY_GROWTH_MOST,
                        big["peak_mib"] / small["peak_mib"])])
    say(f"{text}\n\n{verdicts('must', bars) if options.history == 'busy' else bar_table(bars)}")
    settings = {name: getattr(options, name) for name in ("quick", "keys", "value", "seconds", "rounds", "rate")}
    report = {"machine": machine, "settings": settings, **found, "bars": bars}
    return outputs.write({options.json: json.dumps(report, indent=1)})
